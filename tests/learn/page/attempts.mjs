// An attempt at a lesson survives a reload and the browser's Back.
import assert from "node:assert/strict";
import { drawn, open } from "./browser.mjs";

const EXAM = "23-exam";

async function ready(page) {
  await page.waitForFunction(() => document.body.dataset.ready && view.formed);
  await drawn(page);
}

/** Returns the card, the file to hand in, the commands, and the moment of the run. */
async function screen(page) {
  await drawn(page);
  return page.evaluate(() => ({
    card: document.getElementById("lesson").innerText,
    field: document.querySelector("#lesson input")?.value,
    report: view.frame.card?.report,
    run: [view.info.name, view.info.seed, view.info.actions, Math.floor(view.t)],
    nodes: [...document.querySelectorAll(".actor")].map((actor) => actor.ariaLabel),
  }));
}

/** Clicks a button of the card, and skips the way to the next stop. */
async function click(page, selector) {
  await drawn(page);
  await page.locator(`#lesson ${selector}`).click();
  await page.evaluate(() => view.goal && reachGoal());
  await drawn(page);
}

async function run(page, line) {
  await page.locator("#console input").fill(line);
  await page.keyboard.press("Enter");
  await page.evaluate(() => view.goal && reachGoal());
  // The address follows the clock a moment later.
  await page.waitForFunction(() => !rememberSoon.timer && view.isDrawn && view.done);
}

async function reload(page) {
  const before = await screen(page);
  await page.reload();
  await ready(page);
  assert.deepEqual(await screen(page), before);
}

/** Walks to the summary, and calls `atStop` at each stop and after each command. */
async function walk(page, atStop) {
  for (let stops = 0; stops < 200; stops++) {
    await atStop(page);
    const { card, actions } = await page.evaluate(() => ({ ...view.frame, ...view.info }));
    if (card.heading === "Summary") return;
    if (card.blocks.some((block) => block.is_number)) await page.locator("#lesson input").fill("1");
    if (card.has_console && !actions.length) {
      for (const line of await page.locator("#lesson pre div").allInnerTexts()) {
        await run(page, line);
        await atStop(page);
      }
    }
    await click(page, ".main");
  }
  assert.fail("the main button does not lead to the summary");
}

const lines = (page) => page.evaluate(() => view.info.actions.map(([, line]) => line));

async function traverse(page, way, name) {
  await page.evaluate((way) => history.go(way), way);
  await page.waitForFunction((name) => view.info.name === name && !entry.isChanging, name);
}

export function attemptSteps(step, home) {
  for (const lesson of ["01-one-node", "06-hash-slots", "13-sentinel", EXAM]) {
    step(`an attempt survives a reload at each stop of ${lesson}`, async () => {
      const page = await open(`${home}#run=lessons/${lesson}&lesson=1`);
      await walk(page, reload);
      assert.match((await screen(page)).card, /The exercise is solved/);
      await page.close();
    });
  }

  step("an attempt at the exam keeps its result until a new incident", async () => {
    const page = await open(`${home}#run=lessons/${EXAM}&seed=7490&lesson=1`);
    await walk(page, async () => {});
    await click(page, "button:text-is('back')");
    const result = await screen(page);
    assert.equal(JSON.parse(result.report.text).solved, true);
    await click(page, "button:text-is('back')");
    assert.match((await screen(page)).card, /^Solved/i);
    assert.deepEqual((await screen(page)).run, result.run);
    await click(page, ".main");

    // The list opens the same attempt, although it names no seed.
    await page.evaluate(() => choose("cluster/sandbox"));
    await page.evaluate((name) => choose(name), `lessons/${EXAM}`);
    assert.deepEqual(await screen(page), result);

    await click(page, "button:text-is('new incident')");
    assert.notEqual(await page.evaluate(() => view.info.seed), 7490);
    await reload(page);
    await click(page, "button:text-is('back to your last attempt')");
    assert.deepEqual(await screen(page), result);
    await page.close();
  });

  step("an unsolved attempt at the exam can be handed in", async () => {
    const page = await open(`${home}#run=lessons/${EXAM}&seed=1003&exercise=1`);
    await run(page, "start n1 n4");
    await run(page, "n1> PING");
    assert.match(await page.locator("body").innerText(), /PONG/);
    await click(page, "button:text-is('hand in')");
    const { solved, saw_solution, commands } = JSON.parse((await screen(page)).report.text);
    assert.deepEqual([solved, saw_solution, commands.length], [false, false, 3]);
    await page.close();
  });

  step("an attempt says when a command at an earlier time drops later ones", async () => {
    const page = await open(`${home}#run=lessons/06-hash-slots&exercise=1`);
    for (const line of ["go 5", "n2> SET a 1", "n2> GET a", "go 2", "PING"]) await run(page, line);
    assert.match((await screen(page)).card, /leaves out 2 later commands/);
    await run(page, "undo");
    assert.deepEqual(await lines(page), ["n2> SET a 1", "n2> GET a"]);
    await page.close();
  });

  step("an attempt gets its commands back after a start over and after a link", async () => {
    const exercise = `${home}#run=lessons/06-hash-slots&exercise=1`;
    const page = await open(exercise);
    await run(page, "n2> SET a 1");
    await click(page, "button:text-is('start over')");
    await reload(page);
    assert.deepEqual(await lines(page), []);
    await click(page, "button:text-is('restore earlier commands')");
    assert.deepEqual(await lines(page), ["n2> SET a 1"]);

    await page.goto(`${exercise}&do=3+n1>+PING&t=4`);
    await page.waitForFunction(() => view.t === 4e6);
    assert.deepEqual(await lines(page), ["n1> PING"]);
    await run(page, "undo");
    await run(page, "undo");
    assert.deepEqual(await lines(page), ["n2> SET a 1"]);
    await page.close();
  });

  step("Back and Forward lead between a run and an attempt", async () => {
    const page = await open(`${home}#run=cluster/sandbox&t=1`);
    await run(page, "kill n1");
    await run(page, "go 30");
    const sandbox = await screen(page);
    await page.getByRole("button", { name: /Lesson 18/ }).click();
    await page.waitForFunction(() => view.info.teaches);
    await click(page, ".main");
    const lesson = await screen(page);

    await traverse(page, -1, "cluster/sandbox");
    assert.deepEqual((await screen(page)).run, sandbox.run);
    await traverse(page, 1, "lessons/18-automatic-failover");
    assert.deepEqual(await screen(page), lesson);
    await page.close();
  });
}
