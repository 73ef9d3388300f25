"use strict";
// The timeline: a failover with a column for each phase, or the writes. The engine positions its
// parts in columns of text.

/** The heights of the parts, in pixels. The funnels join the true scale to the stretched one. */
const BAR_HEIGHT = 14;
const FUNNEL_HEIGHT = 18;
const HEADING_HEIGHT = 30;
const TICKS_HEIGHT = 16;
/** The height of a lane with its gap: at least, with messages, with their labels, and at most. */
const LANE_PITCH = { least: 15, messages: 21, labels: 25, most: 34 };
/** A failover needs a lane each for the master, the voters, the replicas and the clients. */
const LEAST_LANES = 4;
const MOST_LANES_ASKED = 9;
/** The width of a column of text, as a multiple of the font size. */
const COLUMN_WIDTH = 0.54;
const MOST_SQUEEZE = 0.65;

const TONE_INKS = { calm: "faint", active: "text", doubt: "warn", harm: "bad" };

const timelineFontSize = () => parseFloat(getComputedStyle($("timeline")).fontSize);

/** Returns the height of the parts above the lanes. @param {TimeFigure} figure */
function headHeight({ phases }) {
  return phases.length ? BAR_HEIGHT + FUNNEL_HEIGHT + HEADING_HEIGHT : TICKS_HEIGHT;
}

/** Returns the height of the plot with its fewest lanes. @param {TimeFigure} figure */
function leastPlotHeight(figure) {
  return headHeight(figure) + Math.min(figure.lanes.length, LEAST_LANES) * LANE_PITCH.least;
}

/** The drawing below the title of the timeline. */
class TimePlot {
  /** @param {TimeFigure} figure @param {number} width @param {number} room Its greatest height. */
  constructor(figure, width, room) {
    this.figure = figure;
    this.size = timelineFontSize();
    this.width = width;
    this.column = (width - 1) / (figure.gutter + figure.width);
    this.top = headHeight(figure);
    this.lanes = room >= leastPlotHeight(figure) ? figure.lanes : [];
    const pitch = Math.floor((room - this.top) / Math.max(1, this.lanes.length));
    const most = figure.phases.length || view.comparison ? LANE_PITCH.most : LANE_PITCH.labels;
    this.pitch = clamp(pitch, LANE_PITCH.least, most);
    const hasMessages = figure.phases.length > 0 && this.pitch >= LANE_PITCH.messages;
    this.gap = hasMessages ? Math.min(this.pitch - 16, 11) : Math.ceil(this.pitch / 9);
    this.messages = hasMessages && this.lanes.length ? figure.messages : [];
    this.height = this.top + this.lanes.length * this.pitch;
  }

  /** @param {number} column */
  x(column) {
    return (this.figure.gutter + column) * this.column;
  }

  /** Returns the upper edge of a lane. @param {number} lane */
  y(lane) {
    return this.top + lane * this.pitch + Math.ceil(this.gap / 2);
  }

  /**
   * @param {string} name The class. @param {number} from @param {number} to Columns.
   * @param {number} y @param {number} height
   */
  box(name, from, to, y, height) {
    const width = Math.max(0, this.x(to) - this.x(from) - 1);
    return shape("rect", { class: name, x: this.x(from), y, width, height, rx: 2 });
  }

  /**
   * Returns a text around the height `y`. It is squeezed to fit into `room`. In a recording, whose
   * columns may be too narrow for that, it loses its last words.
   * @param {Span} span @param {number} x @param {number} y @param {number} room
   */
  text({ text, ink }, x, y, room, name = "") {
    const words = text.split(" ");
    const width = () => textWidth(words.join(" "), this.size, name === "name" ? 600 : 400);
    while (words.length > 1 && width() * MOST_SQUEEZE > room) words.pop();
    const element = shape("text", { class: name, x, y, ...tinted(ink) }, words.join(" "));
    if (width() > room) {
      element.setAttribute("textLength", String(Math.max(room, this.column)));
      element.setAttribute("lengthAdjust", "spacingAndGlyphs");
    }
    return element;
  }

