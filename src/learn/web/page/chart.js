"use strict";
// The chart among the details: a lane for each node, up to the present moment.

const sheet = /** @type {HTMLCanvasElement} */ ($("chart"));
/** The height and the ink of each state. Without an ink, a lane has the colour of its shard. */
const LOOKS = /** @type {Record<string, [number, Ink]>} */ ({
  fail: [1, "bad"],
  pfail: [0.8, "warn"],
  down: [0.12, "faint"],
  starting: [0.3, "faint"],
  paused: [0.3, "paused"],
  busy: [0.5, "warn"],
  syncing: [0.5, "accent"],
  refuses: [0.5, "bad"],
  replica: [0.22, ""],
  master: [0.62, ""],
  sentinel: [0.22, "faint"],
  unknown: [0.12, "faint"],
});
/** With more nodes than this, the chart has only lanes in which something happens. */
const MOST_LANES = 24;
/** The shortest time range, in microseconds. */
const SHORTEST = 2000;
/** The height of the row of times, in pixels. */
const RULER = 14;

/** The chart on the screen. `longest` limits its time range, which ends at the present. */
const drawn = {
  lanes: /** @type {Actor[]} */ ([]),
  left: 0,
  row: 1,
  from: 0,
  to: 1,
  longest: Infinity,
};

/** @param {number} factor */
function zoom(factor) {
  const length = Math.max(SHORTEST, (drawn.to - drawn.from) * factor);
  drawn.longest = length >= view.t ? Infinity : length;
  redraw();
}

/** Returns the states of a node so far. @param {NodeIndex} node */
const statesOf = (node) => (view.chart.lanes[node] ?? []).filter(([t]) => t <= view.t);

/** Returns whether a node has failed, restarted or changed its role. @param {Actor} node */
function isEventful(node) {
  // All nodes of a large cluster refuse commands at times.
  const states = statesOf(node.host).filter(([, state]) => state !== "refuses");
  const first = Math.max(0, countUpTo(states, 0, ([t]) => t) - 1);
  return new Set(states.slice(first).map(([, state]) => state)).size > 1;
}

/** Returns a colour for the canvas, which does not know CSS variables. @param {Ink} ink */
function paint(ink) {
  return getComputedStyle(sheet).getPropertyValue(`--${ink}`);
}

/** @param {Micros} t */
function chartX(t) {
  const part = (clamp(t, drawn.from, drawn.to) - drawn.from) / (drawn.to - drawn.from);
  return drawn.left + part * (sheet.clientWidth - drawn.left);
}

function drawChart() {
  const { shards, sentinels } = view.frame.stage;
  const nodes = [...shards.flat(), ...sentinels];
  drawn.lanes = nodes.length <= MOST_LANES ? nodes : nodes.filter(isEventful);
  drawn.to = Math.max(view.t, SHORTEST);
  drawn.from = Math.max(0, drawn.to - drawn.longest);
  drawn.row = Math.min(18, (18 * MOST_LANES) / drawn.lanes.length);
  const height = RULER + drawn.lanes.length * drawn.row;
  sheet.style.height = `${height}px`;
  sheet.width = Math.round(sheet.clientWidth * devicePixelRatio);
  sheet.height = Math.round(height * devicePixelRatio);
  const pen = /** @type {CanvasRenderingContext2D} */ (sheet.getContext("2d"));
  pen.scale(devicePixelRatio, devicePixelRatio);
  pen.font = `11px ${getComputedStyle(sheet).fontFamily}`;
  pen.textBaseline = "middle";
  const widest = Math.max(20, ...drawn.lanes.map((node) => pen.measureText(node.name).width));
  drawn.left = Math.min(widest + 8, sheet.clientWidth / 4);
  drawRuler(pen, height);
  for (const [i, node] of drawn.lanes.entries()) drawLane(pen, node, RULER + (i + 0.5) * drawn.row);
}

/** @param {CanvasRenderingContext2D} pen @param {number} height */
function drawRuler(pen, height) {
  // Steps of 1, 2 or 5 times a power of ten, with room for their labels.
  const least = ((drawn.to - drawn.from) * 64) / (sheet.clientWidth - drawn.left);
  const ten = 10 ** Math.floor(Math.log10(least));
  const step = ten * ([1, 2, 5].find((n) => n * ten >= least) ?? 10);
  const digits = Math.max(0, 6 - Math.floor(Math.log10(step)));
  for (let t = Math.ceil(drawn.from / step) * step; t < drawn.to - least * 0.7; t += step) {
    pen.fillStyle = paint("faint");
    pen.fillText(seconds(t, digits), chartX(t) + 3, RULER / 2);
    pen.fillStyle = paint("line");
    pen.fillRect(chartX(t), 0, 1, height);
  }
}

/** @param {CanvasRenderingContext2D} pen @param {Actor} node @param {number} y */
function drawLane(pen, node, y) {
  pen.fillStyle = paint("text");
  if (drawn.row >= 11) pen.fillText(node.name, 0, y, drawn.left - 4);
  const states = statesOf(node.host);
  for (const [i, [begin, state]] of states.entries()) {
    const end = states[i + 1]?.[0] ?? drawn.to;
    if (end <= drawn.from) continue;
    const [part, ink] = LOOKS[state];
    const height = Math.max(1, part * drawn.row * 0.8);
    pen.fillStyle = paint(ink || (node.ink.startsWith("node") ? node.ink : "faint"));
    pen.fillRect(chartX(begin), y - height / 2, Math.max(1, chartX(end) - chartX(begin)), height);
  }
}

/** Returns the time under the pointer. @param {MouseEvent} event */
function timeAt({ clientX }) {
  const part = clamp((offsetIn(sheet, clientX) - drawn.left) / (sheet.clientWidth - drawn.left), 0, 1);
  return drawn.from + part * (drawn.to - drawn.from);
}

sheet.onclick = (/** @type {MouseEvent} */ event) => goToTime(timeAt(event));
sheet.onpointermove = (/** @type {MouseEvent} */ event) => {
  const t = timeAt(event);
  const node = drawn.lanes[Math.floor((event.offsetY - RULER) / drawn.row)];
  const state = node && statesOf(node.host).findLast(([begin]) => begin <= t)?.[1];
  sheet.title = state ? `${seconds(t)}  ${node.name}: ${stateName(state)}` : seconds(t);
};

/**
 * Returns the name of a state or an opinion in the words of the deployment.
 * @param {string} state
 */
function stateName(state) {
  const ofSentinels = `sentinel_${state}`;
  return say(!view.info.cluster && ofSentinels in WORDS ? ofSentinels : `is_${state}`);
}
