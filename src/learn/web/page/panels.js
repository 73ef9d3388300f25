"use strict";
// The cards beside the stage: the guide, the selected node, and comparisons of runs.

// ---- the guide ---------------------------------------------------------------------------------

/** Says what is happening, and offers a lesson. */
function drawGuide() {
  const box = $("guide");
  const { info, frame } = view;
  box.hidden = info.teaches || Boolean(frame.advice);
  const sentences = [...frame.guide];
  if (!view.canRun && view.t === 0) sentences.push({ text: say("isRecording"), ink: "strong" });
  if (view.canRun && frame.situation === "calm" && !info.hasFaults && !info.actions.length) {
    sentences.push({ text: say("invite"), ink: "strong" });
  }
  render(inside(box, "p"), sentences, () =>
    sentences.flatMap(({ text, ink }) => [
      el("span", { className: `inked ${ink}`, "--c": colour(ink) }, ...marked(text)),
      " ",
    ]),
  );
  const next = info.lessons.findIndex((name) => !view.finished.includes(name)) + 1;
  const { score, offersReview, isReplaying } = frame.coach;
  const state = [frame.hasTrouble, frame.situation, isFirstScreen()];
  const coach = [score, offersReview, isReplaying];
  const key = [view.canRun, next, view.lessonOnRun, info.name, state, coach];
  render(inside(box, ".acts"), key, () => (view.canRun ? offers(next) : []));
}

const isFirstScreen = () => view.info.name === "cluster/sandbox" && !view.info.actions.length;

async function openSentinel() {
  const { playing } = view;
  await choose("sentinel/sandbox");
  play(playing);
}

/**
 * Returns the buttons that lead to lessons, and to advice if something is wrong.
 * @param {number} next The first unfinished lesson, or 0.
 */
function offers(next) {
  const { lesson, lessons } = view.info;
  const offer = (/** @type {string} */ word, /** @type {number} */ order) =>
    button(say(word, order), () => choose(lessons[order - 1]));
  const restart = async () =>
    (await startEngine()) && goTo({ ...currentLink(), t: 0, actions: [], lesson: true });
  const all = [];
  if (view.frame.coach.isReplaying) return coachOffers();
  if (lesson) {
    all.push(button(say("thisLesson"), restart));
  } else {
    if (view.lessonOnRun) all.push(offer("lessonOnRun", lessons.indexOf(view.lessonOnRun) + 1));
    if (next) all.push(offer("startLesson", next));
  }
  if (view.frame.hasTrouble) {
    const place = view.frame.situation === "stuck" ? 0 : all.length;
    all.splice(place, 0, button(say("advise"), advise));
  }
  if (all.length < 2) all.push(button(say("allLessons"), showList));
  if (isFirstScreen()) all.push(button(say("trySentinel"), openSentinel));
  all[0].className = "main";
  return [...all, ...coachOffers()];
}

// ---- the selected node -------------------------------------------------------------------------

/**
 * Selects a node; -1 selects none. A view follows the selection, and a client has only a view.
 * @param {number} host
 */
async function select(host) {
  if (!view.canRun || !isFree() || !(view.live || (await startEngine()))) return;
  const isClient = host >= view.info.nodes.length;
  view.node = isClient ? -1 : host;
  if (isClient || view.as >= 0) view.as = host;
  loadFrame();
}

/** @param {number} host */
const canSelect = (host) => view.canRun && isFree() && host < hostNames().length;

/** Selects a host, or none if it is selected already. @param {number} host */
const toggleSelection = (host) => select(isSelected(host) ? -1 : host);

/** @param {number} host */
const isSelected = (host) => host === (view.node < 0 ? view.as : view.node);

/** Shows the stage as a node believes it to be; -1 shows the truth. @param {NodeIndex} node */
function observe(node) {
  view.as = node;
  loadFrame();
}

