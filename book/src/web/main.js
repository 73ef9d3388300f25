"use strict";
// Starts the page, runs the loop that computes, plays and draws, and connects the buttons.

/** @param {string} key */
const stored = (key) => {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
};
/** @param {string} key @param {string} value */
const store = (key, value) => {
  try {
    localStorage.setItem(key, value);
  } catch {
    // a page from disk may have no storage
  }
};

/** Sets all fixed texts in the current language. */
function translate() {
  document.documentElement.lang = ["en", "zh"][lang];
  const words = { "#share": "share", "#save": "save", "#speed-name": "speed", "#calm span": "calm", "#stage-name": "stage", "#above label span": "as", "#events h2": "events",
    "#console h2": "console", "#beliefs summary": "beliefs", "#panel summary": "panel", "#list .file span": "file" };
  for (const [where, word] of Object.entries(words)) put(/** @type {HTMLElement} */ (document.querySelector(where)), say(word));
  const names = { save: "saveWhat", theme: "theme", help: "help", open: "open", back: "back", on: "on", scrub: "time", nearer: "nearer", wider: "wider" };
  for (const [id, word] of Object.entries(names)) $(id).title = $(id).ariaLabel = say(word);
  $("scrub").title = "";
  $("open").ariaLabel = null;
  put($("lang"), lang ? "English" : "中文");
  $("lang").lang = lang ? "en" : "zh";
  put($("theme"), "◐");
  put($("back"), "⇤");
  put($("on"), "⇥");
  put($("nearer"), "+");
  put($("wider"), "−");
  $("as").ariaLabel = say("as");
  line.ariaLabel = say("console");
  document.querySelectorAll("dialog [value=close], #note button").forEach((b) => (b.ariaLabel = say("shut")));
  const search = /** @type {HTMLInputElement} */ (document.querySelector("#list input[type=search]"));
  search.placeholder = search.ariaLabel = say("find");
  const kinds = [["ping", "--gossip"], ["vote", "--vote"], ["fail", "--bad"]].map(([word, colour]) => el("span", { "--colour": `var(${colour})` }, say(word)));
  $("legend").replaceChildren(...kinds, el("em", {}, say("slower")));
  render($("speed"), SPEEDS, () => SPEEDS.map((s) => el("option", { value: String(s), selected: s === view.speed }, s < 0.1 ? `1/${Math.round(1 / s)}` : `${s}×`)));
}

/** Returns the setting that decides how long an outage lasts. @returns {[string, number | null]} */
const timeout = () => Object.entries(view.info.settings).find(([, v]) => v != null) ?? ["", null];

/** Updates everything that depends on the run but not on the time. */
function showRun() {
  const { info } = view;
  put($("title"), info.title);
  const what = say("simulated", info.cluster ? "Redis Cluster" : info.nodes.some((n) => n.sentinel) ? "Redis Sentinel" : "Redis");
  put($("what"), what);
  document.title = `${info.title} · ${what}`;
  render($("as"), info.nodes, () => [el("option", { value: "-1" }, say("truth")), ...info.nodes.map((n, i) => el("option", { value: String(i) }, n.name))]);
  const [key, value] = timeout();
  const box = $("setting");
  // A recording has only one language.
  $("lang").hidden = !view.live;
  box.hidden = value == null || !view.live || info.exercise;
  box.title = key;
  put(/** @type {HTMLElement} */ (box.querySelector("span")), say(key === "cluster-node-timeout" ? "timeoutOf" : "downAfter"));
  const select = /** @type {HTMLSelectElement} */ (box.querySelector("select"));
  render(select, [key, value], () => timeouts(Number(value)).map((ms) => el("option", { value: String(ms), selected: ms === value }, about(ms * 1000))));
  select.onchange = () => changeSetting(key, Number(select.value));
  $("save").hidden = info.exercise;
}

/** Returns the link to the present moment. @returns {Link} */
function currentLink() {
  const { info, text, set, t, as, node } = view;
  const name = (/** @type {NodeIndex} */ i) => info.nodes[i]?.name ?? "";
  return { name: info.name, text, seed: info.seed, model: info.model, set, actions: info.actions, t, as: name(as), node: name(node), lesson: lesson.stage !== "off" && !info.exercise, exercise: info.exercise };
}

