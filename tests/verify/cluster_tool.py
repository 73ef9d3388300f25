#!/usr/bin/env python3
"""Compares the model of `redis-cli --cluster` with the real redis-cli and valkey-cli.

    tests/verify/cluster_tool.py SLOTSCOPE SERVER...

Each case runs on real servers on loopback, with the tool beside SERVER, and in the model of that
version with several seeds. Every seed must give the real exit code, unless the case is a race. At
least one must also give the real layout: each node's view of the cluster and its number of keys.
A server takes about 90 seconds. CASES=REGEX in the environment selects cases by name.
"""

import itertools
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[1] / "analysis/advice/real"))
from processes import Process, Program, free_ports
from waiting import interrupted, require, sleep

SEEDS = 3
# Enough to see every master that `fix` can choose at random.
SEEDS_IF_RANDOM = 30
# The exit code depends on whether the cluster bus or the tool reaches the old owner first.
RACES = ["fix two owners"]
PARALLEL_CASES = 6
CONFIG = {"cluster-node-timeout": 4000, "repl-diskless-sync-delay": 0}
# Longer than half the node timeout, within which all nodes ping each other.
QUIET_SECONDS = 3
NOT_MODELLED = ["import"]
QUERIES = ["CLUSTER NODES", "INFO keyspace"]

Outcome = namedtuple("Outcome", "code layout output")

# A node has a range of slots, follows a master, is outside the cluster (None), or is "standalone".
BASE = {"n1": "0 8189", "n2": "8190 12284", "n3": "12285 16380", "n4": "16381 16383"}
REPLICA = {**BASE, "n5": "n4"}
EMPTY = {**BASE, "n5": ""}
SPARE = {**BASE, "n5": None}
ONE_SLOT = {**BASE, "n3": "12285 16382", "n4": "16383 16383"}
ONE_MASTER = {"n1": "0 16383", "n2": "", "n3": "n2"}


def fresh(count):
    return {f"n{i + 1}": None for i in range(count)}


def create(count, options="--cluster-yes"):
    return f"create {' '.join('{' + name + '}' for name in fresh(count))} {options}"


def reshard(count, source="{n4.id}", target="{n1.id}", options="--cluster-yes"):
    route = f"--cluster-from {source} --cluster-to {target}"
    return f"reshard {{n1}} {route} --cluster-slots {count} {options}"


def rebalance(*weights):
    """The weights divide 16384, or the random order of node ids would decide the rounding."""
    pairs = [f"{{n{i + 1}.id}}={weight}" for i, weight in enumerate(weights)]
    return f"rebalance {{n1}} --cluster-weight {' '.join(pairs)}"


# The keys of the cluster, by slot.
KEYS = {0: "k596", 8190: "k3429", 16381: "k53190", 16383: "k10322"}
KEY = KEYS[16383]
IMPORTING = "n1 CLUSTER SETSLOT 16383 IMPORTING {n4.id}"
MIGRATING = "n4 CLUSTER SETSLOT 16383 MIGRATING {n1.id}"
MIGRATE = f"n4 MIGRATE 127.0.0.1 {{n1.port}} {KEY} 0 5000"
OPEN = [IMPORTING, MIGRATING]
COPIED = [IMPORTING, f"{MIGRATE} COPY", "n1 CLUSTER SETSLOT 16383 STABLE"]
DUPLICATE = [*COPIED, f"n4 SET {KEY} new"]
UNCOVERED = [f"{name} CLUSTER DELSLOTS 16383" for name in reversed(BASE)]
FULL = "n1 CONFIG SET maxmemory 1"
STAY = "n4 CONFIG SET cluster-allow-replica-migration no"
ATOMIC = "--cluster-yes --cluster-use-atomic-slot-migration"
EMPTY_N4 = rebalance(2, 1, 1, 0)
ONE_MORE = rebalance(8191, 4095, 4096, 2)
FILL_N5 = rebalance(8190, 4095, 4096, 1, 2)
FORCED_FIX = "fix {n1} --cluster-fix-with-unreachable"
ADD = "add-node {n5} {n1}"
DELETE = "del-node {n1} {n5.id}"

