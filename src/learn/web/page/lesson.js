"use strict";
// Shows the cards of a lesson. The engine decides what comes next, and judges the answers.

/** Opens the lesson of the open run. @param {Requests["teach"][0]} where */
function teach(where) {
  follow(ask({ do: "teach", attempts: storedAttempts(), isSeedDrawn: view.isSeedDrawn, ...where }));
}

/** The program has the attempts in the terminal's files. Other pages keep their own. */
const storedAttempts = () => (program ? undefined : (stored("slotscope.attempts") ?? ""));

/** Stores the learner's attempt, and returns it. */
function keepAttempt() {
  // A command that is under way will have finished when the learner comes back.
  const t = Math.floor(view.goal?.to ?? view.t);
  const { attempt, attempts, hasPassed, unsaved } = ask({ do: "keep", t, attempts: storedAttempts() });
  if (attempts) store("slotscope.attempts", attempts);
  if (hasPassed && unsaved) note(say("unsaved", unsaved), true);
  return attempt;
}

/**
 * Passes an input of the learner to the lesson. Null means that playback has arrived.
 * @param {Input | null} input
 */
function press(input) {
  const report = input === "save" && view.frame.card?.report;
  if (report) return download(`${report.stem}.json`, report.text);
  // A command runs to its end before the exercise is checked.
  if (view.goal && isFree()) reachGoal();
  if (input !== null) drawLesson.takesFocus = true;
  follow(ask({ do: "press", input, t: Math.floor(view.t) }));
}

/** Goes to where the lesson is now, and plays on to its next stop. @param {Move} move */
function follow(move) {
  if (move.error) return note(move.error, true);
  if (move.hasPassed) markFinished(move.info.name);
  if (move.isFinished) {
    remember();
    return move.next ? choose(move.next) : showList();
  }
  if (move.isNewRun) begin(move.info);
  else if (move.info.end === view.info.end) view.info = move.info;
  else setInfo(move.info);
  view.figure = move.figure;
  if (move.hasMoved) {
    note(move.note ?? "");
    const { to, leastSpeed, speed } = move;
    view.goal = to > move.from ? { to, leastSpeed, speed, then: () => press(null) } : null;
    view.node = view.as = -1;
    play(view.goal !== null);
    view.t = move.from;
  }
  seek(view.t);
  holdCard();
  remember();
}

/** @param {Piece[]} pieces */
const piecesOf = (pieces) =>
  pieces.map(({ text, is_code }) => (is_code ? el("code", {}, text) : text));

/** @param {BlockOf<"choices">} block */
function choicesOf({ choices, highlighted }) {
  const buttons = choices.map(({ pieces, has_failed }, i) => {
    const choice = button("", () => press({ choose: i }), has_failed ? "choice failed" : "choice");
    const isScript = pieces.length === 1 && pieces[0].is_code;
    const text = el("span", { className: isScript ? "script" : "" }, ...piecesOf(pieces));
    choice.append(el("b", {}, has_failed ? "✗" : String(i + 1)), text);
    choice.ariaPressed = String(i === highlighted);
    return choice;
  });
  return el("div", { role: "group" }, ...buttons);
}

/** @param {BlockOf<"field">} block */
function fieldOf({ text, is_number, after }) {
  const input = /** @type {HTMLInputElement} */ (
    el("input", {
      value: text,
      inputMode: is_number ? "numeric" : "text",
      ariaLabel: say(is_number ? "yourNumber" : "yourKey"),
      placeholder: say(is_number ? "yourNumber" : "yourKey"),
      autocomplete: "off",
      autocapitalize: "off",
      spellcheck: false,
    })
  );
  input.oninput = (event) => {
    if (event instanceof InputEvent && event.isComposing) return;
    press({ type: input.value });
    // The lesson drops what it cannot use, such as letters in a number.
    const accepted = blockOf("field")?.text ?? "";
    if (input.value !== accepted) input.value = accepted;
  };
  input.addEventListener("compositionend", () => input.dispatchEvent(new Event("input")));
  input.onkeydown = (event) => {
    if (event.key === "Enter" && !event.isComposing) {
      event.preventDefault();
      press("enter");
    }
  };
  return el("label", { className: "field" }, input, after);
}

