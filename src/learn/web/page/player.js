"use strict";
// The state of the page. Other scripts read `view`; only the functions here change it.

/** The speeds that the reader can choose instead of the automatic one. @type {Speed[]} */
const SPEEDS = [
  [1, 1000],
  [1, 100],
  [1, 10],
  [1, 2],
  [1, 1],
  [2, 1],
  [5, 1],
  [20, 1],
  [100, 1],
];
/** Time for computing in each frame, in ms. The rest is for drawing. */
const BUDGET = 7;
/** After a longer break between two frames, in ms, playback does not catch up. */
const LONGEST_STEP = 250;
/** The stage follows a message to its end, so the run must be known this far ahead. */
const LOOK_AHEAD = 300_000;
/** A command that takes longer than this is played, and a quicker one is shown at once. */
const QUICK_COMMAND = 100_000;
/** The longest wall-clock time that waiting for a command should take, in microseconds. */
const LONGEST_WAIT = 4_000_000;

/** The value of fields that are set before the first frame is drawn. */
const UNSET = /** @type {never} */ (null);

const view = {
  info: /** @type {Info} */ (UNSET),
  frame: /** @type {Frame} */ (UNSET),
  /** While two runs are compared, it takes the place of `frame`. */
  comparison: /** @type {Comparison | null} */ (null),
  t: 0,
  /** The node or the client whose beliefs the stage shows, or -1. */
  as: -1,
  /** The selected node, or -1. */
  node: -1,
  /** The failover that the reader has chosen, and how many there were to choose from. */
  failover: /** @type {[number, number] | null} */ (null),
  /** The figure under the cards. In a list, a `row` of null follows the run. */
  figure: "failover",
  row: /** @type {number | null} */ (null),
  search: "",
  room: /** @type {FigureRoom | null} */ (null),
  playing: false,
  /** Null is the automatic speed. */
  speed: /** @type {Speed | null} */ (null),
  /** Where playback stops: at the next stop of a lesson, or at the end of a command. */
  goal: /** @type {Goal | null} */ (null),
  /** The lesson about the latest failover or loss that the reader has seen. */
  lessonOnRun: "",
  /** The time up to which the run is computed. */
  known: 0,
  /** Whether the run is computed to its end. */
  done: false,
  formed: false,
  /** Whether the engine runs. Before, the page shows a recording or only the first frame. */
  live: false,
  /** Whether the engine runs or can be started. Otherwise, the page offers no actions. */
  canRun: !!program || ("WebAssembly" in window && (!recording || "SLOTSCOPE_ENGINE" in window)),
  /** The text of the scenario, unless it is a built-in one. */
  text: /** @type {string | undefined} */ (undefined),
  set: /** @type {string[]} */ ([]),
  /** The two settings of a sweep. */
  sweep: /** @type {string[]} */ ([]),
  /** The time and the line at which the reader has picked a change of the review. */
  review: /** @type {[Micros, string] | null} */ (null),
  /** Whether nobody has chosen the seed of the exam, so that an unfinished one may go on. */
  isSeedDrawn: false,
  /** The names of the lessons that the reader has finished. */
  finished: /** @type {string[]} */ ([]),
  isDrawn: false,
};

/** Asks for a new picture. */
function redraw() {
  view.isDrawn = false;
  wake();
}

/** Asks for the next turn of the page's loop, which rests while there is nothing to do. */
function wake() {
  if (wake.isDue) return;
  wake.isDue = true;
  requestAnimationFrame((now) => {
    wake.isDue = false;
    tick(now);
  });
}
wake.isDue = false;

/**
 * Returns whether the reader moves through time and acts. In a lesson, only the exercise lets them.
 */
const isFree = () => !view.info.teaches || view.frame.card?.has_console === true;

/** Returns whether a lesson rests at a stop that is about the heartbeat. */
function repeatsHeartbeat() {
  if (view.comparison) return false;
  if (view.playing || view.row !== null || matchMedia("(prefers-reduced-motion)").matches) return false;
  return view.frame?.stage.mesh.some((link) => link.lit);
}

/** Returns the names of the nodes and the clients, in the order of their numbers. */
const hostNames = () => [...view.info.nodes, ...view.info.clients];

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
  if (!info.compared) view.comparison = null;
  view.done = false;
  redraw();
}

