// Slips of the hand, and what a phone can reach.
import assert from "node:assert/strict";
import { drawn, follow, open, PHONE } from "./browser.mjs";
import { walk } from "./lessons.mjs";
import { letMonkeyLoose } from "./monkey.mjs";

const SMALL_PHONE = { width: 360, height: 640 };
const MONKEY_SEED = Number(process.env.SLOTSCOPE_MONKEY_SEED ?? 1);

const buttonNamed = (page, name) => page.getByRole("button", { name, exact: true });
const select = (page, name) => page.locator(`.actor[aria-label^="${name}: "]`).click();
const commands = (page) => page.evaluate(() => view.info.actions.map(([, line]) => line));

/** Returns the text that the stylesheet shows after an element. */
async function signAfter(page, selector) {
  await drawn(page);
  return page.locator(selector).evaluate((element) => {
    const { content, visibility } = getComputedStyle(element, "::after");
    return content === "none" || visibility === "hidden" ? "" : JSON.parse(content);
  });
}

/** Returns the controls that no scrolling uncovers, and the texts that are cut. It runs in the page. */
function outOfReach() {
  const found = [];
  const all = (selector) => [...document.querySelectorAll(selector)].filter((it) => it.checkVisibility());
  for (const control of all(":is(button:not(.step), input, select, summary):not(:disabled)")) {
    control.scrollIntoView({ block: "center" });
    const { x, y, width, height } = control.getBoundingClientRect();
    if (!control.contains(document.elementFromPoint(x + width / 2, y + height / 2))) {
      found.push(`"${control.textContent || control.ariaLabel}" is covered`);
    }
  }
  for (const box of all("html, #picture, #notes, #notes *, #talk, #talk :not(input), #more :not(input)")) {
    const name = box.id || box.className || box.tagName;
    // Some parts have negative margins of a few pixels.
    if (box.clientWidth && box.scrollWidth > box.clientWidth + 8) found.push(`${name} is too wide`);
    const scrolls = getComputedStyle(box).overflowY === "auto" && box.scrollHeight > box.clientHeight + 8;
    if (scrolls && box.clientHeight < 36) found.push(`${name} has no room for two lines`);
  }
  for (const box of all("html, #picture, #hosts, #notes, #talk, #lesson .body")) box.scrollTop = 0;
  return found;
}

/** Returns what a phone cannot reach in the sandboxes, in lessons, and after `help`. */
async function surveyPhone(page) {
  const found = [];
  const survey = async (where) => {
    await drawn(page);
    found.push(...(await page.evaluate(outOfReach)).map((flaw) => `${where}: ${flaw}`));
  };
  for (const run of ["cluster/sandbox", "sentinel/sandbox"]) {
    await follow(page, `#run=${run}&do=1+kill+n1&t=9&node=n2`);
    assert.ok(await page.locator("#save").isVisible());
    for (const line of ["help", "INFO", "challenges"]) {
      await page.evaluate((line) => perform(line), line);
      await survey(`${run}, ${line}`);
    }
  }
  for (const lesson of [1, 6, 11, 13, 18, 23]) {
    await follow(page, `#run=${lesson}&lesson=1&seed=1`);
    const flaws = await walk(page, async ({ progress, has_console }) => {
      await survey(`lesson ${lesson}, stop ${progress[0]}`);
      if (!has_console) return;
      await page.evaluate(() => perform("help"));
      await survey(`lesson ${lesson}, help`);
      const { y, height } = await page.locator("#lesson .main").boundingBox();
      if (y + height > page.viewportSize().height) found.push(`lesson ${lesson}: help hides Check`);
    });
    // A small stage may scroll, but the answers must be in sight.
    found.push(...flaws.filter((flaw) => /a choice|main button|sideways/.test(flaw)));
  }
  return found;
}