# The nodes, the steps that prepare the case, and the words after --cluster. `< yes` is the input.
# A step is a node and a command, or `kill`.
# Only Valkey runs the cases whose names begin with "valkey".
CASES = {
    "create": (fresh(3), create(3)),
    "create with replicas": (fresh(6), create(6, "--cluster-replicas 1 --cluster-yes")),
    "create, declined": (fresh(3), create(3, "< no")),
    "create one master": (fresh(1), create(1)),
    "create two masters": (fresh(2), create(2)),
    "create two masters, declined": (fresh(2), create(2, "< no")),
    "create from members": (BASE, create(3)),
    "check": (REPLICA, "check {n5} --cluster-search-multiple-owners"),
    "check an open slot": (BASE, *OPEN, "check {n1}"),
    "check an uncovered slot": (BASE, *UNCOVERED, "check {n1}"),
    "check two owners": (BASE, *DUPLICATE, "check {n1} --cluster-search-multiple-owners"),
    "check with a dead master": (BASE, "n4 kill", "check {n1}"),
    "info with an open slot": (REPLICA, *OPEN, "info {n1}"),
    "info from a dead node": (REPLICA, "n5 kill", "info {n5}"),
    "fix a half-moved slot": (BASE, *OPEN, MIGRATE, "fix {n1}"),
    "fix an importing slot": (BASE, IMPORTING, MIGRATE, "fix {n1}"),
    "fix a migrating slot": (BASE, MIGRATING, "fix {n1}"),
    "fix an uncovered slot": (BASE, *UNCOVERED, "fix {n1} < yes"),
    "fix an uncovered slot, declined": (BASE, *UNCOVERED, "fix {n1} < no"),
    "fix two owners": (BASE, *DUPLICATE, "fix {n1} --cluster-search-multiple-owners"),
    "fix with a dead master": (BASE, "n4 kill", "fix {n1} < yes"),
    "fix a dead master's slot": (ONE_SLOT, *COPIED, "n4 kill", f"{FORCED_FIX}-masters < yes"),
    "fix into a full master": (BASE, *OPEN, FULL, "fix {n1}"),
    "fix the last slot": (ONE_SLOT, *OPEN, "fix {n1}"),
    "fix the last slot, with a replica": ({**ONE_SLOT, "n5": "n4"}, *OPEN, "fix {n1}"),
    "reshard": (REPLICA, reshard(2, options="--cluster-pipeline 1 --cluster-timeout 9000 < yes")),
    "reshard from all": (BASE, reshard(7, "all", "{n4.id}")),
    "reshard, declined": (BASE, reshard(2, options="< no")),
    "reshard to a replica": (REPLICA, reshard(2, target="{n5.id}")),
    "reshard with an open slot": (BASE, *OPEN, reshard(1)),
    "reshard into a full master": (BASE, FULL, reshard(2)),
    "reshard a duplicate key": (BASE, *DUPLICATE, reshard(3)),
    "reshard and replace": (BASE, *DUPLICATE, reshard(3, options="--cluster-replace < yes")),
    "reshard the last slot": (BASE, reshard(3)),
    "reshard the last slot, with a replica": (REPLICA, reshard(3)),
    "reshard the last slot of a master that stays": (REPLICA, STAY, reshard(3)),
    "reshard more slots than there are": (BASE, reshard(5)),
    "rebalance": (BASE, ONE_MORE),
    "rebalance, simulated": (BASE, f"{EMPTY_N4} --cluster-simulate"),
    "rebalance below the threshold": (BASE, f"{ONE_MORE} --cluster-threshold 60"),
    "rebalance without empty masters": (EMPTY, rebalance(8190, 4095, 4096, 3, 2)),
    "rebalance with empty masters": (EMPTY, f"{FILL_N5} --cluster-use-empty-masters"),
    "rebalance with an open slot": (BASE, *OPEN, EMPTY_N4),
    "rebalance into a full master": (BASE, FULL, EMPTY_N4),
    "rebalance the last slot": (BASE, EMPTY_N4),
    "rebalance the last slot, with a replica": (REPLICA, EMPTY_N4),
    "rebalance the only slot": (ONE_SLOT, rebalance(8191, 4095, 4098, 0)),
    "add-node": (SPARE, ADD),
    "add-node as a replica": (SPARE, f"{ADD} --cluster-slave --cluster-master-id {{n2.id}}"),
    "add-node to an unknown master": (SPARE, f"{ADD} --cluster-slave --cluster-master-id none"),
    "add-node of a member": (EMPTY, ADD),
    "add-node with an open slot": (SPARE, *OPEN, ADD),
    "del-node of a replica": (REPLICA, DELETE),
    "del-node of an empty master": (EMPTY, DELETE),
    "del-node of a master with a replica": (ONE_MASTER, "del-node {n1} {n2.id}"),
    "del-node of a master with slots": (BASE, "del-node {n1} {n4.id}"),
    "del-node of a stranger": (SPARE, DELETE),
    "del-node of a dead replica": (REPLICA, "n5 kill", DELETE),
    "del-node of a dead empty master": (EMPTY, "n5 kill", DELETE),
    "del-node of a dead master with slots": (BASE, "n4 kill", "del-node {n1} {n4.id}"),
    "del-node beside a dead replica": ({**EMPTY, "n6": "n4"}, "n6 kill", DELETE),
    "call": (REPLICA, "call {n1} FLUSHALL --cluster-only-masters"),
    "call on replicas": (REPLICA, "call {n1} FLUSHALL --cluster-only-replicas"),
    "set-timeout": (REPLICA, "set-timeout {n1} 5000"),
    "set-timeout, too short": (BASE, "set-timeout {n1} 50"),
    "import": ({**SPARE, "n5": "standalone"}, "n5 SET a 1", "import {n1} --cluster-from {n5}"),
    "backup": (REPLICA, "backup {n1} ."),
    "backup with an open slot": (BASE, *OPEN, "backup {n1} ."),
    "valkey add-node": (SPARE, f"{ADD} --cluster-replica --cluster-primary-id {{n2.id}}"),
    "valkey call": (REPLICA, "call {n1} FLUSHALL --cluster-only-primaries"),
    "valkey fix": (BASE, f"{FORCED_FIX}-primaries"),
    "valkey rebalance": (EMPTY, f"{FILL_N5} --cluster-use-empty-primaries"),
    "valkey atomic reshard of the last slot": (REPLICA, reshard(3, options=ATOMIC)),
    "valkey atomic rebalance of the last slot": (REPLICA, f"{EMPTY_N4} {ATOMIC}"),
    "valkey reshard of two databases": (BASE, f"n4 COPY {KEY} {KEY} DB 1", reshard(3)),
}