/** Opens a run. On an error, shows a message and returns false. @param {Partial<Link>} place */
function openRun(place, isSeedDrawn = false) {
  // Only the program remembers which settings of its scenario were changed.
  const isExported = !program && place.text != null && place.text === home.text;
  const info = ask({
    do: "open",
    name: place.name,
    text: place.text,
    seed: place.seed,
    model: place.model,
    set: place.set?.length || !isExported ? (place.set ?? []) : home.set,
    sweep: place.sweep ?? [],
  });
  if (info.error) {
    note(info.error, true);
    return false;
  }
  // An exam gets a new incident, unless its link names one. An exported page keeps its seed.
  if (info.drawsIncident && place.seed == null && !recording)
    return openRun({ ...place, seed: 1000 + Math.floor(Math.random() * 9000) }, true);
  note(info.warning ?? "", !!info.warning);
  // The engine has replaced any passwords. A recording has none.
  const { text, set = [], sweep = [] } = info.link ?? place;
  Object.assign(view, { text: text ?? undefined, set, sweep, review: null, isSeedDrawn });
  begin(info);
  return true;
}

/** Starts a run from its beginning. @param {Info} info */
function begin(info) {
  Object.assign(view, { t: 0, as: -1, node: -1, failover: null, playing: false, goal: null });
  Object.assign(view, { formed: false, lessonOnRun: "", known: 0 });
  Object.assign(view, { figure: "failover", row: null, search: "" });
  printText("");
  loadFinished();
  setInfo(info);
  work(100);
}

/** Computes for a number of milliseconds. @param {number} ms */
function work(ms) {
  const until = performance.now() + ms;
  do {
    const begin = performance.now();
    const w = ask({ do: "work", events: ms > 50 ? 4000 : Math.round(work.events) });
    // Large requests have less overhead but must leave time for drawing.
    const took = performance.now() - begin;
    if (took > BUDGET) work.events = Math.max(300, work.events / 2);
    else if (took < BUDGET / 2) work.events = Math.min(4000, work.events * 2);
    if (w.error) {
      view.done = true;
      return note(w.error, true);
    }
    if (w.formed && !view.formed) {
      view.formed = true;
      loadFrame();
      // Show the first picture before computing more.
      return;
    }
    view.done = w.done;
    view.info.end = w.end ?? view.info.end;
    // The run bar and a comparison show what is still to come.
    if (view.done) loadFrame();
    if (w.formed) view.known = Math.max(view.known, Math.min(w.known, view.info.end));
  } while (!view.done && performance.now() < until);
}

work.events = 1000;

/** Computes the run up to a time, which takes longer than a frame. @param {Micros} t */
function reach(t) {
  while (!view.done && !(view.formed && view.known > t)) work(100);
}

/**
 * Loads the present moment. If playback has come from `since`, it stops where a failover begins, and
 * pauses at a question.
 * @param {Micros} [since]
 */
function loadFrame(since) {
  if (!view.formed) return;
  if (view.info.compared) return loadComparison();
  const begin = performance.now();
  const t = Math.floor(view.t);
  const wasPaced = Boolean(view.frame?.pace);
  const [node, as] = [view.node, view.as].map((node) => (node < 0 ? undefined : node));
  const { speed, room, figure, row, search } = view;
  const failover = view.failover?.[0];
  const stoppedFor = repeatsHeartbeat() ? Math.floor(begin) : 0;
  const choices = { node, as, failover, figure, row, search };
  view.frame = ask({ do: "see", t, since, speed, room, stoppedFor, ...choices });
  // The frame of a recording is usually a little earlier than the present.
  const hasStopped = view.live ? view.frame.t < t : view.frame.pace && !wasPaced;
  const { isQuestion } = view.frame;
  if (since != null && view.frame.t > since && (hasStopped || isQuestion)) {
    view.t = view.frame.t;
    if (isQuestion) play(false);
  }
  if (view.frame.coach.news) note(view.frame.coach.news);
  view.lessonOnRun = view.frame.lesson ?? view.lessonOnRun;
  redraw();
  // Frames of large deployments are slow, so they leave time for input.
  const took = performance.now() - begin;
  loadFrame.next = took > 2 * BUDGET ? performance.now() + Math.min(took, 200) : 0;
  const failovers = view.frame.stage.timeline?.choice?.[1];
  if (view.failover && view.failover[1] !== failovers) chooseFailover(null);
}
loadFrame.next = 0;

