"use strict";
// The cards of clients, nodes and sentinels, and the wall of a partition.

/** @typedef {{actor: Actor, row: number, x: number, width: number}} Place */
/** @typedef {{row: number, left: number, right: number, top: number, bottom: number}} Box */
/**
 * With a tab, the address stands above the card.
 * @typedef {{mostLines: number, hasTab: boolean}} CardStyle
 */

/** The narrowest and the widest card, in pixels. */
const NARROWEST_CARD = 100;
const WIDEST_CARD = 220;
/** Narrower cards have smaller text, and wider ones larger text. */
const NARROW = 140;
const WIDE = 190;
/** With more rows of cards, or with shards below each other, a table takes their place. */
const MOST_CARD_ROWS = 5;
/** The usual heights of a card and of the stage's other parts, and the limit for the gaps. */
const CARD_HEIGHT = 80;
const HEIGHT_AROUND_CARDS = 250;
const WIDEST_GAP = 180;
/** The distance between a card and the wall around it. */
const WALL_MARGIN = 6;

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
 * Returns the columns of servers. Above sentinels, a few servers stand in one row, with the first
 * in the middle, so that each sentinel has a straight line to each of them.
 * @param {Stage} stage
 */
function columnsOf({ shards, sentinels }) {
  if (!sentinels.length || shards.length !== 1 || shards[0].length > 3) return shards;
  const [first, ...others] = shards[0];
  const row = others.length === 2 ? [others[0], first, others[1]] : shards[0];
  return row.map((server) => [server]);
}

/** Assigns each card its row and its horizontal position. */
class Seating {
  /** @param {Stage} stage @param {number} width */
  constructor(stage, width) {
    this.width = width;
    this.gap = clamp(width / 22, 16, 44);
    // Four shards stay side by side on a phone, although their cards become narrow.
    this.columns = Math.max(1, Math.floor((width + this.gap) / (NARROWEST_CARD + this.gap)));
    if (stage.shards.length === 4 && width > 330) this.columns = Math.max(this.columns, 4);
    /** @type {Place[]} */
    this.places = [];
    const clientRows = rowsOf(stage.clients, this.columns);
    this.row = clientRows.length;
    for (const group of [columnsOf(stage), stage.sentinels.map((sentinel) => [sentinel])]) {
      const rows = rowsOf(group, this.columns);
      for (const shards of rows) this.seatShards(shards, rows[0].length);
    }
    for (const [row, clients] of clientRows.entries()) this.seatClients(clients, row, stage.wall);
  }

  /** Returns the width of each of `count` cards in a row. @param {number} count */
  cardWidth(count) {
    return Math.min(
      WIDEST_CARD,
      Math.max(WIDE - 1, this.width / 3),
      (this.width + this.gap) / count - this.gap,
    );
  }

  /**
   * Seats shards side by side. Replicas stand side by side, too, if there is room. Cards are as
   * narrow as in a row of `least`.
   * @param {Actor[][]} shards @param {number} least
   */
  seatShards(shards, least) {
    const wanted = shards.map((shard) => Math.max(1, shard.length - 1));
    const room = Math.max(1, Math.floor(this.columns / shards.length));
    const allFit = wanted.reduce((sum, span) => sum + span) <= this.columns;
    const spans = wanted.map((span) => (allFit ? span : Math.min(span, room)));
    const count = spans.reduce((sum, span) => sum + span);
    const width = this.cardWidth(Math.max(count, least));
    const pitch = Math.min((this.width + this.gap) / Math.max(count, least), width * 1.5);
    let left = (this.width - pitch * (count - 1) - width) / 2;
    let depth = 1;
    for (const [i, [first, ...others]] of shards.entries()) {
      for (const [level, actors] of [[first], ...rowsOf(others, spans[i])].entries()) {
        const start = left + (pitch * (spans[i] - actors.length)) / 2;
        for (const [k, actor] of actors.entries()) {
          this.places.push({ actor, row: this.row + level, x: start + k * pitch, width });
        }
        depth = Math.max(depth, level + 1);
      }
      left += pitch * spans[i];
    }
    this.row += depth;
  }