def formation(nodes):
    """Returns the steps that form the cluster and write its keys."""
    members = {name: role for name, role in nodes.items() if role not in (None, "standalone")}
    ranges = {name: role for name, role in members.items() if role[:1].isdigit()}
    steps = [f"{name} CLUSTER SET-CONFIG-EPOCH {name[1:]}" for name in members]
    steps += [f"{name} CLUSTER ADDSLOTSRANGE {slots}" for name, slots in ranges.items()]
    pairs = itertools.combinations(members, 2)
    steps += [f"{a} CLUSTER MEET 127.0.0.1 {{{b}.port}}" for a, b in pairs] + ["all wait"]
    steps += [f"{a} CLUSTER REPLICATE {{{b}.id}}" for a, b in members.items() if b in nodes]
    for name, slots in ranges.items():
        first, last = map(int, slots.split())
        steps += [f"{name} SET {key} 1" for slot, key in KEYS.items() if first <= slot <= last]
    return [*steps, "all wait"]


def layout(replies, line):
    """Turns each node's CLUSTER NODES and INFO keyspace into lines without ids and addresses.

    `create` assigns replicas at random, so after such a `line` they are named after their masters.
    """
    tables = {name: [*map(str.split, pair[0].splitlines())] for name, pair in replies.items()}
    own = {name: next(row for row in rows if "myself" in row[2]) for name, rows in tables.items()}
    names = {row[0]: name for name, row in own.items()}
    if line.startswith("create"):
        names |= {row[0]: f"{names[row[3]]}'s replica" for row in own.values() if row[3] != "-"}
    lines = []
    for name, rows in tables.items():
        viewer = names[own[name][0]]
        for row in rows:
            text = " ".join([row[0], row[2].replace("myself,", ""), row[3], *sorted(row[8:])])
            text = re.sub("[0-9a-f]{40}", lambda found: names.get(found[0], "dead"), text)
            lines.append((viewer, text))
        lines.append((viewer, " ".join(["keys", *re.findall(r"db\d+:keys=\d+", replies[name][1])])))
    return sorted(lines)


