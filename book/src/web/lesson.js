"use strict";
// Lessons: explanations during the run, questions about what happens next, and an exercise.

/** @typedef {"off" | "goal" | "watch" | "ask" | "known" | "free" | "exercise" | "solved"} Stage */

const lesson = {
  /** @type {Stage} */ stage: "off",
  /** Index of the current text. */ at: -1,
  question: -1,
  /** How long each text was visible, in microseconds. @type {number[]} */ seen: [],
  /** The learner's answers. `null` is a skipped question, `undefined` one that was not asked yet. @type {(number | null | undefined)[]} */ given: [],
  /** @type {(Reply | undefined)[]} */ replies: [],
  /** Whether the run is paused until the text is read. */ waits: false,
  /** The latest moment that was seen. */ latest: 0,
  /** Whether the text has switched to the view of a node. */ isNodeView: false,
  hints: 0,
  steps: 0,
  /** @type {Verdicts | null} */ verdicts: null,
  version: 0,
};

/** The elements that show the same as panels of the terminal. Other panels are in `#panel`. @type {Record<string, string>} */
const PANELS = { Events: "events", Beliefs: "beliefs", Sentinels: "beliefs", Votes: "failover", Writes: "writes", Health: "health" };

/** Starts the lesson of the open run, if it has one and `wanted` is true. @param {boolean} wanted */
function startLesson(wanted) {
  const stage = !view.info.lesson || !wanted ? "off" : view.t ? "watch" : "goal";
  // A link can lead into the middle of a lesson. Its earlier questions are skipped.
  const past = (view.info.lesson?.questions ?? []).filter((q) => q.t < view.t);
  const given = past.map(() => null);
  const replies = past.map((q) => (q.until <= view.t ? { because: "" } : undefined));
  Object.assign(lesson, { at: -1, question: -1, seen: [], given, replies, waits: false, latest: 0, isNodeView: false, hints: 0, steps: 0, verdicts: null });
  /** @type {HTMLDetailsElement} */ ($("beliefs")).open = false;
  setStage(stage);
}

/** @param {Stage} stage */
function setStage(stage) {
  lesson.stage = stage;
  lesson.version++;
  Object.assign(view, { hold: Infinity, slower: 1e9 });
  if (stage === "exercise") /** @type {HTMLDetailsElement} */ ($("beliefs")).open = true;
  if (stage === "free" && lesson.isNodeView) observe(-1);
  if (stage !== "watch") highlight("");
  view.version++;
}

/** Whether the learner does not know the rest of the run yet. */
const guessing = () => ["goal", "watch", "ask", "known"].includes(lesson.stage);

/** Returns the time up to which the chart may show the run. */
const seenTo = () => (guessing() ? (lesson.latest = Math.max(lesson.latest, view.t)) : Infinity);

/** Highlights the element that a text is about. @param {string} id */
function highlight(id) {
  document.querySelector(".told")?.classList.remove("told");
  $(id)?.classList.add("told");
  if (id === "beliefs") /** @type {HTMLDetailsElement} */ ($(id)).open = true;
}

/** Returns the index of the text at a time, or -1. @param {Micros} t */
const textAt = (t) => (view.info.lesson?.says ?? []).filter((s) => s.t <= t).length - 1;

/** Returns the next question to ask or to answer, with its time. */
function nextQuestion() {
  const questions = view.info.lesson?.questions ?? [];
  const all = questions.flatMap((q, i) => (lesson.given[i] === undefined ? [{ t: q.t, i }] : lesson.replies[i] ? [] : [{ t: q.until, i }]));
  return all.sort((a, b) => a.t - b.t)[0];
}

/** Shows a text with its view, speed and panel. @param {Lesson["says"][0] | undefined} says */
function showText(says) {
  lesson.version++;
  if (says?.node != null) observe(says.node);
  else if (lesson.isNodeView) observe(-1);
  lesson.isNodeView = says?.node != null;
  view.slower = says?.speed ? says.speed[0] / says.speed[1] : 1e9;
  highlight(PANELS[says?.panel ?? ""] ?? "");
}

