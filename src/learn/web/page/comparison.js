"use strict";
// Two runs on one clock and one scale, in the place of the stage.

/** The height that a compared run needs besides its lanes, and the height of the table, in pixels. */
const AROUND_LANES = 92;
const RESULTS_HEIGHT = 110;

/**
 * Compares the current branch with another one. Without one, it takes the other run of a sweep or
 * a review, or else the branch that was shown before.
 * @param {number} [branch]
 */
function compare(branch) {
  showRun(ask({ do: "compare", branch }));
}

/** Closes the comparison, and opens one of its runs at the same time. @param {number} place */
function openCompared(place) {
  showRun(ask({ do: "openCompared", place, t: Math.floor(view.t) }));
}

const canCompare = () =>
  view.live && !view.info.teaches && (view.info.place !== null || view.info.branches.length > 1);

function toggleComparison() {
  if (view.comparison) closeComparison();
  else if (canCompare()) compare();
  else note(say("oneRun"));
}

/** Returns to the current branch, or to the first run. */
function closeComparison() {
  const { compared, current } = view.info;
  if (compared) openCompared(compared.branches?.indexOf(current) ?? 0);
}

/** Opens the comparison of a link, whose first run is on the page. @param {Link} place */
function followComparison({ review, sweep, secondActions }) {
  if (review) {
    seek(review[0]);
    ask({ do: "line", t: view.t, line: REVIEW });
    while (ask({ do: "menu", events: 100_000 })?.progress != null);
    const answer = ask({ do: "line", t: view.t, line: review[1] });
    if (answer.error) return note(answer.error, true);
    followCoach(answer, review[1]);
  }
  const first = view.info.current;
  const isPair = Boolean(review) || sweep.length > 0;
  if (isPair) openCompared(1);
  repeatActions(secondActions.slice(isPair ? 0 : returnToShared(secondActions)));
  if (isPair) compare();
  else if (view.info.current !== first) compare(first);
}

/**
 * Goes back to the latest branch whose actions begin a list, and returns their number.
 * @param {Link["actions"]} actions
 */
function returnToShared(actions) {
  const isShared = () => view.info.actions.every((it, i) => String(it) === String(actions[i]));
  while (view.info.current > 0 && !isShared()) {
    switchBranch(view.info.branches[view.info.current].parent ?? 0);
  }
  return isShared() ? view.info.actions.length : 0;
}

/** @param {ComparedRun} run @param {number} width */
function runTitle({ name, headline }, width) {
  const least = textWidth(headline.forms.at(-1) ?? "", TITLE_SIZE + 1);
  const text = shortened(name, width - least - 30, TITLE_SIZE + 1, 650);
  const room = width - textWidth(text, TITLE_SIZE + 1, 650) - 30;
  const news = inked({ text: shortened(headline, room, TITLE_SIZE + 1), ink: headline.ink });
  return [el("b", {}, text), el("hr"), news];
}

/** @param {Element} box @param {ComparedRun} run @param {number} room The height for its lanes. */
function drawComparedRun(box, run, room) {
  const { maps, mapsName, writes, figure } = run;
  const lanes = inside(box, ".plot");
  const width = lanes.clientWidth;
  render(inside(box, "h3"), [run.name, run.headline, width], () => runTitle(run, width));
  const plot = new TimePlot(figure, width, room);
  const margin = plot.x(0);
  const bars = inside(box, ".maps");
  bars.hidden = !maps.length;
  bars.style.setProperty("--margin", `${margin}px`);
  render(bars, [maps, mapsName, margin, width], () =>
    maps.map((map, i) => slotMap({ ...map, title: map.title || mapsName }, i, width - margin)),
  );
  drawWrites(bars, maps, writes);
  lanes.style.setProperty("--present", `${plot.x(figure.now ?? figure.width)}px`);
  render(lanes, [figure, width, room], () => [plot.draw()]);
}

/** @param {ResultTable} table @param {number} width */
function resultRows({ title, columns, rows }, width) {
  const head = [title, ...columns].map((text) => el("th", { scope: "col" }, text));
  const body = rows.map(({ name, cells }) => {
    const label = el("th", { scope: "row" }, shortened(name, width / 3, TITLE_SIZE + 1, 600));
    return el("tr", {}, label, ...cells.map((cell) => el("td", {}, inked(cell))));
  });
  return [el("tr", {}, ...head), ...body];
}

/** @param {Comparison} comparison */
function drawComparison({ runs, table }) {
  const box = $("comparison");
  const parts = [...box.querySelectorAll("section")];
  for (const [i, part] of parts.entries()) part.hidden = !runs[i];
  const width = inside(box, ".plot").clientWidth;
  const room = Math.max((box.clientHeight - RESULTS_HEIGHT) / 2 - AROUND_LANES, 90);
  if (runs.length) setFigureRoom(figureRoom(width, room - TICKS_HEIGHT, LANE_PITCH.messages));
  for (const [i, run] of (view.comparison?.runs ?? []).entries()) drawComparedRun(parts[i], run, room);
  render(inside(box, "table"), [table, width], () => (table ? resultRows(table, width) : []));
}

/** Shows the caption, and offers to open either run. @param {Comparison} comparison */
function drawComparisonCard({ caption, runs }) {
  const box = $("both");
  render(inside(box, "p"), caption, () => sentencesOf(caption));
  const names = runs.map(({ name }) => shortened(name, box.clientWidth - 120, 14));
  render(inside(box, ".acts"), names, () =>
    names.map((name, place) => button(say("openRun", name), () => openCompared(place))),
  );
}
