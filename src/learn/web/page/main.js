"use strict";
// Starts the page, runs the loop that computes, plays and draws, and connects the buttons.

const speedChoice = /** @type {HTMLSelectElement} */ ($("speed"));

/** Sets all fixed texts in the current language. */
function translate() {
  document.documentElement.lang = ["en", "zh"][lang];
  for (const element of document.querySelectorAll("[data-text]")) {
    put(element, say(element.getAttribute("data-text") ?? ""));
  }
  for (const element of document.querySelectorAll("[data-name]")) {
    element.ariaLabel = say(element.getAttribute("data-name") ?? "");
    if (element instanceof HTMLButtonElement) element.title = element.ariaLabel;
  }
  $("open").title = say("open");
  searchInput.placeholder = findInput.placeholder = say("find");
  put($("lang"), lang ? "English" : "中文");
  $("lang").lang = lang ? "en" : "zh";
  const speeds = SPEEDS.map(([times, per]) => (per > 1 ? `1/${per}` : `${times}×`));
  speedChoice.replaceChildren(
    ...[say("automatic"), ...speeds].map((text) => el("option", {}, text)),
  );
}

function drawHeader() {
  const { info } = view;
  const forms = (info.teaches && info.lesson?.forms) || [info.title];
  const size = parseFloat(getComputedStyle($("open")).fontSize);
  // The title of a lesson may take two lines on a phone.
  const lines = info.teaches && $("what").offsetHeight === 0 ? 1.7 : 1;
  const room = (inside(document, "h1").clientWidth - 36) * lines;
  put($("title"), shortened({ forms, ink: "text" }, room, size, 650));
  const kind = info.cluster ? "Redis Cluster" : info.sentinels ? "Redis Sentinel" : "Redis";
  put($("what"), say("simulated", kind));
  const changes = view.comparison ? [{ text: view.comparison.note, ink: "faint" }] : info.changes;
  render($("changes"), changes, () => changes.map(inked));
  const title = `${forms[0]} · ${say("simulated", kind)}`;
  if (document.title !== title) document.title = title;
  /** @type {HTMLButtonElement} */ ($("open")).disabled = !view.canRun;
  // A recording has only one language.
  $("lang").hidden = !view.canRun;
  $("save").hidden = !view.canRun || info.teaches || view.comparison !== null;
}

/** Shows the clock and the controls of playback. */
function drawTransport() {
  const speed = pace();
  const isSlow = view.playing && speed <= 0.5 && !view.speed;
  const time = seconds(view.t, speed < 0.05 ? 4 : 1);
  // A running clock keeps its width.
  put($("time"), view.playing ? time : time.replace(/(\.\d+?)0+ /, "$1 "));
  $("slow").hidden = !isSlow;
  if (isSlow) put($("slow"), say("slow", count(Math.round(1 / speed))));
  $("transport").hidden = !isFree();
  document.body.classList.toggle("playing", view.playing);
  $("play").ariaLabel = $("play").title = say(view.playing ? "pause" : "play");
  // Highlight the button where playing is the obvious next step.
  const isNext = view.t === 0 || view.info.actions.at(-1)?.[0] === view.t;
  $("play").classList.toggle("waits", isNext && !view.playing && !view.info.teaches);
  speedChoice.selectedIndex = SPEEDS.findIndex((speed) => speed === view.speed) + 1;
  const bar = view.comparison ? view.comparison.bar : view.frame.stage.bar;
  if (isFree() && bar) drawRunBar(bar);
}

