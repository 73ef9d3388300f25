// Uses the page as a visitor: kills a master, branches, shares a link, and plays the lessons.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { attemptSteps } from "./attempts.mjs";
import {
  browser,
  drawn,
  follow,
  lessons,
  newPage,
  only,
  open,
  pageOnDisk,
  PHONE,
  web,
} from "./browser.mjs";
import { controlSteps } from "./controls.mjs";
import { cardPlaces, flaws, walk } from "./lessons.mjs";
import { serve } from "./program.mjs";
import { addSavingSteps } from "./saving.mjs";

const [engine, program, scratch] = process.argv.slice(4);
const isServed = engine === "served";
const PROJECTOR = { width: 1920, height: 1080 };
const state = `${scratch}/state`;
const progressFile = `${state}/slotscope/lessons`;
const home = isServed ? (await serve(program, state)).address : pageOnDisk;

/** Waits until the whole run is computed. */
async function settled(page) {
  await page.waitForFunction(() => view.done);
  await drawn(page);
}

/** Opens an address, and waits until the run is known to its end. */
async function visit(address, options) {
  const page = await open(address, options);
  await settled(page);
  return page;
}

/** Returns the address of a page that opens a scenario file. */
async function pageOf(scenario) {
  if (isServed) return (await serve(program, state, [scenario])).address;
  execFileSync(program, ["export", scenario, "--site", `${scenario}.site`]);
  return `file://${scenario}.site/index.html`;
}

async function goToSecond(page, second) {
  await page.evaluate((t) => goToTime(t), second * 1e6);
  await drawn(page);
}

const text = (page, where) => page.locator(where).innerText();
const card = (page, name) => page.locator(`.actor[aria-label^="${name}: "]`);
const labelOf = (page, name) => card(page, name).getAttribute("aria-label");
const tab = (page, name) => page.getByRole("tab", { name, exact: true });
const buttonNamed = (page, name) => page.getByRole("button", { name, exact: true });

/** Returns whether all of an element is in the window. */
async function isInSight(page, locator) {
  const { x, y, width, height } = await locator.boundingBox();
  const size = page.viewportSize();
  return x >= 0 && y >= 0 && x + width <= size.width && y + height <= size.height;
}

/** Returns the moment, and everything that the stage says. */
async function picture(page) {
  await drawn(page);
  const moment = await page.evaluate(() => [view.t, view.as, view.node]);
  return {
    moment,
    words: await text(page, "#stage"),
    links: await page.locator("#links").textContent(),
  };
}

const steps = [];
const step = (what, does) => steps.push([what, does]);
const servedStep = (what, does) => isServed && step(what, does);
const wasmStep = (what, does) => !isServed && step(what, does);

/** Stores that a lesson is finished, where this page keeps its progress. */
async function storeFinished(page, lesson) {
  if (isServed) return writeFileSync(progressFile, `${lesson} passed 0 0\n`);
  const names = JSON.stringify([`lessons/${lesson}`]);
  await page.evaluate((names) => localStorage.setItem("slotscope.done", names), names);
}

wasmStep("the first picture needs no engine", async () => {
  const page = await newPage();
  await page.route("**/engine.js", () => {});
  await page.goto(home, { waitUntil: "commit" });
  await page.waitForFunction(() => document.querySelectorAll(".actor").length === 7);
  assert.match(await text(page, "#slots"), /Hash slots.*5461/s);
  assert.match(await text(page, "header"), /Redis Cluster, simulated/);
  await page.close();
  const plain = await newPage({ javaScriptEnabled: false });
  await plain.goto(home);
  assert.match(await text(plain, "noscript"), /needs JavaScript/);
  await plain.close();
});

step("the first screen offers lesson 1 at every size", async () => {
  const page = await open(home);
  for (const [width, height] of [
    [320, 568],
    [390, 844],
    [768, 1024],
    [1440, 900],
    [750, 420],
  ]) {
    await page.setViewportSize({ width, height });
    await drawn(page);
    assert.ok(await isInSight(page, buttonNamed(page, "Start lesson 1")), `${width}x${height}`);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
  }
  await buttonNamed(page, "Start lesson 1").click();
  await page.waitForFunction(() => view.info.teaches && view.info.name.startsWith("lessons/01"));

  // The list begins with the lessons, and has no raw names of folders.
  await page.locator("#open").click();
  const headings = await page.locator("#list h3").allInnerTexts();
  assert.equal(headings[0], "5.1 Why a cluster");
  assert.deepEqual(
    headings.filter((heading) => /^[a-z]/.test(heading)),
    [],
  );
  assert.match(await page.locator("#list li").first().innerText(), /§5\./);
  for (const query of ["lesson 8", "5.3.3", "哈希标签"]) {
    await page.locator("#list input[type=search]").fill(query);
    assert.match(await page.locator("#list li").first().innerText(), /§5\.3\.3/, query);
  }
  await page.locator("#list input[type=search]").fill("");

  // The offer follows the progress.
  await storeFinished(page, lessons[0]);
  await page.getByRole("button", { name: "A cluster to play with" }).click();
  await buttonNamed(page, "Start lesson 2").waitFor();
  await page.close();
});