  /**
   * Seats clients above the nodes on their side of the wall.
   * @param {Actor[]} clients @param {number} row @param {Wall | null} wall
   */
  seatClients(clients, row, wall) {
    const nodes = [...this.places];
    const width = Math.min(
      this.cardWidth(clients.length),
      wall ? (nodes[0]?.width ?? 150) : clamp(this.width / 4, NARROW - 1, 170),
    );
    const sideOf = (/** @type {Actor} */ actor) => wall?.sides.find((s) => s.includes(actor.host));
    const seats = clients.map((actor, i) => {
      const sameSide = wall ? nodes.filter((node) => sideOf(node.actor) === sideOf(actor)) : [];
      const nearest = sameSide.filter((node) => node.row === sameSide[0].row);
      const sum = nearest.reduce((sum, node) => sum + node.x + node.width / 2, 0);
      const middle = nearest.length
        ? sum / nearest.length
        : (this.width * (i + 0.5)) / clients.length;
      return { actor, row, x: middle - width / 2, width };
    });
    seats.sort((a, b) => a.x - b.x);
    let free = 0;
    for (const [i, seat] of seats.entries()) {
      const needed = (seats.length - i) * (width + this.gap) - this.gap;
      seat.x = clamp(seat.x, free, this.width - needed);
      free = seat.x + width + this.gap;
    }
    this.places.unshift(...seats);
  }
}

/** Returns the table, if the cards do not fit. @param {Stage} stage @param {number} width */
function tableFor(stage, width) {
  if (!stage.table) return null;
  const { columns, row } = new Seating(stage, width);
  return stage.shards.length > columns || row > MOST_CARD_ROWS ? stage.table : null;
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
});

/**
 * Returns the font size and the padding of a card, and the width of its text.
 * @param {number} width
 */
function metricsOf(width) {
  if (width < NARROW) return { size: 11.5, padding: 4, room: width - 11 };
  return { size: width < WIDE ? 13 : 14, padding: 8, room: width - 20 };
}

/** @param {Actor} actor */
const whereabouts = ({ zone, address }) => `${zone} ${address}`.trim();

/** Returns whether the title of a card has room for the address. @param {Place} place */
function addressFits({ actor, width }) {
  const { size, room } = metricsOf(width);
  const texts =
    textWidth(actor.name, size + 2, 700) +
    textWidth(actor.role, size - 1) +
    textWidth(whereabouts(actor), size - 2);
  return texts + (width < NARROW ? 16 : 24) <= room;
}

/** Returns the content of a card. @param {Place} place @param {CardStyle} style */
function cardContent({ actor, width }, { mostLines, hasTab }) {
  const kind = SIGNS[actor.sign];
  const head = el("span", { className: "head" }, el("b", {}, actor.name));
  // The guide refers to these signs.
  if (["master", "replica", "sentinel"].includes(kind)) head.prepend(el("i"));
  if (actor.role) head.append(el("span", {}, actor.role));
  // MOVED names a node only by its address, so it is never left out.
  if (actor.address) head.append(el("small", { className: hasTab ? "tab" : "" }, whereabouts(actor)));
  const { size, room } = metricsOf(width);
  const lines = actor.lines
    .slice(0, Math.max(mostLines, kind === "sentinel" ? 2 : 1))
    .map((line) => {
      const text = fitting(line, room, size) ?? line.forms.at(-1) ?? "";
      return inked({ text, ink: line.ink });
    });
  if (actor.timer != null) {
    lines[0].classList.add("timer");
    lines[0].style.setProperty("--part", percent(actor.timer / WHOLE));
  }
  const parts = [head, el("span", { className: "lines" }, ...lines)];
  if (actor.foot) {
    const text = fitting(actor.foot, width < NARROW ? width + 4 : room, size - 1, 600) ?? actor.foot.forms.at(-1) ?? "";
    parts.push(el("span", { className: "foot", "--c": colour(actor.foot.ink) }, text));
  }
  if (actor.mark) {
    const text = fitting(actor.mark, actor.foot ? room / 2 : room, size - 1, 600) ?? actor.mark.forms.at(-1) ?? "";
    parts.push(el("span", { className: "foot shield", "--c": colour(actor.mark.ink) }, text));
  }
  return parts;
}

