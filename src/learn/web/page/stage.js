"use strict";
// Lays out the stage. All its words and numbers come from the engine.

/** Positions along a bar or an arrow are fractions of this number. */
const WHOLE = 1000;
/** The font size of a part's title, in pixels. */
const TITLE_SIZE = 12.5;
/** A reply that the text does not point at scrolls, rather than take more pixels from the cards. */
const LEAST_REPLY_HEIGHT = 90;
const TIMELINE_MARGINS = 8;
/** The height of the sign that says that a box has more below. */
const SIGN_HEIGHT = 13;
/** If no more pixels than these are out of sight, they are only a margin. */
const HIDDEN_MARGIN = 10;

/**
 * Returns the content of a part's title. The note is left out if it does not fit.
 * @param {string} name @param {Phrase | null} note @param {number} width
 */
function titleParts(name, note, width) {
  const text = note && fitting(note, width - textWidth(name, TITLE_SIZE, 650) - 16, TITLE_SIZE);
  return [el("b", {}, name), " ", text ? inked({ text, ink: note.ink }) : "", el("hr")];
}

/** @param {Segment[]} gauge */
function gaugeOf(gauge) {
  const segments = gauge.map(({ length, texture, ink }) =>
    el("i", { className: texture, "--part": percent(length / WHOLE), "--c": mild(ink) }),
  );
  return el("span", { className: "bar", ariaHidden: "true" }, ...segments);
}

/** Returns the cells of a row. @param {FigureRow} row @param {Figure["shape"]} shape */
function cellsOf({ label, gauge, text }, shape) {
  const name = el("span", { className: "name" }, label);
  if (shape === "side-by-side") return [el("p", {}, name, " ", ...text.map(inked))];
  if (shape === "table") return [name, gauge ? gaugeOf(gauge) : el("span"), ...text.map(inked)];
  const value = el("span", { className: gauge ? "value" : "value long" }, ...text.map(inked));
  return gauge ? [name, gaugeOf(gauge), value] : [name, value];
}

/** @param {Figure} figure */
function figureOf(figure) {
  const { rows, shape } = figure;
  const hasBar = shape === "rows" && rows.some(({ gauge }) => gauge);
  const className = classOf(`figure ${shape}${hasBar ? " with-bar" : ""}`, figure);
  const cells = rows.flatMap((row) => cellsOf(row, shape));
  return el("div", { className, "--columns": rows[0].text.length }, ...cells);
}

/** @param {Exchange} exchange */
function exchangeOf(exchange) {
  const reply = exchange.reply.map((line) =>
    el("div", { className: classOf("reply inked", line), "--c": colour(line.ink) }, line.text),
  );
  const command = el("div", { className: "command" }, exchange.command);
  // The command stays in sight while a long reply scrolls.
  if (reply.length > 2 && !exchange.lit) command.dataset.above = say("moreAbove");
  return el("div", { className: classOf("exchange", exchange) }, command, ...reply);
}

/** Returns the parts that may be left out, the least important first. */
function optionalParts() {
  const unlit = (/** @type {string} */ selector) =>
    /** @type {HTMLElement[]} */ ([...$("notes").querySelectorAll(`${selector}:not(.lit)`)]);
  const parts = [...unlit(".exchange:not(:last-child)"), ...unlit(".figure").reverse()];
  if (!$("lens").hidden) parts.push($("lens"));
  return isWaitingForReply() ? parts : [...parts, ...unlit(".exchange:last-child")];
}

/** Returns whether the last command may be one that the reader has typed. */
const isWaitingForReply = () => isFree() && view.info.actions.length > 0;

/** Returns the height of the plot that the text needs. @param {TimeFigure | null} figure */
function pointedHeight(figure) {
  if (!figure) return 0;
  const isAboutWrites = figure.lit && !figure.phases.length;
  if (isAboutWrites || figure.lanes.some((lane) => lane.lit)) return leastPlotHeight(figure);
  return figure.lit || figure.phases.some((phase) => phase.lit) ? headHeight(figure) : 0;
}

/**
 * Returns the heights to which the figures may reduce the room of the cards, the greatest first.
 * Cards never move for them, and those that the text points at stay in sight.
 * @param {Stage} stage @param {Seating} seating
 */
