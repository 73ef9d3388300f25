"use strict";
// The column beside the picture: events, the selected node, failovers, branches, panels of text, the console.

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** Creates an element. @param {string} tag @param {Record<string, unknown>} [has] @param {...(Node | string)} children */
function el(tag, has = {}, ...children) {
  const e = document.createElement(tag);
  for (const [key, value] of Object.entries(has)) {
    if (key.startsWith("--")) e.style.setProperty(key, String(value));
    else Object.assign(e, { [key]: value });
  }
  e.append(...children);
  return e;
}

/** Creates a button. @param {string} text @param {() => void} does @param {string} [kind] */
const act = (text, does, kind = "") => el("button", { type: "button", className: kind, onclick: does }, text);

/** Replaces the content of a box if `key` has changed, and keeps the focus. @param {HTMLElement} box @param {unknown} key @param {() => (Node | string)[]} make */
function render(box, key, make) {
  const text = JSON.stringify([key, lang]);
  if (render.keys.get(box) === text) return false;
  render.keys.set(box, text);
  const buttons = () => /** @type {HTMLElement[]} */ ([...box.querySelectorAll("button, input")]);
  const at = buttons().findIndex((b) => b === document.activeElement);
  box.replaceChildren(...make());
  if (at >= 0) (/** @type {HTMLElement | null} */ (box.querySelector("[tabindex='-1']")) ?? buttons()[Math.min(at, buttons().length - 1)])?.focus();
  return true;
}
/** @type {WeakMap<HTMLElement, string>} */
render.keys = new WeakMap();

/** Scrolls to a card. `scrollIntoView` would also scroll the page that embeds this one. @param {HTMLElement} box */
function reveal(box) {
  const side = $("side");
  const [top, low] = [box.offsetTop - 12, box.offsetTop + Math.min(box.offsetHeight, side.clientHeight / 2) + $("console").offsetHeight];
  if (top < side.scrollTop || low > side.scrollTop + side.clientHeight) side.scrollTop = top;
}

/** Goes to a moment and pauses. @param {Micros} t */
function goToTime(t) {
  play(false);
  seek(t);
}

// ---- events -----------------------------------------------------------------------------------------------------

/** Maximum number of rows in the list. They are the ones around the present moment. */
const MOST_ROWS = 120;
const log = { events: /** @type {Headline[] | null} */ (null), from: 0, at: -2 };

/** @param {Headline} e */
function row(e) {
  const text = e.more ? `${e.text} ${say("more", count(e.more))}` : e.text;
  const who = e.host < 0 || e.says ? [] : [el("b", {}, e.who), " "];
  const b = act("", () => goToTime(e.t));
  b.append(el("time", {}, (e.t / 1e6).toFixed(3)), " ", el("span", {}, ...who, text));
  b.tabIndex = -1;
  return el("li", {}, b);
}

function drawEvents() {
  const list = /** @type {HTMLElement} */ ($("events").querySelector("ol"));
  const events = headlines();
  const at = after(events, view.t, (e) => e.t) - 1;
  if (events === log.events && at === log.at) return;
  const inside = at >= log.from + 20 && at < log.from + MOST_ROWS - 20;
  if (events !== log.events || (events.length > MOST_ROWS && !inside)) {
    log.from = Math.max(0, Math.min(at - MOST_ROWS / 2, events.length - MOST_ROWS));
    list.replaceChildren(...events.slice(log.from, log.from + MOST_ROWS).map(row));
  }
  Object.assign(log, { events, at });
  [...list.children].forEach((row, i) => {
    const late = i + log.from - at;
    const look = `${events[i + log.from].says ? "says" : ""} ${late > 0 ? "later" : late === 0 ? "now" : ""}`;
    if (row.className === look) return;
    row.className = look;
    /** @type {HTMLElement} */ (row.firstChild).tabIndex = late === 0 ? 0 : -1;
  });
  const now = /** @type {HTMLElement | undefined} */ (list.children[at - log.from]);
  list.scrollTop = now ? Math.min(now.offsetTop, now.offsetTop + now.offsetHeight - list.clientHeight * 0.75) : 0;
  $("why").textContent = now ? why(events[at]) : "";
}

