"use strict";
// A table of how each node sees the others.

/** Larger deployments have no table. */
const MOST_OBSERVERS = 12;
/** Sign and word of each opinion. @type {Record<string, [string, string]>} */
const OPINIONS = { ok: ["·", "thinksOk"], PFAIL: ["?", "thinksPfail"], FAIL: ["✕", "thinksFail"], handshake: ["…", "thinksHello"], unknown: ["", "thinksNothing"] };

const beliefs = {
  key: "",
  /** The row to update next. */ next: 0,
  /** The moment that each row shows. */ seen: /** @type {string[]} */ ([]),
  cells: /** @type {HTMLElement[][]} */ ([]),
};

/** Updates the table. Each row needs a request to the engine, so during playback there is one per frame. */
function drawBeliefs() {
  const box = /** @type {HTMLDetailsElement} */ ($("beliefs"));
  const { nodes } = view.info;
  box.hidden = nodes.length < 2 || nodes.length > MOST_OBSERVERS;
  if (box.hidden || !box.open) return;
  const key = JSON.stringify([nodes, lang]);
  if (beliefs.key !== key) {
    Object.assign(beliefs, { key, next: 0, seen: [], cells: nodes.map(() => nodes.map(() => el("td"))) });
    const head = nodes.map((n) => el("th", { scope: "col" }, n.name));
    const rows = nodes.map((n, i) => el("tr", {}, el("th", { scope: "row" }, n.name), ...beliefs.cells[i]));
    /** @type {HTMLElement} */ (box.querySelector("div")).replaceChildren(el("table", {}, el("tr", {}, el("td"), ...head), ...rows));
    const signs = Object.values(OPINIONS).map(([sign, word]) => `${sign || "▫"} ${say(word)}`);
    put(/** @type {HTMLElement} */ (box.querySelector("p")), signs.join("  "));
  }
  const moment = [view.t, view.info.current, view.chart.known].join();
  for (let left = view.playing ? 1 : nodes.length; left > 0; left--) {
    const i = beliefs.next;
    beliefs.next = (i + 1) % nodes.length;
    if (beliefs.seen[i] === moment) continue;
    beliefs.seen[i] = moment;
    drawBeliefRow(i);
  }
}

/** Updates the row of a node. @param {NodeIndex} i */
function drawBeliefRow(i) {
  const seen = ask({ do: "see", t: Math.floor(view.t), as: i });
  beliefs.cells[i].forEach((cell, k) => {
    const opinion = i === k || !seen.runs ? "" : seen.nodes[k].opinion;
    if (cell.dataset.opinion === opinion) return;
    cell.dataset.opinion = opinion;
    const [sign, word] = OPINIONS[opinion] ?? ["", ""];
    cell.textContent = sign;
    cell.title = cell.ariaLabel = word && `${view.info.nodes[i].name} → ${view.info.nodes[k].name}: ${say(word)}`;
  });
}