step("the page starts by itself, and the first kill leads to a failover", async () => {
  const page = await open(home, { viewport: PHONE });
  await page.waitForFunction(() => view.playing && view.t > 0);
  await card(page, "n2").click();
  await buttonNamed(page, "Kill").click();

  // The vote is in slow motion, and its arrows can be read.
  await page.locator("#arrows .label", { hasText: "vote?" }).first().waitFor();
  assert.match(await text(page, "#slow"), /slower/);
  await page.locator("#arrows .label", { hasText: "yes" }).first().waitFor();
  await page.locator("#timeline h3", { hasText: "n5 replaced n2" }).waitFor();
  await page.keyboard.press("Escape");
  await buttonNamed(page, "Lesson 18 explains this").waitFor();
  assert.ok(await isInSight(page, buttonNamed(page, "Lesson 18 explains this")));
  const phases = await page.locator(".phase .name").allTextContents();
  assert.match(phases.join(), /^(1 )?silence,(2 )?agreement,(3 )?(election )?delay,(4 )?votes,after/);
  const lanes = await page.locator(".lane").allTextContents();
  assert.match(lanes.join("\n"), /^n2.*killed[^]*^n1.*FAIL[^]*^n5.*master[^]*^app.*fail/m);

  // The caption and the table of the comparison agree about the outage.
  await goToSecond(page, 60);
  await buttonNamed(page, "Compare").click();
  await settled(page);
  const [, outage] = /outage of ([\d.]+ s)/.exec(await text(page, "#both p"));
  assert.ok((await text(page, "#comparison table")).includes(outage), outage);
  await page.keyboard.press("Escape");

  // The address holds the kill.
  await page.waitForFunction(() => /do=\S*kill\+n2.*t=60/.test(location.hash));
  await page.reload();
  await page.locator('.actor.down[aria-label^="n2: "]').waitFor();
  await page.close();
});

/** Presses the mouse at a fraction of an element's box, holds it as a hand does, and releases it. */
async function clickByHand(page, locator, across, down) {
  const { x, y, width, height } = await locator.boundingBox();
  await page.mouse.move(x + across * width, y + down * height);
  await page.mouse.down();
  await page.waitForTimeout(100);
  await page.mouse.up();
  await drawn(page);
}

const TWO_FAILOVERS = "#run=cluster/sandbox&do=1+kill+n1&do=20+kill+n2&t=45";

step("the reader chooses among failovers, until their number changes", async () => {
  const page = await open(home + TWO_FAILOVERS);
  const title = () => text(page, "#timeline .title");
  assert.match(await title(), /n5 replaced n2.*2 of 2/s);
  await clickOn(page, buttonNamed(page, "Earlier failover"));
  assert.match(await title(), /n4 replaced n1.*1 of 2/s);
  await page.evaluate(() => perform("kill n3"));
  await goToSecond(page, 70);
  assert.match(await title(), /n6 replaced n3.*3 of 3/s);
  await page.close();
});

/**
 * Kills n1 and plays until it is replaced, on a clock of its own so that the speed of the computer
 * does not matter. Calls `look` with each picture. It runs in the page.
 */
async function watchFailover(look) {
  const STEP_MS = 100;
  const seen = [];
  await perform("kill n1");
  play(true);
  while (view.frame.stage.timeline.now !== null || view.frame.pace) {
    advance(advance.at + STEP_MS);
    draw();
    seen.push({
      ms: STEP_MS * (seen.length + 1),
      picture: $("slots").innerHTML + $("picture").innerHTML,
      title: inside($("timeline"), "h3").textContent,
      note: $("note").textContent,
      places: look(),
    });
    if (seen.length > 600) break;
  }
  play(false);
  return seen;
}

for (const [run, viewport] of [
  ["cluster/sandbox", PROJECTOR],
  ["cluster/sandbox", PHONE],
  ["sentinel/sandbox", PROJECTOR],
  ["sentinel/sandbox", PHONE],
]) {
  step(`a failover is never still and moves no card (${run}, ${viewport.width})`, async () => {
    const page = await visit(`${home}#run=${run}&t=1`, { viewport });
    const places = await page.evaluate(cardPlaces);
    const seen = await page.evaluate(`(${watchFailover})(${cardPlaces})`);
    let changed = { ms: 0 };
    for (const moment of seen) {
      assert.deepEqual(moment.places, places, `a card has moved after ${moment.ms} ms`);
      assert.ok(moment.ms - changed.ms <= 1000, `the picture is still from ${changed.ms} ms on`);
      if (moment.picture !== changed.picture) changed = moment;
      if (moment.note.includes("Challenge done")) assert.match(moment.title, /replaced n1/);
    }
    const { ms, title, note } = seen.at(-1);
    assert.match(title, /replaced n1/);
    if (run.startsWith("cluster")) assert.match(note, /Challenge done/);
    assert.ok(ms <= 40_000, `${ms} ms`);
    console.log(`  it takes ${ms / 1000} s to watch`);
    await page.close();
  });
}

/** Presses keys, and waits for the picture after each. */
async function pressKeys(page, ...keys) {
  for (const key of keys) {
    await page.keyboard.press(key);
    await drawn(page);
  }
}

const now = (page) => page.evaluate(() => view.t);

step("Enter goes from moment to moment, and < goes back", async () => {
  const page = await visit(`${home}#run=cluster/sandbox&do=1+kill+n1&t=1.1`);
  await pressKeys(page, "Enter");
  assert.match(await page.locator(".phase.current .name").textContent(), /agreement/);
  const suspected = await now(page);
  await buttonNamed(page, "Next moment (Enter)").click();
  await drawn(page);
  assert.match(await page.locator(".phase.current .name").textContent(), /delay/);
  await pressKeys(page, "<");
  assert.equal(await now(page), suspected);
  await page.close();
});

