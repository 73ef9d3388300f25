// Writes with copies of a library: `node gaps.js LIBRARY PORT COPIES`. Started by `gaps.py`.
// Prints "ready" when all have written. After a line of input, prints the longest gap of each in seconds.
"use strict";
const { once } = require("node:events");
const { setTimeout } = require("node:timers/promises");
const { Cluster } = require("ioredis");
const { createCluster } = require("redis");

const [library, port, copies] = process.argv.slice(2);
const address = { host: "127.0.0.1", port: Number(port) };
const ignore = () => {};
const connect = {
    "ioredis-6": () => new Cluster([address]).on("error", ignore),
    "node-redis-6": () => createCluster({ rootNodes: [{ socket: address }] }).on("error", ignore).connect(),
}[library];

async function write(client, times) {
    for (;;) {
        await client.set("{bar}:js", 1).then(() => times.push(performance.now()), ignore);
        await setTimeout(50);
    }
}

function longestGap(times) {
    const ends = [...times.slice(1), performance.now()];
    return Math.max(...ends.map((end, i) => end - times[i])) / 1000;
}

async function main() {
    const acked = Array.from({ length: Number(copies) }, () => []);
    for (const times of acked) write(await connect(), times);
    while (acked.some((times) => times.length === 0)) await setTimeout(50);
    console.log("ready");
    await once(process.stdin, "data");
    console.log(JSON.stringify(acked.map(longestGap)));
}

main().then(() => process.exit());