/** Repeats the run and its actions with another setting. @param {string} key @param {number} value */
async function changeSetting(key, value) {
  const { playing, set } = view;
  await goTo({ ...currentLink(), set: [...set.filter((s) => !s.startsWith(`${key}=`)), `${key}=${value}`] });
  play(playing);
}

/** The run that opens if a link names none. @type {Recording} */
let home;

/** Returns whether a link leads to the run that opens by itself. @param {Link} place */
function isHome({ name, text, seed, set, broken }) {
  const { info } = home;
  return !broken && (text ?? home.text) === home.text && (name ?? info.name) === info.name && (seed ?? info.seed) === info.seed && !set.length;
}

/** Opens a link. On an error, shows a message and returns false. @param {Link} place */
async function goTo(place) {
  if (place.broken) return note(say("brokenLink"), true), false;
  if (place.name == null) place.text ??= home.text ?? undefined;
  const { name = place.text == null ? home.info.name : "scenario", text, seed, model, set } = place;
  if (!openRun({ name, text, seed, model, set })) return false;
  startLesson(false);
  if (place.exercise && view.info.lesson) exercise();
  for (const [t, what] of place.actions) {
    reach(t);
    // The engine applies an action after all events up to this time.
    view.t = t - 1;
    const answer = ask({ do: "line", t: view.t, line: what });
    if (answer.error) note(answer.error, true);
    else if (answer.info) continueFrom(answer.info);
  }
  if (place.actions.length || place.t) reach(Infinity);
  if (view.formed) loadChart();
  const find = (/** @type {string} */ name) => view.info.nodes.findIndex((n) => n.name === name);
  Object.assign(view, { as: find(place.as), node: find(place.node) });
  seek(place.t);
  if (!place.exercise) startLesson(place.lesson || (!place.t && !place.actions.length && !!view.info.lesson));
  return true;
}

/** Opens the link in an address. A recording can only show its own moments. @param {string} hash */
async function visit(hash) {
  const place = await fromLink(hash);
  const isEnough = view.live || (recording && isHome(place) && !place.actions.length);
  return (isEnough || (await startEngine())) && goTo(place);
}

/** Opens a built-in scenario. @param {string} name */
function choose(name) {
  /** @type {HTMLDialogElement} */ ($("list")).close();
  if (!openRun({ name })) return;
  startLesson(true);
}

/** Shows the list of lessons and scenarios. */
async function list() {
  if (!view.live && !(await startEngine())) return;
  const dialog = /** @type {HTMLDialogElement} */ ($("list"));
  const all = ask({ do: "library" });
  const search = /** @type {HTMLInputElement} */ (dialog.querySelector("input"));
  const draw = () => {
    const wanted = search.value.toLowerCase();
    const found = all.filter((s) => `${s.name} ${s.title}`.toLowerCase().includes(wanted));
    const kind = (/** @type {LibraryEntry} */ s) => s.name.split("/")[0];
    const order = Object.keys(WORDS);
    const kinds = [...new Set(found.map(kind))].sort((a, b) => order.indexOf(`in_${a}`) - order.indexOf(`in_${b}`));
    const rows = kinds.flatMap((k) => [
      el("h3", {}, `in_${k}` in WORDS ? say(`in_${k}`) : k),
      el("ul", {}, ...found.filter((s) => kind(s) === k).map((s) => {
        const b = act("", () => choose(s.name), "plain");
        b.append(el("b", {}, s.lesson ? String(s.lesson) : "·"), s.title, el("small", {}, finished(s.name) ? "✓" : ""));
        return el("li", {}, b);
      })),
    ]);
    /** @type {HTMLElement} */ (dialog.querySelector("div")).replaceChildren(...(rows.length ? rows : [el("p", {}, say("nothing"))]));
  };
  search.value = "";
  search.oninput = draw;
  // Enter opens the first result.
  /** @type {HTMLFormElement} */ (dialog.querySelector("form")).onsubmit = (e) => {
    if (document.activeElement !== search) return;
    e.preventDefault();
    /** @type {HTMLElement | null} */ (dialog.querySelector("li button"))?.click();
  };
  draw();
  dialog.showModal();
}

