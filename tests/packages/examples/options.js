// The methods and options of the Node package.
const assert = require("node:assert");
const { test } = require("node:test");
const slotscope = require("slotscope");

for (const start of [slotscope.cluster, slotscope.sentinel]) {
    test(`the new master owns the key: ${start.name}`, async (t) => {
        const redis = await start();
        t.after(() => redis.close());
        const oldMaster = await redis.masterOf("hello");
        await redis.kill(oldMaster);
        const newMaster = await redis.waitForFailover();
        assert.notStrictEqual(newMaster, oldMaster);
        assert.strictEqual(await redis.masterOf("hello"), newMaster);
        await assert.rejects(redis.waitForFailover("30s"), /no failover/);
    });
}

test("settings can be an object", async (t) => {
    const redis = await slotscope.server({ config: { appendonly: true, hz: 20 }, maintenance: false });
    t.after(() => redis.close());
    const reply = await redis.order("n1>", "CONFIG", "GET", "appendonly", "hz");
    assert.deepStrictEqual(reply, ["appendonly", "yes", "hz", "20"]);
});

test("the clock skips only failovers by default", async (t) => {
    const redis = await slotscope.server();
    t.after(() => redis.close());
    assert.strictEqual(await redis.order("speed"), "auto");
});

test("a missing program says how to get it", async (t) => {
    const path = process.env.PATH;
    t.after(() => process.env.PATH = path);
    process.env.PATH = __dirname;
    await assert.rejects(slotscope.cluster(), /cargo install/);
});
