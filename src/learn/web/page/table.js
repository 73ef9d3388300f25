"use strict";
// The table that stands for a deployment whose cards do not fit.

/** The width of a name in a cell in pixels, and the lines of names in the whole table. */
const NAME_WIDTH = 32;
const LINES_OF_NAMES = 6;

/** Returns the name of a host, as a button if it can be selected. @param {Actor} actor */
function nameOf({ host, count, name, role, lines, lit }) {
  const isButton = canSelect(host);
  const text = count > 1 ? `${name} ${role}` : name;
  const element = isButton ? button(text, () => toggleSelection(host)) : el("b", {}, text);
  element.className = classOf("host", { lit });
  element.dataset.host = String(host);
  element.title = [name, role, ...lines.slice(0, 1).map((line) => line.forms[0])].join(" ");
  if (isButton) element.ariaPressed = String(isSelected(host));
  return element;
}

/** @param {Group} group @param {Map<number, Actor>} actors @param {number} mostNames */
function groupOf({ hosts, sign, ink, state }, actors, mostNames) {
  const named = hosts.length > mostNames ? hosts.slice(0, Math.max(1, mostNames - 1)) : hosts;
  const others = hosts.length - named.length;
  return el(
    "div",
    { className: "group" },
    inked({ text: sign, ink }),
    ...named.map((host) => nameOf(/** @type {Actor} */ (actors.get(host)))),
    others ? el("span", {}, `+${others}`) : "",
    state ? inked({ text: state.forms[0], ink: state.ink }) : "",
  );
}

/** @param {Stage} stage @param {Table | null} table */
function drawTable(stage, table) {
  const box = $("table");
  box.hidden = !table;
  if (!table) return;
  const actors = new Map(actorsOf(stage).map((actor) => [actor.host, actor]));
  const { columns, rows } = table;
  const width = box.clientWidth / (columns.length + 1);
  const lines = Math.max(1, Math.floor(LINES_OF_NAMES / rows.length));
  const mostNames = Math.floor(width / NAME_WIDTH) * lines;
  const label = (/** @type {Phrase} */ phrase) =>
    inked({ text: shortened(phrase, width, 12, 600), ink: phrase.ink });
  /** @param {string} tag @param {number} column @param {(Node | string)[]} content */
  const cell = (tag, column, content) => {
    const isCutOff = columns.slice(column).some((it) => it.has_wall);
    const classes = [isCutOff ? "cut-off" : "", columns[column].has_wall ? "walled" : ""];
    return el(tag, { className: classes.join(" ") }, ...content);
  };
  const client = (/** @type {number} */ host) => {
    const actor = /** @type {Actor} */ (actors.get(host));
    const group = { hosts: [host], sign: actor.sign, ink: actor.ink, state: actor.lines[0] ?? null };
    return groupOf(group, actors, 1);
  };
  const key = [table, stage.clients, view.node, view.as, width, canSelect(0)];
  render(box, key, () => [
    el(
      "tr",
      {},
      el("td"),
      ...columns.map(({ title, clients }, i) => cell("th", i, [label(title), ...clients.map(client)])),
    ),
    ...rows.map((row) => {
      const cells = row.cells.map((groups, i) =>
        cell("td", i, groups.map((group) => groupOf(group, actors, mostNames))),
      );
      return el("tr", {}, el("th", { scope: "row" }, label(row.label)), ...cells);
    }),
  ]);
}