class Real:
    def __init__(self, program, nodes, config, stack):
        self.program = program
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.servers = {}
        self.members = {}
        self.values = {}
        for (name, role), port in zip(nodes.items(), stack.enter_context(free_ports())):
            settings = [f"{directive} {value}" for directive, value in config.items()]
            settings.append(f"cluster-enabled {'no' if role == 'standalone' else 'yes'}")
            server = self.servers[name] = Process(program, self.folder / name, port, settings)
            stack.callback(server.kill)
            server.start()
            self.values |= {name: server.address, f"{name}.port": str(port)}
            if role != "standalone":
                self.values[f"{name}.id"] = server.call("CLUSTER", "MYID").decode()
                self.members[name] = server

    def words(self, text):
        return re.sub(r"\{(.*?)\}", lambda found: self.values[found[1]], text).split()

    def layout(self, line=""):
        def ask(server):
            return [server.call(*query.split()).decode() for query in QUERIES]

        return layout({name: ask(server) for name, server in self.members.items()}, line)

    def is_formed(self):
        """Returns whether all members have the same view and all replicas are in sync."""
        joined = {n: s for n, s in self.members.items() if s.call("CLUSTER", "SLOTS")}
        lines = [line for line in self.layout() if line[0] in joined and "keys" not in line[1]]
        return len(lines) == len({text for _, text in lines}) ** 2 and all(
            server.fields("CLUSTER", "INFO")["cluster_state"] == "ok"
            and server.info().get("master_link_status") != "down"
            and not re.search("state=(?!online)", str(server.info()))
            for server in joined.values()
        )

    def has_failed(self):
        return all(",fail " in text for _, text in self.layout() if text.startswith("dead"))

    def step(self, name, command):
        if command == "wait":
            require("the cluster has formed", self.is_formed)
        elif command == "kill":
            self.members.pop(name).kill()
            require(f"{name} is marked as failed", self.has_failed)
        else:
            self.servers[name].call(*self.words(command))

    def run(self, steps, line, answer):
        for step in steps:
            self.step(*step.split(" ", 1))
        tool = subprocess.run(
            [self.program.cli, "--cluster", *self.words(line)],
            input=f"{answer}\n",
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            cwd=self.folder,
            timeout=60,
            check=False,
        )
        last, since = None, time.monotonic()
        while time.monotonic() < since + QUIET_SECONDS:
            if (now := self.layout(line)) != last:
                last, since = now, time.monotonic()
            sleep(0.5)
        return Outcome(tool.returncode, last, re.sub(r"\x1b\[.*?m", "", tool.stdout))