/** Opens the text of a scenario. @param {string} text @param {string} name */
async function read(text, name) {
  /** @type {HTMLDialogElement} */ ($("list")).close();
  if (!view.live && !(await startEngine())) return;
  if (openRun({ name: name.replace(/\.toml$/, ""), text })) startLesson(true);
}

/** Updates the address, so that reloading the page shows the same moment, and returns it. */
async function remember() {
  const { href } = new URL(await toLink(currentLink()), location.href);
  try {
    if (href !== location.href) history.replaceState(null, "", href);
  } catch {
    // some pages that embed this one do not allow it
  }
  return href;
}

async function share() {
  const link = await remember();
  try {
    await navigator.clipboard.writeText(link);
    note(say("shared"));
  } catch {
    prompt(say("link"), link);
  }
}

/** Switches the language and stays at the same moment. */
function switchLanguage() {
  lang = 1 - lang;
  store("slotscope.lang", String(lang));
  translate();
  drawn.key = "";
  view.info = ask({ do: "info" });
  loadChart();
  lesson.replies = lesson.replies.map((r, question) => r && ask({ do: "answer", question, given: lesson.given[question] }));
  lesson.verdicts &&= ask({ do: "check", t: Math.floor(view.t) });
  lesson.version++;
  showRun();
}

let lastFrame = 0;
let shownVersion = -1;
let settled = /** @type {Picture | null} */ (null);
let rememberedAt = 0;
/** The times of the last frames, for tests. @type {number[]} */
const drawnAt = [];

/** @param {number} now */
function frame(now) {
  if (document.body.dataset.broken) return;
  requestAnimationFrame(frame);
  const passed = Math.min(100, now - lastFrame);
  lastFrame = now;
  if (!(view.done && view.counted)) work(view.playing ? BUDGET : 2 * BUDGET);
  advanceLesson(passed);
  advance(passed);
  $("wait").hidden = view.formed;
  $("stage").classList.toggle("waits-for", !view.formed);
  if (!view.formed) put($("wait"), say(view.done ? "unformed" : "forming"));
  else if (view.version !== shownVersion) draw();
  drawLesson();
  // Browsers limit how often the address may change.
  if (view.live && view.formed && now - rememberedAt > 1000) {
    rememberedAt = now;
    remember();
  }
  drawnAt.push(now);
  if (drawnAt.length > 240) drawnAt.shift();
}

function draw() {
  if (settled !== view.first) {
    settled = view.first;
    showRun();
    assignShards();
  }
  shownVersion = view.version;
  drawStage();
  drawChart(seenTo());
  drawStatus();
  drawNode();
  drawFailover();
  drawTried();
  drawPanel();
  drawBeliefs();
  drawEvents();
  drawBranches();
  drawConsole();
  updateTip();
  const as = /** @type {HTMLSelectElement} */ ($("as"));
  if (as.value !== String(view.as)) as.value = String(view.as);
  /** @type {HTMLElement} */ (as.parentElement).classList.toggle("on", view.as >= 0);
  // Screen readers would announce every frame.
  if (!view.playing) {
    scrub.value = String(view.t);
    scrub.ariaValueText = seconds(view.t);
  }
  const button = $("play");
  put(button, view.playing ? "❚❚" : "▶");
  button.ariaLabel = button.title = say(view.playing ? "pause" : "play");
  // Highlight the button where playing is the obvious next step.
  const begins = view.t === 0 && lesson.stage === "off";
  button.classList.toggle("waits", !view.playing && !guessing() && (begins || view.info.actions.at(-1)?.[0] === view.t));
}

/** Reads the colours from the style sheet again. */
function recolour() {
  ink.known = {};
  view.version++;
}