/** Lists the causes of an event, the latest first. @param {RunEvent} event */
function why(event) {
  const causes = [];
  for (let cause = event.cause; cause != null && causes.length < 4; ) {
    const found = view.chart.events[after(view.chart.events, cause, (e) => e.i) - 1];
    if (found?.i !== cause) break;
    causes.push(`${found.who} ${found.text}`);
    cause = found.cause;
  }
  return causes.length ? `${say("because")}: ${causes.join(" ← ")}` : "";
}

// ---- the selected node ------------------------------------------------------------------------------------------

/** Selects a node; -1 selects none. @param {NodeIndex} node */
function select(node) {
  view.node = node;
  view.version++;
  if (node >= 0) requestAnimationFrame(() => reveal($("node")));
}

/** Shows the deployment as a node sees it; -1 shows the truth. @param {NodeIndex} node */
function observe(node) {
  view.as = node;
  loadPicture();
}

function drawNode() {
  const box = $("node");
  const n = view.picture.nodes[view.node];
  box.hidden = !n;
  if (!n) return;
  const { name, process } = n;
  render(box, [name, describe(n), n.epoch, process, n.role, view.picture.nodes[placeOf(n.master)]?.process, n.lag != null && n.lag > 1000, view.as === view.node], () => {
    const does = (/** @type {string} */ word, /** @type {string} */ line, kind = "") => act(say(word), () => perform(line), kind);
    const acts = [];
    if (isDown(n)) acts.push(does("start", `start ${name}`));
    else {
      acts.push(does("kill", `kill ${name}`, "danger"));
      acts.push(process === "paused" ? does("resume", `resume ${name}`) : does("stop", `pause ${name}`));
      acts.push(does("cut", `cut ${name}`), does("heal", "heal"));
      const master = view.picture.nodes[placeOf(n.master)];
      // A replica without a running master needs FORCE.
      const force = master && (isDown(master) || master.process === "paused") ? " FORCE" : "";
      if (n.role === "replica" && view.info.cluster) acts.push(act(`CLUSTER FAILOVER${force}`, () => perform(`${name}> CLUSTER FAILOVER${force}`)));
    }
    const eye = act(say("look"), () => observe(view.as === view.node ? -1 : view.node));
    eye.ariaPressed = String(view.as === view.node);
    const doubters = n.doubters?.length ? [el("p", {}, say("doubters", n.doubters.map((i) => view.info.nodes[i].name).join(", ")))] : [];
    const facts = [describe(n), view.info.nodes[view.node]?.at ?? "", n.epoch ? say("epoch", n.epoch) : "", n.lag ? say("behind", count(n.lag)) : ""];
    return [el("h2", {}, name), el("p", {}, facts.filter(Boolean).join(" · ")), ...doubters, el("p", { className: "warn" }), el("div", { className: "acts" }, ...acts, eye)];
  });
  put(/** @type {HTMLElement} */ (box.querySelector(".warn")), n.patience != null && n.opinion === "ok" ? say("patience", seconds(n.patience, 1)) : "");
}

// ---- failovers --------------------------------------------------------------------------------------------------

/** Tells the story of the last failover. Before the first one, says what to do. */
function drawFailover() {
  const box = $("failover");
  const begun = view.chart.failovers.filter((f) => f.phases.length && f.began <= view.t);
  // The last failover of the selected node, or of any.
  const chosen = view.info.nodes[view.node]?.name;
  const f = begun.filter((f) => f.of === chosen || (f.by === chosen && f.phases.every((p) => p[2] <= view.t))).pop() ?? begun.at(-1);
  box.hidden = !f && lesson.stage !== "off";
  if (!f) {
    const { health, issues } = view.picture;
    const text = issues.length && view.info.actions.length ? [el("h2", {}, say(health)), ...issues.map((issue) => el("p", {}, issue))] : [el("p", {}, say("choose", view.info.nodes.length))];
    return void render(box, [health, issues, view.info.actions.length], () => text);
  }
  // Phases that have not started yet stay hidden.
  const over = f.phases.filter((p) => p[1] <= view.t);
  const isOver = f.phases.every((p) => p[2] <= view.t);
  // The current phase, or the last one, shows its description.
  const now = isOver ? "" : (over.filter((p) => view.t < p[2]).at(-1) ?? over.at(-1))?.[0];
  render(box, [f.of, f.began, over.length, isOver, now, view.info.current, begun.length], () => {
    const others = [...new Set(begun.map((f) => f.of))].filter((name) => name !== f.of).map((name) => act(name, () => select(placeOf(name)), "plain"));
    const rows = over.map(([name, from, to, what, key]) => {
      const length = to <= view.t || isOver ? about(to - from) : "…";
      // The picture counts the votes as they arrive.
      const text = name === now && key === "votes" ? "" : what;
      const row = el("button", { className: "phase", title: text, "--colour": `var(${PHASES[key] ?? "--soft"})` }, el("b", {}, name), el("time", {}, length), el("span", {}, text));
      row.onclick = () => goToTime(from);
      row.classList.toggle("now", name === now);
      return row;
    });
    const bar = el("div", { className: "fall" }, ...over.map(([, from, to, , key]) => el("i", { "--colour": `var(${PHASES[key] ?? "--soft"})`, "--part": Math.max(to - from, 1) })));
    const title = isOver ? (f.by ? say("failover", f.of, f.by) : say("unreplaced", f.of)) : say("replacing", f.of);
    const outage = isOver && f.outage ? [el("p", {}, say("outageOf", about(f.outage), f.of))] : [];
    return [el("h2", {}, title), ...outage, bar, ...rows, ...(others.length ? [el("div", { className: "acts soft" }, say("others"), ...others)] : [])];
  });
}

