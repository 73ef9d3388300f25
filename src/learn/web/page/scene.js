"use strict";
// The cards of sentinels, servers and clients, and the wall of a partition. Their places depend
// only on the deployment and on the size of the window.

/** @typedef {{left: number, right: number, top: number, bottom: number}} Area */
/** @typedef {Area & {row: number}} Box */

/** The narrowest and the widest card, in pixels. The cards of a cluster line up with its slots. */
const NARROWEST_CARD = 100;
const WIDEST_CARD = 300;
/** Narrower cards have smaller text. */
const NARROW = 150;
/** The lines in a card and the gap between two rows, from the most to the least generous. */
const CARD_SIZES = [
  { lines: 3, gap: 56 },
  { lines: 2, gap: 46 },
  { lines: 2, gap: 36 },
  { lines: 2, gap: 28 },
  { lines: 2, gap: 22 },
  { lines: 1, gap: 20 },
];
/** The part of the window's height that the cards may take, without and with a slot map. */
const CARDS_SHARE = { wide: [0.38, 0.335], upright: [0.33, 0.27] };
const CLIENT_HEIGHT = { oneLine: 26, twoLines: 32 };
const TITLE_HEIGHT = 20;
/** The distance between a card and the wall around it. */
const WALL_MARGIN = 4;

/**
 * Splits a list into rows of nearly equal length.
 * @template T @param {T[]} list @param {number} most
 */
function rowsOf(list, most) {
  const length = Math.ceil(list.length / Math.ceil(list.length / most));
  const rows = [];
  for (let i = 0; i < list.length; i += length) rows.push(list.slice(i, i + length));
  return rows;
}

/**
 * Returns the columns of servers. Below sentinels, a few servers stand in one row, with the first
 * in the middle, so that each sentinel has a straight line to each of them.
 * @param {Stage} stage
 */
function columnsOf({ shards, sentinels }) {
  if (!sentinels.length || shards.length !== 1 || shards[0].length > 3) return shards;
  const [first, ...others] = shards[0];
  const row = others.length === 2 ? [others[0], first, others[1]] : shards[0];
  return row.map((server) => [server]);
}

/** Assigns each card its place. */
class Seating {
  /** @param {Stage} stage @param {number} width @param {typeof CARD_SIZES[0]} size */
  constructor(stage, width, { lines, gap }) {
    this.width = width;
    this.gap = gap;
    this.gutter = clamp(Math.round(width / 32), 14, 26);
    /** @type {Map<number, Box>} */
    this.boxes = new Map();
    /** @type {(PartTitle & {top: number})[]} */
    this.titles = [];
    /** The lower edge of each row. @type {number[]} */
    this.rowEnds = [];
    this.top = WALL_MARGIN + 2;
    const isSmall = width < 4 * NARROW;
    this.lineHeight = isSmall ? 14 : 16;
    this.cardHeight = (lines + 1) * this.lineHeight + (isSmall ? 10 : 14);

    if (stage.sentinels.length) {
      this.addTitle(stage.titles.sentinels);
      this.seatInRows(stage.sentinels, stage.sentinels.length, this.cardHeight);
      this.top -= TITLE_HEIGHT / 2;
      this.addTitle(stage.titles.servers);
    }
    this.seatShards(columnsOf(stage), stage.maps.length > 0);
    // The row and the place of redis-cli are kept free, because it may appear at any time.
    const places = Math.max(view.info.clients.length + 1, Math.min(columnsOf(stage).length, 3));
    this.seatInRows(stage.clients, places, isSmall ? CLIENT_HEIGHT.twoLines : CLIENT_HEIGHT.oneLine);
    this.height = this.top - gap + WALL_MARGIN + 2;
  }

  /** Returns the number of cards that fit side by side. @param {number} width */
  across(width) {
    return Math.max(1, Math.floor((width + this.gutter) / (NARROWEST_CARD + this.gutter)));
  }

  /** @param {number} left @param {number} width @param {number} count */
  cells(left, width, count) {
    const pitch = (width + this.gutter) / count;
    return Array.from({ length: count }, (_, i) => ({
      left: Math.round(left + i * pitch),
      right: Math.round(left + (i + 1) * pitch - this.gutter),
    }));
  }

  /** Returns cells in the middle of the stage, none of them too wide. @param {number} count */
  centredCells(count, widest = WIDEST_CARD) {
    const width = Math.min(this.width, count * (widest + this.gutter) - this.gutter);
    return this.cells((this.width - width) / 2, width, count);
  }

  /** @param {PartTitle | null} title */
  addTitle(title) {
    if (title) this.titles.push({ ...title, top: this.top - WALL_MARGIN });
    this.top += TITLE_HEIGHT;
  }

