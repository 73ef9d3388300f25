"use strict";
// The cards beside the stage: the guide and the selected node.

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
  box.classList.toggle("asks", frame.isQuestion);
  render(inside(box, "p"), sentences, () => sentencesOf(sentences));
  const next = info.lessons.findIndex((name) => !view.finished.includes(name)) + 1;
  const { score, offersReview, isReplaying } = frame.coach;
  const state = [frame.hasTrouble, frame.situation, isFirstScreen()];
  const coach = [score, offersReview, isReplaying, info.place];
  const key = [view.canRun, next, view.lessonOnRun, info.name, state, coach];
  render(inside(box, ".acts"), [key, frame.isQuestion], () => {
    if (frame.isQuestion) return [button(say("goOn"), () => step(1), "main")];
    return view.canRun ? offers(next) : [];
  });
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
  const restart = () => navigate(() => goTo({ ...currentLink(), t: 0, actions: [], lesson: true }));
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
  if (view.comparison) return;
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
    /** @type {HTMLElement[]} */
    const buttons = actions.map(({ label, line, isEnabled }) => {
      const action = button(label, () => perform(line), line.startsWith("kill ") ? "danger" : "");
      return Object.assign(action, { title: line, disabled: !isEnabled });
    });
    const eye = button(say("look"), () => observe(isObserver ? -1 : view.node));
    eye.ariaPressed = String(isObserver);
    if (view.info.cluster || view.info.sentinels) buttons.push(eye);
    return [el("div", { className: "acts" }, el("h2", {}, name), ...buttons)];
  });
}
