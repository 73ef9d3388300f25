"use strict";
// Keyboard shortcuts, and the help that lists them.

/** Returns a function that presses one of the selected node's buttons. @param {RegExp} verbs */
const nodeAction = (verbs) => () => {
  const action = view.frame.actions.find(({ line }) => verbs.test(line));
  if (action) perform(action.line);
  else if (view.node < 0) note(say("chooseFirst"));
};

/** Selects the next or the previous node in the order of the picture. @param {1 | -1} way */
function walk(way) {
  const { shards, sentinels } = view.frame.stage;
  const hosts = [...sentinels, ...shards.flat()].map((actor) => actor.host);
  const at = hosts.indexOf(view.node);
  select(hosts.at(at < 0 ? Math.min(way, 0) : (at + way) % hosts.length) ?? -1);
}

/**
 * Moves along the card's choices or turns its dial. Returns false if it has neither.
 * @param {1 | -1} way
 */
function moveOnCard(way) {
  const choices = blockOf("choices");
  const dial = blockOf("dial");
  if (choices) press({ highlight: Math.max(0, choices.highlighted + way) });
  else if (dial) press({ turn: Math.max(0, dial.chosen + way) });
  return Boolean(choices ?? dial);
}

/** @param {1 | -1} way */
function sideways(way) {
  if (isFree()) step(way);
  else if (!moveOnCard(way)) press(way > 0 ? "enter" : "back");
}

/** @param {1 | -1} way */
const upOrDown = (way) => (isFree() ? walk(way) : moveOnCard(way));

/** @param {number} seconds */
const jump = (seconds) => () => goToTime(view.t + seconds * 1e6);

/** @param {1 | -1} way */
function changeSpeed(way) {
  const present = view.speed ?? SPEEDS.find(([times, per]) => times === per);
  const index = SPEEDS.findIndex((speed) => speed === present);
  view.speed = SPEEDS[clamp(index + way, 0, SPEEDS.length - 1)];
  loadFrame();
}

/** Returns a function that puts text into the console. @param {string} text */
const type = (text) => () => {
  consoleInput.value = text;
  consoleInput.focus();
};

function toggleView() {
  if (view.as < 0 && view.node < 0) note(say("chooseFirst"));
  else observe(view.as < 0 ? view.node : -1);
}

function enterKey() {
  if (view.info.teaches) press("enter");
  else if (view.playing && view.frame.pace) seek(view.frame.pace.nextPhase);
  else if (view.node >= 0) toggleView();
}

/** Picks a choice or a value of the dial, or selects a node. @param {number} index */
function digitKey(index) {
  if (blockOf("choices")) press({ choose: index });
  else if (blockOf("dial")) press({ turn: index });
  else if (index < view.info.nodes.length) select(index);
}

function escapeKey() {
  note("");
  if (view.frame.coach.menu) useMenu({ close: true });
  else if (view.node >= 0 || view.as >= 0) select(-1);
}

/** @param {Input} input */
const inLesson = (input) => () => view.info.teaches && press(input);

/**
 * Keys, their description in the help, and their function.
 * @typedef {[string, string, () => unknown]} Shortcut
 */

/** The keys that also work in a recording. @type {Shortcut[]} */
const PLAYER_KEYS = [
  [" ", "k_play", toggle],
  ["ArrowRight n", "k_next", () => sideways(1)],
  ["ArrowLeft p", "k_last", () => sideways(-1)],
  [".", "k_second", jump(1)],
  [",", "k_secondBack", jump(-1)],
  [">", "", jump(10)],
  ["<", "", jump(-10)],
  ["Home 0", "k_begin", () => goToTime(0)],
  ["End $", "k_end", () => goToTime(view.info.end)],
  ["+", "k_faster", () => changeSpeed(1)],
  ["=", "", () => changeSpeed(1)],
  ["-", "k_slower", () => changeSpeed(-1)],
  ["?", "k_help", showHelp],
  ["Escape", "", escapeKey],
];
/** The keys that need the engine. @type {Shortcut[]} */
const ENGINE_KEYS = [
  ["Enter", "k_enter", enterKey],
  ["ArrowDown", "k_down", () => upOrDown(1)],
  ["ArrowUp", "k_up", () => upOrDown(-1)],
  ["i", "k_view", toggleView],
  ["K", "k_kill", nodeAction(/^(kill|start) /)],
  ["S", "k_pause", nodeAction(/^(pause|resume) /)],
  [":", "k_console", type("")],
  ["g", "k_go", type("go ")],
  ["Backspace", "undo", undo],
  ["L", "k_exercise", inLesson("exercise")],
  ["H", "k_hint", () => (view.info.teaches ? press("hint") : advise())],
  ["c", "k_challenges", () => perform(CHALLENGES)],
  ["r", "k_review", () => perform(REVIEW)],
  ["l", "open", showList],
];

