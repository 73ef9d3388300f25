"""What the judges share: their options, a place for each deployment, and the threads."""

import argparse
import shutil
import signal
import sys
import tempfile
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from deployments import Cluster, Sentinels
from processes import Program, free_ports
from waiting import Interrupted, interrupted, sleep


@dataclass
class Outcome:
    seed: int
    version: str
    description: str = ""
    events: list = field(default_factory=list)
    # Pairs of a kind, such as LOST, and the evidence.
    failures: list = field(default_factory=list)
    healthy: bool = False
    fallback: bool = False
    lost_by_itself: int = 0
    was_stopped: bool = False
    # What the survey said of the processes that were killed.
    claim: str = ""
    # What the survey said that the restarted master loses.
    restart_claim: str = ""
    unequal_sentinels: bool = False
    # The real outage divided by the longest predicted one, or 0 if no failover was timed.
    outage_ratio: float = 0

    def describe(self):
        events = " ".join(" -> ".join(self.events).split())
        line = f"{self.seed:4} {self.version:13} {self.description} => {events}"
        return line + "".join(f"\n     {kind}: {evidence}" for kind, evidence in self.failures)


def seeds(text):
    first, _, last = text.partition("..")
    return range(int(first), int(last or first) + 1)


def option_parser(description):
    parser = argparse.ArgumentParser(
        description=description, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--slotscope", required=True, type=lambda path: Path(path).absolute(), metavar="BIN")
    add("--server", required=True, type=Program, action="append", metavar="PATH")
    add("--seeds", required=True, type=seeds, metavar="FIRST..LAST")
    add("--jobs", type=int, default=4, metavar="N")
    add("--keep", type=Path, metavar="DIR", help="store answers, scripts and logs in DIR/SEED")
    return parser


@contextmanager
def arena(options, seed, setup, rng):
    """Gives a deployment that is not built yet, and its outcome. An exception becomes an ERROR."""
    sleep(0)
    program = options.server[seed % len(options.server)]
    outcome = Outcome(seed, program.version)
    with free_ports() as ports, tempfile.TemporaryDirectory(prefix="judge-") as name:
        folder = Path(name).resolve()
        kind = Cluster if setup.kind == "cluster" else Sentinels
        deployment = kind(program, folder, ports, setup, rng)
        try:
            yield deployment, outcome
        except Interrupted:
            raise
        except Exception:  # noqa: BLE001 (the other states go on)
            outcome.failures.append(("ERROR", traceback.format_exc(limit=-4)))
        finally:
            deployment.close()
        if options.keep:
            (folder / "description.txt").write_text(outcome.describe() + "\n")
            shutil.rmtree(options.keep / str(seed), ignore_errors=True)
            shutil.copytree(folder, options.keep / str(seed))


def judge_all(options, judge):
    """Prints and returns the outcome of each seed."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: interrupted.set())
    outcomes = []
    with ThreadPoolExecutor(options.jobs) as pool:
        try:
            states = [pool.submit(judge, options, seed) for seed in options.seeds]
            for state in as_completed(states):
                outcomes.append(state.result())
                print(outcomes[-1].describe(), flush=True)
        except Interrupted:
            sys.exit(130)
        finally:
            interrupted.set()
    return outcomes
