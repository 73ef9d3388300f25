"use strict";
// The timeline: a lane for each outage, the scale, and the writes beneath it, all on one track.

/** @typedef {{left: number, right: number, row: number, leader: number | null}} LabelSpot */

/** Returns a time as a fraction of the track. @param {Axis} axis @param {Micros} t */
const partOf = ({ from, to }, t) => clamp((t - from) / (to - from), 0, 1);

/** @param {LabelSpot} a @param {LabelSpot} b */
function collides(a, b) {
  if (a.row === b.row) return a.left < b.right && b.left < a.right;
  const [near, far] = a.row < b.row ? [a, b] : [b, a];
  return near.row > 0 && far.leader != null && near.left < far.leader && far.leader < near.right;
}

/**
 * Returns the spots for a label, the best first: inside its phase, or below it with a line that
 * leads to it. Positions are pixels from the beginning of the track.
 * @param {{from: number, to: number, length: number}} label @param {number} rows
 */
function spotsFor({ from, to, length }, rows) {
  /** @type {LabelSpot[]} */
  const spots = [];
  if (to - from >= length) return [{ left: from, right: to, row: 0, leader: null }];
  const leader = (from + to) / 2;
  for (let row = 1; row <= rows; row++) {
    spots.push({ left: leader - length, right: leader, row, leader });
    spots.push({ left: leader, right: leader + length, row, leader });
  }
  return spots;
}

/**
 * Extends `chosen` by one spot from each further list of choices, so that none collide.
 * @param {LabelSpot[][]} choices @param {LabelSpot[]} chosen @returns {LabelSpot[] | undefined}
 */
function chooseSpots(choices, chosen) {
  if (chosen.length === choices.length) return chosen;
  for (const spot of choices[chosen.length]) {
    if (chosen.some((other) => collides(other, spot))) continue;
    const all = chooseSpots(choices, [...chosen, spot]);
    if (all) return all;
  }
  return undefined;
}

/**
 * Returns a spot for each label between `least` and `most`, in as few rows as possible.
 * @param {{from: number, to: number, length: number}[]} labels
 * @param {number} least @param {number} most
 */
function labelSpots(labels, least, most) {
  const choices = (/** @type {number} */ rows) =>
    labels.map((label) =>
      spotsFor(label, rows).filter(({ left, right }) => left >= least && right <= most),
    );
  for (let rows = 1; rows <= labels.length; rows++) {
    const spots = chooseSpots(choices(rows), []);
    if (spots) return spots;
  }
  // With a row for each label, only lines can cross.
  return labels.map((label, i) => ({ ...(choices(1)[i][0] ?? spotsFor(label, 1)[0]), row: i + 1 }));
}

/** Returns the title and the bar of a lane. @param {Axis} axis @param {Lane} lane */
function laneRow(axis, { title, phases }) {
  const bars = phases.map(({ from, to, is_over, ink, name, took }) =>
    el("i", {
      className: is_over ? "" : "open",
      title: `${name} ${took}`,
      "--left": percent(partOf(axis, from)),
      "--part": percent(partOf(axis, to) - partOf(axis, from)),
      "--c": colour(ink),
    }),
  );
  const name = fitting(title, $("timeline").clientWidth / 6, SCALE_SIZE, 600) ?? title.forms.at(-1);
  return [
    el("b", { className: "name", title: title.forms[0] }, name ?? ""),
    el("div", { className: "lane" }, ...bars),
  ];
}

/**
 * Labels the phases of the followed lane. The buttons are reused, so they can be clicked during
 * playback.
 * @param {Axis} axis @param {PhaseSpan[]} phases
 */