/** Larger deployments take too long to repeat for every timeout. */
const MOST_REPEATED = 30;

/** The outage for each timeout. Null means that there was none, and Infinity that it never ended. */
const tried = { run: "", by: /** @type {Map<number, Micros | null>} */ (new Map()), worker: /** @type {Worker | null} */ (null) };

/** Returns the timeouts to compare, in milliseconds. @param {number} value The one of the present run. */
const timeouts = (value) => [...new Set([500, 1000, 2000, 5000, 10000, 15000, 30000, value])].sort((a, b) => a - b);

/** Repeats a run with other timeouts. This function runs in a worker, so it can only use `connect`. @param {WebAssembly.Module} module @param {{set: string[]}} run @param {string} key @param {number[]} values @param {[Micros, string][]} actions */
async function repeat(module, run, key, values, actions) {
  const ask = await connect(module);
  // The longest outage comes first, because it sets the scale.
  for (const value of [...values].reverse()) {
    const info = ask({ do: "open", ...run, set: [...run.set, `${key}=${value}`] });
    const reach = (/** @type {Micros} */ t) => {
      for (let w; !w || !(w.error || w.done || (w.formed && w.known > t)); ) w = ask({ do: "work", events: 20_000 });
    };
    let { end } = info;
    for (const [t, line] of actions) {
      reach(t);
      end = ask({ do: "line", t: t - 1, line }).info?.end ?? end;
    }
    reach(Infinity);
    const outages = ask({ do: "chart" }).failovers.map((f) => f.outage ?? 0);
    const isOver = ask({ do: "see", t: end }).health !== "unhealthy";
    postMessage([value, isOver ? Math.max(0, ...outages) || null : Infinity]);
  }
}

/** Compares the outage for different timeouts. Unless the run has a failover, its first master is killed. */
function drawTried() {
  const { info, chart, text, seed, set } = view;
  const [key, value] = timeout();
  const box = $("tried");
  box.hidden = value == null || !view.live || info.exercise || lesson.stage !== "off" || info.nodes.length > MOST_REPEATED || (!view.counted && !box.childElementCount);
  if (box.hidden || !view.counted || value == null) return;
  const victim = info.nodes[view.first.nodes.findIndex((n) => n.role === "master")].name;
  const isQuiet = !info.actions.length && !chart.failovers.length;
  const others = set.filter((s) => !s.startsWith(`${key}=`));
  const actions = isQuiet ? [[1_000_000, `kill ${victim}`]] : info.actions;
  const run = JSON.stringify([info.name, text, info.seed, others, actions]);
  if (run !== tried.run) {
    tried.worker?.terminate();
    Object.assign(tried, { run, by: new Map(), worker: null });
    const code = `${connect}; ${repeat}; onmessage = (e) => repeat(...e.data)`;
    const worker = (tried.worker = new Worker(URL.createObjectURL(new Blob([code]))));
    worker.postMessage([loadEngine.module, { name: info.name, text, seed, set: others }, key, timeouts(value), actions]);
    worker.onmessage = ({ data: [ms, outage] }) => {
      tried.by.set(ms, outage);
      view.version++;
    };
  }
  render(box, [...tried.by, value, run], () => {
    const most = Math.max(...[...tried.by.values()].map((outage) => (Number.isFinite(outage) ? Number(outage) : 0)), 1);
    const rows = timeouts(value).map((ms) => {
      const outage = tried.by.get(ms);
      const b = act("", () => changeSetting(key, ms), "plain");
      const length = outage === undefined ? "…" : outage === null ? say("noOutage") : outage === Infinity ? say("endless") : about(outage);
      b.append(el("b", {}, about(ms * 1000)), el("i", { "--part": `${(100 * Math.min(outage ?? 0, most)) / most}%`, className: outage === Infinity ? "endless" : "" }), el("time", {}, length));
      b.ariaPressed = String(ms === value);
      return b;
    });
    const name = say(key === "cluster-node-timeout" ? "timeoutOf" : "downAfter");
    return [el("h2", {}, isQuiet ? say("triedKill", victim, name) : say("tried", name)), ...rows];
  });
}

