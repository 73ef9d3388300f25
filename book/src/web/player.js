"use strict";
// The state of the page. Other scripts read `view`; only the functions here change it.

/** Playback speeds relative to real time. */
const SPEEDS = [0.001, 0.01, 0.1, 0.5, 1, 2, 5, 20, 100];
/** Time for computing in each frame, in ms. The rest is for drawing. */
const BUDGET = 7;
/** Minimum time that a message is visible, in seconds on the wall clock. */
const SEEN = 0.55;
/** Duration of a vote in slow motion, in seconds on the wall clock. */
const VOTE = 2.5;
/** Longer series of similar headlines become one entry. */
const MOST_ALIKE = 8;

/** @type {Chart} */
const EMPTY = { known: 0, lanes: [], events: [], failovers: [], flights: [], writes: [] };

/** The value of fields that are set before the first frame is drawn. */
const UNSET = /** @type {never} */ (null);

const view = {
  info: /** @type {Info} */ (UNSET),
  chart: { ...EMPTY },
  picture: /** @type {Picture} */ (UNSET),
  /** The deployment at the beginning. Colours and positions come from it. */
  first: /** @type {Picture} */ (UNSET),
  t: 0,
  as: -1,
  node: -1,
  playing: false,
  speed: 1,
  /** Maximum speed that a lesson allows. */ slower: 1e9,
  /** Whether the run is computed to its end, and whether the clients' writes are counted. */
  done: false,
  counted: false,
  formed: false,
  /** Whether the engine runs. Before, the page shows a recording or only the first picture. */
  live: false,
  loading: !recording,
  /** Playback stops here. */
  hold: Infinity,
  /** The text of the scenario, unless it is a built-in one. @type {string | undefined} */ text: undefined,
  /** @type {string[]} */ set: [],
  seed: /** @type {number | undefined} */ (undefined),
  version: 0,
};

/** Sends a request to the engine or the recording. Until one is loaded, replies are empty. */
let ask = /** @type {Ask} */ (() => ({}));

/** Shows a message for a while. Errors stay until the user closes them. @param {string} text */
function note(text, wrong = false) {
  const box = $("note");
  put(/** @type {HTMLElement} */ (box.firstElementChild), text);
  /** @type {HTMLElement} */ (box.lastElementChild).hidden = !wrong;
  box.className = text ? "on" : "";
  clearTimeout(note.timer);
  if (text && !wrong) note.timer = setTimeout(() => note(""), 3000 + 50 * text.length);
}
note.timer = 0;

/** @param {Info} info */
function setInfo(info) {
  view.info = info;
  view.done = view.counted = false;
  view.version++;
}

/** Opens a run. On an error, shows a message and returns false. @param {Partial<Link>} place */
function openRun(place) {
  const info = ask({ do: "open", name: place.name, text: place.text, seed: place.seed, model: place.model, set: place.set ?? [] });
  if (info.error) {
    note(info.error, true);
    return false;
  }
  note(info.warning ?? "", !!info.warning);
  Object.assign(view, { text: place.text, set: place.set ?? [], seed: place.seed });
  begin(info);
  return true;
}

/** Starts a run from its beginning. @param {Info} info */
function begin(info) {
  Object.assign(view, { t: 0, as: -1, node: -1, playing: false, formed: false, hold: Infinity, slower: 1e9, chart: { ...EMPTY } });
  printed.length = 0;
  setInfo(info);
  work(100);
}

