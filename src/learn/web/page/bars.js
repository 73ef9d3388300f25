"use strict";
// The slot map, and the labels along a bar.

const SLOTS = 16384;
/** The font size of the labels along a bar, in pixels. */
const SCALE_SIZE = 11.5;

/** @param {number} part */
const percent = (part) => `${(100 * part).toFixed(3)}%`;

/**
 * Places labels along a bar, each centred on its position, in up to `mostRows` rows. A label that
 * finds no room is left out, so the most important ones come first.
 * @template {{at: number, text: string}} T
 * @param {T[]} labels @param {number} width @param {number} mostRows
 */
function spread(labels, width, mostRows, weight = 400) {
  /** @type {(T & {left: number, right: number, row: number})[]} */
  const placed = [];
  for (const label of labels) {
    const length = textWidth(label.text, SCALE_SIZE, weight) + (weight > 400 ? 12 : 0);
    const left = clamp(label.at * width - length / 2, 0, width - length);
    const right = left + length;
    const near = placed.filter((other) => left < other.right + 6 && other.left < right + 6);
    let row = 0;
    while (near.some((other) => other.row === row)) row++;
    if (row < mostRows) placed.push({ ...label, left, right, row });
  }
  return placed;
}

/**
 * Returns the numbers of the slots at which the ranges begin.
 * @param {SlotMap} map @param {number} width
 */
function boundaries(map, width) {
  const size = (/** @type {SlotRange} */ range) => range.last - range.first;
  const inner = map.ranges.slice(1).sort((a, b) => size(b) - size(a));
  const labels = [
    { at: 0, text: map.title || (view.info.teaches ? say("slot", 0) : say("firstSlot")) },
    { at: 1, text: String(SLOTS - 1) },
    ...inner.map(({ first }) => ({ at: first / SLOTS, text: String(first) })),
  ];
  const numbers = spread(labels, width, 1).map(({ left, text }) =>
    el("span", { "--left": `${left}px` }, text),
  );
  return el("div", { className: "scale" }, ...numbers);
}

/**
 * Returns the pins of marked slots, and their labels.
 * @param {SlotMark[]} marks @param {number} width
 */
function slotMarks(marks, width) {
  const litFirst = [...marks].sort((a, b) => Number(b.lit) - Number(a.lit));
  const labels = litFirst.map((mark) => {
    const room = width / Math.min(marks.length, 2) - 18;
    const text = fitting(mark.label, room, SCALE_SIZE, 600) ?? mark.label.forms.at(-1) ?? "";
    return { at: (mark.slot + 0.5) / SLOTS, text, mark };
  });
  const rows = Math.max(2, marks.filter((mark) => mark.lit).length);
  return spread(labels, width, rows, 600).flatMap(({ at, text, mark, left, row }) => {
    const look = { "--c": colour(mark.label.ink), "--row": row + 1 };
    const pin = el("i", { className: "pin", "--left": percent(at), ...look });
    return [
      pin,
      el("span", { className: classOf("mark", mark), "--left": `${left}px`, ...look }, text),
    ];
  });
}

/** @param {SlotMap} map @param {number} index @param {number} width */
function slotMap(map, index, width) {
  const titles = map.ranges.map(
    ({ first, last, label }) => `${say("slots", first, last)}: ${label.forms[0]}`,
  );
  const ranges = map.ranges.map((range, i) => {
    const part = (range.last + 1 - range.first) / SLOTS;
    const text = fitting(range.label, part * width - 12, SCALE_SIZE + 1, 600);
    const look = {
      "--left": percent(range.first / SLOTS),
      "--part": percent(part),
      "--c": colour(range.label.ink),
    };
    return el(
      "div",
      { className: `range ${range.fill}`, title: titles[i], ...look },
      text ? el("span", {}, text) : "",
    );
  });
  const marks = map.marks.map((mark) => mark.label.forms[0]);
  const ariaLabel = [map.title || say("slotMap"), ...titles.slice(0, 20), ...marks].join("; ");
  return el(
    "div",
    { className: classOf(index > 0 ? "map believed" : "map", map), role: "img", ariaLabel },
    boundaries(map, width),
    el("div", { className: "ranges" }, ...ranges),
    el("div", { className: "marks" }, ...slotMarks(map.marks, width)),
  );
}

/** @param {SlotMap[]} maps */
function drawMaps(maps) {
  const box = $("maps");
  box.hidden = !maps.length;
  const width = box.clientWidth;
  render(box, [maps, width, view.info.teaches], () => maps.map((map, i) => slotMap(map, i, width)));
}
