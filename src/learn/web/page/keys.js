"use strict";
// Keyboard shortcuts, and the help that lists them.

/** An arrow key moves by this part of the run, in whole seconds. */
const SKIPS_PER_RUN = 60;

/** Returns a function that presses one of the selected node's buttons. @param {RegExp} verbs */
const nodeAction = (verbs) => () => {
  const action = view.frame.actions.find(({ line, isEnabled }) => isEnabled && verbs.test(line));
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
  const skip = view.comparison?.step ?? 1e6 * Math.max(1, Math.floor(endOfRun() / 1e6 / SKIPS_PER_RUN));
  if (isFree()) goToTime(view.t + way * skip);
  else if (!moveOnCard(way)) press(way > 0 ? "enter" : "back");
}

/** @param {1 | -1} way */
function upOrDown(way) {
  const { list } = view.frame.stage;
  if (list) selectRow(way > 0 ? list.next : list.previous);
  else moveOnCard(way);
}

/** @param {1 | -1} way */
function changeSpeed(way) {
  const present = view.speed ?? SPEEDS.find(([times, per]) => times === per);
  const index = SPEEDS.findIndex((speed) => speed === present);
  view.speed = SPEEDS[clamp(index + way, 0, SPEEDS.length - 1)];
  loadFrame();
}

/** Shows the next or the previous figure, and focuses its tab. @param {1 | -1} way */
async function turnFigure(way) {
  const names = figures().map(([name]) => name);
  await showFigure(names.at((names.indexOf(view.figure) + way) % names.length) ?? "failover");
  drawTabs();
  inside($("tabs"), "[aria-selected=true]").focus({ preventScroll: true });
}

async function startSearch() {
  if (figures().length === 0) return;
  if (!canSearch()) await showFigure("events");
  drawTabs();
  findInput.focus();
}

function nextFailover() {
  const choice = view.frame.stage.timeline?.choice;
  if (choice) chooseFailover([(choice[0] + choice[1] - 1) % choice[1], choice[1]]);
}

function nextBranch() {
  const { branches, current } = view.info;
  if (isFree() && branches.length > 1) switchBranch((current + 1) % branches.length);
}

function toggleView() {
  if (view.as < 0 && view.node < 0) note(say("chooseFirst"));
  else observe(view.as < 0 ? view.node : -1);
}

function enterKey() {
  const row = view.frame.stage.list?.rows.find(({ id }) => id === view.row);
  if (view.info.teaches) press("enter");
  else if (row?.at != null && row.at !== view.t) goToRow(row.id, row.at);
  else step(1);
}

/** Returns what a digit does: it picks a choice, a value of the dial, or a compared run. @param {string} key */
function digitAction(key) {
  const index = Number(key) - 1;
  if (blockOf("choices")) return () => press({ choose: index });
  if (blockOf("dial")) return () => press({ turn: index });
  return view.comparison && index < 2 ? () => openCompared(index) : undefined;
}

function escapeKey() {
  note("");
  if (view.comparison) closeComparison();
  else if (view.frame.coach.menu) useMenu({ close: true });
  else if (view.search) search("");
  else if (view.node >= 0 || view.as >= 0) select(-1);
}

/** @param {Input} input */
const inLesson = (input) => () => view.info.teaches && press(input);

/**
 * A key, its description in the help, and its function. `^` means Ctrl.
 * @typedef {[string, string, () => unknown]} Shortcut
 */

/** The keys that also work in a recording. @type {Shortcut[]} */
const PLAYER_KEYS = [
  [" ", "k_play", toggle],
  ["Enter", "k_enter", enterKey],
  ["<", "k_back", () => (isFree() ? step(-1) : press("back"))],
  ["ArrowRight", "k_right", () => sideways(1)],
  ["ArrowLeft", "k_left", () => sideways(-1)],
  ["Home", "k_begin", () => goToTime(0)],
  ["End", "k_end", () => goToTime(view.comparison ? endOfRun() : Infinity)],
  ["+", "k_faster", () => changeSpeed(1)],
  ["=", "", () => changeSpeed(1)],
  ["-", "k_slower", () => changeSpeed(-1)],
  ["Tab", "k_figure", () => turnFigure(1)],
  ["?", "k_help", showHelp],
  ["Escape", "k_close", escapeKey],
];
/** The keys that need the engine. The terminal's Ctrl-R is left to the browser. @type {Shortcut[]} */
const ENGINE_KEYS = [
  ["ArrowUp", "k_up", () => upOrDown(-1)],
  ["ArrowDown", "k_down", () => upOrDown(1)],
  ["/", "k_find", startSearch],
  ["[", "k_nodeBack", () => walk(-1)],
  ["]", "k_node", () => walk(1)],
  ["@", "k_view", toggleView],
  ["^o", "earlier", nextFailover],
  ["^x", "k_kill", nodeAction(/^(kill|start) /)],
  ["^f", "k_pause", nodeAction(/^(pause|resume) /)],
  ["!", "k_hint", () => (view.info.teaches ? press("hint") : advise())],
  ["^z", "undo", undo],
  ["\\", "k_branch", nextBranch],
  ["|", "k_compare", toggleComparison],
  ["^s", "save", () => view.info.teaches || save()],
  ["^g", "k_challenges", () => perform(CHALLENGES)],
  ["^e", "k_exercise", inLesson("exercise")],
];

