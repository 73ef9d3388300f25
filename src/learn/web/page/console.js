"use strict";
// The console. The stage shows the latest commands, and the history here shows all of them.

const consoleInput = /** @type {HTMLInputElement} */ (inside($("console"), "input"));
const historyBox = /** @type {HTMLDetailsElement} */ (inside($("console"), "details"));
/** The lines that were typed, and the index of the one that the arrow keys have recalled. */
const typed = { lines: /** @type {string[]} */ ([]), at: 0 };
/** Output that is not part of the run, such as the help. */
let printed = "";

/** Shows output that is not part of the run. @param {string} text */
function printText(text) {
  printed = text;
  historyBox.open = text !== "";
  redraw();
}

function drawConsole() {
  const { info, t } = view;
  $("console").hidden = !view.canRun || !isFree();
  // On a phone, only an exercise needs the console on the first screen.
  const place = $(info.teaches ? "talk" : "more");
  if ($("console").parentElement !== place)
    place.insertBefore($("console"), info.teaches ? null : place.firstChild);
  consoleInput.placeholder = say("consoleHint", info.nodes[view.frame.promptNode]);
  historyBox.hidden = !info.actions.length && !printed;
  if (historyBox.hidden || !historyBox.open) return;
  const lines = ask({ do: "console", t: Math.floor(t) });
  const pre = inside(historyBox, "pre");
  const hasChanged = render(pre, [lines, printed], () => [
    ...lines.map(([isTyped, text]) => el("div", { className: isTyped ? "mine" : "" }, text)),
    el("div", {}, printed),
  ]);
  // The help is read from its top.
  if (hasChanged) reveal(pre, /** @type {Element} */ (pre.lastElementChild));
}

historyBox.ontoggle = redraw;

inside($("console"), "form").onsubmit = (event) => {
  event.preventDefault();
  const text = consoleInput.value.trim();
  if (!text) return;
  typed.at = typed.lines.push(text);
  consoleInput.value = "";
  perform(text);
};

// An input field would join the lines of a paste.
consoleInput.onpaste = async (/** @type {ClipboardEvent} */ event) => {
  const pasted = event.clipboardData?.getData("text") ?? "";
  if (!pasted.includes("\n")) return;
  event.preventDefault();
  const lines = (consoleInput.value + pasted).replace(/\\\r?\n/g, " ").split(/\r?\n/);
  consoleInput.value = lines.pop() ?? "";
  play(false);
  for (const line of lines) if (!/^\s*(#|$)/.test(line)) await perform(line);
};

consoleInput.oninput = () => {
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
    consoleInput.blur();
  } else if (/^Arrow(Up|Down)$/.test(event.key) && !line && view.frame.stage.list) {
    upOrDown(event.key === "ArrowUp" ? -1 : 1);
  } else if (/^Arrow(Up|Down)$/.test(event.key) && (!line || line === typed.lines[typed.at])) {
    event.preventDefault();
    typed.at = clamp(typed.at + (event.key === "ArrowUp" ? -1 : 1), 0, typed.lines.length);
    consoleInput.value = typed.lines[typed.at] ?? "";
  }
};