/** Updates the card of a host, or creates it. @param {Place} place @param {CardStyle} style */
function drawCard(place, style) {
  const { actor, row, x, width } = place;
  const isButton = canSelect(actor.host);
  let card = cards.get(actor.host);
  if (!card || isButton !== card instanceof HTMLButtonElement) {
    card = isButton ? button("", () => toggleSelection(actor.host)) : el("div", { role: "img" });
    card.dataset.host = String(actor.host);
    cards.set(actor.host, card);
  }
  if (isButton) card.ariaPressed = String(isSelected(actor.host));
  if (!render(card, [place, style], () => cardContent(place, style))) return card;
  card.className = classOf(`actor ${SIGNS[actor.sign]}${width < NARROW ? " narrow" : ""}`, actor);
  card.style.cssText = `grid-row: ${row + 1}; margin-left: ${x}px; width: ${width}px`;
  const { size, padding } = metricsOf(width);
  card.style.fontSize = `${size}px`;
  card.style.setProperty("--pad", `${padding}px`);
  card.style.setProperty("--hue", mild(actor.ink));
  const phrases = [...actor.lines, actor.foot, actor.mark].map((phrase) => phrase?.forms[0]);
  const facts = [actor.role, whereabouts(actor), ...phrases];
  card.title = card.ariaLabel = `${actor.name}: ${facts.filter(Boolean).join(", ")}`;
  return card;
}

/** Draws the cards, and returns where they are. @param {Stage} stage @param {number} mostLines */
function drawCards(stage, mostLines) {
  const grid = $("cards");
  const { places } = new Seating(stage, grid.clientWidth);
  grid.classList.toggle("flat", places.length > 1 && places.every((place) => place.row <= 1));
  // The gaps depend on nothing that changes from one stop to the next.
  const rows = Math.max(...places.map((place) => place.row)) + 1;
  const spare = $("stage").clientHeight - HEIGHT_AROUND_CARDS - rows * CARD_HEIGHT;
  $("picture").style.setProperty("--roomy-gap", `${Math.min(spare / rows, WIDEST_GAP)}px`);
  grid.style.setProperty("--lines", String(Math.min(mostLines, 2)));
  const cramped = places.filter((place) => place.actor.address && !addressFits(place));
  const all = places.map((place) => {
    const hasTab = cramped.some((other) => other.width === place.width);
    return drawCard(place, { mostLines, hasTab });
  });
  const isSame =
    all.length === grid.childElementCount && all.every((card, i) => grid.children[i] === card);
  if (!isSame) {
    const focused = all.find((card) => card === document.activeElement);
    grid.replaceChildren(...all);
    focused?.focus({ preventScroll: true });
  }
  return places;
}

/** Measures the cards. @param {Place[]} places @returns {Map<number, Box>} */
function measureCards(places) {
  const boxes = new Map();
  for (const { actor, row, x, width } of places) {
    const { offsetTop, offsetHeight } = /** @type {HTMLElement} */ (cards.get(actor.host));
    const bottom = offsetTop + offsetHeight;
    boxes.set(actor.host, { row, left: x, right: x + width, top: offsetTop, bottom });
  }
  return boxes;
}

/** @param {Omit<Box, "row">} a @param {Omit<Box, "row">} b */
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
            rx: 13,
          });
        });
      // The floor covers the inner edges, so that only the outline remains.
      const edge = shape("g", { class: "edge" }, ...rectangles());
      const floor = shape("g", { class: "floor" }, ...rectangles());
      return shape("g", { class: classOf("wall", wall) }, edge, floor);
    });
  });
}
