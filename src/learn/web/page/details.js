"use strict";
// The details behind the disclosure. Like the stage, they end at the present moment.

/** The list of events has at most this many rows, the latest ones. */
const MOST_ROWS = 120;
/** The sign and the ink of each opinion. @type {Record<string, [string, Ink]>} */
const OPINIONS = {
  ok: ["·", "good"],
  pfail: ["?", "warn"],
  fail: ["✕", "bad"],
  handshake: ["…", "accent"],
  unknown: ["▫", "faint"],
};

const detailsBox = /** @type {HTMLDetailsElement} */ ($("details"));
const panelName = /** @type {HTMLSelectElement} */ (inside($("panel"), "select"));

function drawDetails() {
  detailsBox.hidden = view.info.blind || (!view.live && !recording);
  if (detailsBox.hidden || !detailsBox.open) return;
  // During playback, a few updates per second are enough.
  if (view.playing && performance.now() - drawDetails.at < 250) return;
  drawDetails.at = performance.now();
  drawChart();
  drawEvents();
  drawBeliefs();
  drawPanel();
}
drawDetails.at = 0;

/** @param {Headline} event */
function eventRow(event) {
  const text = event.more ? `${event.text} ${say("more", count(event.more))}` : event.text;
  const who = event.who ? [el("b", {}, event.who), " "] : [];
  const row = button("", () => goToTime(event.t));
  row.append(el("time", {}, (event.t / 1e6).toFixed(3)), " ", el("span", {}, ...who, text));
  return el("li", {}, row);
}

function drawEvents() {
  const list = inside($("events"), "ol");
  const past = headlines(view.t).slice(-MOST_ROWS);
  if (!render(list, past, () => past.map(eventRow))) return;
  list.scrollTop = list.scrollHeight;
  put($("why"), past.length ? causesOf(past[past.length - 1]) : "");
}

/** Lists the causes of an event, the latest first. @param {RunEvent} event */
function causesOf(event) {
  const { events } = view.chart;
  const causes = [];
  for (let { cause } = event; cause != null && causes.length < 4;) {
    const found = events[countUpTo(events, cause, (other) => other.i) - 1];
    if (found?.i !== cause) break;
    causes.push(`${found.who} ${found.text}`);
    cause = found.cause;
  }
  return causes.length ? `${say("because")}: ${causes.join(" ← ")}` : "";
}

/** Shows a table of how each node sees the others. */
function drawBeliefs() {
  const box = $("beliefs");
  const rows = ask({ do: "beliefs", t: Math.floor(view.t) });
  box.hidden = !rows.length;
  const names = view.info.nodes;
  render(inside(box, "div"), [names, rows], () => {
    const head = names.map((name) => el("th", { scope: "col" }, name));
    const body = rows.map((opinions, i) => {
      const cells = opinions.map((opinion, k) => {
        if (!opinion) return el("td");
        const [sign, ink] = OPINIONS[opinion];
        const title = `${names[i]} → ${names[k]}: ${stateName(opinion)}`;
        return el("td", { className: "inked", title, ariaLabel: title, "--c": colour(ink) }, sign);
      });
      const hidden = opinions.every((opinion) => !opinion);
      return el("tr", { hidden }, el("th", { scope: "row" }, names[i]), ...cells);
    });
    return [el("table", {}, el("tr", {}, el("td"), ...head), ...body)];
  });
  const used = Object.entries(OPINIONS).filter(([opinion]) => rows.flat().includes(opinion));
  put(
    inside(box, "p"),
    used.map(([opinion, [sign]]) => `${sign} ${stateName(opinion)}`).join("    "),
  );
}

/** Shows a panel whose lines come from the engine, like those in the terminal. */
function drawPanel() {
  const { panels } = view.info;
  $("panel").hidden = !panels.length;
  if (!panels.length) return;
  render(panelName, panels, () =>
    panels.map(([value, name, title]) => el("option", { value, title }, name)),
  );
  const lines = ask({
    do: "panel",
    panel: panelName.value,
    t: Math.floor(view.t),
    node: Math.max(0, view.node),
  });
  render(inside($("panel"), "pre"), lines, () =>
    lines.flatMap((line) => [...line.map(([text, ink]) => inked({ text, ink })), "\n"]),
  );
}

panelName.onchange = redraw;
detailsBox.ontoggle = redraw;