function drawPhases(axis, phases) {
  const box = $("phases");
  render(
    box,
    phases.map((phase) => phase.name),
    () => phases.map(({ name }) => el("button", { type: "button" }, el("b", {}, name), el("time"))),
  );
  const track = $("scale");
  const whole = $("timeline");
  const left = whole.offsetLeft - track.offsetLeft;
  const labels = phases.map(({ from, to, name, took }) => ({
    from: partOf(axis, from) * track.offsetWidth,
    to: partOf(axis, to) * track.offsetWidth,
    length: textWidth(`${name} ${took}`, SCALE_SIZE, 600) + 10,
  }));
  const spots = labelSpots(labels, left + 6, left + whole.offsetWidth - 6);
  box.style.setProperty("--rows", String(Math.max(0, ...spots.map(({ row }) => row))));
  for (const [i, phase] of phases.entries()) {
    const label = /** @type {HTMLButtonElement} */ (box.children[i]);
    const { left, right, row, leader } = spots[i];
    const kind = leader == null ? "inside" : leader === left ? "after" : "before";
    label.className = classOf(`phase ${kind}`, phase);
    label.style.cssText = `left: ${left}px; width: ${right - left}px; --row: ${row}`;
    label.style.setProperty("--c", colour(phase.ink));
    label.onclick = () => goToTime(phase.from);
    put(inside(label, "time"), phase.took);
  }
}

/** Shows the present, the faults and repairs, and the ticks. @param {Axis} axis */
function drawScale(axis) {
  const box = $("scale");
  const width = box.clientWidth;
  const marks = axis.marks.map(({ at, label }) => ({ at: partOf(axis, at), ...label })).reverse();
  const tick = (/** @type {Micros} */ t) => ({ at: partOf(axis, t), text: seconds(t, 0), ink: "faint" });
  /** @type {typeof marks} */
  const ticks = [];
  for (let t = axis.from; t <= axis.to; t += axis.step) ticks.push(tick(t));
  const now = partOf(axis, axis.now);
  render(box, [marks, ticks, now, width], () => [
    el("div", { className: now < 1 ? "past open" : "past", "--part": percent(now) }),
    ...ticks.map(({ at }) => el("i", { className: "tick", "--left": percent(at) })),
    ...marks.map(({ at, ink }) => el("i", { "--left": percent(at), "--c": colour(ink) })),
    ...spread([...marks, ...ticks], width, 1).map(({ left, text, ink }) =>
      el("span", { "--left": `${left}px`, "--c": colour(ink) }, text),
    ),
  ]);
}

/** @param {Axis} own The axis of the writes. @param {Axis} shown */
function drawWrites(own, shown) {
  const { writes } = own;
  const box = $("writes");
  box.style.setProperty("--shift", percent((own.from - shown.from) / (shown.to - shown.from)));
  box.style.setProperty("--span", percent((own.to - own.from) / (shown.to - shown.from)));
  box.hidden = !writes;
  box.classList.toggle("lit", Boolean(writes?.lit));
  render(box, writes, () =>
    (writes?.rows ?? []).flatMap(({ label, gauge, text }) => [
      el("b", { className: "name" }, label),
      el("span", { className: "track" }, ...(gauge ? [gaugeOf(gauge)] : [])),
      el("span", { className: "value" }, ...text.map(captionOf)),
    ]),
  );
}

/** The stretch of time that stands still while the reader drags the present. */
let dragged = /** @type {Pick<Axis, "from" | "to" | "step"> | null} */ (null);

/** Goes to the time under the pointer, which may be beyond the ends. @param {PointerEvent} event */
function dragTo({ clientX }) {
  if (!dragged) return;
  const part = offsetIn($("scale"), clientX) / $("scale").offsetWidth;
  goToTime(dragged.from + part * (dragged.to - dragged.from));
}

$("scale").onpointerdown = (event) => {
  if (!isFree()) return;
  const { from, to, step } = view.frame.stage.timeline;
  dragged = { from, to, step };
  $("scale").setPointerCapture(event.pointerId);
  dragTo(event);
};
$("scale").onpointermove = dragTo;
$("scale").onlostpointercapture = () => {
  dragged = null;
  redraw();
};

/** @param {Axis} own */
function drawTimeline(own) {
  const axis = { ...own, ...dragged };
  const box = $("timeline");
  box.hidden = axis.is_hidden && !isFree();
  box.className = classOf(axis.writes ? "with-writes" : "", axis);
  box.classList.toggle("free", isFree());
  const { lane, other_lanes, from, to } = axis;
  const width = box.clientWidth;
  const lanes = lane ? [...other_lanes, lane] : [];
  render($("lanes"), [lanes, from, to, width], () => lanes.flatMap((it) => laneRow(axis, it)));
  drawWrites(own, axis);
  drawScale(axis);
  drawPhases(axis, lane?.phases ?? []);
}