/** @param {(what: string, does: () => Promise<void>) => void} step @param {string} home */
export function controlSteps(step, home) {
  for (const lesson of [1, 6, 11, 13, 23]) {
    step(`a monkey answers nothing unseen and loses no command (${lesson})`, async () => {
      const page = await open(`${home}#run=${lesson}&lesson=1&seed=1`);
      const { found, counts } = await letMonkeyLoose(page, 100 * MONKEY_SEED + lesson);
      console.log(" ", counts);
      assert.deepEqual(found, []);
      assert.ok(counts.commands > 0, "the monkey has practised");
      await page.close();
    });
  }

  step("Kill stays Kill, Space then plays, and two nodes can be disconnected", async () => {
    const page = await open(`${home}#run=cluster/sandbox&t=1`);
    await select(page, "n1");
    const place = await buttonNamed(page, "Kill").boundingBox();
    await buttonNamed(page, "Kill").dblclick();
    await page.keyboard.press(" ");
    await page.waitForFunction(() => view.playing);
    await page.evaluate(() => goToTime(9e6));
    await drawn(page);
    assert.deepEqual(await buttonNamed(page, "Kill").boundingBox(), place);
    for (const name of ["n2", "n3"]) {
      await select(page, name);
      await drawn(page);
      await buttonNamed(page, "Disconnect").click();
    }
    const verbs = (await commands(page)).map((line) => line.split(" ", 2).join(" "));
    assert.deepEqual(verbs, ["kill n1", "cut n2", "cut n3"]);
    await page.close();
  });

  step("a doubled Ctrl-X kills a node, and does not start it again", async () => {
    const page = await open(`${home}#run=cluster/sandbox&t=1&node=n1`);
    await page.evaluate(async () => {
      // An event has the time of its creation, however slow the machine is.
      const keys = ["Control", "x", "Control", "x"];
      const events = keys.map((key) => new KeyboardEvent("keydown", { key, ctrlKey: true, bubbles: true }));
      for (const event of events) {
        document.body.dispatchEvent(event);
        await new Promise(requestAnimationFrame);
      }
    });
    assert.deepEqual(await commands(page), ["kill n1"]);
    await page.close();
  });

  step("a line survives a click, and a port or a paste begins one", async () => {
    const page = await open(`${home}#run=cluster/sandbox&t=1`);
    await page.keyboard.type("CLUSTER");
    await select(page, "n2");
    await page.keyboard.type(" MYID\n");
    await page.locator("#speed").focus();
    await page.keyboard.type("7002> PING");
    await select(page, "n1");
    await page.keyboard.press("Enter");
    await select(page, "n4");
    await page.evaluate(() => {
      const clipboardData = new DataTransfer();
      clipboardData.setData("text", "ROLE\n");
      document.body.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
    });
    await page.waitForFunction(() => view.info.actions.length === 3);
    assert.deepEqual(await commands(page), ["n2> CLUSTER MYID", "n3> PING", "n4> ROLE"]);
    await page.close();
  });

  step("the stage says where scrolling shows more, and only there", async () => {
    const phone = { viewport: PHONE, hasTouch: true };
    const page = await open(`${home}#run=cluster/sandbox&do=1+kill+n1&t=9`, phone);
    assert.equal(await signAfter(page, "#hosts"), "");
    await page.keyboard.type("n2> GET a\n");
    // Each part of the reply scrolls the cards back to the top.
    await page.locator(".reply", { hasText: /nil|CLUSTERDOWN/ }).waitFor({ state: "attached" });
    assert.equal(await signAfter(page, "#hosts"), "↓ scroll for more");
    await page.locator(".actor.client").first().evaluate((card) => card.scrollIntoView());
    assert.equal(await signAfter(page, "#hosts"), "");

    const command = ".exchange:last-child .command";
    await page.keyboard.type("n2> CLUSTER INFO\n");
    assert.equal(await signAfter(page, command), "↑ more");
    await page.locator("#notes").evaluate((box) => box.scrollTo(0, 0));
    assert.equal(await signAfter(page, command), "");
    await page.keyboard.type("n2> PING\n");
    assert.equal(await signAfter(page, command), "");
    await page.close();
  });

  step("output that is not part of the run follows its command, without a password", async () => {
    const page = await open(`${home}#run=cluster/sandbox&t=1`);
    const output = async (line) => {
      await page.keyboard.type(`${line}\n`);
      await drawn(page);
      return page.locator("#console pre").innerText();
    };
    assert.match(await output("ls n2"), /^ls n2\n.*nodes\.conf/s);
    assert.match(await output("glossary"), /^glossary\n/);
    const question = await output("redis-cli -a hunter2 --cluster reshard 127.0.0.1:7000");
    assert.match(question, /^redis-cli .*reshard.*How many slots/s);
    assert.doesNotMatch(question, /hunter2/);
    await page.close();
  });

  step("a screen reader finds nothing of a card that the learner has left", async () => {
    const page = await open(`${home}#run=1&lesson=1`);
    assert.match(await page.locator("#said").textContent(), /About this lesson/);
    await follow(page, "#run=cluster/sandbox");
    assert.equal(await page.getByText("About this lesson").count(), 0);
    await page.close();
  });

  for (const viewport of [PHONE, SMALL_PHONE]) {
    for (const language of ["en", "zh"]) {
      step(`everything is within reach on a phone (${viewport.width}, ${language})`, async () => {
        const page = await open(`${home}#lang=${language}`, { viewport, hasTouch: true });
        assert.deepEqual(await surveyPhone(page), []);
        await page.close();
      });
    }
  }
}