$("play").onclick = () => (lesson.stage === "goal" ? continueLesson() : toggle());
$("back").onclick = () => step(-1);
$("on").onclick = () => step(1);
$("nearer").onclick = () => zoom(0.4);
$("wider").onclick = () => zoom(2.5);
$("open").onclick = list;
$("share").onclick = share;
$("save").onclick = save;
$("lang").onclick = switchLanguage;
$("help").onclick = help;
$("speed").onchange = () => {
  view.speed = Number(/** @type {HTMLSelectElement} */ ($("speed")).value);
  view.version++;
};
$("as").onchange = () => observe(Number(/** @type {HTMLSelectElement} */ ($("as")).value));
$("theme").onclick = () => {
  const { dataset } = document.documentElement;
  dataset.theme = (dataset.theme ?? (matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light")) === "dark" ? "light" : "dark";
  store("slotscope.theme", dataset.theme);
  recolour();
};
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", recolour);
scrub.oninput = () => goToTime(Number(scrub.value));
$("beliefs").addEventListener("toggle", () => view.version++);
/** @type {HTMLElement} */ ($("note").lastElementChild).onclick = () => note("");
new ResizeObserver(() => {
  drawn.key = "";
  resize();
  // Resizing a canvas clears it.
  if (stage.at.length && view.formed && settled === view.first) drawStage();
}).observe(field);

const chosen = /** @type {HTMLInputElement} */ (document.querySelector("#list input[type=file]"));
chosen.onchange = async () => {
  const file = chosen.files?.[0];
  if (file) read(await file.text(), file.name);
  chosen.value = "";
};
document.addEventListener("dragover", (e) => e.preventDefault());
/** Opens a file, a scenario or a link that was dropped or pasted. @param {DataTransfer | null} data */
async function receive(data) {
  const file = data?.files[0];
  const text = file ? await file.text() : (data?.getData("text") ?? "");
  const link = /^\S+#(\S*(run|src)=\S+)$/.exec(text.trim());
  if (link) visit(link[1]);
  else if (text.trim()) read(text, file?.name ?? "scenario");
}
document.addEventListener("drop", (e) => {
  e.preventDefault();
  receive(e.dataTransfer);
});
document.addEventListener("paste", (e) => {
  if (!/^(INPUT|TEXTAREA)$/.test(/** @type {HTMLElement} */ (e.target).tagName)) receive(e.clipboardData);
});

(async () => {
  const asked = new URLSearchParams(location.hash.slice(1)).get("lang") ?? stored("slotscope.lang");
  if (asked) lang = asked === "zh" || asked === "1" ? 1 : 0;
  const theme = stored("slotscope.theme");
  if (theme) document.documentElement.dataset.theme = theme;
  translate();
  put($("wait"), say("loading"));
  try {
    home = recording ? await (await unpack(recording.textContent ?? "", "deflate")).json() : { chart: EMPTY, ...window.SLOTSCOPE_FIRST[lang] };
  } catch {
    return put($("wait"), say("oldBrowser"));
  }
  if (recording) {
    lang = home.info.lang === "zh" ? 1 : 0;
    translate();
  }
  const place = await fromLink(location.hash);
  // The first picture needs no engine, and neither does a recording.
  const isShown = isHome(place) && (!!recording || !place.t);
  if (isShown || recording) {
    ask = recorded(home);
    await goTo({ ...place, name: undefined, text: undefined, set: [], broken: false, actions: [], lesson: false, exercise: false });
    requestAnimationFrame(frame);
    // Draw first: the engine is large.
    await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
  }
  if ((!recording || !isShown || place.actions.length) && (await startEngine())) {
    if (isShown && !place.actions.length && !view.info.lesson) {
      if (!place.name && !matchMedia("(prefers-reduced-motion: reduce)").matches) play(true);
    } else if (!(await goTo(place))) {
      // Show the error above a run that works.
      const why = $("note").firstElementChild?.textContent ?? "";
      await visit("");
      note(why, true);
    }
    if (!isShown && !recording) requestAnimationFrame(frame);
  }
  if (!view.live) $("wait").hidden = true;
  addEventListener("hashchange", () => location.hash && visit(location.hash));
  document.body.dataset.ready = "yes";
})();
