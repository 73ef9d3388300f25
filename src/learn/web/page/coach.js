"use strict";
// The challenges, and the review of what would have helped. The engine has their words as a menu.

/** The console's commands. */
const CHALLENGES = "challenges";
const REVIEW = "review";
const REVIEW_BACK = "review back";

/** The events of one request for reruns. They take about a millisecond. */
const RERUN_EVENTS = 500;

/**
 * Carries out the engine's answer to a line for the coach.
 * @param {LineResult} answer @param {string} line
 */
function followCoach({ menu, compared, own }, line) {
  if (menu) {
    loadFrame();
    // The reruns need the time that playback would take.
    if (hasReruns()) play(false);
  } else if (compared) {
    const wasReplaying = view.frame.coach.isReplaying;
    view.review = [wasReplaying && view.review ? view.review[0] : Math.floor(view.t), line];
    // The reviewed run of a sweep keeps its own setting.
    const set = [...view.set, ...view.sweep.splice(view.info.place ?? 0, 1)];
    Object.assign(view, { t: 0, set, sweep: [] });
    showRun(compared);
    play(true);
  } else if (own) showRun(own);
}

const hasReruns = () => !view.comparison && view.frame.coach.menu?.progress != null;

/** Works on the reruns for a number of milliseconds. @param {number} ms */
function workOnReruns(ms) {
  const until = performance.now() + ms;
  while (hasReruns() && performance.now() < until) {
    view.frame.coach.menu = ask({ do: "menu", events: RERUN_EVENTS });
  }
  drawMenu();
}

/** @param {Requests["menu"][0]} input */
function useMenu(input) {
  ask({ do: "menu", ...input });
  loadFrame();
}

/** Returns the buttons that open the review and the challenges, or end a replay. */
function coachOffers() {
  const { score, offersReview, isReplaying } = view.frame.coach;
  const all = [];
  if (view.info.place !== null) all.push(button(say("compareBoth"), () => compare()));
  if (isReplaying) all.push(button(say("ownRun"), () => perform(REVIEW_BACK)));
  if (offersReview) all.push(button(say("review"), () => perform(REVIEW)));
  if (score) all.push(button(say("challenges", ...score), () => perform(CHALLENGES)));
  return all;
}

/** Returns a row, with its details if it is the chosen one. @param {Menu} menu @param {number} i */
function menuRow({ rows, chosen, details, pick }, i) {
  const { text, summary, is_ticked } = rows[i];
  const row = button("", () => useMenu({ row: i }), is_ticked ? "row ticked" : "row");
  const words = el("span", {}, text);
  if (summary) words.append(el("small", {}, summary));
  row.append(el("b", {}, is_ticked ? "✓" : String(i + 1)), words);
  row.ariaPressed = String(i === chosen);
  if (i !== chosen) return [row];
  const more = el("div", { className: "details" });
  for (const { text, ink } of details) more.append(el("p", { className: ink }, ...marked(text)));
  if (pick) more.append(button(pick.label, () => perform(pick.line), summary ? "main" : ""));
  return [row, more];
}

function drawMenu() {
  const box = $("menu");
  const { menu } = view.frame.coach;
  const wasHidden = box.hidden;
  box.hidden = !menu;
  if (!menu) return;
  put(inside(box, "h2"), menu.title);
  put(inside(box, ".intro"), menu.intro);
  const bar = /** @type {HTMLProgressElement} */ (inside(box, "progress"));
  bar.hidden = menu.progress == null;
  bar.value = menu.progress ?? 0;
  const { rows, chosen, details, pick } = menu;
  const hasChanged = render(inside(box, ".rows"), [rows, chosen, details, pick], () =>
    rows.flatMap((_, i) => menuRow(menu, i)),
  );
  // On a phone, the card is below the caption.
  if (hasChanged || wasHidden) reveal($("talk"), box.querySelector(".details") ?? box);
}

inside($("menu"), ".title button").onclick = () => useMenu({ close: true });