/** Computes for a number of milliseconds. @param {number} ms */
function work(ms) {
  const until = performance.now() + ms;
  const before = view.done;
  do {
    const begin = performance.now();
    const w = ask({ do: "work", events: ms > 50 ? 4000 : Math.round(work.events) });
    // Large requests have less overhead but must leave time for drawing.
    const took = performance.now() - begin;
    if (took > BUDGET) work.events = Math.max(300, work.events / 2);
    else if (took < BUDGET / 2) work.events = Math.min(4000, work.events * 2);
    if (w.error) {
      view.done = view.counted = true;
      return note(w.error, true);
    }
    if (w.formed && !view.formed) {
      view.formed = true;
      view.picture = view.first = ask({ do: "see", t: 0 });
      view.version++;
      // Show the first picture before computing more.
      return;
    }
    [view.done, view.counted] = [w.done, w.counted];
    if (w.formed) view.chart.known = Math.max(view.chart.known, Math.min(w.known, view.info.end));
  } while (!(view.done && view.counted) && performance.now() < until);
  // The chart of a long run is large, so it is not loaded in every frame.
  const stale = performance.now() - loadChart.at > Math.max(500, 8 * loadChart.took);
  if (view.formed && ((view.done && !before) || view.counted || stale)) loadChart();
}

work.events = 1000;

/** Computes the run up to a time, which takes longer than a frame. @param {Micros} t */
function reach(t) {
  while (!view.done && !(view.formed && view.chart.known > t)) work(100);
}

/** Loads the chart of the run, as far as it is computed. */
function loadChart() {
  const begin = performance.now();
  view.chart = ask({ do: "chart" });
  if (view.done && view.info.cluster && !view.first.slots.some((s) => s[2] != null)) view.first = ask({ do: "see", t: view.info.end });
  loadChart.at = performance.now();
  loadChart.took = loadChart.at - begin;
  loadPicture();
}
loadChart.at = loadChart.took = 0;

/** Loads the picture of the present moment. */
function loadPicture() {
  if (!view.formed) return;
  view.picture = ask({ do: "see", t: Math.floor(view.t), as: view.as < 0 ? undefined : view.as });
  view.version++;
}

/** @param {Micros} t */
function seek(t) {
  view.t = Math.max(0, Math.min(Math.round(t), view.info.end));
  loadPicture();
}

/** @param {boolean} on */
function play(on) {
  if (view.playing === on) return;
  view.playing = on;
  view.version++;
}

/** Plays or pauses. At the end, starts from the beginning. */
function toggle() {
  if (!view.playing && view.t >= view.info.end) seek(0);
  play(!view.playing);
}

/** Returns the speed at a moment. Votes are shown in slow motion. @param {Micros} t */
function pace(t) {
  let speed = Math.min(view.speed, view.slower);
  if (!calm.checked || speed > 5) return speed;
  for (const f of view.chart.failovers) {
    const votes = f.phases.find((p) => p[4] === "votes" || p[4] === "election");
    if (!votes) continue;
    const length = Math.max(votes[2] - votes[1], 500);
    if (t >= votes[1] - length / 4 && t < votes[2] + length / 2) speed = Math.min(speed, length / 1e6 / VOTE);
  }
  return speed;
}
const calm = /** @type {HTMLInputElement} */ (document.querySelector("#calm input"));

/** Advances playback by a number of milliseconds on the wall clock. @param {number} ms */
function advance(ms) {
  if (!view.playing || !view.formed) return;
  let left = ms;
  let t = view.t;
  // Small steps, so that a frame does not skip a vote.
  while (left > 0) {
    const speed = pace(t);
    const piece = Math.min(left, Math.max(0.5, 1 / speed));
    t += piece * 1000 * speed;
    left -= piece;
  }
  const t_ = Math.min(t, view.hold, view.done ? view.info.end : view.chart.known);
  if (t_ >= view.info.end) play(false);
  if (t_ === view.t) return;
  view.t = t_;
  loadPicture();
}

/** Runs a line of the console at the present moment. @param {string} line */
function perform(line) {
  const answer = ask({ do: "line", t: Math.floor(view.t), line, node: Math.max(0, view.node) });
  if (answer.error) return view.live ? note(answer.error, true) : void startEngine().then((live) => live && perform(line));
  note("");
  if (answer.info) {
    continueFrom(answer.info);
    // The story of the action is on top.
    $("side").scrollTop = 0;
  }
  if (answer.go != null) seek(answer.go);
  const { slot } = answer;
  if (slot != null) {
    const run = view.picture.slots.find((r) => r[0] <= slot && slot <= r[1]);
    const owner = run && run[2] != null ? view.picture.nodes[run[2]].name : say("none");
    printLine(`${slot}: ${owner}`);
  }
  if (answer.save != null) save();
  if (answer.print != null) printLine(answer.print);
}