  /**
   * Returns a phase's part of the bar, its column, and the funnel between the two.
   * @param {PhaseColumn} phase
   */
  phase(phase) {
    const { from, to, trueFrom, trueTo, name, took, rule } = phase;
    const state = phase.tookInk === "warn" ? "current" : "";
    const group = shape("g", { class: classOf(`phase ${state}`, phase) });
    const top = BAR_HEIGHT + FUNNEL_HEIGHT;
    const [left, right] = [this.x(from), this.x(to) - 1];
    if (trueTo > trueFrom) {
      const [trueLeft, trueRight] = [this.x(trueFrom), this.x(trueTo) - 1];
      const d = `M${trueLeft} ${BAR_HEIGHT}L${left} ${top}H${right}L${trueRight} ${BAR_HEIGHT}Z`;
      // The numbers of two narrow phases would read as one.
      const label = { text: trueTo - trueFrom > 1 ? phase.trueLabel.trim() : "", ink: "text" };
      group.append(
        shape("path", { class: "funnel", d }),
        this.box("true", trueFrom, trueTo, 0, BAR_HEIGHT),
        this.text(label, trueLeft + 3, BAR_HEIGHT / 2, trueRight - trueLeft - 3),
      );
    }
    const room = right - left - 8;
    const nameWidth = textWidth(`${name} `, this.size, 600);
    const isCrowded = !rule || nameWidth + textWidth(took, this.size) > room;
    const [tookX, tookY] = isCrowded ? [left + 6, top + 22] : [left + 6 + nameWidth, top + 9];
    group.append(
      this.box("column", from, to, top, this.height - top),
      shape("path", { class: "edge", d: `M${left - 0.5} ${top}V${this.height}` }),
      this.text({ text: name, ink: took ? "text" : "faint" }, left + 6, top + 9, room, "name"),
      this.text({ text: took, ink: phase.tookInk }, tookX, tookY, room, "took"),
      this.text({ text: isCrowded && took ? "" : rule, ink: "faint" }, left + 6, top + 22, room),
    );
    return group;
  }

  /** @param {TimeFigure["ticks"][0]} tick */
  tick({ x, isTime, label }) {
    const text = label.text.trim();
    const d = `M${this.x(x)} ${isTime ? 2 : TICKS_HEIGHT / 2}V${this.height}`;
    const line = shape("path", { class: "tick", d, ...tinted(label.ink) });
    const left = this.x(x) + (isTime ? 4 : -textWidth("▼", this.size) / 2);
    return [line, this.text({ ...label, text }, left, TICKS_HEIGHT / 2, this.width - left)];
  }

  /** @param {Lane} lane @param {number} index */
  lane(lane, index) {
    const [y, height] = [this.y(index), this.pitch - this.gap];
    const middle = y + height / 2;
    const [name, role] = lane.name;
    const nameWidth = Math.min(textWidth(`${name.text} `, this.size, 600), this.x(0) - 3);
    const states = shape("g", { class: "states" });
    const group = shape("g", { class: classOf("lane", lane) });
    group.append(this.text(name, 0, middle, nameWidth, "name"));
    const forRole = this.x(0) - nameWidth - 4;
    if (textWidth(role.text, this.size) * MOST_SQUEEZE <= forRole) {
      group.append(this.text(role, nameWidth, middle, forRole));
    }
    group.append(states);
    for (const [i, { from, to, label, meaning, tone }] of lane.spans.entries()) {
      const end = lane.spans[i + 1]?.from ?? this.figure.width;
      // The style sheet cuts the open states off at the present, which may lie within a column.
      const last = to === this.figure.now ? Math.min(to + 1, end) : to;
      const [kind, ink] = typeof tone === "string" ? [tone, TONE_INKS[tone]] : ["owner", tone.owner];
      states.append(
        shape(
          "g",
          { class: `state ${kind}`, ...tinted(ink) },
          shape("title", {}, meaning),
          this.box("band", from, last, y, height),
          shape("rect", { class: "start", x: this.x(from), y, width: 2, height }),
        ),
      );
      if (!label) continue;
      const indent = end - from > 2 ? 6 : 3;
      const room = this.x(end) - this.x(from) - indent - 2;
      // A label may be longer than a band that has only just begun.
      const isOnSolid = kind === "owner" && textWidth(label, this.size) + indent <= this.x(to) - this.x(from);
      const left = kind === "owner" && !isOnSolid && to < end ? this.x(last) + 3 : this.x(from) + indent;
      const text = { text: label, ink: kind === "owner" && left < this.x(last) ? "on" : ink };
      group.append(this.text(text, left, middle, room - (left - this.x(from) - indent), kind));
    }
    if (lane.lit) group.prepend(this.box("ring", -this.figure.gutter - 0.6, 0, y, height));
    return group;
  }

  /** Returns the arrows between the lanes, and the labels that find room beside their heads. */
  messageShapes() {
    const arrows = this.messages.map(({ x, from, to, label }) => {
      const way = from < to ? 1 : -1;
      const [upper, lower] = [Math.min(from, to), Math.max(from, to)];
      const [top, bottom] = [this.y(upper + 1) - this.gap, this.y(lower)];
      const [start, end] = way > 0 ? [top, bottom] : [bottom, top];
      const left = this.x(x) + 1;
      return { label, way, start, end, left, right: left + 1, top, bottom };
    });
    /** @type {Area[]} */
    const taken = [...arrows];
    return arrows.map(({ label, way, start, end, left }) => {
      const group = shape("g", { class: "sent", style: `--c: ${mild(label.ink)}` });
      group.append(
        shape("path", { d: `M${left} ${start}V${end}l-2.5 ${-5 * way}h5l-2.5 ${5 * way}` }),
        shape("circle", { cx: left, cy: start + way, r: 2 }),
        shape("title", {}, label.text),
      );
      const width = textWidth(label.text, this.size - 2);
      const y = end - (way * this.gap) / 2;
      for (const x of this.pitch >= LANE_PITCH.labels ? [left + 6, left - 6 - width] : []) {
        const spot = { left: x - 3, right: x + width + 3, top: y - 1, bottom: y + 1 };
        const isInside = x >= this.x(0) && spot.right <= this.width;
        if (!isInside || taken.some((other) => overlaps(spot, other))) continue;
        taken.push(spot);
        group.append(this.text(label, x, y, Infinity));
        break;
      }
      return group;
    });
  }

