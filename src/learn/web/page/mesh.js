"use strict";
// One node's links, and the heartbeats on them.

/**
 * The line between each two nodes, from the lower number to the higher one.
 * @type {Map<string, SVGPathElement>}
 */
const wires = new Map();

/** @param {number} a @param {number} b */
const wireKey = (a, b) => `${Math.min(a, b)} ${Math.max(a, b)}`;

/**
 * Returns a path between two cards, which is straight if they stand in neighbouring rows.
 * @param {Box} from @param {Box} to @param {Box[]} all @param {number} shift @param {number} gap
 */
function directRoute(from, to, all, shift, gap) {
  if (Math.abs(from.row - to.row) !== 1) return route(from, to, all, shift, gap);
  const [start, end] = from.row < to.row ? [from.bottom, to.top] : [from.top, to.bottom];
  return `M${anchor(from, middleOf(to), shift)} ${start}L${anchor(to, middleOf(from), shift)} ${end}`;
}

/** Returns the path between two nodes. @param {number} a @param {number} b @param {Map<number, Box>} boxes */
function wireBetween(a, b, boxes) {
  const known = wires.get(wireKey(a, b));
  if (known) return known;
  const [from, to] = [Math.min(a, b), Math.max(a, b)].map((host) => /** @type {Box} */ (boxes.get(host)));
  const all = [...boxes.values()];
  const gap = parseFloat(getComputedStyle($("cards")).rowGap);
  // Within the first row of nodes, an arch from right to left hangs down, away from the clients.
  const isMirrored = from.row === to.row && from.left < to.left;
  const d = isMirrored ? route(to, from, all, 0, gap) : directRoute(from, to, all, 0, gap);
  const wire = /** @type {SVGPathElement} */ (shape("path", { d }));
  wire.dataset.from = String(isMirrored ? Math.max(a, b) : Math.min(a, b));
  wires.set(wireKey(a, b), wire);
  return wire;
}

/** Pauses and opens a packet, or closes the open one. @param {PacketChoice | null} packet */
async function pickPacket(packet) {
  if (!view.canRun || !(view.live || (await startEngine()))) return;
  if (packet) play(false);
  view.packet = packet;
  loadFrame();
}

/**
 * Returns a dot. It has a label if that finds room beside those in `taken`.
 * @param {Packet} packet @param {Map<number, Box>} boxes @param {Omit<Box, "row">[]} taken
 */
function packetShape({ choice, label, way }, boxes, taken) {
  const wire = wireBetween(choice.from, choice.to, boxes);
  const { x, y } = pointAt(wire, Number(wire.dataset.from) === choice.from ? way / WHOLE : 1 - way / WHOLE);
  const className = `packet ${label.toLowerCase()}`;
  const packet = shape("g", { class: className, transform: `translate(${x} ${y})` });
  packet.append(shape("circle", { class: "target", r: 11 }), shape("circle", { r: 3.5 }));
  const spot = { left: x - 4, right: x + 7 + textWidth(label, 10, 600), top: y - 5, bottom: y + 5 };
  if (!taken.some((other) => overlaps(spot, other))) {
    packet.append(shape("text", { x: 7, y: 3.5 }, label));
    taken.push(spot);
  }
  // A packet is replaced in every frame, so it would miss a click.
  packet.onpointerdown = (event) => {
    event.stopPropagation();
    pickPacket(choice);
  };
  return packet;
}

/** @param {Stage} stage @param {Map<number, Box>} boxes */
function drawMesh({ mesh, packets }, boxes) {
  render($("mesh"), [mesh, [...boxes]], () => {
    wires.clear();
    return mesh.map(({ a, b, lit }) => {
      const wire = wireBetween(a, b, boxes);
      wire.classList.toggle("lit", lit);
      return wire;
    });
  });
  render($("packets"), [packets, [...boxes]], () => {
    const taken = [...boxes.values()];
    return packets.map((packet) => packetShape(packet, boxes, taken));
  });
}
