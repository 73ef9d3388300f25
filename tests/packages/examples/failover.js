const assert = require("node:assert");
const { test } = require("node:test");
const { setTimeout } = require("node:timers/promises");
const { createCluster } = require("redis");
const slotscope = require("slotscope");

test("replicated writes survive a failover", async () => {
    const cluster = await slotscope.cluster();
    const client = await createCluster({ rootNodes: [{ socket: { port: cluster.port } }] })
        .on("error", () => {})
        .connect();
    const replicated = [];

    async function write() {
        for (let i = 0; i < 1000; i++) {
            const key = `key:${i}`;
            try {
                await client.set(key, i);
                if (await client.sendCommand(key, false, ["WAIT", "1", "100"])) replicated.push(i);
            } catch {
                // this write may be lost
            }
        }
    }

    const written = write();
    await setTimeout(100);
    await cluster.kill("n1");
    await cluster.step("30s");
    await written;
    assert(replicated.length > 0);
    for (const i of replicated) {
        assert.strictEqual(Number(await client.get(`key:${i}`)), i);
    }
    client.destroy();
    await cluster.close();
});