/** Returns the link to the present moment. @returns {Link} */
function currentLink() {
  const { name, seed, model, nodes, teaches, exercise, compared, place, link } = view.info;
  const [actions, secondActions = []] = compared?.actions ?? [view.info.actions];
  // The changed run of a review is a scenario of its own.
  const isReplay = place === 1 && view.sweep.length === 0;
  const { text, set } = isReplay && link ? link : view;
  const isPair = compared !== null && compared.branches === null;
  const sweep = compared && !isPair ? [] : view.sweep;
  const own = compared && !isPair && place !== null ? view.sweep.slice(place, place + 1) : [];
  const lesson = teaches && !exercise;
  return {
    name,
    text: text ?? undefined,
    seed,
    model,
    set: [...set, ...own],
    actions,
    t: view.t,
    as: hostNames()[view.as] ?? "",
    node: nodes[view.node] ?? "",
    figure: view.figure,
    sweep,
    review: isPair ? view.review : null,
    secondActions,
    opened: sweep.length && !compared ? (place ?? 0) + 1 : undefined,
    lesson,
    stop: lesson ? view.frame.card?.progress[0] : undefined,
    dial: lesson ? blockOf("dial")?.chosen : undefined,
    exercise,
  };
}

/** @param {Link} place */
const isComparison = ({ sweep, review, secondActions, opened }) =>
  !opened && (sweep.length > 0 || review !== null || secondActions.length > 0);

/** The run that opens if a link names none. @type {Recording} */
let home;

/** Returns whether a link leads to the run that opens by itself. @param {Link} place */
function isHome({ name, text, seed, set, sweep, secondActions, review, broken }) {
  const { info } = home;
  return (
    !broken &&
    (text ?? home.text) === home.text &&
    (name ?? info.name) === info.name &&
    (seed ?? info.seed) === info.seed &&
    !review &&
    set.length + sweep.length + secondActions.length === 0
  );
}

/** Returns whether a recording is enough to show a link. @param {Link} place */
function isRecorded(place) {
  const hasView = place.as || place.node || place.figure !== "failover";
  const needsEngine = place.actions.length || place.lesson || place.exercise || hasView;
  return isHome(place) && !(needsEngine && (view.canRun || place.actions.length));
}

/**
 * Opens a link. On an error, shows a message and returns false.
 * @param {Link} place @param {Attempt} [attempt] What this tab has shown at that address.
 */
async function goTo(place, attempt) {
  if (place.broken) {
    note(say("brokenLink"), true);
    return false;
  }
  if (place.name == null) place.text ??= home.text ?? undefined;
  const { name = place.text == null ? home.info.name : "scenario", text, seed, model, set } = place;
  if (!openRun({ name, text, seed, model, set, sweep: place.sweep })) return false;
  if (view.info.compared) openCompared(place.opened === 2 ? 1 : 0);
  const { t, stop, dial, picture, exercise, actions } = place;
  const isLesson = view.live && view.info.lesson !== null && !place.sweep.length;
  if (isLesson && attempt) teach({ attempt });
  else if (isLesson && exercise) {
    teach({ exercise });
    if (actions.length && String(actions) !== String(view.info.actions)) {
      press("exercise");
      repeatActions(actions);
    }
  } else if (isLesson && !actions.length && (place.lesson || !t)) {
    teach({ t, stop, picture });
    const shown = blockOf("dial");
    if (dial != null && shown?.values[dial] && dial !== shown.chosen) press({ turn: dial });
    return true;
  } else repeatActions(actions);
  if (isComparison(place)) {
    followComparison(place);
    play(false);
  }
  Object.assign(view, {
    as: hostNames().indexOf(place.as),
    node: view.info.nodes.indexOf(place.node),
    figure: view.info.figures.find(([name]) => name === place.figure)?.[0] ?? "failover",
  });
  const followsLesson = view.info.teaches && (attempt || !t || !isFree());
  seek(followsLesson ? view.t : t);
  return true;
}

/**
 * Opens the link in an address. A recording can only show its own moments.
 * @param {string} hash @param {Attempt} [attempt]
 */
async function visit(hash, attempt) {
  const place = await fromLink(hash);
  const isEnough = view.live || (recording && isRecorded(place));
  return (isEnough || (await startEngine())) && goTo(place, attempt);
}