const shortcuts = () => (view.canRun ? [...ENGINE_KEYS, ...PLAYER_KEYS] : PLAYER_KEYS);
/** @param {string} keys */
const keysOf = (keys) => (keys === " " ? [keys] : keys.split(" "));

/**
 * Returns the lesson's input for a key of a presentation clicker, unless the console needs the key.
 * @param {string} key @param {HTMLElement} target @returns {Input | null}
 */
function clickerInput(key, target) {
  if (!view.formed || !view.frame.card) return null;
  if (target.tagName === "PRE" || consoleInput.value) return null;
  if (key === "PageDown") return "enter";
  const wouldLoseAnswer = view.frame.card.has_console && view.info.actions.length > 0;
  return key === "PageUp" && !wouldLoseAnswer ? "back" : null;
}

document.addEventListener("keydown", (event) => {
  const { key } = event;
  const target = /** @type {HTMLElement} */ (event.target);
  const clicked = clickerInput(key, target);
  const isTyping = /^(INPUT|SELECT)$/.test(target.tagName) && target !== scrub && !clicked;
  const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
  if (hasModifier || isTyping || !view.formed || document.querySelector("dialog[open]")) return;
  // These keys have their own function in a focused element.
  const pauses = key === " " && view.goal !== null;
  if (/^( |Enter)$/.test(key) && /^(BUTTON|SUMMARY)$/.test(target.tagName) && !pauses) return;
  if (/^(Arrow(Up|Down)|Home|End)$/.test(key) && target.tagName === "PRE") return;
  let action = shortcuts().find(([keys]) => keysOf(keys).includes(key))?.[2];
  if (/^[1-9]$/.test(key)) action = () => digitKey(Number(key) - 1);
  if (target === scrub && /^Arrow(Up|Down)$/.test(key)) action = jump(key === "ArrowUp" ? 1 : -1);
  if (clicked) action = () => press(clicked);
  if (!action) return;
  event.preventDefault();
  action();
});

const KEY_CAPS = /** @type {Record<string, string>} */ ({
  " ": "␣",
  ArrowRight: "→",
  ArrowLeft: "←",
  ArrowUp: "↑",
  ArrowDown: "↓",
  Backspace: "⌫",
  Enter: "↵",
});

function showHelp() {
  const dialog = /** @type {HTMLDialogElement} */ ($("keys"));
  const parts = ["h_cards", "h_arrows", "h_wall", "h_timeline"];
  if (view.info.cluster) parts.unshift("h_map");
  if (view.frame.stage.table) parts.push("h_table");
  if (view.canRun) parts.push("h_try");
  const rows = shortcuts()
    .filter(([, word]) => word)
    .map(([keys, word]) => {
      const caps = keysOf(keys).flatMap((key) => [el("kbd", {}, KEY_CAPS[key] ?? key), " "]);
      return el("tr", {}, el("th", { scope: "row" }, ...caps), el("td", {}, say(word)));
    });
  inside(dialog, "div").replaceChildren(
    el("ul", {}, ...parts.map((word) => el("li", {}, say(word)))),
    el("h3", {}, say("keys")),
    el("table", {}, ...rows),
  );
  dialog.showModal();
}