  /** @param {{actor: Actor, left: number, right: number}[]} seats @param {number} height */
  addRow(seats, height) {
    const row = { row: this.rowEnds.length, top: this.top, bottom: this.top + height };
    for (const { actor, left, right } of seats) this.boxes.set(actor.host, { ...row, left, right });
    this.rowEnds.push(row.bottom);
    this.top += height + this.gap;
  }

  /** @param {Actor[]} actors @param {number} places @param {number} height */
  seatInRows(actors, places, height) {
    const rows = Math.ceil(places / this.across(this.width));
    const cells = this.centredCells(Math.ceil(places / rows));
    for (let row = 0; row < rows; row++) {
      const own = actors.slice(row * cells.length, (row + 1) * cells.length);
      this.addRow(own.map((actor, i) => ({ actor, ...cells[i] })), height);
    }
  }

  /**
   * Seats each shard in a column. Its replicas stand side by side if there is room.
   * @param {Actor[][]} shards @param {boolean} fillsWidth
   */
  seatShards(shards, fillsWidth) {
    const mostReplicas = Math.max(1, ...shards.map((shard) => shard.length - 1));
    const widest = fillsWidth ? Infinity : Math.max(WIDEST_CARD, mostReplicas * NARROW * 1.5);
    /** @type {Parameters<Seating["addRow"]>[0][]} */
    const rows = [];
    for (const [i, { left, right }] of this.centredCells(shards.length, widest).entries()) {
      const [first, ...others] = shards[i];
      const below = rowsOf(others, this.across(right - left));
      for (const [row, actors] of [[first], ...below].entries()) {
        const cells = this.cells(left, right - left, row ? below[0].length : 1);
        (rows[row] ??= []).push(...actors.map((actor, k) => ({ actor, ...cells[k] })));
      }
    }
    for (const seats of rows) this.addRow(seats, this.cardHeight);
  }
}

/**
 * Returns the most generous seating that leaves room for the figures.
 * @param {Stage} stage @param {number} width
 */
function seatingFor(stage, width) {
  const { clientWidth, clientHeight } = document.body;
  const shares = CARDS_SHARE[clientHeight >= clientWidth ? "upright" : "wide"];
  // The height of the body differs between a lesson and free play, unlike that of the window.
  const zoom = document.body.getBoundingClientRect().width / clientWidth;
  const room = (innerHeight / zoom) * shares[stage.maps.length ? 1 : 0];
  let seating = new Seating(stage, width, CARD_SIZES[0]);
  for (const size of CARD_SIZES.slice(1)) {
    if (seating.height > room) seating = new Seating(stage, width, size);
  }
  return seating;
}

/**
 * The card of each host. Cards are reused, so that they keep the focus.
 * @type {Map<number, HTMLElement>}
 */
const cards = new Map();

const SIGNS = /** @type {Record<string, string>} */ ({
  "●": "master",
  "○": "replica",
  "◇": "sentinel",
  "✗": "down",
  "»": "client",
  "?": "unknown",
  "·": "unknown",
});

/** @param {Actor} actor */
const whereabouts = ({ zone, address }) => `${zone} ${address}`.trim();

/** @param {Actor} actor @param {number} size @param {number} room */
function cardHead(actor, size, room) {
  const head = el("span", { className: "head" }, el("i", {}, actor.sign), el("b", {}, actor.name));
  const place = whereabouts(actor);
  let free = room - textWidth(`${actor.sign} ${actor.name}`, size + 1, 700);
  // MOVED names a node only by its address, so it stands above the card if it has no room inside.
  const hasTab = textWidth(place, size - 2) + 4 > free;
  if (place && !hasTab) free -= textWidth(place, size - 2) + 2;
  const role = actor.sign === "»" && actor.lines.length ? "" : actor.role;
  if (role && textWidth(role, size - 1) + 2 <= free) head.append(el("span", {}, role));
  if (place) head.append(el("small", { className: hasTab ? "tab" : "" }, place));
  return head;
}

/** @param {Actor} actor @param {number} width @param {number} height */
function cardContent(actor, width, height) {
  const [size, room] = width < NARROW ? [11, width - 10] : [13, width - 20];
  const isOneLine = height === CLIENT_HEIGHT.oneLine;
  const lineRoom = isOneLine ? room - textWidth(`» ${actor.name} `, size + 1, 700) : room;
  const lines = actor.lines.map((line) =>
    inked({ text: shortened(line, lineRoom, size), ink: line.ink }),
  );
  if (actor.timer != null) {
    lines[0].classList.add("timer");
    lines[0].style.setProperty("--part", percent(actor.timer / WHOLE));
  }
  const badges = [actor.foot, actor.mark].flatMap((phrase) => phrase ?? []);
  const badge = (/** @type {Phrase} */ phrase) =>
    inked({ text: shortened(phrase, room / badges.length, size - 1, 600), ink: phrase.ink });
  return [
    cardHead(actor, size, room),
    el("span", { className: "lines" }, ...lines),
    el("span", { className: "badges" }, ...badges.map(badge)),
  ];
}

