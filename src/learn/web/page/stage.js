"use strict";
// Lays out the stage. All its words and numbers come from the engine.

/** Positions along a bar or an arrow are fractions of this number. */
const WHOLE = 1000;
/** Meters with more voters are drawn as a bar. */
const MOST_DOTS = 15;
/**
 * The number of lines in a card at each level of tightness. The style sheet narrows the gaps with
 * each level, and hides lines that the text does not point at.
 */
const CARD_LINES = [3, 2, 2, 1, 1, 1];

/** @param {Gauge} gauge */
function gaugeOf(gauge) {
  if ("bar" in gauge) {
    const segments = gauge.bar.map(({ length, texture, ink }) =>
      el("i", {
        className: texture,
        "--part": percent(length / WHOLE),
        "--c": mild(ink),
      }),
    );
    return el("span", { className: "gauge bar", ariaHidden: "true" }, ...segments);
  }
  const { count, needed, voters, ink } = gauge.meter;
  const dots = [];
  for (let i = 1; i <= Math.max(voters, needed); i++) {
    dots.push(el("i", { className: i <= count ? "on" : i > voters ? "absent" : "" }));
    if (i === needed) dots.push(el("b"));
  }
  const className = voters > MOST_DOTS ? "gauge meter many" : "gauge meter";
  return el("span", { className, ariaHidden: "true", "--c": colour(ink) }, ...dots);
}

/** The characters that stand for textures in the text of a figure. */
const TEXTURES = /** @type {Record<string, string>} */ ({
  "▆": "solid",
  "×": "failed",
  "▒": "hatched",
  "▼": "lost",
});

/**
 * Shows a text of a figure. If it begins with the sign of a texture, that becomes a sample.
 * @param {Span} span
 */
function captionOf(span) {
  const sign = span.text.trimStart()[0];
  if (!(sign in TEXTURES)) return inked(span);
  const caption = inked({ ...span, text: span.text.trimStart().slice(1).trim() });
  caption.classList.add("legend");
  caption.prepend(el("span", { className: "bar" }, el("i", { className: TEXTURES[sign] })));
  return caption;
}

/** Returns the cells of a row. @param {FigureRow} row @param {Figure["shape"]} shape */
function cellsOf({ label, gauge, text }, shape) {
  const name = el("span", { className: "name" }, label);
  if (shape === "side-by-side") return [el("p", {}, name, " ", ...text.map(inked))];
  if (shape === "table") return [name, gauge ? gaugeOf(gauge) : el("span"), ...text.map(inked)];
  const value = el("span", { className: gauge ? "value" : "value long" }, ...text.map(captionOf));
  return gauge ? [name, gaugeOf(gauge), value] : [name, value];
}

/** @param {Figure} figure */
function figureOf(figure) {
  const { rows, shape } = figure;
  const hasBar = shape === "rows" && rows.some(({ gauge }) => gauge && "bar" in gauge);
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
  return el("div", { className: classOf("exchange", exchange) }, command, ...reply);
}

/** From this level on, parts that the text does not point at give way. */
const PARTS_YIELD = 2;

/** How tight the layout is, how many parts it leaves out, and what it was chosen for. */
const fit = { level: 0, dropped: 0, key: "" };

/** Returns the parts that may be left out, the least important first. */
function optionalParts() {
  const unlit = (/** @type {string} */ selector) =>
    /** @type {HTMLElement[]} */ ([...$("picture").querySelectorAll(`${selector}:not(.lit)`)]);
  const parts = [...unlit(".exchange:not(:last-child)"), ...unlit(".figure").reverse()];
  return isWaitingForReply() ? parts : [...parts, ...unlit(".exchange:last-child")];
}

/** Returns whether the last command may be one that the reader has typed. */
const isWaitingForReply = () => isFree() && view.info.actions.length > 0;

/**
 * Draws the cards, if any, in the first layout in which everything fits.
 * @param {Stage} stage @param {boolean} hasCards
 */