step("the run bar has the steps, the outage and the loss, and leads to them", async () => {
  const page = await visit(`${home}#run=incidents/frozen-master&seed=2&t=1`);
  assert.equal(await text(page, "#changes"), "seed 2");
  assert.match(await text(page, "#ends"), /^\d+ s$/);
  assert.ok(await page.locator("#track .warn").count());
  await page.locator("#steps span", { hasText: "lost" }).click();
  await drawn(page);
  const [loss, playhead] = await Promise.all(
    ["#track .bad", "#playhead"].map((part) => page.locator(part).last().boundingBox()),
  );
  assert.ok(Math.abs(playhead.x + playhead.width / 2 - loss.x) < 4);
  const before = await now(page);
  await page.locator("#scrub").press("ArrowLeft");
  assert.equal(await now(page), before - 1e6);
  await page.close();
});

const QUIZ = `title = "quiz"
end = "9s"
[cluster]
[[step]]
at = "100ms"
say = "As written."
[[step]]
at = "1s"
ask = { question = "Who votes?", choices = ["masters", "replicas"], answer = "Only masters." }
`;

step("playback pauses at a question, which another run does not get", async () => {
  const scenario = `${scratch}/quiz.toml`;
  writeFileSync(scenario, QUIZ);
  const address = await pageOf(scenario);
  const page = await visit(`${address}#t=0.5`);
  assert.match(await text(page, "#guide"), /As written/);
  await pressKeys(page, " ");
  await page.waitForFunction(() => !view.playing);
  await drawn(page);
  assert.match(await text(page, "#guide"), /Who votes\?\n1. masters\n2. replicas/);
  await pressKeys(page, "Enter");
  assert.match(await text(page, "#guide"), /Only masters/);
  for (const t of [0.5, 1]) {
    await follow(page, `#set=cluster-node-timeout%3D2s&t=${t}`);
    assert.doesNotMatch(await text(page, "#guide"), /As written|Who votes/);
  }
  assert.match(await text(page, "#changes"), /cluster-node-timeout=2s/);
  await page.close();
});

step("letters go to the console, and are no shortcuts", async () => {
  const page = await visit(`${home}#run=cluster/sandbox&t=1`);
  await card(page, "n2").click();
  await page.keyboard.type("ROLE");
  await pressKeys(page, "Enter");
  await page.locator("#transcript", { hasText: "n2> ROLE" }).waitFor();
  // The console is empty again, so the shortcuts work.
  await pressKeys(page, "]", "Control+x");
  assert.match(await labelOf(page, "n5"), /down/);
  await pressKeys(page, "Control+z");
  assert.match(await labelOf(page, "n5"), /replica/);
  await page.close();
});

step("every click counts while the clock runs", async () => {
  const page = await open(home);
  await page.waitForFunction(() => view.playing && view.t > 0);
  let selected = 0;
  for (let i = 0; i < 100; i++) {
    const node = i % 6;
    const [across, down] = [i % 10, Math.floor(i / 10)].map((tenth) => 0.08 + 0.093 * tenth);
    await clickByHand(page, card(page, `n${node + 1}`), across, down);
    if (await page.evaluate((node) => view.playing && view.node === node, node)) selected++;
  }
  assert.equal(selected, 100);

  // The timeline changes in every frame, and its buttons still work.
  await follow(page, TWO_FAILOVERS.replace("t=45", "t=22"));
  await page.evaluate(() => play(true));
  await clickByHand(page, buttonNamed(page, "Earlier failover"), 0.5, 0.5);
  assert.match(await text(page, "#timeline h3"), /n4 replaced n1/);
  await page.close();
});

step("a new node joins the cluster, and a link keeps it", async () => {
  const page = await open(home);
  const input = page.locator("#console input");
  await input.fill("redis-server --port 7100 --cluster-enabled yes");
  await input.press("Enter");
  await page.locator('.actor.master[aria-label^="n7: "]').waitFor();
  await input.fill("redis-cli --cluster add-node 127.0.0.1:7100 n1 --cluster-slave");
  await input.press("Enter");
  const replica = page.locator('.actor.replica[aria-label^="n7: "]');
  await replica.waitFor();
  await page.evaluate(() => (play(false), remember()));
  await page.reload();
  await replica.waitFor();
  assert.match(await labelOf(page, "n7"), /7100/);
  await page.close();
});

step("the first screen offers Sentinel", async () => {
  const page = await open(home);
  await buttonNamed(page, "Try Sentinel").click();
  await card(page, "s1").waitFor();
  await page.waitForFunction(() => view.playing && view.t > 0);
  await page.close();
});

step("with reduced motion, nothing moves by itself", async () => {
  const page = await visit(home, { reducedMotion: "reduce" });
  assert.equal(await page.evaluate(() => view.playing), false);
  assert.equal(await page.locator("#arrows circle:visible").count(), 0);
  await page.close();
});

step("the guide says why two dead masters are not replaced", async () => {
  const page = await open(`${home}#run=cluster/sandbox&do=1+kill+n1&do=1.1+kill+n2&t=20`);
  assert.match(await text(page, "#guide"), /needs 2 of the 3 masters, but only 1 can vote/);
  assert.match(await text(page, "#timeline .title"), /n3 knows of 1 suspicion, and needs 2/);
  assert.equal(await text(page, "#missing"), "", "the figure does not repeat the caption");
  await page.close();
});

step("the rehearsed plan ends an outage, and loses no write", async () => {
  const page = await open(`${home}#run=cluster/sandbox&do=1+kill+n1&do=1.1+kill+n2&t=20`);
  await buttonNamed(page, "What should I do?").click();
  const next = page.locator("#advice .next button");
  assert.match(await next.innerText(), /> CLUSTER FAILOVER TAKEOVER$/);
  assert.match(await text(page, "#advice"), /does not recover.*No write is lost.*Do not start/s);
  // Time runs by itself through the waits between the steps.
  do {
    await next.click();
    await page.waitForFunction(() => !view.goal);
    await drawn(page);
  } while (await next.count());
  assert.equal(await page.locator("#advice .next").count(), 0);
  await goToSecond(page, 60);
  assert.equal(await page.locator("#advice").isVisible(), false);
  assert.equal((await text(page, "#status")).trim(), "healthy");
  await page.close();
});