/** Counts the changes of the browser's history entry. While it is changing, it is not written. */
const entry = { number: 0, isChanging: false };

/** @param {() => boolean | Promise<boolean>} open */
async function changeEntry(open) {
  entry.number++;
  entry.isChanging = true;
  const isOpen = await open();
  entry.isChanging = false;
  return isOpen;
}

/**
 * Opens another run, so that the browser's Back returns to this one.
 * @param {() => boolean | Promise<boolean>} open
 */
async function navigate(open) {
  if (!(await startEngine())) return;
  await remember();
  if (!(await changeEntry(open))) return;
  writeHistory("pushState", null, location.href);
  await remember();
}

/** @param {"pushState" | "replaceState"} how @param {object | null} state @param {string} href */
function writeHistory(how, state, href) {
  try {
    history[how](state, "", href);
  } catch {
    // some pages that embed this one do not allow it
  }
}

/** Leaves out what comes from the program's scenario file, so that a reload shows its edits. */
function linkToRemember() {
  const link = currentLink();
  if (!program || link.text == null || link.text !== home.text) return link;
  const hasOwnSeed = link.seed !== home.info.seed || location.hash.includes("seed=");
  return { ...link, name: undefined, text: undefined, seed: hasOwnSeed ? link.seed : undefined };
}

/** Updates the address and the attempt, so that a reload shows the same moment. Returns the address. */
async function remember() {
  if (entry.isChanging) return location.href;
  const { number } = entry;
  const state = view.info.teaches ? { attempt: keepAttempt() } : null;
  const { href } = new URL(await toLink(linkToRemember()), location.href);
  const isNew = href !== location.href || JSON.stringify(state) !== JSON.stringify(history.state);
  if (isNew && number === entry.number) writeHistory("replaceState", state, href);
  return href;
}

async function share() {
  const link = await remember();
  try {
    await navigator.clipboard.writeText(link);
    note(say(program ? "sharedHere" : "shared"));
  } catch {
    prompt(say("link"), link);
  }
}

/** Switches the language and stays at the same moment. */
async function switchLanguage() {
  if (document.body.dataset.broken || !(await startEngine())) return;
  lang = 1 - lang;
  store("slotscope.lang", String(lang));
  translate();
  view.info = ask({ do: "info" });
  loadFrame();
}

function switchTheme() {
  const { dataset } = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === "dark" : prefersDark.matches;
  dataset.theme = isDark ? "light" : "dark";
  store("slotscope.theme", dataset.theme);
  redraw();
}
const prefersDark = matchMedia("(prefers-color-scheme: dark)");

/**
 * Whether a button is held down. Nothing is drawn meanwhile, because the browser drops a click if
 * its element is replaced or moves away before the release.
 */
let isPressed = false;
/** @param {PointerEvent} event */
function holdPicture({ target, button }) {
  isPressed = button === 0 && target instanceof Element && !!target.closest("button, summary, #listing tr");
}
addEventListener("pointerdown", holdPicture, { capture: true });
for (const end of ["pointerup", "pointercancel", "contextmenu", "blur"])
  addEventListener(end, () => {
    isPressed = false;
    wake();
  });

/** Computes, plays and draws. @param {number} now */
function tick(now) {
  if (document.body.dataset.broken || !view.info) return;
  if (view.formed && hasReruns()) workOnReruns(2 * BUDGET);
  else if (!view.done) work(view.playing ? BUDGET : 2 * BUDGET);
  if (now >= loadFrame.next) advance(now);
  if (view.formed && !view.playing && changesAtRest()) loadFrame();
  $("wait").hidden = view.formed;
  $("stage").classList.toggle("forming", !view.formed);
  if (!view.formed) put($("wait"), say(view.done ? "unformed" : "forming"));
  else if (!view.isDrawn && !isPressed) draw();
  if (!view.done || (view.formed && (view.playing || hasReruns() || changesAtRest()))) wake();
}