// ---- panels of text ---------------------------------------------------------------------------------------------

const panelBox = /** @type {HTMLDetailsElement} */ ($("panel"));
const panelName = /** @type {HTMLSelectElement} */ (panelBox.querySelector("select"));
const shownPanel = { key: "", at: 0 };

/** Shows a panel whose lines come from the engine, like those in the terminal. */
function drawPanel() {
  const { panels, current, actions } = view.info;
  panelBox.hidden = !panels.length;
  render(panelName, panels, () => panels.map(([name, title, what]) => el("option", { value: name, title: what }, title)));
  if (panelBox.hidden || !panelBox.open) return;
  const key = [panelName.value, Math.floor(view.t), view.node, view.as, current, actions.length, view.counted, lang].join();
  // During playback, a few updates per second are enough.
  if (shownPanel.key === key || (view.playing && performance.now() - shownPanel.at < 250)) return;
  Object.assign(shownPanel, { key, at: performance.now() });
  const lines = ask({ do: "panel", panel: panelName.value, t: Math.floor(view.t), node: Math.max(0, view.node), as: view.as < 0 ? undefined : view.as });
  const pieces = lines.flatMap((line) => [...line.map(([text, ink]) => el("span", { className: `ink-${ink}` }, text)), "\n"]);
  /** @type {HTMLElement} */ (panelBox.querySelector("pre")).replaceChildren(...pieces);
}
panelName.onchange = () => view.version++;
panelBox.addEventListener("toggle", () => view.version++);

// ---- branches ---------------------------------------------------------------------------------------------------

function drawBranches() {
  const box = $("branches");
  box.hidden = view.info.branches.length < 2 || (!view.counted && !box.childElementCount);
  if (box.hidden || !view.counted) return;
  render(box, [view.info.branches, view.info.current, view.info.actions, view.chart.events.length], () => {
    const totals = ask({ do: "totals", t: view.info.end });
    const row = (/** @type {string} */ name, /** @type {(s: Totals) => string} */ cell) => el("tr", {}, el("th", { scope: "row" }, say(name)), ...totals.map((s) => el("td", {}, cell(s))));
    const head = totals.map((s, i) => {
      const b = act(s.name || say("original"), () => switchBranch(i), "plain");
      b.ariaPressed = String(i === view.info.current);
      return el("th", { scope: "col" }, b);
    });
    const rows = [row("took", (s) => s.takeovers.map((o) => say("took_of", o.by, o.from)).join(", ") || say("none"))];
    if (totals.some((s) => s.writes)) {
      // Without a failover, this is only the time between two writes.
      rows.push(row("outage", (s) => ((s.outage ?? 0) < 1e6 ? say("none") : about(s.outage ?? 0))));
      rows.push(row("acked", (s) => count(s.writes?.acked ?? 0)), row("lost", (s) => count(s.writes?.lost ?? 0)), row("refused", (s) => count(s.writes?.refused ?? 0)));
    }
    const back = view.info.actions.length ? [el("div", { className: "acts" }, act(say("undo"), undo))] : [];
    return [el("h2", {}, say("branches")), el("div", { className: "wide" }, el("table", {}, el("tr", {}, el("td"), ...head), ...rows)), ...back];
  });
}

