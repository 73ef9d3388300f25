"use strict";
// Rehearsed advice. The engine has its words, and ticks off the steps as the reader takes them.

/** The console's command that asks for advice. */
const ADVISE = "advise";

/** Pauses, and rehearses remedies from the present moment. */
async function advise() {
  if (!view.live && !(await startEngine())) return;
  closeComparison();
  if (view.goal) reachGoal();
  play(false);
  note(say("rehearsing"));
  // The page cannot draw while the engine works, so the note is drawn first.
  await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
  const { error } = ask({ do: "line", t: Math.floor(view.t), line: ADVISE });
  note(error ?? "", Boolean(error));
  loadFrame();
}

function dismissAdvice() {
  ask({ do: "dismiss" });
  loadFrame();
}

/** @param {AdviceEntry} entry */
function adviceEntry({ part, text, ink, line }) {
  if (line) return el("div", { className: part }, button(text, () => perform(line), "main"));
  return el("div", { className: `${part} inked ${ink}`, "--c": colour(ink) }, ...marked(text));
}

function drawAdvice() {
  const box = $("advice");
  const { advice } = view.frame;
  box.hidden = !advice;
  if (!advice) return;
  const hasChanged = render(box, advice, () => [
    ...advice.map(adviceEntry),
    el("div", { className: "acts" }, button(say("shut"), dismissAdvice)),
  ]);
  // On a phone, a long plan scrolls.
  const next = box.querySelector(".done + .next");
  if (hasChanged && next) reveal($("talk"), next);
}
