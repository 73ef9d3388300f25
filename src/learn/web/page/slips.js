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