function drawNode() {
  const box = $("node");
  const { actions } = view.frame;
  box.hidden = !actions.length || !isFree();
  if (box.hidden) return;
  const name = view.info.nodes[view.node];
  const isObserver = view.as === view.node;
  render(box, [name, actions, isObserver], () => {
    const buttons = actions.map(({ label, line }) =>
      button(label, () => perform(line), line.startsWith("kill ") ? "danger" : ""),
    );
    const eye = button(say("look"), () => observe(isObserver ? -1 : view.node));
    eye.ariaPressed = String(isObserver);
    if (view.info.cluster || view.info.sentinels) buttons.push(eye);
    return [el("div", { className: "acts" }, el("h2", {}, name), ...buttons)];
  });
}

// ---- the outage by timeout ---------------------------------------------------------------------

/** Larger deployments take too long to repeat for every timeout. */
const MOST_REPEATED = 30;

/** The outage for each timeout. It is Infinity if it never ended. */
const tried = {
  run: "",
  by: /** @type {Map<number, Micros>} */ (new Map()),
  worker: /** @type {Worker | null} */ (null),
};

/** Returns the timeouts to compare, in milliseconds. @param {number} current */
function timeouts(current) {
  return [...new Set([500, 1000, 2000, 5000, 10000, 15000, 30000, current])].sort((a, b) => a - b);
}

/**
 * Repeats a run with other timeouts. It runs in a worker, so it can only use `connect`.
 * @param {EngineSource} source @param {{set: string[]}} run @param {string} key
 * @param {number[]} values @param {[Micros, string][]} actions
 */
async function repeat(source, run, key, values, actions) {
  const ask = await connect(source);
  const reach = (/** @type {Micros} */ t) => {
    for (;;) {
      const work = ask({ do: "work", events: 20_000 });
      if (work.error || work.done || (work.formed && work.known > t)) return;
    }
  };
  // The longest outage comes first, because it sets the scale.
  for (const value of [...values].reverse()) {
    const info = ask({ do: "open", ...run, set: [...run.set, `${key}=${value}`] });
    if (info.error) continue;
    let { end } = info;
    for (const [t, line] of actions) {
      reach(t);
      end = ask({ do: "line", t: t - 1, line }).info?.end ?? end;
    }
    reach(Infinity);
    const { outage, isOver } = ask({ do: "outage", t: end });
    postMessage([value, isOver ? (outage ?? 0) : Infinity]);
  }
  close();
}

/**
 * Starts the comparison, unless it is under way.
 * @param {string} key @param {number} value @param {[Micros, string][]} actions
 */
function compareTimeouts(key, value, actions) {
  const set = view.set.filter((setting) => !setting.startsWith(`${key}=`));
  const run = { name: view.info.name, text: view.text, seed: view.info.seed, set };
  const id = JSON.stringify([run, actions]);
  if (id === tried.run) return;
  tried.worker?.terminate();
  const functions = [connect, connectToProgram, connectToModule, repeat].join("\n");
  const code = `${functions}; onmessage = (event) => repeat(...event.data)`;
  const worker = new Worker(URL.createObjectURL(new Blob([code])));
  Object.assign(tried, { run: id, by: new Map(), worker });
  worker.postMessage([loadEngine.source, run, key, timeouts(value), actions]);
  worker.onmessage = ({ data: [ms, outage] }) => {
    tried.by.set(ms, outage);
    redraw();
  };
}

/** @param {Micros | undefined} outage */
function outageText(outage) {
  if (outage === undefined) return "…";
  if (outage === Infinity) return say("endless");
  return outage === 0 ? say("none") : about(outage);
}

/** Returns whether there has been an outage or a failover that is worth comparing. */
function hasOutage() {
  const { phases = [], lanes = [] } = view.frame.stage.timeline ?? {};
  const hasHarm = lanes.some((lane) => lane.spans.some((span) => span.line.isHeavy));
  return !view.frame.pace && (phases.length > 0 || hasHarm);
}