// ---- console ----------------------------------------------------------------------------------------------------

const line = /** @type {HTMLInputElement} */ ($("console").querySelector("input"));
/** The lines that were typed, and the index of the one that arrow keys have recalled. */
const typed = { lines: /** @type {string[]} */ ([]), at: 0 };
const spoken = { key: "", at: 0, count: 0 };

function drawConsole() {
  const { info, t } = view;
  const name = info.nodes[Math.max(0, view.node)]?.name ?? "";
  if (line.dataset.node !== name + lang) line.placeholder = say("consoleHint", (line.dataset.node = name + lang) && name);
  const key = [info.name, info.current, info.actions.length, printed.length, view.playing || t, view.done].join();
  // During playback, a few updates per second are enough.
  if (spoken.key === key && performance.now() - spoken.at < 250) return;
  Object.assign(spoken, { key, at: performance.now() });
  const said = info.actions.length ? ask({ do: "console", t: Math.floor(t) }) : [];
  const all = [...said, ...printed.map(([t, text]) => /** @type {ConsoleLine} */ ([t, false, text]))].sort((a, b) => a[0] - b[0]);
  const pre = /** @type {HTMLElement} */ ($("console").querySelector("pre"));
  pre.hidden = !all.length;
  render(pre, all, () => all.map(([t, mine, text]) => el("span", { className: mine ? "mine" : "" }, mine ? `${(t / 1e6).toFixed(3)}  ${text}\n` : `${text}\n`)));
  if (spoken.count !== all.length) pre.scrollTop = pre.scrollHeight;
  spoken.count = all.length;
}

/** @type {HTMLElement} */ ($("console").querySelector("form")).onsubmit = (/** @type {Event} */ e) => {
  e.preventDefault();
  const text = line.value.trim();
  if (!text) return;
  typed.at = typed.lines.push(text);
  line.value = "";
  perform(text);
};
line.oninput = () => {
  const all = (ask({ do: "complete", line: line.value }).all ?? []).slice(0, 12);
  render($("lines"), all, () => all.map((text) => el("option", { value: text })));
};
line.onkeydown = (/** @type {KeyboardEvent} */ e) => {
  if (e.key === "Tab" && line.value && !e.shiftKey) {
    const { line: longer } = ask({ do: "complete", line: line.value });
    if (!longer || longer === line.value) return;
    e.preventDefault();
    line.value = longer;
  } else if (e.key === "Escape") line.blur();
  else if (/^Arrow(Up|Down)$/.test(e.key) && (!line.value || line.value === typed.lines[typed.at])) {
    e.preventDefault();
    typed.at = Math.max(0, Math.min(typed.at + (e.key === "ArrowUp" ? -1 : 1), typed.lines.length));
    line.value = typed.lines[typed.at] ?? "";
  }
};

// ---- the rest ---------------------------------------------------------------------------------------------------

/** @param {HTMLElement} box @param {string} text */
const put = (box, text) => box.textContent !== text && (box.textContent = text);

function drawStatus() {
  const { picture, info } = view;
  const blind = view.as >= 0 && !picture.runs;
  $("health").className = blind ? "" : picture.health;
  put($("health"), blind ? say("blind", info.nodes[view.as].name) : [say(picture.health), ...picture.issues].join(": "));
  const speed = pace(view.t);
  put($("time"), seconds(view.t, speed < 0.05 ? 6 : 3));
  const w = picture.writes;
  // The clients' own counts are always up to date.
  const sum = (/** @type {"acked" | "refused" | "unknown"} */ key) => picture.clients.reduce((sum, c) => sum + (c?.[key] ?? 0), 0) || (w?.[key] ?? 0);
  const counts = /** @type {[string, number, string][]} */ (w ? [["acked", sum("acked"), "good"], ["lost", w.lost, "bad"], ["refused", sum("refused") + sum("unknown"), "bad"]] : []);
  render($("writes"), counts, () => counts.filter(([, n]) => n).map(([word, n, kind]) => el("span", {}, `${say(word)} `, el("b", { className: kind }, count(n)))));
  $("slow").hidden = !(view.loading || (view.playing && speed < view.speed));
  if (!$("slow").hidden) put($("slow"), view.loading ? say("loading") : say("slow", speed < 0.01 ? `1/${Math.round(1 / speed / 10) * 10}` : speed.toFixed(2)));
}
