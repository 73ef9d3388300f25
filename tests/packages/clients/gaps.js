// Writes with copies of a library: `node gaps.js LIBRARY PORTS COPIES [--standalone]`. Started by `gaps.py` with the
// port of a cluster node, by `sentinel_gaps.py` with the ports of the sentinels, separated by commas, and by
// `one_address.py` with the port of its forwarder and `--standalone`.
// Prints "ready" when all have written. After a line of input, prints the longest gap of each in seconds.
"use strict";
const { once } = require("node:events");
const { setTimeout } = require("node:timers/promises");
const { Cluster, Redis } = require("ioredis");
const { createClient, createCluster, createSentinel } = require("redis");

const [library, ports, copies, mode] = process.argv.slice(2);
const addresses = ports.split(",").map((port) => ({ host: "127.0.0.1", port: Number(port) }));
const [address] = addresses;
const name = "mymaster";
const ignore = () => {};
const inCluster = {
    "ioredis-6": () => new Cluster([address]).on("error", ignore),
    "node-redis-6": () => createCluster({ rootNodes: [{ socket: address }] }).on("error", ignore).connect(),
};
const underSentinels = {
    "ioredis-6": () => new Redis({ name, sentinels: addresses }).on("error", ignore),
    "ioredis-6-timeout": () => new Redis({ name, sentinels: addresses, socketTimeout: 2000 }).on("error", ignore),
    "node-redis-6": () => createSentinel({ name, sentinelRootNodes: addresses }).on("error", ignore).connect(),
};
const RECONNECT_AND_RESEND = 2;
const reconnectOnError = (error) => error.message.startsWith("READONLY") && RECONNECT_AND_RESEND;
const standalone = {
    "ioredis-6": () => new Redis(address).on("error", ignore),
    "ioredis-6-reconnect": () => new Redis({ ...address, reconnectOnError }).on("error", ignore),
    "node-redis-6": () => createClient({ socket: address }).on("error", ignore).connect(),
};
const discovering = addresses.length > 1 ? underSentinels : inCluster;
const connect = (mode === "--standalone" ? standalone : discovering)[library];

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
