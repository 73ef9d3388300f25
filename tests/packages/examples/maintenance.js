// node-redis acts on messages of planned maintenance.
const assert = require("node:assert");
const { test } = require("node:test");
const { setTimeout } = require("node:timers/promises");
const { createClient } = require("redis");
const slotscope = require("slotscope");

test("the client moves to another node", async () => {
    const server = await slotscope.server({ replicas: 1, maintenance: true });
    const client = await createClient({ socket: { host: "127.0.0.1", port: server.port }, maintNotifications: "enabled" }).connect();
    const port = async () => (await client.configGet("port")).port;
    assert.strictEqual(await port(), String(server.port));
    assert.strictEqual(await server.order("push", "n1", "MOVING", 2, "n2"), 1);
    for (let tries = 0; tries < 100 && await port() === String(server.port); tries++) await setTimeout(20);
    assert.strictEqual(await port(), String(server.address("n2").port));
    client.destroy();
    await server.close();
});