function fitCards(stage, hasCards) {
  const box = $("picture");
  const parts = [stage.figures, stage.transcript].map((all) => all.map((part) => part.lit));
  const hosts = [stage.clients.length, stage.shards.map((shard) => shard.length)];
  const room = [box.offsetWidth, box.clientHeight];
  const key = JSON.stringify([
    view.info.name,
    room,
    hosts,
    parts,
    stage.figures.map((figure) => figure.rows.length),
    stage.transcript.at(-1),
    view.playing || view.t,
  ]);
  const isNew = key !== fit.key;
  // During playback the layout only gets tighter, so that it does not flicker.
  if (isNew) Object.assign(fit, { key, level: 0, dropped: 0 });
  for (const part of box.querySelectorAll(".figure, .exchange")) part.removeAttribute("hidden");
  const lastReply = /** @type {HTMLElement | null} */ ($("transcript").lastElementChild);
  lastReply?.style.removeProperty("--spare");
  const optional = optionalParts();
  // At the last level, cards give up their lines. Only a highlighted part below them is worth that.
  const tightest = CARD_LINES.length - (box.querySelector(".figure.lit, .exchange.lit") ? 1 : 2);
  for (;;) {
    for (const level of CARD_LINES.keys())
      box.classList.toggle(`tight${level}`, fit.level >= level);
    for (const [i, part] of optional.entries()) part.hidden = i < fit.dropped;
    const places = hasCards ? drawCards(stage, CARD_LINES[fit.level]) : [];
    if (box.scrollHeight <= box.clientHeight || fit.level === tightest) {
      lastReply?.style.setProperty("--spare", `${roomBelow(lastReply, box)}px`);
      if (isNew) revealLit(box);
      return places;
    }
    if (fit.level >= PARTS_YIELD && fit.dropped < optional.length) {
      fit.dropped++;
      if (isNew) fit.level = 0;
    } else {
      fit.level++;
    }
  }
}

/**
 * Returns the free pixels of a box below its last part.
 * @param {HTMLElement} part @param {HTMLElement} box
 */
function roomBelow(part, box) {
  const outer = box.getBoundingClientRect();
  const zoom = outer.height / box.offsetHeight || 1;
  const padding = parseFloat(getComputedStyle(box).paddingBottom);
  const room = (outer.bottom - part.getBoundingClientRect().bottom) / zoom - padding;
  return box.scrollHeight > box.clientHeight ? 0 : Math.max(0, Math.floor(room));
}

/** Scrolls to what the text points at, or else to the top. @param {HTMLElement} box */
function revealLit(box) {
  box.scrollTop = 0;
  // The result of a long output is at its end.
  for (const exchange of $("transcript").children) {
    exchange.scrollTop = exchange.scrollHeight;
    const more = exchange.scrollTop > 0 ? say("moreAbove") : "";
    exchange.querySelector(".command")?.setAttribute("data-more", more);
  }
  const all = [
    ...box.querySelectorAll(".actor.lit, .figure.lit, .exchange.lit, .reply.lit"),
  ].reverse();
  if (isWaitingForReply()) all.push(...box.querySelectorAll(".exchange:last-child"));
  for (const part of all) reveal(box, part);
}

/** @param {Stage} stage */
function drawStage(stage) {
  render($("status"), stage.status, () => stage.status.map(inked));
  drawMaps(stage.maps);
  drawTimeline(stage.timeline);
  render($("figures"), stage.figures, () => stage.figures.map(figureOf));
  render($("transcript"), stage.transcript, () => stage.transcript.map(exchangeOf));
  const table = tableFor(stage, $("above").clientWidth);
  $("scene").hidden = table !== null;
  drawTable(stage, table);
  const boxes = measureCards(fitCards(stage, !table));
  if (table) return;
  drawWall(stage.wall, boxes);
  drawMesh(stage, boxes);
  drawArrows(stage, boxes);
}