/** @param {BlockOf<"dial">} block */
function dialOf({ label, values, chosen }) {
  const notches = values.map((value, i) => {
    const notch = button(value, () => press({ turn: i }));
    notch.ariaPressed = String(i === chosen);
    return notch;
  });
  const row = el("div", { role: "group", ariaLabel: label }, ...notches);
  return el("div", { className: "dial" }, el("b", {}, label), row);
}

/** @param {Block} block */
function blockElement(block) {
  switch (block.kind) {
    case "text":
      return el("p", { className: block.ink }, ...piecesOf(block.pieces));
    case "aside":
      return el("p", { className: "aside" }, ...piecesOf(block.pieces));
    case "verdict": {
      const sign = el("b", { className: block.ok ? "good" : "bad" }, block.ok ? "✓" : "✗");
      return el("p", { className: "verdict" }, sign, el("span", {}, ...piecesOf(block.pieces)));
    }
    case "code":
      return el(
        "pre",
        {},
        ...block.lines.map(({ text, ink }) => el("div", { className: ink }, text)),
      );
    case "choices":
      return choicesOf(block);
    case "field":
      return fieldOf(block);
    case "dial":
      return dialOf(block);
  }
}

/**
 * Returns the card's block of a kind, if it has one.
 * @template {Block["kind"]} Kind @param {Kind} kind
 */
function blockOf(kind) {
  const block = view.frame.card?.blocks.find((block) => block.kind === kind);
  return /** @type {BlockOf<Kind> | undefined} */ (block);
}

function drawLesson() {
  const box = $("lesson");
  const { card } = view.frame;
  box.hidden = !card;
  document.body.classList.toggle("teaches", card !== null);
  document.body.classList.toggle("acting", isFree());
  drawTerms();
  const body = inside(box, ".body");
  if (!card) {
    if (render(body, null, () => [])) put($("said"), "");
    return;
  }
  const [value, max] = card.progress;
  Object.assign(inside(box, "progress"), { max, value });
  // A field keeps its own text, so that typing does not replace it.
  const blocks = card.blocks.map((block) => (block.kind === "field" ? block.after : block));
  const hasChanged = render(body, [view.info.name, card.progress, card.heading, blocks], () => [
    ...(card.heading ? [el("h2", {}, card.heading)] : []),
    ...card.blocks.map(blockElement),
  ]);
  render(inside(box, ".acts"), card.buttons, () => [
    ...card.buttons.map(({ input, label }, i) =>
      button(label, () => press(input), i ? "plain" : "main"),
    ),
    ...(card.report ? [button(say("replayLink"), share, "plain")] : []),
  ]);
  if (!hasChanged) return;
  if (printed) printText("");
  body.scrollTop = $("talk").scrollTop = $("side").scrollTop = 0;
  const control = body.querySelector("[aria-pressed=true], input");
  for (const choice of body.querySelectorAll(".choice")) reveal(body, choice);
  if (control) reveal(body, control);
  put($("said"), view.playing ? "" : body.innerText);
  if (drawLesson.takesFocus) focusLesson(card);
}
/**
 * Whether the learner has used the lesson. Until then, a page that embeds this one keeps the focus.
 */
drawLesson.takesFocus = false;

/** Moves the focus to where Enter goes on. @param {Card} card */
function focusLesson(card) {
  if (consoleInput.value) return;
  const box = $("lesson");
  // On a touch screen, a focused field would cover the stage with a keyboard.
  const hasKeys = !matchMedia("(pointer: coarse)").matches;
  const field = card.has_console ? consoleInput : box.querySelector("input");
  (hasKeys && field ? field : inside(box, ".main")).focus({ preventScroll: true });
}

function drawTerms() {
  const terms = (view.info.teaches && view.info.terms) || [];
  $("terms").hidden = !terms.length;
  render(inside($("terms"), "dl"), terms, () =>
    terms.flatMap(([word, meaning]) => [el("dt", {}, word), el("dd", {}, ...marked(meaning))]),
  );
}
