#!/usr/bin/env python3
"""Causes outages on real servers, and compares what `slotscope ingest` reports with real SETs.

The seed chooses the outage. A state fails in these ways:

  OMITTED  the report lacks the outage, or says wrongly whether a failover ended it
  BOUNDS   the time in which the servers refused writes is outside the reported bounds
  ERROR    the judge itself could not finish the state

Exits with 1 if any state fails.
"""

import json
import random
import subprocess
import sys
import time

from deployments import Deployment, Setup
from harness import Outcome, arena, judge_all, option_parser
from processes import Process
from waiting import sleep

# The kind of deployment, the fault, the number of masters that it hits, and what ends the outage.
OUTAGES = [
    ("cluster", "kill", 1, "failover"),
    ("cluster", "freeze", 1, "failover"),
    ("cluster", "shut down", 1, "failover"),
    ("sentinel", "kill", 1, "failover"),
    ("sentinel", "freeze", 1, "failover"),
    ("cluster", "kill", 2, "return"),
    ("cluster", "freeze", 2, "return"),
    ("cluster", "shut down", 2, "return"),
    ("sentinel", "kill", 1, "return"),
    ("sentinel", "freeze", 1, "return"),
]
ABSENCE_SECONDS = 9
LONGEST_OUTAGE_SECONDS = 60


def strike(process: Process, fault: str) -> None:
    if fault == "freeze":
        process.freeze(set())
    elif fault == "kill":
        process.kill()
    else:
        process.child.terminate()
        process.child.wait()


def refused_seconds(deployment: Deployment, fault: str, victims: list, end: str) -> tuple:
    """Returns the least and the most time without writes that the probes allow."""
    before = time.monotonic()
    for victim in victims:
        strike(victim, fault)
    after = time.monotonic()
    if end == "return":
        sleep(ABSENCE_SECONDS)
    last_refusal = time.monotonic()
    for victim in victims if end == "return" else []:
        victim.resume()
        victim.start()
    while time.monotonic() < before + LONGEST_OUTAGE_SECONDS:
        asked = time.monotonic()
        if deployment.serves():
            return last_refusal - after, time.monotonic() - before
        last_refusal = asked
        sleep(0.02)
    raise TimeoutError("writes have not returned")


def compare(periods: list, end: str, least: float, most: float, outcome: Outcome) -> None:
    outages = [period for period in periods if period["kind"] != "two-masters"]
    if not outages or max(outages, key=lambda it: it["at_least_ms"])["ended_by"] != end:
        outcome.failures.append(("OMITTED", json.dumps(periods)))
        return
    lower = sum(period["at_least_ms"] for period in outages) / 1000
    upper = outages[0]["at_most_ms"] and outages[0]["at_most_ms"] / 1000
    outcome.events.append(f"real {least:.2f} to {most:.2f} s, reported {lower:.2f} to {upper} s")
    if lower > most or upper and upper < least:
        outcome.failures.append(("BOUNDS", json.dumps(outages)))


def judge_state(options, seed: int) -> Outcome:
    kind, fault, count, end = OUTAGES[seed // len(options.server) % len(OUTAGES)]
    setup = Setup(kind, 1, "aof", "open", "open", "mymaster", 0, False)
    with arena(options, seed, setup, random.Random(seed)) as (deployment, outcome):
        outcome.description = f"{kind}: {fault} {count}, until a {end}"
        deployment.build()
        deployment.fill()
        if kind == "sentinel" and end == "return":
            for replica in deployment.shards[0][1:]:
                replica.configure("replica-priority", "0")
            # The sentinels ask for that every 10 s.
            sleep(11)
        victims = [shard[0] for shard in deployment.shards[:count]]
        least, most = refused_seconds(deployment, fault, victims, end)
        sleep(3)
        logs = [process.log for process in deployment.processes]
        timeout = ["--node-timeout", "2000"] if kind == "cluster" else []
        report = subprocess.check_output([options.slotscope, "ingest", *logs, *timeout, "--json"])
        compare(json.loads(report)["periods"], end, least, most, outcome)
    return outcome


if __name__ == "__main__":
    arguments = option_parser(__doc__).parse_args()
    outcomes = judge_all(arguments, judge_state)
    failed = sum(bool(outcome.failures) for outcome in outcomes)
    print(f"{len(outcomes)} outages, {failed} failed")
    sys.exit(bool(failed))
