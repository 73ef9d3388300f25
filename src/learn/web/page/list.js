"use strict";
// The tabs that choose the figure, and the list that shows events, beliefs, packets or a node.

const findInput = /** @type {HTMLInputElement} */ ($("find"));
/** With less height than this, in pixels, a list covers the lower rows of cards. */
const LEAST_LIST_HEIGHT = 210;

/** Returns the names of the figures that can be shown, each with the word on its tab. */
function figures() {
  const { figures, blind } = view.info;
  if (blind || view.comparison) return [];
  const isRecorded = (/** @type {string} */ name) => `list ${name}` in view.frame.stage;
  return figures.filter(([name]) => view.canRun || name === "failover" || isRecorded(name));
}

const canSearch = () => view.canRun && (view.figure === "events" || view.figure === "packets");

function drawTabs() {
  const all = figures();
  $("tabs").hidden = all.length < 2;
  findInput.hidden = !canSearch();
  if (findInput.value !== view.search && document.activeElement !== findInput) {
    findInput.value = view.search;
  }
  const strip = inside($("tabs"), "div");
  render(strip, all, () =>
    all.map(([name, word]) =>
      el("button", { type: "button", role: "tab", name, onclick: () => showFigure(name) }, word),
    ),
  );
  for (const tab of strip.querySelectorAll("button")) {
    tab.ariaSelected = String(tab.name === view.figure);
    tab.tabIndex = tab.name === view.figure ? 0 : -1;
  }
}

/** @param {string} tag @param {Span[][]} cells @param {number} columns */
function listCells(tag, cells, columns) {
  return cells.map((cell, i) => {
    const colSpan = i === cells.length - 1 ? columns - i : 1;
    return el(tag, { colSpan }, ...cell.map(inked));
  });
}

/** Returns the row that leads to further ones. @param {string} text @param {ListRow} edge */
function furtherRows(text, edge) {
  const cell = el("td", { colSpan: 99 }, button(text, () => selectRow(edge.id), "plain"));
  return el("tr", { className: "further" }, cell);
}

/** @param {ListFigure} list */
function listTable({ headings, rows, above, below, selected }) {
  const columns = Math.max(headings.length, ...rows.map((row) => row.cells.length));
  const hasTimes = rows.some((row) => row.time);
  const body = rows.map(({ id, at, time, thread, cells }) => {
    const row = el("tr", { ariaSelected: String(id === selected) });
    const go = () => at !== null && goToRow(id, at);
    // A recording has no caption for another row, unless it goes to that row's time.
    row.onclick = () => (view.canRun ? selectRow(id) : go());
    if (hasTimes) {
      const link = button(time, go);
      Object.assign(link, { title: say("goThere"), tabIndex: -1, disabled: at === null || !isFree() });
      row.append(el("td", { className: "when" }, link), el("td", { className: `thread ${thread ?? ""}` }));
    }
    row.append(...listCells("td", cells, columns));
    return row;
  });
  if (above && view.canRun) body.unshift(furtherRows(say("rowsAbove", count(above)), rows[0]));
  if (below && view.canRun) body.push(furtherRows(say("rowsBelow", count(below)), rows[rows.length - 1]));
  const margin = hasTimes ? [el("td", { colSpan: 2 })] : [];
  const head = headings.length ? [el("tr", {}, ...margin, ...listCells("th", headings, columns))] : [];
  return [el("thead", {}, ...head), el("tbody", {}, ...body)];
}

/** @param {ListFigure | null} list */
function drawListFigure(list) {
  const box = $("listing");
  box.hidden = !list;
  if (!list) return;
  const { name, note, caption } = list;
  const title = inside(box, "h3");
  const width = title.clientWidth;
  render(title, [name, note, width], () => titleParts(name, note, width));
  render(inside(box, "p"), caption, () => sentencesOf(caption));
  const table = inside(box, "table");
  if (!render(table, [list, view.canRun, isFree()], () => listTable(list))) return;
  const selected = table.querySelector("[aria-selected=true]");
  // The neighbours come first, so that the headings never cover the selected row.
  for (const row of [selected?.nextElementSibling, selected?.previousElementSibling, selected]) {
    if (row) reveal(inside(box, ".rows"), row);
  }
}

findInput.oninput = () => search(findInput.value);
findInput.onkeydown = (/** @type {KeyboardEvent} */ event) => {
  if (event.isComposing) return;
  if (event.key === "Escape") search("");
  if (event.key === "Escape" || event.key === "Enter") findInput.blur();
  if (event.key === "ArrowUp" || event.key === "ArrowDown") upOrDown(event.key === "ArrowUp" ? -1 : 1);
};