step("a challenge is ticked off, and the faults are replayed with a change", async () => {
  const page = await open(`${home}#run=cluster/sandbox&do=1+kill+n1&t=2`);
  await buttonNamed(page, "Challenges 0/6").click();
  assert.match(await text(page, "#menu .details"), /longer than the node timeout/);
  await goToSecond(page, 12);
  assert.match(await text(page, "#note"), /Challenge done \(1 of 6\): Have a dead master/);
  assert.match(await text(page, "#menu .ticked"), /Have a dead master replaced/);

  await buttonNamed(page, "What would have helped?").click();
  // The page draws while the reruns proceed.
  await page.waitForFunction(() => document.querySelector("#menu progress").value > 0);
  await buttonNamed(page, "Replay with this change").click();
  await settled(page);
  await goToSecond(page, 5);
  const compared = await text(page, "#comparison");
  assert.match(compared, /cluster-node-timeout ?= ?1600/);
  const other = await visit(await page.evaluate(() => remember()));
  assert.equal(await text(other, "#comparison"), compared);
  await other.close();

  await pressKeys(page, "2");
  assert.match(await text(page, "#guide"), /Replay with cluster-node-timeout=1600ms. Downtime/);
  assert.match(await labelOf(page, "n4"), /master/);
  await buttonNamed(page, "Back to your own run").click();
  await goToSecond(page, 5);
  assert.match(await labelOf(page, "n4"), /replica/);
  await page.close();
});

step("a partition is a wall, with each client on its side", async () => {
  const page = await open(`${home}#run=cluster/sandbox&do=1+cut+n1&t=3`, { viewport: PHONE });
  assert.match(await text(page, "#status"), /partitioned/);
  const walled = () =>
    page.evaluate(() => {
      const floors = [...document.querySelectorAll(".wall .floor rect")].map((floor) =>
        floor.getBoundingClientRect(),
      );
      const isWalled = (card) =>
        floors.some((floor) => overlaps(floor, card.getBoundingClientRect()));
      const hosts = [...document.querySelectorAll(".actor")]
        .filter(isWalled)
        .map((card) => Number(card.dataset.host));
      return [hosts.sort(), view.frame.stage.wall.sides.flat().sort()];
    });
  assert.deepEqual(await walled(), [[0], [0]]);
  assert.match(await page.locator(".label.walled").textContent(), /cut off/);
  await follow(page, "#run=incidents/partition-without-min-replicas&t=10");
  assert.deepEqual(...(await walled()));
  await page.close();
});

step("a large cluster fits a phone, and shows which nodes are cut off", async () => {
  const scenario = `${scratch}/zones.toml`;
  const zones = JSON.stringify(Array.from({ length: 20 }, (_, node) => "abc"[node % 3]));
  writeFileSync(
    scenario,
    `title = "zones"\nend = "9s"\n[cluster]\nmasters = 10\nzones = ${zones}\n` +
      '[[step]]\nat = "1s"\ndo.cut.from = ["zone:a"]\n',
  );
  const page = await visit(`${await pageOf(scenario)}#t=5`, { viewport: PHONE });
  assert.match(await text(page, "#scene"), /cut off/);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
  await page.close();
});

step("the healthy shards of a large cluster share a stack of cards", async () => {
  const scenario = `${scratch}/many.toml`;
  writeFileSync(
    scenario,
    'title = "many"\nend = "3s"\n[cluster]\nmasters = 12\nreplicas-per-master = 1\n' +
      '[[step]]\nat = "1s"\ndo.kill = "n2"\n',
  );
  const page = await visit(`${await pageOf(scenario)}#t=2&node=n1&as=n1`, { viewport: PHONE });
  await pressKeys(page, "@");
  assert.match(await labelOf(page, "n2"), /down/);
  assert.match(await page.locator(".actor.stack").first().getAttribute("aria-label"), /masters/);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
  await page.close();
});

step("Sentinel and a single server do not get the words of a cluster", async () => {
  const page = await open(`${home}#run=sentinel/quorum-without-majority&t=20`);
  assert.match(await text(page, "#stage"), /ODOWN/);
  await tab(page, "beliefs").click();
  await page.locator("#listing td").first().waitFor();
  assert.doesNotMatch(await text(page, "main"), /\bP?FAIL\b|\bslots?\b/);
  await follow(page, `#run=lessons/${lessons[0]}&t=1`);
  assert.doesNotMatch(await text(page, "main"), /\bP?FAIL\b|\bslots?\b|1 nodes/);
  await page.close();
});

step("Tab changes only the figure, and then lets the focus go", async () => {
  const page = await visit(`${home}#run=cluster/sandbox&do=1+kill+n1&t=12`);
  const [places, map] = [await page.evaluate(cardPlaces), await text(page, "#slots")];
  for (const figure of ["events", "beliefs", "packets", "node"]) {
    await pressKeys(page, "Tab");
    assert.equal(await text(page, "[role=tab][aria-selected=true]"), figure);
    assert.ok(await isInSight(page, page.locator("#listing tbody tr[aria-selected=true]")), figure);
    assert.equal(await page.locator("#timeline").isVisible(), false);
    assert.deepEqual([await page.evaluate(cardPlaces), await text(page, "#slots")], [places, map]);
  }
  await pressKeys(page, "Tab");
  assert.notEqual(await page.evaluate(() => document.activeElement.role), "tab");
  const other = await visit(await page.evaluate(() => remember()));
  assert.equal(await text(other, "#listing"), await text(page, "#listing"));
  await page.close();
  await other.close();
});

