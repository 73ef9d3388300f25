// The options of the Node package.
const assert = require("node:assert");
const { test } = require("node:test");
const slotscope = require("slotscope");

test("settings can be an object", async (t) => {
    const redis = await slotscope.server({ config: { appendonly: true, hz: 20 }, maintenance: false });
    t.after(() => redis.close());
    const reply = await redis.order("n1>", "CONFIG", "GET", "appendonly", "hz");
    assert.deepStrictEqual(reply, ["appendonly", "yes", "hz", "20"]);
});

test("a missing program says how to get it", async (t) => {
    const path = process.env.PATH;
    t.after(() => process.env.PATH = path);
    process.env.PATH = __dirname;
    await assert.rejects(slotscope.cluster(), /cargo install/);
});
