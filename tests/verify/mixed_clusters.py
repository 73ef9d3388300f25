#!/usr/bin/env python3
"""Checks that Slotscope warns about two releases in one cluster exactly if real servers fail.

    tests/verify/mixed_clusters.py SLOTSCOPE FOLDER

FOLDER has a subfolder for each release in PAIRS, such as redis-7.2.5/bin/redis-server or
valkey-9.1.0/bin/valkey-server. A release that is on PATH needs none. The servers run on loopback,
on the wall clock, and every pair gets the same health check. It takes under a minute.
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "analysis/advice/real"))

from processes import Process, Program, free_ports
from waiting import interrupted, sleep, within

PAIRS = [
    # Redis 6.2 drops packets with extensions.
    ("redis-6.2.6", "redis-7.2.5"),
    ("redis-6.2.6", "redis-7.4.0"),
    ("redis-6.2.6", "redis-7.0.15"),
    ("redis-6.2.6", "redis-7.2.7"),
    ("redis-6.2.6", "redis-7.4.7"),
    # A node saves different shard ids for a replica and its older master.
    ("redis-7.0.15", "redis-7.2.5"),
    ("redis-7.0.15", "redis-7.4.0"),
    ("redis-7.0.15", "redis-7.2.7"),
    ("redis-7.0.15", "redis-7.4.7"),
    ("redis-7.0.15", "valkey-9.1.0"),
    # Valkey treats the internal secret of Redis 8 as an address.
    ("valkey-9.1.0", "redis-8.8.0"),
    ("valkey-9.0.3", "redis-8.8.0"),
    ("redis-7.4.7", "valkey-9.1.0"),
    ("redis-7.4.7", "redis-8.8.0"),
]
CLUSTERS_AT_ONCE = 4
NODE_TIMEOUT_SECONDS = 3
PATIENCE_SECONDS = 15
SETTINGS = ["cluster-enabled yes", f"cluster-node-timeout {NODE_TIMEOUT_SECONDS * 1000}", 'save ""']
# The slots of each master, and a key in them.
SHARDS = [(range(5461), "b"), (range(5461, 10923), "c"), (range(10923, 16384), "a")]


class Unhealthy(Exception):
    """The first symptom of a real cluster."""


def find_program(folder, release):
    name = release.split("-")[0] + "-server"
    for path in (shutil.which(name, path=folder / release / "bin"), shutil.which(name)):
        if path and (program := Program(path)).version == release:
            return program
    sys.exit(f"{release} is neither in {folder / release / 'bin'} nor on PATH")


def flags(node):
    """Returns the flags of every member that the node knows."""
    # The reply is not split into lines, because a bad address may contain a line break.
    return re.findall(rb"@\S+ (?:myself,)?(\S+)", node.call("CLUSTER", "NODES"))


def expect_roles(nodes, replicas, symptom):
    """Waits until every node sees all members in their roles, with no other flag."""
    roles = [b"master"] * (len(nodes) - replicas) + [b"slave"] * replicas

    def is_healthy(node):
        is_up = node.fields("CLUSTER", "INFO")["cluster_state"] == "ok"
        return is_up and sorted(flags(node)) == roles

    if not within(PATIENCE_SECONDS, lambda: all(map(is_healthy, nodes))):
        raise Unhealthy(symptom)


def check_redirects(nodes, masters):
    for node in nodes:
        for master, (_, key) in zip(masters, SHARDS):
            try:
                [reply] = node.pipeline([("GET", key)])
            except ConnectionError:
                raise Unhealthy(f"{node.program.version} gives no valid reply") from None
            if node is not master and not str(reply).endswith(f" {master.address}"):
                raise Unhealthy(f"{node.program.version} answers {str(reply)!r}")


def restart(node):
    node.kill()
    # A replica may have received a dump that it cannot read, which is not a failure of the bus.
    node.delete_data_files()
    try:
        node.start()
    except (ChildProcessError, UnicodeDecodeError):  # the log may quote arbitrary bytes
        raise Unhealthy(f"{node.program.version} does not start again") from None


def check_health(masters, replicas):
    nodes = masters + replicas
    for epoch, (master, (slots, _)) in enumerate(zip(masters, SHARDS), start=1):
        master.call("CLUSTER", "SET-CONFIG-EPOCH", epoch)
        master.call("CLUSTER", "ADDSLOTS", *slots)
    for node in nodes[1:]:
        node.call("CLUSTER", "MEET", "127.0.0.1", nodes[0].port)
    expect_roles(nodes, 0, "the cluster does not form")
    for master, replica in zip(masters, replicas):
        replica.call("CLUSTER", "REPLICATE", master.call("CLUSTER", "MYID"))
    # Long enough for all nodes to ping each other, and to flag a node that does not answer.
    sleep(2 * NODE_TIMEOUT_SECONDS)
    expect_roles(nodes, len(replicas), "a node is flagged")
    check_redirects(nodes, masters)
    for node in nodes:
        restart(node)
    expect_roles(nodes, len(replicas), "a node is flagged after the restarts")


def real_symptom(old, new):
    """Returns how a half-upgraded cluster fails, or None if it is healthy."""
    with tempfile.TemporaryDirectory() as folder, free_ports() as ports, ExitStack() as cleanup:
        nodes = []
        # Three masters, then their replicas. Every shard has both releases.
        for program, port in zip([old, old, new, new, new, old], ports):
            node = Process(program, Path(folder) / str(port), port, SETTINGS)
            cleanup.callback(node.kill)
            node.start()
            nodes.append(node)
        try:
            check_health(nodes[:3], nodes[3:])
        except Unhealthy as symptom:
            return str(symptom)
    return None


def warns(slotscope, old, new):
    scenario = (
        f'title = "Two releases"\nend = "5s"\n[cluster]\nversion = "{old}"\n'
        f'[[step]]\nat = "1s"\ndo.restart = {{ node = "n3", version = "{new}" }}\n'
    )
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        file.write(scenario)
        file.flush()
        # The exit status is not checked, because a run that fails still has a report.
        words = [slotscope, "run", file.name, "--format", "json"]
        report = subprocess.run(words, stdout=subprocess.PIPE, check=False).stdout
    if not report:
        sys.exit(f"Slotscope gave no report for {old} with {new}")
    return bool(json.loads(report).get("known_failures"))


def main():
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    slotscope, folder = sys.argv[1], Path(sys.argv[2])
    programs = [[find_program(folder, release) for release in pair] for pair in PAIRS]
    warnings = [warns(slotscope, *pair) for pair in PAIRS]
    differences = 0
    with ThreadPoolExecutor(CLUSTERS_AT_ONCE) as pool:
        try:
            symptoms = pool.map(lambda pair: real_symptom(*pair), programs)
            for (old, new), has_warning, symptom in zip(PAIRS, warnings, symptoms):
                agrees = has_warning == bool(symptom)
                differences += not agrees
                print(
                    f"{'ok' if agrees else 'DIFFERS':8}{old} with {new}: "
                    f"{'warning' if has_warning else 'no warning'}; real: {symptom or 'healthy'}",
                    flush=True,
                )
        finally:
            interrupted.set()
    sys.exit(1 if differences else 0)


if __name__ == "__main__":
    main()