step("the events end at the present, can be searched, and lead to their times", async () => {
  const page = await visit(`${home}#run=cluster/sandbox&do=1+kill+n1&t=3&view=events`);
  assert.doesNotMatch(await text(page, "#listing"), /votes for/);
  await goToSecond(page, 20);
  await page.locator("#listing tr", { hasText: "votes for n4" }).first().click();
  await drawn(page);
  assert.equal(await now(page), 20e6);
  assert.ok(await page.locator(".thread.first").count());
  await pressKeys(page, "ArrowUp");
  const selected = () => text(page, "#listing [aria-selected=true]");
  const row = await selected();
  await pressKeys(page, "Enter");
  assert.ok(Math.abs((await now(page)) / 1e6 - parseFloat(row)) < 0.001, row);
  assert.equal(await selected(), row);
  await pressKeys(page, "/");
  await page.keyboard.type("killed");
  await drawn(page);
  assert.equal(await page.locator("#listing tbody tr").count(), 1);
  await page.close();
});

step("every branch stays reachable, and Undo is there after any action", async () => {
  const kills = "do=1+kill+s1&do=2+kill+s2&do=3+kill+n3&do=4+kill+n1";
  const page = await visit(`${home}#run=sentinel/sandbox&${kills}&t=20`);
  const branches = page.locator("#branches li > :first-child");
  assert.equal(await branches.count(), 5);
  for (const index of [4, 1, 0, 3]) {
    await branches.nth(index).click();
    await settled(page);
    assert.ok(await isInSight(page, page.locator("#branches [aria-pressed=true]")));
    assert.equal(await page.locator(".actor.down").count(), index);
    assert.equal(await buttonNamed(page, "Undo the last action").count(), Math.min(index, 1));
  }

  // A link reopens any two of them.
  await buttonNamed(page, "Compare").last().click();
  await settled(page);
  assert.match(await text(page, "#comparison"), /kill n3[^]*kill n1/);
  const other = await visit(await page.evaluate(() => remember()));
  assert.equal(await text(other, "#comparison"), await text(page, "#comparison"));
  assert.equal(await other.locator("#branches li").count(), 5);
  await page.close();
  await other.close();
});

step("a sweep plays two runs on one clock, and opens either", async () => {
  const sweep = "sweep=cluster-node-timeout%3D2s&sweep=cluster-node-timeout%3D15s";
  const words = ["failover", "--sweep", "cluster-node-timeout=2s,15s"];
  const served = isServed && (await serve(program, state, words)).address;
  const page = await visit(served || `${home}#run=cluster/failover&${sweep}`, { viewport: PHONE });
  await goToSecond(page, 14);
  const [short, long] = await page.locator("#comparison section").all();
  assert.equal(await short.locator(".range.unserved").count(), 0);
  assert.equal(await long.locator(".range.unserved").count(), 1);
  assert.ok(await isInSight(page, page.locator("#comparison table")));
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width);
  const compared = await text(page, "#comparison");

  await pressKeys(page, "2");
  await page.evaluate(() => remember());
  await page.reload();
  await page.waitForFunction(() => document.body.dataset.ready && view.formed);
  await drawn(page);
  assert.match(await text(page, "#changes"), /cluster-node-timeout=15s/);
  assert.match(await labelOf(page, "n4"), /replica/);
  await pressKeys(page, "|");
  await settled(page);
  assert.equal(await text(page, "#comparison"), compared);
  await page.close();
});

/** Clicks the middle of an element with real events of the mouse. */
async function clickOn(page, locator) {
  const { x, y, width, height } = await locator.boundingBox();
  await page.mouse.click(x + width / 2, y + height / 2);
  await drawn(page);
}

step("a click opens a packet, and reduced motion hides those that move", async () => {
  const address = `${home}#run=cluster/sandbox&t=3.1&node=n1&as=n1`;
  const page = await visit(address, { reducedMotion: "reduce" });
  assert.equal(await page.locator("#mesh path").count(), 5);
  await clickOn(page, page.locator(".packet .target").last());
  assert.match(await text(page, "body"), /n\d to n\d [^]*Gossip: n\d is fine/);
  await page.locator("#play").click();
  await page.waitForFunction(() => view.playing && view.frame.stage.packets.length > 0);
  await drawn(page);
  assert.equal(await page.locator(".packet:visible").count(), 0);
  await page.close();
});

step("on a projector, the stage is large and the time can be dragged", async () => {
  const address = `${home}#run=cluster/sandbox&do=1+kill+n1&t=20`;
  const page = await visit(address, { viewport: PROJECTOR });
  const least = { "#maps": 0.08, "#cards": 0.28, "#timeline": 0.3 };
  for (const [part, share] of Object.entries(least)) {
    assert.ok((await page.locator(part).boundingBox()).height > PROJECTOR.height * share, part);
  }
  const { x, y, width } = await page.locator("#scrub").boundingBox();
  const length = await page.evaluate(() => view.frame.stage.bar.to);
  // The bar of a sandbox would grow at its end, but not under the pointer.
  await page.mouse.move(x + width * 0.8, y + 8);
  await page.mouse.down();
  await page.mouse.move(x + width, y + 8, { steps: 2 });
  await drawn(page);
  await page.mouse.move(x + width * 0.5, y + 8, { steps: 4 });
  await page.mouse.up();
  assert.ok(Math.abs((await now(page)) / length - 0.5) < 0.01);
  await page.close();
});