/** Updates the card of a host, or creates it. @param {Actor} actor @param {Box} box */
function drawCard(actor, box) {
  const isButton = canSelect(actor.host);
  let card = cards.get(actor.host);
  if (!card || isButton !== card instanceof HTMLButtonElement) {
    card = isButton ? button("", () => toggleSelection(actor.host)) : el("div", { role: "img" });
    card.dataset.host = String(actor.host);
    cards.set(actor.host, card);
  }
  if (isButton) card.ariaPressed = String(isSelected(actor.host));
  const [width, height] = [box.right - box.left, box.bottom - box.top];
  if (!render(card, [actor, box], () => cardContent(actor, width, height))) return card;
  card.className = classOf(`actor ${SIGNS[actor.sign]}`, actor);
  card.classList.toggle("narrow", width < NARROW);
  card.classList.toggle("stack", actor.count > 1);
  card.classList.toggle("solid", actor.isSolid);
  card.classList.toggle("one-line", height === CLIENT_HEIGHT.oneLine);
  const place = `left: ${box.left}px; top: ${box.top}px; width: ${width}px; height: ${height}px`;
  card.style.cssText = `${place}; --hue: ${mild(actor.ink)}`;
  const phrases = [...actor.lines, actor.foot, actor.mark, actor.side].map((phrase) => phrase?.forms[0]);
  const facts = [actor.role, whereabouts(actor), ...phrases];
  card.title = card.ariaLabel = `${actor.name}: ${facts.filter(Boolean).join(", ")}`;
  return card;
}

/** @param {Stage} stage */
const actorsOf = (stage) => [...stage.sentinels, ...stage.shards.flat(), ...stage.clients];

/** @param {Stage} stage @param {Seating} seating */
function drawCards(stage, { boxes, titles, width, height, lineHeight }) {
  const grid = $("cards");
  grid.style.cssText = `height: ${height}px; --line-height: ${lineHeight}px`;
  render($("titles"), [titles, width], () =>
    titles.map(({ name, note, top }) =>
      el("h3", { className: "part", "--top": `${top}px` }, ...titleParts(name, note, width)),
    ),
  );
  const all = actorsOf(stage).map((actor) =>
    drawCard(actor, /** @type {Box} */ (boxes.get(actor.host))),
  );
  const isSame =
    all.length === grid.childElementCount && all.every((card, i) => grid.children[i] === card);
  if (isSame) return;
  const focused = all.find((card) => card === document.activeElement);
  grid.replaceChildren(...all);
  focused?.focus({ preventScroll: true });
}

/** @param {Area} a @param {Area} b */
function overlaps(a, b) {
  return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
}

/**
 * Returns rectangles that together cover the cards of one side, and no others.
 * @param {number[]} side @param {Map<number, Box>} boxes
 */
function areaOf(side, boxes) {
  const own = [...boxes].filter(([host]) => side.includes(host)).map(([, box]) => box);
  const others = [...boxes.values()].filter((box) => !own.includes(box));
  const parts = [...own];
  for (const [i, a] of own.entries()) {
    for (const b of own.slice(i + 1)) {
      const both = {
        row: a.row,
        left: Math.min(a.left, b.left),
        right: Math.max(a.right, b.right),
        top: Math.min(a.top, b.top),
        bottom: Math.max(a.bottom, b.bottom),
      };
      if (!others.some((other) => overlaps(other, both))) parts.push(both);
    }
  }
  return parts;
}

/**
 * Draws a wall around each side of a partition.
 * @param {Wall | null} wall @param {Map<number, Box>} boxes
 */
function drawWall(wall, boxes) {
  render($("wall"), wall && [wall, [...boxes]], () => {
    if (!wall) return [];
    return wall.sides.map((side) => {
      const parts = areaOf(side, boxes);
      const rectangles = () =>
        parts.map(({ left, right, top, bottom }) => {
          const width = right - left + 2 * WALL_MARGIN;
          const height = bottom - top + 2 * WALL_MARGIN;
          return shape("rect", {
            x: left - WALL_MARGIN,
            y: top - WALL_MARGIN,
            width,
            height,
            rx: 10,
          });
        });
      // The floor covers the inner edges, so that only the outline remains.
      const edge = shape("g", { class: "edge" }, ...rectangles());
      const floor = shape("g", { class: "floor" }, ...rectangles());
      return shape("g", { class: classOf("wall", wall) }, edge, floor);
    });
  });
}