/** Continues the run after an action. @param {Info} info @param {Micros} [at] */
function continueFrom(info, at) {
  const { actions } = view.info;
  setInfo(info);
  const last = info.actions.at(-1);
  if (at != null) view.t = Math.max(at, last?.[0] ?? 0);
  else if (last && (info.actions.length > actions.length || last[0] >= view.t)) view.t = last[0];
  view.chart = { ...view.chart, known: view.t };
  work(30);
  loadChart();
}

/** Replaces a recording by the engine, which continues from the same moment. Without an engine, shows why and returns false. */
function startEngine() {
  startEngine.begun ??= (async () => {
    const engine = await loadEngine().catch(() => null);
    view.loading = false;
    view.version++;
    if (!engine) return false;
    const { t, as, node, text, info } = view;
    ask = engine;
    view.live = true;
    if (!info || !openRun({ name: info.name, text, seed: info.seed })) return true;
    reach(t);
    Object.assign(view, { as, node });
    seek(t);
    return true;
  })();
  return startEngine.begun.then((live) => {
    if (!live) note(say(window.SLOTSCOPE_ENGINE ? "oldBrowser" : recording ? "noEngine" : "noEngineFile"), true);
    return live;
  });
}
startEngine.begun = /** @type {Promise<boolean> | null} */ (null);

/** @param {number} branch */
function switchBranch(branch) {
  setInfo(ask({ do: "branch", branch }));
  work(30);
  loadChart();
}

/** Goes back to before the last action, in the branch that does not have it. */
function undo() {
  const { actions, branches, current } = view.info;
  const last = actions.at(-1);
  if (!last) return;
  const { parted, parent } = branches[current];
  // Commands that only read do not start a branch.
  if (parted != null && last[0] - parted < 10) switchBranch(parent ?? 0);
  play(false);
  seek(last[0] - 1);
}

/** Console output of the page itself. @type {[Micros, string][]} */
const printed = [];
/** @param {string} text */
function printLine(text) {
  printed.push([view.t, text]);
  view.version++;
}

/** Downloads the run as a scenario file. */
function save() {
  const answer = ask({ do: "save" });
  if (answer.error) return view.live ? note(answer.error, true) : void startEngine().then((live) => live && save());
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([answer.text], { type: "text/plain" }));
  link.download = answer.file;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}

/** Returns the headlines. A long series of similar ones is reduced to the first. */
function headlines() {
  if (headlines.of === view.chart.events) return headlines.all;
  headlines.of = view.chart.events;
  const big = view.chart.events.filter((e) => e.big);
  const shapes = big.map((e) => e.text.replace(/\d+/g, ""));
  headlines.all = [];
  for (let i = 0, next = 0; i < big.length; i = next) {
    for (next = i + 1; next < big.length && shapes[next] === shapes[i]; ) next++;
    if (next - i > MOST_ALIKE) headlines.all.push({ ...big[i], more: next - i - 1 });
    else headlines.all.push(...big.slice(i, next));
  }
  return headlines.all;
}
headlines.of = /** @type {RunEvent[] | null} */ (null);
headlines.all = /** @type {Headline[]} */ ([]);

/** Goes to the next or the previous headline. @param {1 | -1} way */
function step(way) {
  const all = headlines();
  const e = way > 0 ? all.find((e) => e.t > view.t) : all.filter((e) => e.t < view.t).pop();
  play(false);
  seek(e?.t ?? (way > 0 ? view.info.end : 0));
  put($("said"), e ? `${seconds(e.t)} ${e.who} ${e.text}` : seconds(view.t));
}
