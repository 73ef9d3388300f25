"use strict";
// Arrows between cards. They run through the gaps, so they never cross a card.

/** @typedef {{x: number, y: number}} Point */

const LABEL_SIZE = 11;
const LABEL_HEIGHT = 16;
/** The positions along an arrow at which its label may stand, the best first. */
const LABEL_SPOTS = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8, 0.12, 0.88];

/** @param {Box} box */
const middleOf = (box) => (box.left + box.right) / 2;

/**
 * Returns where an arrow touches a card: near its middle, on the side of `towards`.
 * @param {Box} box @param {number} towards @param {number} shift
 */
function anchor(box, towards, shift) {
  const reach = (box.right - box.left) / 4;
  const x = middleOf(box) + clamp((towards - middleOf(box)) / 6, -reach, reach) + shift;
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
  const all = [wanted, ...obstacles.flatMap((box) => [box.left - 8, box.right + 8])];
  const free = all.filter((x) => obstacles.every((box) => x < box.left - 2 || x > box.right + 2));
  return free.sort((a, b) => Math.abs(a - wanted) - Math.abs(b - wanted))[0];
}

/**
 * Returns the SVG path from one card to another. `shift` separates arrows between the same cards.
 * @param {Box} from @param {Box} to @param {Box[]} all @param {number} shift @param {number} gap
 */
function route(from, to, all, shift, gap) {
  if (from.row === to.row) {
    // Arches stay between the rows, and there the direction decides. A low picture has room below.
    const isLast = all.every((box) => box.row <= from.row);
    const isAbove = isLast ? from.row > 1 : from.row > 0 && from.left < to.left;
    const outwards = from.left < to.left ? -shift : shift;
    const start = { x: anchor(from, middleOf(to), outwards), y: isAbove ? from.top : from.bottom };
    const end = { x: anchor(to, middleOf(from), -outwards), y: isAbove ? to.top : to.bottom };
    const height = clamp(Math.abs(end.x - start.x) / 5, gap * 0.55, gap) * (isAbove ? -1 : 1);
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
 * Returns a level path between two cards of one row, unless another one stands between them.
 * @param {Box} from @param {Box} to @param {Box[]} all
 */
function levelRoute(from, to, all) {
  const [start, end] = from.left < to.left ? [from.right, to.left] : [from.left, to.right];
  const isInTheWay = (/** @type {Box} */ box) =>
    box.row === from.row && box.left > Math.min(start, end) && box.right < Math.max(start, end);
  if (from.row !== to.row || all.some(isInTheWay)) return null;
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
  return shape("path", { class: "tip", d: "M0 0L-8 -4.2V4.2Z", transform });
}

/**
 * Returns the label of an arrow at a free spot, which is added to `taken`. Without a free spot, a
 * label is left out if another arrow already has the same one.
 * @param {Arrow} arrow @param {SVGPathElement} path
 * @param {(Omit<Box, "row"> & {text?: string})[]} taken @param {number} width
 */
function arrowLabel(arrow, path, taken, width) {
  const text = arrow.broken ? `✕ ${arrow.label}`.trim() : arrow.label;
  if (!text) return [];
  const half = Math.max(
    LABEL_HEIGHT / 2,
    textWidth(text, LABEL_SIZE, 600) / 2 + (arrow.label ? 6 : 0),
  );
  const spots = LABEL_SPOTS.map((part) => {
    const point = pointAt(path, part);
    const x = clamp(point.x, half - 8, width - half + 8);
    const top = point.y - LABEL_HEIGHT / 2;
    return { left: x - half, right: x + half, top, bottom: top + LABEL_HEIGHT, text };
  });
  const free = spots.find((spot) => !taken.some((other) => overlaps(spot, other)));
  if (!free && !arrow.lit && taken.some((other) => other.text === text)) return [];
  const isOnLabel = (/** @type {typeof spots[0]} */ spot) =>
    taken.some((other) => other.text && overlaps(spot, other));
  const spot = free ?? spots.find((spot) => !isOnLabel(spot)) ?? spots[0];
  taken.push(spot);
  const size = { width: 2 * half, height: LABEL_HEIGHT, rx: LABEL_HEIGHT / 2 };
  const pill = shape("rect", { x: spot.left, y: spot.top, ...size });
  return [pill, shape("text", { x: spot.left + half, y: spot.top + LABEL_HEIGHT / 2 + 4 }, text)];
}

/**
 * The paths of the arrows on the screen, with the dots that travel along them.
 * @type {{path: SVGPathElement, dot: SVGElement}[]}
 */
let tracks = [];

/** @param {Stage} stage @param {Map<number, Box>} boxes */
function drawArrows(stage, boxes) {
  const arrows = stage.arrows.filter(({ from, to }) => from !== to && boxes.has(from) && boxes.has(to));
  const fixed = arrows.map((arrow) => ({ ...arrow, way: null }));
  render($("arrows"), [fixed, arrows.length && [...boxes]], () =>
    arrowShapes(arrows, boxes, stage.sentinels.length ? directRoute : route),
  );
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
      const what = [arrow.label || say(arrow.kind), arrow.broken ? say("broken") : ""];
      return `${name(arrow.from)} → ${name(arrow.to)}: ${what.join(" ")}`;
    });
    return [...sides, ...links].map((text) => el("li", {}, text));
  });
}

/**
 * Returns the lines of all arrows, then their labels, which lie on top.
 * @param {Arrow[]} arrows @param {Map<number, Box>} boxes @param {typeof route} way
 */
function arrowShapes(arrows, boxes, way) {
  const all = [...boxes.values()];
  const grid = $("cards");
  const gap = parseFloat(getComputedStyle(grid).rowGap);
  const pairOf = (/** @type {Arrow} */ arrow) => [arrow.from, arrow.to].sort().join();
  const group = (/** @type {Arrow} */ arrow, /** @type {string} */ name) => {
    const className = classOf(`${name} ${arrow.kind}${arrow.broken ? " broken" : ""}`, arrow);
    return shape("g", { class: className, style: `--c: ${colour(arrow.ink)}` });
  };
  tracks = [];
  const lines = arrows.map((arrow) => {
    const parallel = arrows.filter((other) => pairOf(other) === pairOf(arrow));
    const shift = (parallel.indexOf(arrow) - (parallel.length - 1) / 2) * 26;
    const [from, to] = [arrow.from, arrow.to].map((host) => /** @type {Box} */ (boxes.get(host)));
    const isLink = arrow.kind === "replication" && !arrow.label;
    const d = (isLink && levelRoute(from, to, all)) || way(from, to, all, shift, gap);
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
  const taken = [...all];
  const labels = [...arrows.entries()]
    .sort(([, a], [, b]) => rank(b) - rank(a))
    .map(([i, arrow]) => {
      const label = group(arrow, "label");
      label.append(...arrowLabel(arrow, tracks[i].path, taken, grid.clientWidth));
      return label;
    });
  return [...lines, ...labels.reverse()];
}
