#!/usr/bin/env python3
"""Breaks real deployments, follows the advice of `slotscope what-if`, and compares every key.

Half of the first scripts stop after a random line. A state fails in these ways:

  LOST         a key that some node had is neither readable nor in a copy that the plan made
  UNANNOUNCED  a key is gone, and the plan did not name a node that had it
  WORSE        a script has ended writes, or left fewer sentinels watching the master
  UNDESCRIBED  what-if names no cause for the state that a stopped script has left
  HANG         a script is silent for 90 s, runs for 10 minutes, or repeats a failover
  FALSE        real SETs contradict a claim or a forecast
  INTERFACE    an exit code, a prompt or a condition is unknown
  ERROR        the judge itself could not finish the state

Exits with 1 if any state fails. A seed fixes all choices, but not the timing of real servers.
"""

import itertools
import random
import sys
from collections import Counter

import faults
from harness import arena, judge_all, option_parser
from trial import Trial


def parse_options():
    parser = option_parser(__doc__)
    add = parser.add_argument
    kinds = "only states with all of these: %(choices)s"
    add("--kind", choices=faults.KINDS, nargs="+", default=[], metavar="NAME", help=kinds)
    add("--least-healthy", type=float, default=0, metavar="PERCENT")
    return parser.parse_args()


def recipes(seed, wanted):
    """The kind of deployment stays the same, so that redrawing favours neither."""
    kind = random.Random(seed).choice(["cluster", "sentinel"])
    for attempt in itertools.count():
        rng = random.Random(f"{seed}/{attempt}")
        recipe = faults.draw(rng, rng.choice(["cluster", "sentinel"]) if wanted else kind)
        if all(recipe.has(name) for name in wanted):
            yield recipe, rng


def judge_state(options, seed):
    for recipe, rng in recipes(seed, options.kind):
        with arena(options, seed, recipe.setup, rng) as (deployment, outcome):
            deployment.build()
            deployment.fill()
            outcome.description = recipe.apply(deployment)
            if not deployment.ailment():
                continue
            Trial(options.slotscope, deployment, rng, outcome, bool(options.keep)).run()
        return outcome


def summarise(name, outcomes):
    """Prints a line, and returns the percentage of states that ended healthy."""
    counted = [outcome for outcome in outcomes if not outcome.fallback]
    healthy = sum(outcome.healthy for outcome in counted)
    share = 100 * healthy / len(counted) if counted else 100
    kinds = Counter(kind for outcome in outcomes for kind in dict(outcome.failures))
    failures = ", ".join(f"{count} {kind}" for kind, count in sorted(kinds.items()))
    print(
        f"{name:13} {len(outcomes)} states, {healthy} of {len(counted)} healthy ({share:.0f}%), "
        f"{len(outcomes) - len(counted)} took the fallback, "
        f"{sum(outcome.was_stopped for outcome in outcomes)} scripts were stopped, "
        f"{sum(outcome.lost_by_itself > 0 for outcome in outcomes)} lost keys by themselves, "
        f"failures: {failures or 'none'}"
    )
    return share


def main():
    options = parse_options()
    outcomes = judge_all(options, judge_state)
    print()
    for version in sorted({outcome.version for outcome in outcomes}):
        summarise(version, [outcome for outcome in outcomes if outcome.version == version])
    share = summarise("all", outcomes)
    failed = sorted(outcome.seed for outcome in outcomes if outcome.failures)
    if failed:
        print("Failed seeds:", *failed)
    if share < options.least_healthy:
        print(f"Fewer than {options.least_healthy:g}% of the states ended healthy.")
    return 1 if failed or share < options.least_healthy else 0


if __name__ == "__main__":
    sys.exit(main())
