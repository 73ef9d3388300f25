"use strict";
// Keeps a slip of the hand from counting: a double click, or a doubled key at a new question.

/** How long a new card ignores keys and clicks, which were meant for the card before it, in ms. */
const HOLD_TIME = 500;
const hold = { card: "", timer: 0 };

/** Returns whether the lesson's card is too new to have been read. */
const isCardHeld = () => $("lesson").classList.contains("held");

/** Holds the lesson's card if it is new, and if going on would give an answer or take a hint. */
function holdCard() {
  const { card } = view.frame;
  const texts = card?.blocks.filter(({ kind }) => kind !== "choices" && kind !== "field");
  const key = JSON.stringify([view.info.name, card?.progress, texts]);
  if (key === hold.card) return;
  hold.card = key;
  releaseCard();
  const isScored = blockOf("choices") || blockOf("field")?.is_number || view.info.exercise;
  if (!isScored || view.goal) return;
  $("lesson").classList.add("held");
  hold.timer = setTimeout(releaseCard, HOLD_TIME);
}

function releaseCard() {
  clearTimeout(hold.timer);
  $("lesson").classList.remove("held");
}

/** How long a key that kills or pauses a node does not do the opposite, in ms. */
const DOUBLED_KEY_TIME = 700;
const lastKey = { name: "", node: -1, at: 0 };

/** Notes a key, and returns whether it would undo the last one. @param {KeyboardEvent} event */
function isDoubled({ key, ctrlKey, timeStamp }) {
  if (key === "Control") return false;
  const name = ctrlKey ? `^${key}` : key;
  const isSame = name === lastKey.name && view.node === lastKey.node;
  if (isSame && /^\^[xf]$/.test(name) && timeStamp - lastKey.at < DOUBLED_KEY_TIME) return true;
  Object.assign(lastKey, { name, node: view.node, at: timeStamp });
  return false;
}

/** @param {Event} event */
function ignore(event) {
  event.preventDefault();
  event.stopImmediatePropagation();
}

addEventListener(
  "click",
  (event) => {
    const control = /** @type {Element} */ (event.target).closest("button:not([role=tab]), summary");
    // A clicked button would keep the focus, and Space would press it again.
    if (event.detail > 0 && control instanceof HTMLElement) control.blur();
    if (event.detail > 1) ignore(event);
  },
  { capture: true },
);

addEventListener(
  "keydown",
  (event) => {
    if (isDoubled(event)) return ignore(event);
    if (event.repeat && (event.key === "Enter" || (event.ctrlKey && /^[xfez]$/.test(event.key)))) {
      return ignore(event);
    }
    if (!view.info?.teaches || consoleInput.value || document.querySelector("dialog[open]")) return;
    const isInField = event.target instanceof HTMLInputElement;
    const goesOn = isInField ? /^(Enter|PageDown)$/ : /^(Enter|PageDown|ArrowRight|[ 1-9])$/;
    // In the exercise, a held arrow moves through time.
    const isSlip = isCardHeld() || (event.repeat && (!isFree() || event.key === "PageDown"));
    if (isSlip && goesOn.test(event.key)) ignore(event);
  },
  { capture: true },
);