step("a link leads into the middle of a lesson", async () => {
  const page = await open(`${home}#run=lessons/18-automatic-failover&lesson=1&t=9`);
  const [stop] = await page.evaluate(() => view.frame.card.progress);
  assert.ok(stop > 1);
  const other = await open(home + (await page.evaluate(() => toLink(currentLink()))));
  assert.equal(await text(other, "#lesson"), await text(page, "#lesson"));
  await page.close();
  await other.close();
});

step("a clicker moves through a lesson, even past a field", async () => {
  const page = await open(`${home}#run=lessons/06-hash-slots&lesson=1`);
  const stop = () => page.evaluate(() => view.frame.card.progress[0]);
  const click = async (key) => {
    await page.keyboard.press(key);
    await drawn(page);
  };
  const first = await stop();
  await click("PageDown");
  assert.ok((await stop()) > first);
  await click("PageUp");
  assert.equal(await stop(), first);
  const field = page.locator("#lesson input");
  for (let i = 0; i < 40 && !(await field.count()); i++) await click("PageDown");
  await field.focus();
  await click("PageDown");
  assert.equal(await field.count(), 0);
  await page.close();
});

step("the dial changes the outage, and a link keeps it", async () => {
  const page = await open(`${home}#run=lessons/18-automatic-failover&lesson=1&stop=13`);
  const outage = async (page) => {
    await page.waitForFunction(() => !view.goal);
    await drawn(page);
    return text(page, "#timeline h3");
  };
  const before = await outage(page);
  await buttonNamed(page, "10 s").click();
  const after = await outage(page);
  assert.notEqual(after, before);
  const other = await open(await page.evaluate(() => remember()));
  assert.equal(await outage(other), after);
  await page.close();
  await other.close();
});

step("a link repeats branches, the time and the selection", async () => {
  const page = await visit(
    `${home}#run=cluster/sandbox&seed=7&set=cluster-node-timeout%3D2000&t=1`,
  );
  await card(page, "n2").click();
  await buttonNamed(page, "Kill").click();
  await goToSecond(page, 20);
  assert.match(await labelOf(page, "n2"), /down/);
  assert.equal(await page.locator(".actor.master").count(), 3);

  // Goes back and creates another branch.
  await goToSecond(page, 0.5);
  assert.match(await labelOf(page, "n2"), /master/);
  await page.locator("#console input").fill("pause n3");
  await page.locator("#console input").press("Enter");
  assert.equal(await page.evaluate(() => view.info.branches.length), 3);
  await goToSecond(page, 9);
  await buttonNamed(page, "Its view").click();
  await settled(page);
  const other = await visit(await page.evaluate(() => remember()));
  assert.deepEqual(await picture(other), await picture(page));

  // The names of branches follow the language.
  await page.locator("#lang").click();
  await drawn(page);
  assert.doesNotMatch(await text(page, "#branches"), / at /);
  await page.close();
  await other.close();
});

step("a command runs to its end, although the run is paused", async () => {
  const page = await open(`${home}#run=cluster/sandbox&t=1`);
  await page.keyboard.type("redis-cli --cluster check n1");
  await page.keyboard.press("Enter");
  await page.locator("#transcript", { hasText: "All 16384 slots covered" }).waitFor();
  await page.close();
});

for (const language of ["en", "zh"]) {
  step(`Enter leads through every lesson on a phone (${language})`, async () => {
    const page = await open(`${home}#run=lessons/${lessons[0]}&lang=${language}`, {
      viewport: PHONE,
    });
    const found = [];
    for (const lesson of lessons) {
      assert.equal(await page.evaluate(() => view.info.name), `lessons/${lesson}`);
      console.log(`  ${lesson}`);
      found.push(...(await walk(page)));
    }
    assert.deepEqual(found, []);
    await page.close();
  });
}

step("the check of the lessons notices what is hidden or too wide", async () => {
  const page = await open(`${home}#run=lessons/20-lost-writes&lesson=1&picture=1`, {
    viewport: PHONE,
  });
  assert.deepEqual(await page.evaluate(flaws), []);
  const damages = [
    ["#stage .lit { display: none }", /highlighted part/],
    ["#maps { display: none }", /slot map/],
    ["#timeline { translate: 0 900px }", /timeline/],
    ["#lesson .body p { width: 500px }", /overflows/],
  ];
  for (const [content, flaw] of damages) {
    const style = await page.addStyleTag({ content });
    assert.match((await page.evaluate(flaws)).join(), flaw);
    await style.evaluate((element) => element.remove());
  }
  await page.close();
});

step("the exam shows only what the learner has asked", async () => {
  const page = await visit(`${home}#run=lessons/${lessons.at(-1)}&seed=1&exercise=1&t=30&node=n2&as=n1`);
  assert.equal(await page.evaluate(() => view.info.blind), true);
  await card(page, "n2").click();
  await drawn(page);
  for (const part of [
    "#tabs",
    ".step",
    "#track i",
    "#node",
    "#guide",
    "#branches",
    ".actor.down",
    ".phase",
  ]) {
    assert.equal(await page.locator(`${part}:visible`).count(), 0, part);
  }
  const labels = await page
    .locator("#stage [title]")
    .evaluateAll((all) => all.map((part) => part.title));
  assert.doesNotMatch(labels.join() + (await text(page, "#stage")), /\bdown\b|paused|FAIL/);
  await page.close();
});