const changesAtRest = () => (!view.comparison && view.frame.isUnfinished) || repeatsHeartbeat();

/** Browsers limit how often the address may change, so only an action is remembered at once. */
function rememberSoon() {
  const actions = String(view.info.actions);
  if (view.live && actions !== rememberSoon.actions) remember();
  rememberSoon.actions = actions;
  rememberSoon.timer ||= setTimeout(() => {
    rememberSoon.timer = 0;
    if (view.live && view.formed) remember();
  }, 400);
}
rememberSoon.timer = 0;
rememberSoon.actions = "";

function draw() {
  view.isDrawn = true;
  rememberSoon();
  document.body.classList.toggle("compares", view.comparison !== null);
  drawConsole();
  drawLesson();
  drawHeader();
  drawTransport();
  drawBranches();
  if (view.comparison) {
    drawComparisonCard(view.comparison);
    drawComparison(view.comparison);
    return;
  }
  drawGuide();
  drawMenu();
  drawAdvice();
  drawNode();
  drawTabs();
  // The stage comes last, because it fits itself into the room that is left.
  drawStage(view.frame.stage);
}

$("play").onclick = toggle;
$("back").onclick = () => step(-1);
$("on").onclick = () => step(1);
$("open").onclick = showList;
$("share").onclick = share;
$("save").onclick = () => save();
$("lang").onclick = switchLanguage;
$("theme").onclick = switchTheme;
$("help").onclick = showHelp;
speedChoice.onchange = () => {
  view.speed = SPEEDS[speedChoice.selectedIndex - 1] ?? null;
  loadFrame();
};
inside($("note"), "button").onclick = () => note("");
prefersDark.addEventListener("change", redraw);
new ResizeObserver(redraw).observe($("stage"));

(async () => {
  const options = new URLSearchParams(location.hash.slice(1));
  const asked = options.get("lang") ?? stored("slotscope.lang");
  if (asked) lang = asked === "zh" || asked === "1" ? 1 : 0;
  const theme = stored("slotscope.theme");
  if (theme) document.documentElement.dataset.theme = theme;
  translate();
  put($("wait"), say("loading"));
  try {
    home = recording
      ? await (await unpack(recording.textContent ?? "", "deflate")).json()
      : window.SLOTSCOPE_FIRST[lang];
  } catch {
    return put($("wait"), say("oldBrowser"));
  }
  if (recording) {
    lang = home.info.lang === "zh" ? 1 : 0;
    translate();
  }
  const attempt = history.state?.attempt;
  const place = await fromLink(location.hash);
  // The first frame needs no engine, and neither does a recording.
  const isShown = isRecorded(place) && (recording !== null || !place.t);
  if (isShown || recording) {
    ask = recorded(home);
    await goTo({ ...(await fromLink("")), t: place.t, figure: place.figure });
    // Draw first, because the engine is large.
    await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
  }
  if (!(recording && isShown) && (await startEngine())) {
    if (isShown && !home.info.lesson) {
      if (
        !place.name &&
        !view.info.teaches &&
        !matchMedia("(prefers-reduced-motion: reduce)").matches
      )
        play(true);
    } else if (!view.info?.teaches && !(await changeEntry(() => goTo(place, attempt)))) {
      // Show the error above a run that works.
      const why = inside($("note"), "span").textContent ?? "";
      await visit("");
      note(why, true);
    }
  }
  // The exam has drawn its seed, which a reload must not draw again.
  if (view.info?.teaches) await remember();
  if (options.has("list")) await showMatches(options.get("list") ?? "");
  if (!view.live) $("wait").hidden = true;
  addEventListener("popstate", ({ state }) => {
    listDialog.close();
    if (location.hash) changeEntry(() => visit(location.hash, state?.attempt));
  });
  document.body.dataset.ready = "yes";
})();
