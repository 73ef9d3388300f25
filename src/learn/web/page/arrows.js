"use strict";
// Arrows between cards. They run through the gaps, so they never cross a card.

/** @typedef {{x: number, y: number}} Point */

const LABEL_SIZE = 11;
const LABEL_HEIGHT = 16;
const BADGE_HEIGHT = 11;
/** The positions along an arrow at which its label may stand, the best first. */
const LABEL_SPOTS = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8, 0.12, 0.88];

/** @param {Area} box */
const middleOf = (box) => (box.left + box.right) / 2;

/**
 * Returns where an arrow touches a card: near its middle, on the side of `towards`.
 * @param {Box} box @param {number} towards @param {number} shift
 */
function anchor(box, towards, shift) {
  const reach = (box.right - box.left) * 0.36;
  const x = middleOf(box) + clamp((towards - middleOf(box)) / 3.5, -reach, reach) + shift;
  return clamp(x, box.left + 10, box.right - 10);
}

/** Returns a curve that leaves and arrives vertically. @param {Point} from @param {Point} to */
function bend(from, to) {
  const pull = (to.y - from.y) * 0.6;
  return `C${from.x} ${from.y + pull} ${to.x} ${to.y - pull} ${to.x} ${to.y}`;
}

/**
 * Returns the free position that is nearest to `wanted`, to pass rows of cards.
 * @param {Box[]} obstacles @param {number} wanted
 */
function passage(obstacles, wanted) {
  const all = [wanted, ...obstacles.flatMap((box) => [box.left - 7, box.right + 7])];
  const free = all.filter((x) => obstacles.every((box) => x < box.left - 2 || x > box.right + 2));
  return free.sort((a, b) => Math.abs(a - wanted) - Math.abs(b - wanted))[0];
}

/**
 * Returns the SVG path from one card to another. `shift` separates arrows between the same cards.
 * @param {Box} from @param {Box} to @param {Box[]} all @param {number} shift @param {number} gap
 */
function route(from, to, all, shift, gap) {
  if (from.row === to.row) {
    const outwards = from.left < to.left ? -shift : shift;
    const start = { x: anchor(from, middleOf(to), outwards), y: from.bottom };
    const end = { x: anchor(to, middleOf(from), -outwards), y: to.bottom };
    const height = clamp(Math.abs(end.x - start.x) / 8, gap * 0.7, gap * 1.05);
    const handles = `${start.x} ${start.y + height} ${end.x} ${end.y + height}`;
    return `M${start.x} ${start.y}C${handles} ${end.x} ${end.y}`;
  }
  const isDown = from.row < to.row;
  const [upper, lower] = isDown ? [from, to] : [to, from];
  const between = all.filter((box) => box.row > upper.row && box.row < lower.row);
  /** @type {Point[]} */
  const points = [];
  if (between.length) {
    // Within a column, the way leads past the left edge, like a branch of a tree.
    const side = middleOf(upper) > middleOf(lower) + 1 ? 1 : -1;
    const x = passage(between, middleOf(lower) + side) + shift / 6;
    points.push({ x: anchor(upper, x, shift), y: upper.bottom });
    points.push({ x, y: Math.min(...between.map((box) => box.top)) });
    points.push({ x, y: Math.max(...between.map((box) => box.bottom)) });
    points.push({ x: anchor(lower, x, shift), y: lower.top });
  } else {
    points.push({ x: anchor(upper, middleOf(lower), shift), y: upper.bottom });
    points.push({ x: anchor(lower, middleOf(upper), shift), y: lower.top });
  }
  if (!isDown) points.reverse();
  const curves = points.slice(1).map((point, i) => bend(points[i], point));
  return `M${points[0].x} ${points[0].y}${curves.join("")}`;
}

/**
 * Returns the short path from a master to a replica that stands next to it, or in its column.
 * @param {Box} from @param {Box} to @param {Box[]} all @param {boolean} hasLabel
 */
function shortRoute(from, to, all, hasLabel) {
  const between = {
    left: Math.min(middleOf(from), middleOf(to)),
    right: Math.max(middleOf(from), middleOf(to)) + 1,
    top: Math.min(from.top, to.top),
    bottom: Math.max(from.bottom, to.bottom),
  };
  const [left, right] = [Math.max(from.left, to.left), Math.min(from.right, to.right)];
  if (left < right && Math.abs(from.row - to.row) === 1) {
    const [start, end] = from.row < to.row ? [from.bottom, to.top] : [from.top, to.bottom];
    return `M${left + 14} ${start}V${end}`;
  }
  if (from.left === to.left) {
    const turn = from.row < to.row ? 4 : -4;
    const corners = `h-6q-4 0-4 ${turn}V${to.top + 10 - turn}q0 ${turn} 3 ${turn}`;
    return `M${left} ${from.top + 10}${corners}H${left}`;
  }
  const isClear = all.every((box) => box === from || box === to || !overlaps(box, between));
  if (from.row !== to.row || hasLabel || !isClear) return null;
  const [start, end] = from.left < to.left ? [from.right, to.left] : [from.left, to.right];
  return `M${start} ${(from.top + from.bottom) / 2}H${end}`;
}

