"use strict";
// The list of lessons and scenarios, and which lessons the reader has finished.

const listDialog = /** @type {HTMLDialogElement} */ ($("list"));
const searchInput = /** @type {HTMLInputElement} */ (inside(listDialog, "input"));

/** Reads the progress. The program shares it with the terminal, and other pages keep their own. */
function loadFinished() {
  if (program) {
    if (view.live) view.finished = ask({ do: "finished" });
    return;
  }
  try {
    view.finished = [...JSON.parse(stored("slotscope.done") ?? "[]")];
  } catch {
    view.finished = [];
  }
}

/** @param {string} name */
function markFinished(name) {
  loadFinished();
  view.finished = [...new Set([...view.finished, name])];
  if (!program) store("slotscope.done", JSON.stringify(view.finished));
}

/** Returns the built-in scenarios, lessons first. The engine must be running. */
function library() {
  return (library.byLanguage[lang] ??= ask({ do: "library" }));
}
library.byLanguage = /** @type {LibraryEntry[][]} */ ([]);

/** Opens a built-in scenario. @param {string} name */
const choose = (name) => openScenario({ name });

/** Opens the text of a scenario. @param {string} text @param {string} file */
const openText = (text, file) => openScenario({ name: file.replace(/\.toml$/, ""), text });

/** @param {Partial<Link>} place */
function openScenario(place) {
  listDialog.close();
  return navigate(() => {
    if (!openRun(place)) return false;
    if (view.info.lesson) teach({});
    else if (place.text != null && view.info.hasFaults) {
      // A file opens at the first thing that happens in it.
      reach(0);
      step(1);
    }
    return true;
  });
}

/** @param {LibraryEntry} entry */
function listRow({ name, title, lesson, section, core }) {
  const row = button("", () => choose(name), "plain");
  const done = view.finished.includes(name)
    ? [" ", el("span", { className: "good", title: say("finished") }, "✓")]
    : [];
  row.append(
    el("b", {}, lesson ? String(lesson) : "·"),
    el("span", { className: "core", title: core ?? "" }, core ? "★" : ""),
    el("span", {}, title, ...done),
    el("small", {}, section ? `§${section}` : ""),
  );
  return el("li", {}, row);
}

function drawList() {
  const query = searchInput.value.trim();
  const found = query
    ? ask({ do: "search", query }).map((at) => library()[at])
    : library().filter((entry) => entry.isListed);
  const rows = [...new Set(found.map((entry) => entry.group))].flatMap((group) => [
    el("h3", {}, group),
    el("ul", {}, ...found.filter((entry) => entry.group === group).map(listRow)),
  ]);
  const legend = found.find((entry) => entry.core)?.core;
  if (legend) rows.unshift(el("p", { className: "core" }, legend));
  inside(listDialog, "div").replaceChildren(
    ...(rows.length ? rows : [el("p", {}, say("nothing"))]),
  );
}

async function showList() {
  if (!view.canRun || !(await startEngine())) return;
  searchInput.value = "";
  loadFinished();
  drawList();
  listDialog.showModal();
}

/** Opens the list with only the matches of a query. @param {string} query */
async function showMatches(query) {
  await showList();
  searchInput.value = query;
  if (listDialog.open) drawList();
}

searchInput.oninput = drawList;
// Enter opens the first result.
searchInput.onkeydown = (/** @type {KeyboardEvent} */ event) => {
  if (event.key !== "Enter" || event.isComposing) return;
  event.preventDefault();
  /** @type {HTMLElement | null} */ (listDialog.querySelector("li button"))?.click();
};

const fileInput = /** @type {HTMLInputElement} */ (inside(listDialog, "input[type=file]"));
fileInput.onchange = async () => {
  const file = fileInput.files?.[0];
  if (file) openText(await file.text(), file.name);
  fileInput.value = "";
};

/**
 * Opens a file, a scenario or a link that was dropped or pasted.
 * @param {DataTransfer | null} data
 */
async function receive(data) {
  if (!view.canRun) return;
  const file = data?.files[0];
  const text = file ? await file.text() : (data?.getData("text") ?? "");
  const link = /^\S+#(\S*(run|src)=\S+)$/.exec(text.trim());
  if (link) navigate(() => visit(link[1]));
  else if (file || /^\s*(title\s*=|\[)/m.test(text)) openText(text, file?.name ?? "scenario");
  else pasteLines(text);
}

document.addEventListener("dragover", (event) => event.preventDefault());
document.addEventListener("drop", (event) => {
  event.preventDefault();
  receive(event.dataTransfer);
});
document.addEventListener("paste", (event) => {
  if (event.target instanceof HTMLInputElement) return;
  event.preventDefault();
  receive(event.clipboardData);
});