/** Advances the lesson by a number of milliseconds on the wall clock. @param {number} ms */
function advanceLesson(ms) {
  const l = view.info.lesson;
  if (!l || lesson.stage !== "watch" || !view.formed) return;
  const at = textAt(view.t);
  if (at !== lesson.at) showText(l.says[(lesson.at = at)]);
  const unread = at < 0 ? 0 : l.says[at].reads - (lesson.seen[at] ?? 0);
  if (at >= 0 && (view.playing || lesson.waits)) lesson.seen[at] = (lesson.seen[at] ?? 0) + ms * 1000;
  const next = l.says[at + 1]?.t ?? Infinity;
  const stop = nextQuestion();
  // The next text describes a later state of the run.
  view.hold = Math.min(unread > 0 ? next - 1 : Infinity, stop?.t ?? Infinity);
  const waits = unread > 0 && view.t >= Math.min(view.hold, view.info.end);
  if (waits !== lesson.waits) {
    lesson.waits = waits;
    lesson.version++;
  }
  if (waits) return;
  if (stop && view.t >= stop.t) {
    play(false);
    if (view.t > stop.t) seek(stop.t);
    lesson.question = stop.i;
    if (lesson.given[stop.i] === undefined) return setStage("ask");
    const reply = ask({ do: "answer", question: stop.i, given: lesson.given[stop.i] });
    if (reply.error) note(reply.error, true);
    lesson.replies[stop.i] = reply;
    return setStage("known");
  }
  if (view.t >= view.info.end) setStage("free");
}

/** Skips to the next text or question. */
function continueLesson() {
  const l = view.info.lesson;
  if (!l) return;
  if (lesson.stage === "goal" || lesson.stage === "known") {
    setStage("watch");
    lesson.at = -2;
    return play(true);
  }
  if (lesson.stage !== "watch") return;
  const at = textAt(view.t);
  if (at >= 0) lesson.seen[at] = Infinity;
  lesson.waits = false;
  lesson.version++;
  seek(Math.min(l.says[at + 1]?.t ?? Infinity, nextQuestion()?.t ?? Infinity, view.info.end));
  play(view.t < view.info.end);
}

/** @param {number | null} given */
function reply(given) {
  lesson.given[lesson.question] = given;
  const q = view.info.lesson?.questions[lesson.question];
  if (q && given != null) note(say("noted", seconds(q.until, 1)));
  setStage("watch");
  lesson.at = -2;
  play(true);
}

function exercise() {
  const info = ask({ do: "exercise" });
  if (info.error) return note(info.error, true);
  begin(info);
  Object.assign(lesson, { hints: 0, steps: 0, verdicts: null });
  setStage("exercise");
}

function hint() {
  lesson.hints++;
  lesson.version++;
}

function check() {
  const found = ask({ do: "check", t: Math.floor(view.t) });
  if (found.error) return note(found.error, true);
  lesson.verdicts = found;
  if (found.ok) finished(view.info.name, true);
  setStage(found.ok ? "solved" : "exercise");
}

/** Applies the next step of the solution. */
function show() {
  const done = ask({ do: "solve", step: lesson.steps });
  if (!done) return check();
  if (done.error) return note(done.error, true);
  lesson.steps++;
  continueFrom(done.info, done.t);
  note(`${seconds(done.t)}  ${done.line}`);
  if (lesson.steps === view.info.lesson?.solution) check();
}

/** Returns whether a lesson was finished in this browser. With `add`, marks it as finished. @param {string} [name] */
function finished(name, add = false) {
  const all = new Set(JSON.parse(stored("slotscope.done") ?? "[]"));
  if (name && add) store("slotscope.done", JSON.stringify([...all.add(name)]));
  return all.has(name);
}

function drawLesson() {
  const box = $("lesson");
  const l = view.info.lesson;
  box.hidden = !l || lesson.stage === "off";
  document.body.classList.toggle("teaches", !box.hidden);
  document.body.classList.toggle("guessing", guessing());
  if (!l || box.hidden) return;
  if (!render(box, [lesson.version, view.info.name], () => card(l))) return;
  put($("said"), [...box.querySelectorAll(":scope > p, .voice p, .choice")].map((p) => p.textContent).join(" "));
  $("side").scrollTop = 0;
}

/** @param {string} text */
const paragraphs = (text) => text.split("\n\n").map((p) => el("p", {}, ...marked(p)));

/** Converts text in backquotes to code. @param {string} text */
const marked = (text) => text.split("`").map((part, i) => (i % 2 ? el("code", {}, part) : part));

/** Explains the terms of the lesson. @param {Lesson} l */
function glossary(l) {
  const all = l.terms.flatMap(([word, meaning]) => [el("dt", {}, word), el("dd", {}, ...marked(meaning))]);
  return all.length ? [el("details", {}, el("summary", {}, say("terms")), el("dl", {}, ...all))] : [];
}

/** @param {...Node} all */
const buttons = (...all) => el("div", { className: "acts" }, ...all);