function loadComparison() {
  const t = Math.floor(view.t);
  view.comparison = ask({ do: "seeBoth", t, room: view.room });
  if (view.comparison.now !== t) view.t = view.comparison.now;
  redraw();
}

const endOfRun = () => view.comparison?.stop ?? view.info.end;

/** Null shows the latest failover. @param {[number, number] | null} choice */
function chooseFailover(choice) {
  view.failover = choice;
  loadFrame();
}

/** @param {string} figure */
async function showFigure(figure) {
  if (view.canRun && !view.live && !(await startEngine())) return;
  Object.assign(view, { figure, row: null, search: "" });
  loadFrame();
}

/** Pauses, so that the row stays in place. @param {number | null} row */
function selectRow(row) {
  if (row === null || !view.live) return;
  if (isFree()) play(false);
  view.row = row;
  loadFrame();
}

/** @param {number} row @param {Micros} t */
function goToRow(row, t) {
  goToTime(t);
  selectRow(row);
}

/** Lists only the rows that contain a text. @param {string} text */
function search(text) {
  Object.assign(view, { search: text, row: null });
  loadFrame();
}

/** Has the timeline laid out again if its room has changed. @param {FigureRoom} room */
function setFigureRoom(room) {
  if (room.columns === view.room?.columns && room.lanes === view.room.lanes) return;
  view.room = room;
  loadFrame();
}

/** @param {Micros} t */
function seek(t) {
  view.row = null;
  view.t = clamp(Math.round(t), 0, endOfRun());
  reach(t + LOOK_AHEAD);
  // The work may have found a later end.
  view.t = clamp(Math.round(t), 0, endOfRun());
  loadFrame();
}

/** Goes to a moment and pauses, unless a lesson leads the way. @param {Micros} t */
function goToTime(t) {
  if (!isFree()) return;
  view.goal = null;
  play(false);
  seek(t);
}

/** @param {boolean} on */
function play(on) {
  if (view.playing === on) return;
  view.playing = on;
  advance.at = performance.now();
  if (on) view.row = null;
  redraw();
}

/** Plays or pauses. At the end, starts from the beginning. */
function toggle() {
  if (!isFree() && !view.goal) return;
  if (!view.playing && view.t >= endOfRun()) seek(0);
  play(!view.playing);
}

/** Returns the present speed as a multiple of real time. */
function pace() {
  const ratio = (/** @type {Speed | null | undefined} */ speed) => speed && speed[0] / speed[1];
  const chosen = isFree() && ratio(view.speed);
  const suggested = ratio(view.comparison?.speed ?? view.frame.pace?.speed) ?? 1;
  if (chosen) return chosen;
  if (suggested < 1 || !(view.info.teaches || view.goal)) return suggested;
  return ratio(view.goal?.speed) ?? Math.max(1, view.goal?.leastSpeed ?? 1);
}

/** Returns the next event of a failover, at which the automatic speed changes. */
function nextPaceChange() {
  if (view.comparison) return Infinity;
  const until = view.frame.pace?.until ?? Infinity;
  return until > view.t && !(isFree() && view.speed) ? until : Infinity;
}

/** Advances playback to a time on the wall clock, in milliseconds. @param {number} now */
function advance(now) {
  const ms = clamp(now - advance.at, 0, LONGEST_STEP);
  advance.at = now;
  if (!view.playing || !view.formed) return;
  const since = Math.floor(view.t);
  const end = view.goal?.to ?? endOfRun();
  const known = view.done ? end : Math.max(view.t, view.known - LOOK_AHEAD);
  view.t = Math.min(view.t + ms * 1000 * pace(), nextPaceChange(), end, known);
  loadFrame(since);
  if (view.t >= end) reachGoal();
}
advance.at = 0;

/** Skips what is left of the way to the goal, and pauses. */
function reachGoal() {
  const { goal } = view;
  view.goal = null;
  play(false);
  if (goal) seek(goal.to);
  goal?.then?.();
}

