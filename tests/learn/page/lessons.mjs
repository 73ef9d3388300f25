// Walks a lesson with Enter, and checks the screen at each stop.
import assert from "node:assert/strict";
import { drawn } from "./browser.mjs";

/** No lesson needs this many presses of Enter. */
const MOST_PRESSES = 200;

/** Returns what is wrong with the screen. It runs in the page. */
export function flaws() {
  const found = [];
  const all = (selector) => [...document.querySelectorAll(selector)];
  const isVisible = (element) => {
    const box = element.getBoundingClientRect();
    const frames = all("#picture, #hosts, #notes, #talk, #lesson .body")
      .filter((frame) => frame.contains(element.parentElement))
      .map((frame) => frame.getBoundingClientRect());
    const top = Math.max(0, ...frames.map((frame) => frame.top));
    const bottom = Math.min(innerHeight, ...frames.map((frame) => frame.bottom));
    const isWithin = box.top >= top - 1 && box.bottom <= bottom + 1;
    return box.width + box.height > 0 && isWithin && box.left >= 0 && box.right <= innerWidth;
  };
  const require = (selector, what, least = 1) => {
    if (all(selector).filter(isVisible).length < least) found.push(`${what} is missing or cut off`);
  };
  const { stage, points } = view.frame;
  const actors = [...stage.clients, ...stage.shards.flat(), ...stage.sentinels];
  const hostOf = (name) => actors.find((actor) => actor.name === name)?.host;
  const parts = {
    slots: ".map.lit",
    slot: ".mark.lit",
    key: ".mark.lit",
    map: ".map.believed.lit",
    timeline: "#timeline.lit svg",
    phase: ".phase.lit",
    writes: ".lane.lit",
    quorum: ".tally.lit, .figure.lit",
    majority: ".tally.lit, .figure.lit",
    wall: ".wall.lit, .arrow.cut.lit",
    arrow: ".arrow.lit",
    hello: ".arrow.lit",
    links: "#mesh .lit",
    epoch: ".actor.lit",
    reply: ".exchange.lit",
  };
  for (const pointer of points) {
    const [word, ...rest] = pointer.split(" ");
    if (hostOf(pointer) !== undefined)
      require(`.actor.lit[data-host="${hostOf(pointer)}"]`, pointer);
    else require(parts[word] ?? ".figure.lit", pointer);
    if (word === "key") require(".figure.lit", pointer);
    if (word === "reply" && rest.length) require(".reply.lit", pointer);
  }
  require("#stage .lit", "a highlighted part", all("#stage .lit").length);
  if (view.info.cluster) require(".map .ranges", "the slot map");
  if (stage.timeline) require("#timeline", "the timeline");
  require("#lesson .main", "the main button");
  require(".choice", "a choice", all(".choice").length);
  const wide = all("html, #picture, #notes, #plot, #talk, #lesson .body").filter(
    (box) => box.scrollWidth > box.clientWidth,
  );
  found.push(...wide.map((box) => `${box.id || box.className || box.tagName} overflows sideways`));
  return found;
}

/** Returns the position and the size of each card by its name. It runs in the page. */
export function cardPlaces() {
  const places = {};
  for (const card of document.querySelectorAll(".actor")) {
    const { x, y, width, height } = card.getBoundingClientRect();
    places[card.querySelector("b").textContent] = [x, y, width, height].map(Math.round).join();
  }
  return places;
}

/** Types the solution that the card shows. */
async function typeSolution(page) {
  // On a touch screen, the console does not take the focus by itself.
  if (await page.evaluate(() => navigator.maxTouchPoints)) await page.locator("#console input").tap();
  for (const line of await page.locator("#lesson pre div").allInnerTexts()) {
    await page.keyboard.insertText(line);
    await page.keyboard.press("Enter");
    assert.equal(await page.locator("#note span").textContent(), "", line);
  }
}

/**
 * Presses Enter until the open lesson is over, and types the solution once the exercise offers it.
 * Returns the flaws of all stops. `look` is called at each one.
 */
export async function walk(page, look = async () => {}) {
  const name = await page.evaluate(() => view.info.name);
  const found = [];
  let before = { places: {} };
  for (let presses = 0; presses < MOST_PRESSES; presses++) {
    await drawn(page);
    const state = await page.evaluate(() => ({
      isOver: document.getElementById("list").open,
      name: view.info.name,
      card: view.frame.card,
      isPlaying: view.goal !== null,
      // An exercise may have another deployment, and a node that joins a shard changes it, too.
      deployment: JSON.stringify(view.frame.stage.shards.map((all) => all.map((it) => it.name))),
      isExercise: view.info.exercise,
    }));
    if (state.isOver || state.name !== name) {
      const isFinished = await page.evaluate((name) => view.finished.includes(name), name);
      return isFinished ? found : [...found, `${name}: the solution does not solve the exercise`];
    }
    if (state.isPlaying) {
      // Enter would race with playback, which may arrive first.
      await page.evaluate(() => view.goal && press("enter"));
      continue;
    }
    const { progress, blocks, has_console } = state.card;
    const where = `${name}, stop ${progress[0]}`;
    found.push(...(await page.evaluate(flaws)).map((flaw) => `${where}: ${flaw}`));
    const places = await page.evaluate(cardPlaces);
    if (before.deployment === state.deployment && before.isExercise === state.isExercise) {
      for (const [name, place] of Object.entries(before.places)) {
        if (name in places && places[name] !== place) found.push(`${where}: ${name} has moved`);
      }
    }
    before = { ...state, places };
    await look(state.card, presses);
    if (blocks.some((block) => block.is_number)) await page.keyboard.insertText("1");
    if (has_console && blocks.some((block) => block.kind === "code")) await typeSolution(page);
    await page.keyboard.press("Enter");
  }
  return [...found, `${name}: Enter does not lead to the end`];
}
