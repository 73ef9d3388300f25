"use strict";
// One node's links, and the heartbeats on them.

/**
 * The line between each two nodes, from the lower number to the higher one.
 * @type {Map<string, SVGPathElement>}
 */
const wires = new Map();

/** @param {number} a @param {number} b */
const wireKey = (a, b) => `${Math.min(a, b)} ${Math.max(a, b)}`;

/** Returns the path between nodes. @param {number} a @param {number} b @param {Seating} seating */
function wireBetween(a, b, { boxes, gap }) {
  const known = wires.get(wireKey(a, b));
  if (known) return known;
  const [from, to] = [Math.min(a, b), Math.max(a, b)].map((host) => /** @type {Box} */ (boxes.get(host)));
  const d = route(from, to, [...boxes.values()], 0, gap);
  const wire = /** @type {SVGPathElement} */ (shape("path", { d }));
  wires.set(wireKey(a, b), wire);
  return wire;
}

/** Pauses and opens a packet in the list of packets. @param {number} row */
async function pickPacket(row) {
  if (!view.canRun || !(view.live || (await startEngine()))) return;
  play(false);
  Object.assign(view, { figure: "packets", row, search: "" });
  loadFrame();
}

/**
 * Returns a dot. It has a label if that finds room beside those in `taken`.
 * @param {Packet} packet @param {Seating} seating @param {Area[]} taken
 */
function packetShape({ from, to, row, label, way }, seating, taken) {
  const wire = wireBetween(from, to, seating);
  const { x, y } = pointAt(wire, from < to ? way / WHOLE : 1 - way / WHOLE);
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
    pickPacket(row);
  };
  return packet;
}

/** @param {Stage} stage @param {Seating} seating */
function drawMesh({ mesh, packets }, seating) {
  const { boxes } = seating;
  // The nodes in a stack have no cards of their own.
  const hasCards = (/** @type {number[]} */ ...hosts) => hosts.every((host) => boxes.has(host));
  render($("mesh"), [mesh, [...boxes]], () => {
    wires.clear();
    return mesh.filter(({ a, b }) => hasCards(a, b)).map(({ a, b, lit }) => {
      const wire = wireBetween(a, b, seating);
      wire.classList.toggle("lit", lit);
      return wire;
    });
  });
  render($("packets"), [packets, [...boxes]], () => {
    const taken = [...boxes.values()];
    const shown = packets.filter(({ from, to }) => hasCards(from, to));
    return shown.map((packet) => packetShape(packet, seating, taken));
  });
}