step("every lesson runs as in the terminal", async () => {
  const page = await visit(home);
  await page.evaluate(() => play(false));
  for (const name of lessons) {
    const [digest, events] = await page.evaluate((name) => {
      ask({ do: "open", name });
      const found = ask({ do: "digest" });
      return [found.digest, found.events];
    }, `lessons/${name}`);
    const json = execFileSync(program, ["run", `lessons/${name}`, "--format", "json"], { encoding: "utf8" });
    const report = JSON.parse(json);
    assert.deepEqual([report.digest, report.events], [digest, events], name);
  }
  console.log(`  ${lessons.length} lessons`);
  await page.close();
});

wasmStep("the engine is small", () => {
  const packed = (statSync(`${web}/engine.js`).size * 3) / 4;
  assert.ok(packed < 3_000_000, `${packed} bytes`);
  console.log(`  ${(packed / 1e6).toFixed(2)} MB packed`);
});

step("a failover plays, and its speed is printed", async () => {
  const page = await visit(`${home}#run=cluster/sandbox&t=1`, { viewport: PROJECTOR });
  const { speed, gaps } = await page.evaluate(async () => {
    await perform("kill n1");
    play(true);
    const gaps = [];
    let before = await new Promise(requestAnimationFrame);
    while (!view.frame.coach.score[0]) {
      const now = await new Promise(requestAnimationFrame);
      gaps.push(now - before);
      before = now;
    }
    play(false);
    const { end } = ask({ do: "open", name: "lessons/18-automatic-failover" });
    const begin = performance.now();
    while (!ask({ do: "work", events: 50_000 }).done);
    return { speed: end / 1000 / (performance.now() - begin), gaps: gaps.sort((a, b) => a - b) };
  });
  const mean = gaps.reduce((sum, gap) => sum + gap) / gaps.length;
  const slow = gaps[Math.floor(gaps.length * 0.95)];
  console.log(`  a picture each ${mean.toFixed(1)} ms, 95% within ${slow.toFixed(1)} ms`);
  console.log(`  lesson 18 is simulated at ${Math.round(speed)}x`);
  await page.close();
});

step("a paused page does nothing, until the reader does", async () => {
  const page = await visit(`${home}#run=cluster/sandbox&do=1+kill+n1&t=20`);
  await page.waitForFunction(() => !wake.isDue && !rememberSoon.timer);
  const calls = await page.evaluate(async () => {
    let calls = 0;
    const { requestAnimationFrame: request } = window;
    window.requestAnimationFrame = (callback) => (calls++, request(callback));
    const engine = ask;
    ask = (question) => (calls++, engine(question));
    await new Promise((done) => setTimeout(done, 1500));
    return calls;
  });
  assert.equal(calls, 0);
  await page.locator("#play").click();
  await page.waitForFunction(() => view.t > 20.1e6);
  await page.close();
});

servedStep("the exam gets the command's seed without a link that names it", async () => {
  const { address } = await serve(program, state, ["23", "--seed", "77"]);
  const page = await open(address.split("#")[0]);
  assert.equal(await page.evaluate(() => view.info.seed), 77);
  await page.close();
});

step("a stopped clock has no trailing zeros", async () => {
  const page = await open(`${home}#run=lessons/13-sentinel&lesson=1&stop=5`);
  assert.equal(await text(page, "#time"), "8.06 s");
  await page.close();
});

servedStep("the options of the command reach the page, which saves the progress", async () => {
  const { address } = await serve(program, state, ["1", "--seed", "7", "--lang", "zh"]);
  const page = await open(address);
  const { name, seed, lang, teaches } = await page.evaluate(() => view.info);
  assert.deepEqual([name, seed, lang, teaches], [`lessons/${lessons[0]}`, 7, "zh", true]);
  assert.deepEqual(await walk(page), []);
  assert.match(readFileSync(progressFile, "utf8"), /^01-one-node passed \d \d$/m);
  await page.close();
});

servedStep("each tab has its own run, and says when the program has ended", async () => {
  const { child, address } = await serve(program, state);
  const page = await visit(`${address}#run=cluster/sandbox&do=1+kill+n1&t=3`);
  const other = await visit(`${address}#run=cluster/sandbox&t=2`);
  await goToSecond(page, 4);
  await goToSecond(other, 4);
  assert.match(await labelOf(page, "n1"), /down/);
  assert.match(await labelOf(other, "n1"), /master/);
  await other.close();
  await goToSecond(page, 20);
  assert.match(await labelOf(page, "n4"), /master/);
  await page.waitForFunction(() => !wake.isDue);
  child.kill("SIGINT");
  await page.locator("#note", { hasText: "The program behind this page has ended" }).waitFor();
  await page.close();
});

wasmStep("a run in a page of its own", async () => {
  const file = `${scratch}/run.html`;
  execFileSync(program, ["export", "cluster/chapter-cluster", "--html", file]);
  const page = await visit(`file://${file}#t=50`);
  assert.match(await labelOf(page, "n4"), /^n4: master/);
  // After a change, the engine recomputes the run from there.
  await page.evaluate(() => (seek(1_000_000), perform("kill n3")));
  await page.waitForFunction(() => view.info.actions.length === 1 && view.done);
  await page.keyboard.press("End");
  await drawn(page);
  assert.match(await labelOf(page, "n6"), /^n6: master/);
  // A link opens the run that the reader chose.
  await page.evaluate(() => choose("cluster/sandbox"));
  await settled(page);
  await page.waitForFunction(() => location.hash.includes("sandbox"));
  const other = await visit(page.url());
  assert.equal(await other.evaluate(() => view.info.name), "cluster/sandbox");
  await other.close();
  await page.close();
});

