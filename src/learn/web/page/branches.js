"use strict";
// The card that lists the branches of a run.

/** @param {BranchInfo} branch @param {number} index */
function branchRow({ name }, index) {
  const choice = button(name || say("original"), () => switchBranch(index), "plain");
  choice.ariaPressed = String(index === view.info.current);
  return el("li", {}, choice);
}

function drawBranches() {
  const box = $("branches");
  const { branches, current, actions, teaches } = view.info;
  box.hidden = teaches || (branches.length < 2 && !actions.length);
  if (box.hidden) return;
  render(box, [branches, current, actions.length > 0], () => [
    el("h2", {}, say("branches")),
    el("ol", {}, ...branches.map(branchRow)),
    el("div", { className: "acts" }, ...(actions.length ? [button(say("undo"), undo)] : [])),
  ]);
}