function coveredHeights(stage, { boxes, rowEnds }) {
  const hosts = actorsOf(stage).flatMap((actor) => (actor.lit ? [actor.host] : []));
  for (const { from, to, lit } of stage.arrows) if (lit) hosts.push(from, to);
  for (const { a, b, lit } of stage.mesh) if (lit) hosts.push(a, b);
  if (stage.wall?.lit) hosts.push(...stage.wall.sides.flat());
  const lowest = Math.max(0, ...hosts.map((host) => boxes.get(host)?.row ?? 0));
  return rowEnds.slice(lowest, -1).map((end) => end + 9 + SIGN_HEIGHT).reverse();
}

/**
 * Shares out the height below the slot map, and returns the part that is left for the plot.
 * @param {Stage} stage @param {number[]} covered See `coveredHeights`.
 */
function fitParts({ timeline, list }, covered) {
  const [hosts, notes] = [$("hosts"), $("notes")];
  hosts.style.maxHeight = "";
  notes.className = "";
  for (const part of notes.querySelectorAll("[hidden]")) part.removeAttribute("hidden");
  const notesHeight = () => $("figures").offsetHeight + $("transcript").offsetHeight;
  const aroundPlot = $("timeline").offsetHeight - $("plot").offsetHeight + TIMELINE_MARGINS;
  const room = $("picture").clientHeight - (timeline ? aroundPlot : 0);
  const roomBeside = (/** @type {number} */ height) =>
    room - hosts.offsetHeight - $("tabs").offsetHeight - $("lens").offsetHeight - height;
  const needed = list ? LEAST_LIST_HEIGHT : pointedHeight(timeline);
  const isTight = () => {
    const most = notes.querySelector(".lit") ? Infinity : LEAST_REPLY_HEIGHT;
    return roomBeside(Math.min(notesHeight(), most)) < needed;
  };
  for (const part of optionalParts()) part.hidden = isTight();
  notes.classList.toggle("tight", isTight());
  for (const height of covered) if (isTight()) hosts.style.maxHeight = `${height}px`;
  // The lanes of a failover can stand in for the row of the clients.
  const forLanes = timeline?.phases.length ? leastPlotHeight(timeline) : 0;
  const lacking = forLanes - roomBeside(notesHeight());
  // In a low window, the reader scrolls to them.
  const mayScroll = !view.info.teaches && notesHeight() === 0;
  if (lacking > 0 && covered.length && (mayScroll || lacking <= hosts.offsetHeight - covered[0])) {
    hosts.style.maxHeight = `${covered[0]}px`;
  }
  return Math.max(mayScroll ? forLanes : needed, roomBeside(notesHeight()) - 1);
}

/** Scrolls to what the text points at, or else to the reply that the reader waits for. */
function revealLit() {
  const box = $("notes");
  box.scrollTop = $("hosts").scrollTop = 0;
  const lit = [...box.querySelectorAll(".lit")].reverse();
  // The result of a long output is at its end.
  const end = box.querySelectorAll(".exchange:last-child:not([hidden]) > :last-child");
  const parts = isWaitingForReply() ? [...lit, ...end] : [...end, ...lit];
  for (const part of parts) reveal(box, part, SIGN_HEIGHT + 2);
}

/** Says where scrolling would show more, because many browsers hide their scroll bars. */
function markHiddenParts() {
  for (const box of [$("picture"), $("hosts"), $("notes")]) {
    const below = box.scrollHeight - box.clientHeight - box.scrollTop;
    box.dataset.below = below > HIDDEN_MARGIN ? say("moreBelow") : "";
  }
  for (const exchange of $("transcript").children) {
    const command = inside(exchange, ".command");
    const above = command.getBoundingClientRect().top - exchange.getBoundingClientRect().top;
    command.classList.toggle("covers", above > HIDDEN_MARGIN);
  }
}
$("picture").addEventListener("scroll", markHiddenParts, { capture: true });

/** @param {Stage} stage */
function drawStage(stage) {
  render($("status"), stage.status, () => stage.status.map(inked));
  drawMaps(stage);
  const seating = seatingFor(stage, $("above").clientWidth);
  drawCards(stage, seating);
  drawWall(stage.wall, seating.boxes);
  drawMesh(stage, seating);
  drawArrows(stage, seating);
  drawLens(stage.lens);
  drawTimelineTexts(stage.timeline);
  const hasNewFigures = render($("figures"), stage.figures, () => stage.figures.map(figureOf));
  const { transcript } = stage;
  const hasNewReply = render($("transcript"), transcript, () => transcript.map(exchangeOf));
  drawPlot(fitParts(stage, coveredHeights(stage, seating)));
  drawListFigure(stage.list);
  if (hasNewReply || (hasNewFigures && !view.playing)) revealLit();
  markHiddenParts();
}