  draw() {
    const { phases, ticks, scaleName, now } = this.figure;
    const plot = shape("svg", { width: this.width, height: this.height });
    plot.append(this.text({ text: scaleName, ink: "faint" }, 0, BAR_HEIGHT / 2, this.x(0) - 4));
    const d = `M0 ${this.height}V${this.top + 2}l-3-4h6l-3 4`;
    plot.append(
      shape("g", {}, ...phases.map((phase) => this.phase(phase))),
      ...ticks.flatMap((tick) => this.tick(tick)),
      ...this.messageShapes(),
      now === null ? "" : shape("path", { class: "present", d }),
      ...this.lanes.map((lane, index) => this.lane(lane, index)),
    );
    return plot;
  }
}

/** Returns the buttons that choose among several failovers. @param {[number, number]} choice */
function failoverChoice([index, all]) {
  const neighbour = (/** @type {string} */ word, /** @type {1 | -1} */ way) => {
    const choose = () => chooseFailover([(index + way + all) % all, all]);
    const element = button(way > 0 ? "›" : "‹", choose);
    element.title = element.ariaLabel = say(word);
    return element;
  };
  return [neighbour("earlier", -1), say("failoverOf", index + 1, all), neighbour("later", 1)];
}

/** Draws the texts above and below the plot. @param {TimeFigure | null} figure */
function drawTimelineTexts(figure) {
  const box = $("timeline");
  box.hidden = !figure;
  box.classList.toggle("lit", Boolean(figure?.lit));
  if (!figure) {
    for (const part of [inside(box, "h3"), $("plot")]) render(part, null, () => []);
    return;
  }
  const { name, title, tally, isTallyLit, choice, missing } = figure;
  const offered = view.live && choice;
  render($("failovers"), offered, () => (offered ? failoverChoice(offered) : []));
  render($("missing"), missing, () => (missing ? marked(missing) : []));
  const width = $("plot").clientWidth - $("failovers").offsetWidth;
  render(inside(box, "h3"), [name, title, tally, isTallyLit, width], () => {
    if (!tally) return titleParts(name, title, width);
    const taken = textWidth(`${name} ${title?.forms.at(-1) ?? ""}`, TITLE_SIZE, 650) + 40;
    const text = shortened(tally, width - taken, TITLE_SIZE, 600);
    const badge = inked({ text, ink: tally.ink });
    badge.classList.add("tally");
    badge.classList.toggle("lit", isTallyLit);
    return [...titleParts(name, title, width - textWidth(text, TITLE_SIZE, 600) - 24), badge];
  });
}

/** Returns how far the present is on its way to the next event, so that it never stands still. */
function partOfColumn() {
  const { pace, t } = view.frame;
  return pace ? clamp(1 - (pace.until - t) / pace.speed[0], 0, 1) : 0;
}

/** Converts pixels to columns and lanes. @param {number} width @param {number} height @param {number} pitch */
function figureRoom(width, height, pitch) {
  return {
    columns: Math.floor(width / (COLUMN_WIDTH * timelineFontSize())),
    lanes: clamp(Math.floor(height / pitch), LEAST_LANES, MOST_LANES_ASKED),
  };
}

/** Draws as much of the plot as fits into a height. @param {number} room */
function drawPlot(room) {
  const box = $("plot");
  const shown = view.frame.stage.timeline;
  if (!shown) {
    // The width also decides whether shards are stacked.
    const { columns, lanes } = figureRoom($("above").clientWidth, room, LANE_PITCH.least);
    return setFigureRoom({ columns, lanes: view.room?.lanes ?? lanes });
  }
  const width = box.clientWidth;
  setFigureRoom(figureRoom(width, room - headHeight(shown), LANE_PITCH.least));
  const figure = view.frame.stage.timeline ?? shown;
  const plot = new TimePlot(figure, width, room);
  const fits = plot.height <= room && plot.lanes.length + figure.phases.length > 0;
  const present = figure.now === null ? figure.width : figure.now + partOfColumn();
  box.style.setProperty("--present", `${Math.round(plot.x(present))}px`);
  render(box, [figure, width, room], () => (fits ? [plot.draw()] : []));
}