/** @param {Lesson} l */
function card(l) {
  const head = el("h2", {}, `${say("lesson", l.order)} · ${l.title}`);
  const toExercise = (/** @type {string} */ word, kind = "plain") => act(say(word), exercise, kind);
  switch (lesson.stage) {
    case "goal":
      return [head, ...paragraphs(l.goal), buttons(act(say("begin"), continueLesson, "main")), ...glossary(l)];
    case "watch": {
      const text = l.says[textAt(view.t)]?.text;
      const on = act(say("goOn"), continueLesson, lesson.waits ? "main waits" : "");
      return [head, el("div", { className: "voice" }, ...(text ? paragraphs(text) : [])), buttons(on, toExercise("toExercise"))];
    }
    case "ask":
      return [head, ...asked(l.questions[lesson.question])];
    case "known":
      return [head, ...answered(l.questions[lesson.question], /** @type {Reply} */ (lesson.replies[lesson.question]))];
    case "exercise":
      return [el("h2", {}, `${say("exercise")} · ${l.title}`), ...task(l), ...glossary(l)];
    case "solved":
      return [...summary(l), ...glossary(l)];
    default:
      return [head, ...paragraphs(say("free")), buttons(toExercise("exercise", "main"), act(say("summary"), () => setStage("solved"), "plain"))];
  }
}

/** @param {Lesson["questions"][0]} q */
function asked(q) {
  const question = [el("p", { className: "soft" }, say("predict")), el("p", { className: "question", tabIndex: -1 }, ...marked(q.question))];
  const skip = act(say("skip"), () => reply(null), "plain");
  if (q.choices) {
    const choices = q.choices.map((text, i) => {
      const b = act("", () => reply(i), "choice");
      b.append(el("b", {}, String(i + 1)), el("span", {}, ...marked(text)));
      return b;
    });
    return [...question, ...choices, buttons(skip)];
  }
  const input = /** @type {HTMLInputElement} */ (el("input", { type: "number", min: "0", step: "any", inputMode: "decimal", ariaLabel: q.question }));
  const form = el("form", { className: "acts" }, input, q.unit ?? "", el("button", { className: "main" }, say("answer")), skip);
  form.onsubmit = (e) => {
    e.preventDefault();
    if (input.value) reply(Math.round(Number(input.value)));
  };
  return [...question, form, el("p", { className: "soft" }, q.near ?? "")];
}

/** @param {Lesson["questions"][0]} q @param {Reply} r */
function answered(q, r) {
  const [word, kind] = r.given == null ? ["skipped", "soft"] : r.right ? ["right", "good"] : r.close ? ["close", "warn"] : ["wrong", "bad"];
  const truth = el("p", {}, el("b", { className: kind }, `${say(word)} `), ...marked(r.truth ?? say("noTruth")));
  const seen = el("p", { className: "soft" }, (r.seen ?? []).join("; "));
  return [el("p", { className: "question" }, ...marked(q.question)), truth, ...paragraphs(r.because ?? ""), seen, buttons(act(say("goOn"), continueLesson, "main"))];
}

/** @param {Lesson} l */
function task(l) {
  const hints = l.hints.slice(0, lesson.hints).map((h) => el("p", { className: "soft" }, `${say("hint")}: `, ...marked(h)));
  const found = (lesson.verdicts?.verdicts ?? []).map((v) => {
    return el("li", { className: v.ok ? "good" : "bad" }, `${v.ok ? "✓" : "✗"} ${v.text}${v.seen ? ` (${say("actual", v.seen)})` : ""}`);
  });
  const verdicts = found.length ? [el("p", { className: "warn" }, say("notYet")), el("ul", {}, ...found)] : [];
  const more = lesson.hints < l.hints.length ? [act(say("hint"), hint, "plain")] : [];
  const row = buttons(act(say("check"), check, "main"), ...more, act(say("show"), show, "plain"));
  return [...paragraphs(l.task), el("p", { className: "soft" }, say("anyTime")), ...hints, ...verdicts, row];
}

/** Shows what the exercise changed, the summary, and the next lesson. @param {Lesson} l */
function summary(l) {
  const isSolved = lesson.verdicts?.ok;
  const changed = (lesson.verdicts?.changed ?? []).map(([what, before, after]) => el("li", {}, `${what}: ${before} → ${after}`));
  const next = ask({ do: "library" }).find((s) => s.lesson === l.order + 1);
  return [
    el("h2", {}, isSolved ? say("solved") : `${say("summary")} · ${l.title}`),
    ...(changed.length ? [el("p", { className: "soft" }, say("without")), el("ul", {}, ...changed)] : []),
    ...paragraphs(l.summary),
    ...paragraphs(l.versions ?? ""),
    el("h3", {}, say("commands")),
    el("pre", { tabIndex: 0 }, l.commands.join("\n")),
    buttons(next ? act(say("next"), () => choose(next.name), "main") : act(say("allDone"), list, "main"), ...(isSolved ? [] : [act(say("exercise"), exercise, "plain")])),
  ];
}