def simulate(slotscope, version, nodes, config, steps, line, answer, seed):
    """A line that the model rejects counts as exit code 1 without any effect."""
    text = 'title = "case"\n[network]\npreset = "loopback"\n[cluster]\nform = "none"\n'
    text += f'version = "{version}"\nmasters = {len(nodes)}\nreplicas-per-master = 0\n'
    text += "".join(f"config.{directive} = {value}\n" for directive, value in config.items())
    now = 2000
    for name, command in (step.split(" ", 1) for step in steps):
        action = f'command = {{ node = "{name}", run = "{command}" }}'
        if command != "wait":
            action = f'kill = "{name}"' if command == "kill" else action
            text += f'[[step]]\nat = "{now}ms"\ndo.{action}\n'
        now += 10_000 if command in ("wait", "kill") else 5
    if line:
        text += f'[[step]]\nat = "{now}ms"\ndo.redis-cli.run = "--cluster {line}"\n'
        text += f'do.redis-cli.answers = ["{answer}"]\n'
    alive = [name for name in nodes if f"{name} kill" not in steps and nodes[name] != "standalone"]
    for name, command in itertools.product(alive, QUERIES):
        text += f'[[step]]\nat = "{now + 20_000}ms"\n'
        text += f'do.command = {{ node = "{name}", run = "{command}" }}\n'
    with tempfile.TemporaryDirectory() as folder:
        scenario, trace = Path(folder, "case.toml"), Path(folder, "trace")
        scenario.write_text(f'end = "{now + 21_000}ms"\n{text}')
        words = [slotscope, "run", scenario, "--quiet", "--seed", str(seed), "--trace", trace]
        errors = subprocess.run(words, capture_output=True, text=True, check=False).stderr
        if "| do.redis-cli.run" in errors:
            unchanged = simulate(slotscope, version, nodes, config, steps, "", "", seed)
            return Outcome(1, unchanged.layout, errors.split("\n  |")[0])
        if not trace.exists():
            raise ValueError(errors)
        facts = [json.loads(row) for row in trace.read_text().splitlines()]
    code = next((fact["code"] for fact in facts if fact["fact"] == "ToolEnded"), None)
    output = "\n".join(fact["text"] for fact in facts if fact["fact"] == "Printed")
    replies = [fact["reply"] for fact in facts if fact["fact"] == "Command"][-2 * len(alive) :]
    return Outcome(code, layout(dict(zip(alive, zip(replies[::2], replies[1::2]))), line), output)


def status(outcome):
    """valkey-cli 9.1 exits with 0 after a failed move, so only its output shows the failure."""
    return outcome.code, outcome.code == 0 and "clusterManagerMoveSlot" in outcome.output


def describe(side, outcome, other):
    report = [f"  {side}: exit code {outcome.code}"]
    extra = [line for line in outcome.layout if line not in other.layout]
    for text in sorted({text for _, text in extra}):
        report.append(f"    {', '.join(viewer for viewer, it in extra if it == text)}: {text}")
    return report + [f"    | {row}" for row in outcome.output.strip().splitlines()[-3:]]


def compare(slotscope, program, name):
    """Returns whether the case passes, and the lines of its report."""
    nodes, *steps, line = CASES[name]
    line, _, answer = line.partition(" < ")
    config = CONFIG | ({"cluster-databases": 2} if "databases" in name else {})
    steps = formation(nodes) + steps
    with ExitStack() as stack:
        real = Real(program, nodes, config, stack).run(steps, line, answer)
    is_random = name in RACES or "a random node" in real.output
    case = (slotscope, program.version, nodes, config, steps, line, answer)
    models = [simulate(*case, seed + 1) for seed in range(SEEDS_IF_RANDOM if is_random else SEEDS)]
    wrong = [model for model in models if status(model) != status(real)]
    has_match = any(model.layout == real.layout for model in models if model not in wrong)
    if has_match and (is_random or not wrong):
        return True, [f"same: {name} (exit code {real.code})"]
    model = (wrong or models)[0]
    if name in NOT_MODELLED:
        return True, [f"not modelled: {name}"]
    sides = describe("real", real, model) + describe("model", model, real)
    return False, [f"DIFFERS: {name}", *sides]


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    failures = 0
    for program in map(Program, sys.argv[2:]):
        is_valkey = program.version.startswith("valkey")
        if is_valkey:
            program.cli = program.path.with_name("valkey-cli")
        names = [name for name in CASES if is_valkey or not name.startswith("valkey")]
        names = [name for name in names if re.search(os.environ.get("CASES", ""), name)]
        print(f"{program.version}: {len(names)} cases")
        with ThreadPoolExecutor(PARALLEL_CASES) as pool:
            try:
                for future in [pool.submit(compare, sys.argv[1], program, name) for name in names]:
                    has_passed, report = future.result()
                    failures += not has_passed
                    print("\n".join(report), flush=True)
            except BaseException:
                interrupted.set()
                pool.shutdown(cancel_futures=True)
                raise
    sys.exit(f"Cases that differ: {failures}" if failures else 0)


if __name__ == "__main__":
    main()
