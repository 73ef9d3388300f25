"use strict";
// The card that lists the branches of a run.

/** @param {BranchInfo} branch @param {number} index */
function branchRow({ name }, index) {
  const { current, compared } = view.info;
  const choice = button(name || say("original"), () => switchBranch(index), "plain");
  choice.ariaPressed = String(compared?.branches?.includes(index) ?? index === current);
  const row = el("li", {}, choice);
  if (index !== current && !view.info.teaches) row.append(button(say("compare"), () => compare(index), "plain compare"));
  return row;
}

function drawBranches() {
  const box = $("branches");
  const { branches, current, compared, actions } = view.info;
  box.hidden = !isFree() || (branches.length < 2 && !actions.length);
  if (box.hidden) return;
  render(box, [branches, current, compared, actions.length > 0, view.info.teaches], () => [
    el("h2", {}, say("branches")),
    el("ol", {}, ...branches.map(branchRow)),
    el("div", { className: "acts" }, ...(actions.length ? [button(say("undo"), undo)] : [])),
  ]);
}
