// BullMQ on real servers: its master dies while jobs are queued and running. Started by `run`.
"use strict";
const assert = require("node:assert");
const { setTimeout } = require("node:timers/promises");
const { Queue, Worker } = require("bullmq");
const { Cluster, Redis } = require("ioredis");

const JOBS = 20;
// This job runs during the failover.
const LONG_JOB = 3;
// The hash tag keeps all keys of the queue in slot 0, which n1 has.
const NAME = "{06S}";
const port = Number(process.env.PORT);

function connect() {
    const options = { maxRetriesPerRequest: null };
    if (process.argv[2] === "cluster") {
        return new Cluster([{ port: port + 1 }], { redisOptions: options });
    }
    const ports = process.env.SENTINELS.split(" ");
    const sentinels = ports.map((port) => ({ host: "127.0.0.1", port: Number(port) }));
    return new Redis({ sentinels, name: "mymaster", ...options });
}

async function main() {
    const ignore = () => {};
    const queue = new Queue(NAME, { connection: connect().on("error", ignore) }).on("error", ignore);
    const numbers = Array.from({ length: JOBS }, (_, number) => number);
    await queue.addBulk(numbers.map((number) => ({ name: "square", data: number })));
    let isRunning = false;
    let hasFailedOver = false;
    async function square(job) {
        isRunning ||= job.data === LONG_JOB;
        while (job.data === LONG_JOB && !hasFailedOver) await setTimeout(20);
        return job.data * job.data;
    }
    // If its lock expires in the skipped time, the long job comes back as a stalled one.
    const options = { connection: connect().on("error", ignore), stalledInterval: 1000, drainDelay: 1 };
    new Worker(NAME, square, options).on("error", ignore);

    while (!isRunning) await setTimeout(20);
    const master = new Redis(port).on("error", ignore);
    await master.set(`${NAME}:replicated`, "all before this");
    const replicas = process.argv[2] === "cluster" ? 1 : 2;
    assert.strictEqual(await master.wait(replicas, 5000), replicas);
    const orders = new Redis(port + 1);
    await orders.call("SLOTSCOPE", "KILL", "n1");
    assert.match(await orders.call("SLOTSCOPE", "WAIT-FOR-FAILOVER"), /^n[234]$/);
    hasFailedOver = true;
    while ((await queue.getCompletedCount().catch(() => 0)) < JOBS) await setTimeout(20);
    const results = (await queue.getCompleted()).map((job) => job.returnvalue);
    results.sort((a, b) => a - b);
    assert.deepStrictEqual(
        results,
        numbers.map((number) => number * number),
    );
}

main().then(
    () => process.exit(0),
    (error) => {
        console.error(error);
        process.exit(1);
    },
);
