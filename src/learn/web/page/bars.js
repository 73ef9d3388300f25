"use strict";
// The slot maps with the writes that land on them, and the lens that magnifies one slot.

const SLOTS = 16384;
/** The font size of the labels along a map, in pixels. */
const SCALE_SIZE = 11;
/** The widths in the lens of a neighbouring slot, and of a node that has keys of the subject. */
const LENS_CELL = 50;
const LEAST_LENS_PART = 116;

/** @param {number} part */
const percent = (part) => `${(100 * part).toFixed(3)}%`;

/** Returns the position of a slot's middle as a fraction of the map. @param {number} slot */
const slotPosition = (slot) => (slot + 0.5) / SLOTS;

/**
 * Returns the labels of the marks, and the slot numbers for which they leave room. A second row of
 * marks lies on the map itself.
 * @param {SlotRange[]} ranges @param {SlotMark[]} marks @param {number} width
 */
function scaleLabels(ranges, marks, width) {
  /** @type {Area[]} */
  const taken = [];
  /** @type {HTMLElement[]} */
  const labels = [];
  /** @param {HTMLElement} label @param {number} x @param {number} length @param {number} rows */
  const place = (label, x, length, rows) => {
    const left = clamp(x, 0, width - length);
    for (let row = 0; row < rows; row++) {
      const spot = { left, right: left + length + 4, top: row, bottom: row + 1 };
      if (taken.some((other) => overlaps(spot, other))) continue;
      taken.push(spot);
      label.style.translate = `${left}px ${-105 * row}%`;
      labels.push(label);
      return;
    }
  };
  for (const mark of [...marks].sort((a, b) => Number(b.lit) - Number(a.lit))) {
    const text = shortened(mark.label, width / Math.min(marks.length, 3) - 18, SCALE_SIZE, 600);
    const length = textWidth(text, SCALE_SIZE, 600) + 12;
    const look = { className: classOf("mark", mark), "--c": colour(mark.label.ink) };
    const x = slotPosition(mark.slot) * width - length / 2;
    place(el("span", look, text), x, length, mark.lit ? 3 : 1);
  }
  const numberWidth = (/** @type {number} */ slot) => textWidth(String(slot), SCALE_SIZE);
  const number = (/** @type {number} */ slot, /** @type {number} */ offset) =>
    place(el("span", {}, String(slot)), (slot / SLOTS) * width + offset, numberWidth(slot), 1);
  const widerThan = (/** @type {number} */ numbers) =>
    ranges.filter((it) => ((it.last - it.first) / SLOTS) * width > numbers * numberWidth(it.last));
  number(0, 0);
  number(SLOTS - 1, 0);
  for (const { first } of widerThan(1)) number(first, 3);
  for (const { last } of widerThan(4)) number(last, -4 - numberWidth(last));
  return labels;
}

/**
 * Returns an area of slots. Its colour is their owner's, and its texture shows their state.
 * @param {Fill} fill @param {Span} owner @param {number} width
 */
function slotArea(fill, owner, width) {
  const name = fill === "stale" ? `≠ ${owner.text}` : owner.text;
  const area = el("div", { className: `range ${fill}`, "--c": colour(owner.ink) });
  if (textWidth(name, SCALE_SIZE + 2, 650) + 8 <= width) area.append(el("b", {}, name));
  else if (fill === "stale") area.append(el("b", {}, "≠"));
  return area;
}

/** @param {SlotMap} map @param {number} index @param {number} width */
function slotMap(map, index, width) {
  const ranges = map.ranges.map(({ first, last, fill, owner }) => {
    const part = (last + 1 - first) / SLOTS;
    const area = slotArea(fill, owner, part * width);
    const state = fill === "unserved" || fill === "stale" ? ` (${say(fill)})` : "";
    area.title = `${say("slots", first, last)}: ${owner.text}${state}`;
    area.style.left = percent(first / SLOTS);
    area.style.setProperty("--part", percent(part));
    return area;
  });
  const pins = map.marks.map(({ slot }) =>
    el("i", { className: "pin", "--left": percent(slotPosition(slot)) }),
  );
  const titles = ranges.slice(0, 20).map((range) => range.title);
  const marks = map.marks.map((mark) => mark.label.forms[0]);
  const ariaLabel = [map.title || say("slotMap"), ...titles, ...marks].join("; ");
  return el(
    "div",
    { className: classOf(index > 0 ? "map believed" : "map", map), role: "img", ariaLabel },
    el("b", {}, map.title),
    el("div", { className: "ranges" }, ...ranges, el("div", { className: "writes" }), ...pins),
  );
}