/** Returns the point at a fraction of a path. @param {SVGPathElement} path @param {number} part */
const pointAt = (path, part) => path.getPointAtLength(path.getTotalLength() * part);

/** @param {SVGPathElement} path */
function arrowhead(path) {
  const length = path.getTotalLength();
  const tip = path.getPointAtLength(length);
  const base = path.getPointAtLength(length - 7);
  const angle = (Math.atan2(tip.y - base.y, tip.x - base.x) * 180) / Math.PI;
  const transform = `translate(${tip.x} ${tip.y}) rotate(${angle})`;
  return shape("path", { class: "tip", d: "M0 0L-7 -4V4Z", transform });
}

/** @typedef {Area & {text?: string}} LabelSpot */

/** @param {string} text @param {Point} point @param {number} width */
function spotAround(text, point, width) {
  const half = textWidth(text, LABEL_SIZE, 600) / 2 + (text.length > 1 ? 6 : 3);
  const x = clamp(point.x, half - 8, width - half + 8);
  const top = point.y - LABEL_HEIGHT / 2;
  return { left: x - half, right: x + half, top, bottom: top + LABEL_HEIGHT, text };
}

/**
 * Returns a label at the first free spot, which is added to `taken`. Without a free spot, a label
 * is left out if it repeats another one.
 * @param {(Area & {text: string})[]} spots @param {LabelSpot[]} taken @param {boolean} isNeeded
 */
function labelAt(spots, taken, isNeeded) {
  if (!spots.length) return [];
  const free = spots.find((spot) => !taken.some((other) => overlaps(spot, other)));
  if (!free && !isNeeded && taken.some((other) => other.text === spots[0].text)) return [];
  const isOnLabel = (/** @type {LabelSpot} */ spot) =>
    taken.some((other) => other.text && overlaps(spot, other));
  const spot = free ?? spots.find((spot) => !isOnLabel(spot)) ?? spots[0];
  taken.push(spot);
  const size = { width: spot.right - spot.left, height: LABEL_HEIGHT, rx: LABEL_HEIGHT / 2 };
  const middle = { x: middleOf(spot), y: spot.top + LABEL_HEIGHT / 2 + 4 };
  return [shape("rect", { x: spot.left, y: spot.top, ...size }), shape("text", middle, spot.text)];
}

/**
 * @param {Arrow} arrow @param {SVGPathElement} path
 * @param {LabelSpot[]} taken @param {Seating} seating
 */
function arrowLabel(arrow, path, taken, { width, gap }) {
  const text = arrow.broken ? `✕ ${arrow.label}`.trim() : arrow.label;
  if (!text) return [];
  const spots = LABEL_SPOTS.map((part) => spotAround(text, pointAt(path, part), width));
  const { x, y } = pointAt(path, 0.5);
  spots.push(spotAround(text, { x, y: y + LABEL_HEIGHT }, width));
  // A label would hide most of a short arrow, so it stands beside it.
  if (arrow.label && path.getTotalLength() <= 1.5 * gap) {
    const beside = x + (spots[0].right - spots[0].left) / 2 + 6;
    const heights = [y, y + (gap - LABEL_HEIGHT) / 2 - 1];
    spots.unshift(...heights.map((y) => spotAround(text, { x: beside, y }, width)));
  }
  return labelAt(spots, taken, arrow.lit || !arrow.label);
}

/**
 * Returns the label of a wall, next to one of the cards behind it.
 * @param {Wall} wall @param {LabelSpot[]} taken @param {Seating} seating
 */
function wallLabel({ sides, label }, taken, { boxes, width, height }) {
  const walled = sides.flat().flatMap((host) => boxes.get(host) ?? []);
  const spots = [];
  for (const { row, left, right, top, bottom } of walled.sort((a, b) => a.row - b.row)) {
    const text = shortened(label, right - left - 36, LABEL_SIZE, 600);
    const x = right - textWidth(text, LABEL_SIZE, 600) / 2 - 6;
    const tops = row > 0 ? [top - LABEL_HEIGHT - 1] : [];
    if (bottom + BADGE_HEIGHT + LABEL_HEIGHT < height) tops.push(bottom + 1, bottom + BADGE_HEIGHT);
    for (const y of tops) spots.push(spotAround(text, { x, y: y + LABEL_HEIGHT / 2 }, width));
  }
  return shape("g", { class: "label walled" }, ...labelAt(spots, taken, true));
}