step("a recording plays the failover, and offers no actions", async () => {
  const file = `${scratch}/recording.html`;
  execFileSync(program, ["export", "cluster/chapter-cluster", "--html", file]);
  // Without WebAssembly, the page is a recording even if it contains the engine.
  const page = await newPage();
  await page.addInitScript(() => delete window.WebAssembly);
  await page.goto(`file://${file}`);
  await page.getByText("This is a recording").waitFor();
  assert.doesNotMatch(await text(page, "body"), /and kill it|lesson/i);
  const controls = await page
    .locator(":is(button:not(.step), input):visible:enabled")
    .evaluateAll((all) => all.map((control) => control.id || control.name));
  const tabs = ["failover", "events", "beliefs"];
  assert.deepEqual(controls, ["share", "theme", "help", ...tabs, "back", "play", "on", "scrub"]);
  assert.match(await text(page, "#steps"), /kill n1/);
  await pressKeys(page, "Enter");
  assert.ok((await now(page)) > 0);
  await goToSecond(page, 8);
  await page.locator("#play").click();
  await page.locator("#arrows .label", { hasText: "vote?" }).first().waitFor();
  await page.getByText("n4 took over from n1").waitFor();
  await tab(page, "events").click();
  await page.locator("#listing", { hasText: "votes for n4" }).waitFor();
  await page.close();
});

step("the page of a scenario file has the lessons too", async () => {
  const scenario = `${scratch}/mine.toml`;
  writeFileSync(
    scenario,
    'title = "</script><b>mine"\nend = "30s"\n[cluster]\nmasters = 3\nreplicas-per-master = 1\n',
  );
  const address = await pageOf(scenario);
  const page = await visit(address);
  assert.equal(await text(page, "#title"), "</script><b>mine");
  const other = await visit(`${address}#run=lessons/01-one-node`);
  assert.equal(await other.evaluate(() => view.info.name), "lessons/01-one-node");
  await other.close();
  await page.close();
});

step("a link has no password of a dropped scenario file, or of a typed line", async () => {
  const scenario = `${scratch}/empty.toml`;
  writeFileSync(scenario, 'title = "t"\nend = "9s"\n[cluster]\n');
  const page = await visit(await pageOf(scenario));
  const dropped =
    'title = "t"\nend = "9s"\n[replication]\nreplicas = 0\nconfig.requirepass = "made-up-File"\n';
  await page.evaluate((file) => openText(file, "mine.toml"), dropped);
  await settled(page);
  await page.evaluate(() => perform("n1> CONFIG SET masterauth made-up-File"));
  const link = await page.evaluate(async () => fromLink(new URL(await remember()).hash));
  assert.equal(link.text, dropped.replace("made-up-File", "stand-in-1"));
  assert.match(link.actions[0][1], /masterauth stand-in-1$/);
  await page.close();
});

step("a reload shows the edits of a scenario file, and a restart keeps the theme", async () => {
  if (!isServed) return;
  const scenario = `${scratch}/edited.toml`;
  const write = (title) => writeFileSync(scenario, `title = "${title}"\nend = "9s"\n[cluster]\n`);
  write("Draft");
  const page = await visit(await pageOf(scenario));
  await page.locator("#theme").click();
  const theme = () => page.evaluate(() => document.documentElement.dataset.theme);
  const chosen = await theme();
  await page.evaluate(() => remember());
  write("Second draft");
  await page.reload();
  await settled(page);
  assert.equal(await text(page, "#title"), "Second draft");
  await page.goto(await pageOf(scenario));
  await settled(page);
  assert.equal(await theme(), chosen);
  await page.close();
});

step("on a telephone, in the dark, in Chinese", async () => {
  const page = await newPage({
    viewport: { width: 390, height: 844 },
    colorScheme: "dark",
    hasTouch: true,
    isMobile: true,
  });
  await page.goto(`${home}#run=lessons/18-automatic-failover&lesson=1&lang=zh`);
  await page.waitForFunction(() => document.body.dataset.ready && view.formed);
  await buttonNamed(page, "开始").tap();
  await page.waitForFunction(() => view.frame.card.progress[0] === 2);
  assert.equal(
    await page.evaluate(() => document.documentElement.scrollWidth),
    390,
    "nothing stands out at the side",
  );
  await page.close();
});

step("the animation in the README plays a failover", async () => {
  const page = await newPage();
  await page.goto(`file://${web}/../../../../book/src/images/failover.svg`);
  await page.evaluate(() => document.documentElement.pauseAnimations());
  const wordsAt = async (second) => {
    await page.evaluate((t) => document.documentElement.setCurrentTime(t), second);
    return page.evaluate(async () => {
      await new Promise(requestAnimationFrame);
      const isShown = (group) => getComputedStyle(group).display !== "none";
      const shown = [...document.querySelectorAll("g")].filter(isShown);
      return shown.map((group) => group.textContent).join(" ");
    });
  };
  assert.match(await wordsAt(1), /kill n1.* to kill a master/);
  assert.doesNotMatch(await wordsAt(1), /took over/);
  assert.match(await wordsAt(40), /n4 took over from n1/);
  await page.close();
});

attemptSteps(step, home);
addSavingSteps(step, home);
controlSteps(step, home);

for (const [what, does] of steps) {
  if (!only.test(what)) continue;
  rmSync(state, { recursive: true, force: true });
  mkdirSync(`${state}/slotscope`, { recursive: true });
  const begin = performance.now();
  console.log(what);
  try {
    await does();
    console.log(`  ok after ${Math.round((performance.now() - begin) / 1000)} s`);
  } catch (error) {
    console.log("  FAILED:", error);
    process.exitCode = 1;
    for (const context of browser.contexts()) await context.close();
  }
}
await browser.close();
// The programs would keep this process alive.
process.exit();