/**
 * Returns a dot or a cross. Its slot also decides its height.
 * @param {LandedWrite} write @param {SlotMap} map
 */
function landedWrite({ slot, failed }, map) {
  const place = { "--left": percent(slotPosition(slot)), "--top": (slot % 17) / 16 };
  const dot = el("i", { className: failed ? "failed" : "", ...place });
  // Red would be hard to see on the colour of a shard.
  dot.classList.toggle("unserved", map.ranges.find(({ last }) => slot <= last)?.fill !== "served");
  return dot;
}

/** @param {Stage} stage */
function drawMaps({ maps, titles, writes }) {
  $("slots").hidden = !maps.length;
  if (!maps.length) return;
  const box = $("maps");
  const whole = box.clientWidth;
  const { name = say("slotMap"), note = null } = titles.slots ?? {};
  render(inside($("slots"), "h3"), [name, note, whole], () => titleParts(name, note, whole));
  render(box, [maps, whole], () => {
    const longest = Math.max(...maps.map((map) => textWidth(map.title, SCALE_SIZE, 600)));
    const margin = longest ? Math.min(longest + 8, whole / 3) : 0;
    box.style.setProperty("--margin", `${margin}px`);
    const marks = maps.flatMap((map) => map.marks);
    const labels = scaleLabels(maps[maps.length - 1].ranges, marks, whole - margin);
    const bars = maps.map((map, index) => slotMap(map, index, whole - margin));
    return [...bars, el("div", { className: "scale" }, ...labels)];
  });
  drawWrites(box, maps, writes);
}

/** @param {Element} box @param {SlotMap[]} maps @param {LandedWrite[]} writes */
function drawWrites(box, maps, writes) {
  for (const [index, layer] of box.querySelectorAll(".writes").entries()) {
    const own = writes.filter((write) => write.map === index);
    render(layer, own, () => own.map((write) => landedWrite(write, maps[index])));
  }
}

/** @param {SlotLens} lens @param {LensCell} cell @param {number} partWidth */
function lensCell(lens, { slot, owner, fill, believed }, partWidth) {
  const isSubject = slot === lens.slot;
  const holders = el("div", { className: "holders" });
  for (const { holder, keys } of isSubject && !lens.believer ? lens.parts : []) {
    const lines = keys.map((key) => el("span", {}, key));
    holders.append(el("div", {}, slotArea(fill, holder, partWidth), ...lines));
  }
  if (!holders.childElementCount) {
    const area = slotArea(fill, owner, isSubject ? partWidth : LENS_CELL);
    holders.append(el("div", {}, area, believed ? inked(believed) : ""));
  }
  const width = isSubject ? partWidth * holders.childElementCount : LENS_CELL;
  const look = { className: isSubject ? "cell subject" : "cell", "--width": `${width}px` };
  return el("div", look, el("span", {}, String(slot)), holders);
}

/** @param {SlotLens | null} lens */
function drawLens(lens) {
  const box = $("lens");
  box.hidden = !lens;
  if (!lens) return;
  const width = box.clientWidth;
  render(box, [lens, width], () => {
    // Keys of one slot often differ only at their ends, so these must not be cut off.
    const keys = lens.parts.flatMap((part) => part.keys);
    const partWidth = Math.max(LEAST_LENS_PART, ...keys.map((key) => textWidth(key, 12) + 16));
    const subject = partWidth * (lens.believer ? 1 : Math.max(1, lens.parts.length));
    const room = width - subject - textWidth(lens.believer, SCALE_SIZE, 600);
    const reach = Math.max(1, Math.floor(room / LENS_CELL / 2));
    const near = lens.cells.filter((cell) => Math.abs(cell.slot - lens.slot) <= reach);
    const believer = lens.believer ? el("b", {}, lens.believer) : "";
    return [
      el("h3", { className: "part" }, ...titleParts(lens.name, lens.title, width)),
      el("div", { className: "cells" }, believer, ...near.map((cell) => lensCell(lens, cell, partWidth))),
    ];
  });
}