/** Compares the outage for different timeouts. */
function drawTried() {
  const { info } = view;
  const box = $("tried");
  const [key, value] = Object.entries(info.settings).find(([, value]) => value != null) ?? [];
  const isWanted = view.live && !info.teaches && hasOutage() && info.nodes.length <= MOST_REPEATED;
  // Another timeout would open another run, with no way back from a replay.
  const isOwnRun = !view.frame.coach.isReplaying;
  box.hidden = !isWanted || !isOwnRun || !key || (!view.counted && !box.childElementCount);
  if (box.hidden || !view.counted || !key || value == null) return;
  compareTimeouts(key, value, info.actions);
  render(box, [[...tried.by].join(), value, tried.run], () => {
    const longest = Math.max(1, ...[...tried.by.values()].filter(Number.isFinite));
    const rows = timeouts(value).map((ms) => {
      const outage = tried.by.get(ms);
      const part = percent(Math.min(1, (outage ?? 0) / longest));
      const bar = el("i", { "--part": part, className: outage === Infinity ? "endless" : "" });
      const row = button("", () => changeSetting(key, ms), "plain");
      row.append(el("b", {}, `${ms / 1000} s`), bar, el("time", {}, outageText(outage)));
      row.ariaPressed = String(ms === value);
      return row;
    });
    const name = say(info.cluster ? "nodeTimeout" : "downAfter");
    const price = el("p", { className: "soft" }, say("triedPrice"));
    return [el("h2", {}, say("tried", name)), ...rows, price];
  });
}

// ---- branches ----------------------------------------------------------------------------------

/** Compares the branches up to the present moment. */
function drawBranches() {
  const box = $("branches");
  const { branches, current, actions, teaches } = view.info;
  // The original branch has no outage, but needs the table to lead back to the others.
  box.hidden = branches.length < 2 || teaches || (current > 0 && !hasOutage());
  if (box.hidden || (view.playing && performance.now() - drawBranches.at < 250)) return;
  drawBranches.at = performance.now();
  if (!box.childElementCount)
    box.append(
      el("h2"),
      el("div", { className: "wide" }, el("table", {}, el("thead"), el("tbody"))),
      el("div", { className: "acts" }),
    );
  put(inside(box, "h2"), say("branches", seconds(view.t, 1)));
  const totals = ask({ do: "totals", t: Math.floor(view.t) });
  const names = totals.map((branch) => branch.name || say("original"));
  render(inside(box, "thead"), [names, current], () => {
    const cells = names.map((name, i) => {
      const choice = button(name, () => switchBranch(i), "plain");
      choice.ariaPressed = String(i === current);
      return el("th", { scope: "col" }, choice);
    });
    return [el("tr", {}, el("td"), ...cells)];
  });
  render(inside(box, "tbody"), totals, () => branchRows(totals));
  render(inside(box, ".acts"), actions.length > 0, () =>
    actions.length ? [button(say("undo"), undo)] : [],
  );
}
drawBranches.at = 0;

/** Ends with an ellipsis while an outage is under way. @param {Totals} branch */
function longestOutageText(branch) {
  return outageText(branch.outage ?? 0) + (branch.isOver ? "" : "…");
}

/** @param {Totals[]} totals */
function branchRows(totals) {
  const row = (/** @type {string} */ word, /** @type {(branch: Totals) => string} */ cell) =>
    el(
      "tr",
      {},
      el("th", { scope: "row" }, say(word)),
      ...totals.map((branch) => el("td", {}, cell(branch))),
    );
  const takeovers = (/** @type {Totals} */ branch) =>
    branch.takeovers.map(({ by, from }) => say("replaced", by, from));
  const rows = [row("failovers", (branch) => takeovers(branch).join(", ") || say("none"))];
  rows.push(row("outage", longestOutageText));
  if (!totals.some((branch) => branch.writes)) return rows;
  for (const kind of /** @type {const} */ (["acked", "lost", "refused"])) {
    rows.push(row(kind, (branch) => count(branch.writes?.[kind] ?? 0)));
  }
  return rows;
}