/**
 * The paths of the arrows on the screen, with the dots that travel along them.
 * @type {{path: SVGPathElement, dot: SVGElement}[]}
 */
let tracks = [];

/** @param {Stage} stage @param {Seating} seating */
function drawArrows(stage, seating) {
  const { boxes } = seating;
  const arrows = stage.arrows.filter(({ from, to }) => from !== to && boxes.has(from) && boxes.has(to));
  const fixed = arrows.map((arrow) => ({ ...arrow, way: null }));
  // Labels keep clear of the cards and of the badges below them.
  const taken = actorsOf(stage).map(({ host, foot, mark }) => {
    const box = /** @type {Box} */ (boxes.get(host));
    return { ...box, bottom: box.bottom + (foot || mark ? BADGE_HEIGHT : 0) };
  });
  render($("arrows"), [fixed, stage.wall, taken], () => arrowShapes(stage, arrows, taken, seating));
  for (const [i, { way }] of arrows.entries()) {
    const { path, dot } = tracks[i];
    dot.style.display = way == null ? "none" : "";
    if (way == null) continue;
    const { x, y } = pointAt(path, way / WHOLE);
    dot.setAttribute("transform", `translate(${x} ${y})`);
  }
  const name = (/** @type {number} */ host) => cards.get(host)?.querySelector("b")?.textContent;
  render($("links"), [fixed, stage.wall], () => {
    const sides = (stage.wall?.sides ?? []).map((side) =>
      say("behindWall", side.map(name).join(", ")),
    );
    const links = arrows.map((arrow) => {
      const what = [arrow.label || say(`arrow_${arrow.kind}`), arrow.broken ? say("broken") : ""];
      return `${name(arrow.from)} → ${name(arrow.to)}: ${what.join(" ")}`;
    });
    return [...sides, ...links].map((text) => el("li", {}, text));
  });
}

/**
 * Returns the lines of all arrows, then their labels, which lie on top.
 * @param {Stage} stage @param {Arrow[]} arrows @param {LabelSpot[]} taken @param {Seating} seating
 */
function arrowShapes(stage, arrows, taken, seating) {
  const { boxes, gap } = seating;
  const all = [...boxes.values()];
  const pairOf = (/** @type {Arrow} */ arrow) => [arrow.from, arrow.to].sort().join();
  const group = (/** @type {Arrow} */ arrow, /** @type {string} */ name) => {
    const className = classOf(`${name} ${arrow.kind}${arrow.broken ? " broken" : ""}`, arrow);
    return shape("g", { class: className, ...tinted(arrow.ink) });
  };
  // An arrow ends below a badge with keys, rather than cross its text.
  const outline = (/** @type {number} */ host) => {
    const box = /** @type {Box} */ (boxes.get(host));
    const hasFoot = actorsOf(stage).some((actor) => actor.host === host && actor.foot);
    return { ...box, bottom: box.bottom + (hasFoot ? BADGE_HEIGHT : 0) };
  };
  tracks = [];
  const lines = arrows.map((arrow) => {
    const parallel = arrows.filter((other) => pairOf(other) === pairOf(arrow));
    const shift = (parallel.indexOf(arrow) - (parallel.length - 1) / 2) * 26;
    const [from, to] = [arrow.from, arrow.to].map((host) => /** @type {Box} */ (boxes.get(host)));
    const isLink = arrow.kind === "replication" || arrow.kind === "cut";
    const short = isLink && shortRoute(from, to, all, arrow.label !== "");
    const d = short || route(outline(arrow.from), outline(arrow.to), all, shift, gap);
    const path = /** @type {SVGPathElement} */ (shape("path", { class: "line", d }));
    const dot = shape("circle", { r: 5 });
    tracks.push({ path, dot });
    const line = group(arrow, "arrow");
    line.dataset.ends = `${arrow.from} ${arrow.to}`;
    if (arrow.lit) line.append(shape("path", { class: "glow", d }));
    line.append(path, ...(arrow.kind === "cut" ? [] : [arrowhead(path)]), dot);
    return line;
  });
  // The most important labels get the best spots.
  const rank = (/** @type {Arrow} */ arrow) =>
    2 * Number(arrow.lit) + Number(arrow.kind === "message");
  const labels = [...arrows.entries()]
    .sort(([, a], [, b]) => rank(b) - rank(a))
    .map(([i, arrow]) => {
      const label = group(arrow, "label");
      label.append(...arrowLabel(arrow, tracks[i].path, taken, seating));
      return label;
    });
  const ofWall = stage.wall ? wallLabel(stage.wall, taken, seating) : "";
  return [...lines, ofWall, ...labels.reverse()];
}