/** Runs a line of the console at the present moment. @param {string} line */
async function perform(line) {
  if (line === ADVISE) return advise();
  if (!view.live && !(await startEngine())) return;
  closeComparison();
  // The command before this one runs to its end first.
  if (view.goal) reachGoal();
  const answer = ask({ do: "line", t: Math.floor(view.t), line, node: Math.max(0, view.node) });
  if (answer.error) return note(answer.error, true);
  note(answer.note ?? "");
  // Links need the scenario with the new node, and the hosts after it have new numbers.
  if (answer.added) Object.assign(view, { text: answer.added.text, as: -1 });
  printText(answer.print ?? "", answer.typed);
  if (answer.select != null) select(answer.select);
  if (answer.info) continueFrom(answer.info);
  if (answer.done != null && !view.playing) waitFor(answer.done);
  if (answer.go != null) goToTime(answer.go);
  if (answer.save != null) save(answer.save);
  if (answer.unfinished) consoleInput.value = answer.unfinished;
  if (answer.undo) undo();
  if (answer.lessons) await showList();
  if (answer.open) await choose(answer.open);
  if (answer.switchLanguage) await switchLanguage();
  followCoach(answer, line);
}

/** Lets time run until a command has finished. @param {Micros} to */
function waitFor(to) {
  if (to - view.t <= QUICK_COMMAND) return seek(to);
  view.goal = { to, leastSpeed: (to - view.t) / LONGEST_WAIT };
  play(true);
}

/** Continues the run from the time of an action. @param {Info} info */
function continueFrom(info) {
  const { actions } = view.info;
  setInfo(info);
  const last = info.actions.at(-1);
  if (last && (info.actions.length > actions.length || last[0] >= view.t)) view.t = last[0];
  view.known = view.t;
  seek(view.t);
}

/**
 * Replaces a recording by the engine, which continues from the same moment. Without an engine,
 * shows why and returns false.
 */
function startEngine() {
  startEngine.begun ??= (async () => {
    const engine = await loadEngine().catch(() => null);
    view.canRun = engine !== null;
    redraw();
    if (!engine) return false;
    const { t, as, node, figure, text, info, playing } = view;
    ask = engine;
    view.live = true;
    if (!info || !openRun({ name: info.name, text, seed: info.seed })) return true;
    Object.assign(view, { as, node, figure, playing });
    seek(t);
    return true;
  })();
  return startEngine.begun.then((live) => {
    if (!live)
      note(
        say(window.SLOTSCOPE_ENGINE ? "oldBrowser" : recording ? "noEngine" : "noEngineFile"),
        true,
      );
    return live;
  });
}
startEngine.begun = /** @type {Promise<boolean> | null} */ (null);

/** Shows another branch, another run or a comparison, at the same time. @param {Info} info */
function showRun(info) {
  if (info.error) return note(info.error, true);
  setInfo(info);
  Object.assign(view, { known: 0, goal: null, failover: null });
  if (info.compared) return loadFrame();
  // The other run may have other nodes, and may not have been formed yet.
  view.formed = false;
  if (view.node >= info.nodes.length || view.as >= info.nodes.length) view.node = view.as = -1;
  seek(view.t);
}

/** @param {number} branch */
const switchBranch = (branch) => showRun(ask({ do: "branch", branch }));

/** Repeats the actions of a link. @param {Link["actions"]} actions */
function repeatActions(actions) {
  for (const [t, line] of actions) {
    reach(t);
    // The engine applies an action after all events up to this time.
    view.t = t - 1;
    const answer = ask({ do: "line", t: view.t, line });
    if (answer.error) note(answer.error, true);
    else if (answer.info) continueFrom(answer.info);
  }
}

/** Goes back to before the last action, in the branch that does not have it. */
function undo() {
  if (view.info.teaches) return press("undo");
  closeComparison();
  const { actions, branches, current } = view.info;
  const last = actions.findLast(([at]) => at <= view.t);
  if (!last) return;
  const { parted, parent } = branches[current];
  // Commands that only read do not start a branch.
  if (parent != null && parted != null && last[0] - parted < 10) switchBranch(parent);
  goToTime(last[0] - 1);
}

/** Downloads the run as a scenario file. The browser chooses the folder. */
async function save(path = "") {
  if (!(await startEngine())) return;
  const answer = ask({ do: "save" });
  if (answer.error) return note(answer.error, true);
  download(path.split(/[/\\]/).at(-1) || answer.file, answer.text);
}

/** @param {string} file @param {string} text */
function download(file, text) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/plain" }));
  link.download = file;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 1000);
}

/** Goes to the next or the previous moment that matters. @param {1 | -1} way */
function step(way) {
  if (!isFree()) return;
  goToTime(ask({ do: "moment", t: Math.floor(view.t), isBack: way < 0 }));
  put($("said"), seconds(view.t));
}