const shortcuts = () => (view.canRun ? [...PLAYER_KEYS, ...ENGINE_KEYS] : PLAYER_KEYS);

/**
 * Returns the lesson's input for a key of a presentation clicker, unless the console needs the key.
 * @param {string} key @param {HTMLElement} target @returns {Input | null}
 */
function clickerInput(key, target) {
  if (!view.formed || !view.frame.card) return null;
  if (target.tagName === "PRE" || consoleInput.value) return null;
  if (key === "PageDown") return "enter";
  return key === "PageUp" ? "back" : null;
}

/**
 * Returns whether the focused element has its own use for a key.
 * @param {string} key @param {HTMLElement} target
 */
function isUsedBy(key, target) {
  const isTab = target.role === "tab";
  if (key === "Tab") {
    // After the last figure, Tab moves the focus on as usual.
    const isLast = isTab && view.figure === figures().at(-1)?.[0];
    const isOnStage = isTab || target === document.body || target.matches("#stage [tabindex='-1']");
    return figures().length < 2 || isLast || !isOnStage;
  }
  if (target === consoleInput) return consoleInput.value !== "" || /^(Escape|Arrow(Up|Down))$/.test(key);
  if (target.tagName === "INPUT") return target !== scrub;
  if (target.tagName === "SELECT") return /^(Arrow|Enter|Escape)/.test(key);
  if (target.tagName === "PRE") return /^(Arrow(Up|Down)|Home|End)$/.test(key);
  const isButton = /^(BUTTON|SUMMARY)$/.test(target.tagName) && !isTab && target.tabIndex >= 0;
  return isButton && (key === "Enter" || (key === " " && view.goal === null));
}

/** Returns what a key does, if it is a shortcut here. @param {KeyboardEvent} event */
function actionOf(event) {
  const target = /** @type {HTMLElement} */ (event.target);
  // Some keyboards type signs with AltGr, which counts as Ctrl and Alt.
  const hasCtrl = event.ctrlKey && !event.altKey;
  const key = hasCtrl ? `^${event.key}` : event.key;
  const clicked = clickerInput(key, target);
  if (clicked) return () => press(clicked);
  if (key === "Tab" && event.shiftKey) {
    return target.role === "tab" && view.figure !== "failover" ? () => turnFigure(-1) : undefined;
  }
  // Without a selected node, Ctrl-F searches the page as usual.
  if (isUsedBy(key, target) || (key === "^f" && view.node < 0)) return undefined;
  if (/^[1-9]$/.test(key)) return digitAction(key);
  return shortcuts().find(([name]) => name === key)?.[2];
}

/** Moves the focus to where typing belongs: the card's field, or else the console. */
function focusForTyping() {
  const focused = document.activeElement;
  if (focused instanceof HTMLInputElement && focused !== scrub) return;
  const field = $("lesson").hidden || consoleInput.value ? null : $("lesson").querySelector("input");
  if (field) field.focus();
  else openConsole();
}

/** Returns whether a key continues the line in the console. @param {KeyboardEvent} event */
function continuesLine({ key, target }) {
  if (consoleInput.value === "") return false;
  return /^(.|Backspace)$/u.test(key) || (key === "Enter" && target === document.body);
}

document.addEventListener("keydown", (event) => {
  const isBrowsers = event.metaKey || (event.altKey && !event.ctrlKey) || event.isComposing;
  if (isBrowsers || !view.formed || document.querySelector("dialog[open]")) return;
  const hasCtrl = event.ctrlKey && !event.altKey;
  if (!hasCtrl && continuesLine(event)) return focusForTyping();
  const action = actionOf(event);
  if (action) {
    event.preventDefault();
    action();
  } else if (!hasCtrl && /^(\S|Process)$/u.test(event.key)) {
    // As in the terminal, any other character begins a command. `Process` is an input method's key.
    focusForTyping();
  }
});

const KEY_CAPS = /** @type {Record<string, string>} */ ({
  " ": "␣",
  ArrowRight: "→",
  ArrowLeft: "←",
  ArrowUp: "↑",
  ArrowDown: "↓",
  Escape: "Esc",
  Enter: "↵",
});

function showHelp() {
  const dialog = /** @type {HTMLDialogElement} */ ($("keys"));
  const parts = ["h_cards", "h_arrows", "h_wall", "h_timeline", "h_bar"];
  if (view.info.cluster) parts.unshift("h_map");
  if (view.canRun) parts.push("h_try");
  const rows = shortcuts()
    .filter(([, word]) => word)
    .map(([key, word]) => {
      const cap = KEY_CAPS[key] ?? key.replace(/^\^(.)/, (_, letter) => `Ctrl-${letter.toUpperCase()}`);
      return el("div", {}, el("dt", {}, el("kbd", {}, cap)), el("dd", {}, say(word)));
    });
  inside(dialog, "div").replaceChildren(
    el("ul", {}, ...parts.map((word) => el("li", {}, say(word)))),
    el("h3", {}, say("keys")),
    view.canRun ? el("p", {}, say("h_keys")) : "",
    el("dl", {}, ...rows),
  );
  dialog.showModal();
}
