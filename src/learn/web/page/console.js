"use strict";
// The console. The stage shows the latest commands, and the history here shows all of them.

const consoleInput = /** @type {HTMLInputElement} */ (inside($("console"), "input"));
const historyBox = /** @type {HTMLDetailsElement} */ (inside($("console"), "details"));
/** The lines that were typed, and the index of the one that the arrow keys have recalled. */
const typed = { lines: /** @type {string[]} */ ([]), at: 0 };
/** Output that is not part of the run, such as the help, and the line that asked for it. */
let printed = "";
let printedBy = "";

/** Shows output that is not part of the run. @param {string} text */
function printText(text, line = "") {
  printed = text;
  printedBy = line;
  historyBox.open = text !== "";
  redraw();
}

/** Focuses the console. Between a lesson's exercises, it appears only while the reader types. */
function openConsole() {
  if (!view.canRun) return;
  closeComparison();
  document.body.classList.remove("compares");
  $("console").hidden = false;
  consoleInput.focus();
}

/** Returns a printed line, whose second column can wrap. @param {string} line */
function printedRow(line) {
  const [, first = line, second = ""] = /^(.*?\S) {2,}(.*)/.exec(line) ?? [];
  return el("div", { className: "printed" }, el("span", {}, first), el("span", {}, second));
}

function drawConsole() {
  const { info, t } = view;
  $("console").hidden = !view.canRun || !(isFree() || consoleInput.value || printed);
  // On a phone, only an exercise needs the console on the first screen.
  const place = $(info.teaches ? "talk" : "more");
  if ($("console").parentElement !== place)
    place.insertBefore($("console"), info.teaches ? null : place.firstChild);
  consoleInput.placeholder = say("consoleHint", info.nodes[view.frame.promptNode]);
  historyBox.hidden = !info.actions.length && !printed;
  if (historyBox.hidden || !historyBox.open) return;
  const lines = ask({ do: "console", t: Math.floor(t) });
  const pre = inside(historyBox, "pre");
  const hasChanged = render(pre, [lines, printed, printedBy], () => [
    ...lines.map(([isTyped, text]) => el("div", { className: isTyped ? "mine" : "" }, text)),
    el("div", {}, el("div", { className: "mine" }, printedBy), ...printed.split("\n").map(printedRow)),
  ]);
  // The help is read from its top.
  if (hasChanged) reveal(pre, /** @type {Element} */ (pre.lastElementChild));
}

historyBox.ontoggle = redraw;

inside($("console"), "form").onsubmit = (event) => {
  event.preventDefault();
  const text = consoleInput.value.trim();
  if (!text) return;
  consoleInput.value = "";
  submit(text);
};

/** Runs a typed line, and keeps it for the arrow keys. @param {string} line */
function submit(line) {
  typed.at = typed.lines.push(line);
  if (view.info.exercise && !isFree()) {
    // Any input closes the result of a failed check.
    if (view.goal) reachGoal();
    press({ type: "" });
  }
  // Enter may check the command at once.
  if (isFree()) releaseCard();
  redraw();
  return perform(line);
}

// An input field would join the lines of a paste.
consoleInput.onpaste = (/** @type {ClipboardEvent} */ event) => {
  const pasted = event.clipboardData?.getData("text") ?? "";
  if (!pasted.includes("\n")) return;
  event.preventDefault();
  pasteLines(pasted);
};

/** Runs the complete lines of a text, and leaves the rest in the console. @param {string} pasted */
async function pasteLines(pasted) {
  openConsole();
  const lines = (consoleInput.value + pasted).replace(/\\\r?\n/g, " ").split(/\r?\n/);
  consoleInput.value = lines.pop() ?? "";
  play(false);
  for (const line of lines) if (!/^\s*(#|$)/.test(line)) await submit(line);
}

consoleInput.oninput = () => {
  if (!isFree()) redraw();
  const all = ask({ do: "complete", line: consoleInput.value }).all.slice(0, 12);
  render($("lines"), all, () => all.map((value) => el("option", { value })));
};

consoleInput.onkeydown = (/** @type {KeyboardEvent} */ event) => {
  const line = consoleInput.value;
  if (event.key === "Tab" && line && !event.shiftKey) {
    const longer = ask({ do: "complete", line }).line;
    if (!longer || longer === line) return;
    event.preventDefault();
    consoleInput.value = longer;
  } else if (event.key === "Escape") {
    consoleInput.value = "";
    consoleInput.blur();
    redraw();
  } else if (/^Arrow(Up|Down)$/.test(event.key) && !line && view.frame.stage.list) {
    upOrDown(event.key === "ArrowUp" ? -1 : 1);
  } else if (/^Arrow(Up|Down)$/.test(event.key) && (!line || line === typed.lines[typed.at])) {
    event.preventDefault();
    typed.at = clamp(typed.at + (event.key === "ArrowUp" ? -1 : 1), 0, typed.lines.length);
    consoleInput.value = typed.lines[typed.at] ?? "";
  }
};
