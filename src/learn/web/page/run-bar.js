"use strict";
// The run bar: the whole run in one row. A slider lies over it, for the playhead and for input.

const scrub = /** @type {HTMLInputElement} */ ($("scrub"));
/** The font size of a mark's label, and the distance from the mark to its label, in pixels. */
const MARK_SIZE = 11.5;
const MARK_INDENT = 7;

/** The bar of a sandbox grows with the run. It keeps its scale while the reader drags along it. */
let heldScale = /** @type {{from: Micros, to: Micros} | null} */ (null);

/**
 * Returns the marks. Those that come first have the first choice of room for their labels.
 * @param {BarMark[]} marks @param {(t: Micros) => number} place @param {number} width
 */
function barMarks(marks, place, width) {
  const span = (/** @type {number} */ left, /** @type {number} */ right) => ({ left, right, top: 0, bottom: 1 });
  /** @type {Area[]} */
  const taken = [];
  return marks.map(({ at, label }) => {
    const x = place(at) * width;
    const mark = button("", () => goToTime(at), "step");
    Object.assign(mark, { title: `${seconds(at, 1)}: ${label.forms[0]}`, tabIndex: -1 });
    mark.style.cssText = `left: ${x}px; --c: ${colour(label.ink)}`;
    mark.hidden = taken.some((other) => overlaps(other, span(x - 4, x + 4)));
    if (mark.hidden) return mark;
    for (const text of label.forms) {
      const length = textWidth(text, MARK_SIZE) + MARK_INDENT + 4;
      const isAtEnd = x + length > width;
      const spot = isAtEnd ? span(x - length, x + 4) : span(x - 4, x + length);
      if (spot.left < -4 || taken.some((other) => overlaps(other, spot))) continue;
      mark.append(el("span", { className: isAtEnd ? "before" : "" }, text));
      taken.push(spot);
      return mark;
    }
    taken.push(span(x - 4, x + 4));
    return mark;
  });
}

/** @param {RunBar} bar */
function drawRunBar(bar) {
  const { from, to } = heldScale ?? { from: bar.from, to: view.comparison ? bar.to : Math.min(bar.to, view.info.end) };
  const place = (/** @type {Micros} */ t) => clamp((t - from) / (to - from), 0, 1);
  put($("begins"), bar.startLabel);
  put($("ends"), bar.endLabel);
  const width = $("track").clientWidth;
  const marks = bar.marks.filter(({ at }) => at <= to);
  render($("steps"), [marks, from, to, width], () => barMarks(marks, place, width));
  render($("track"), [bar.stretches, from, to], () =>
    bar.stretches.map((stretch) =>
      el("i", {
        className: stretch.ink,
        "--left": percent(place(stretch.from)),
        "--part": percent(place(stretch.to) - place(stretch.from)),
      }),
    ),
  );
  $("track").style.setProperty("--played", percent(place(view.t)));
  Object.assign(scrub, { min: from, max: to });
  // Screen readers would announce every frame.
  if (!view.playing || document.activeElement !== scrub) {
    scrub.value = String(view.t);
    scrub.ariaValueText = seconds(view.t, 1);
  }
  $("playhead").style.left = percent(place(view.t));
}

scrub.oninput = () => goToTime(Number(scrub.value));
scrub.onpointerdown = () => (heldScale = { from: Number(scrub.min), to: Number(scrub.max) });
for (const end of ["pointerup", "pointercancel"]) {
  scrub.addEventListener(end, () => {
    heldScale = null;
    redraw();
  });
}
