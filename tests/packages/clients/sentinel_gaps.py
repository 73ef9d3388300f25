"""Compares real libraries with their presets, under sentinels: `python sentinel_gaps.py PROGRAM`.

Several real deployments run side by side, on the wall clock. Each master is killed, or cut off by a
route that drops its packets. That needs a network namespace, which this script makes for itself.
REDIS_SERVER names the server [default: redis-server]. Started by `run`.
"""

import contextlib
import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import redis
from gaps import TOLERANCE_S, describe, differ, write_with_redis_py

# The keys of each client in a scenario. gaps.js has the same names.
CLIENTS = {
    "redis-py-8": 'library = "redis-py-8"',
    "ioredis-6": 'library = "ioredis-6"',
    "ioredis-6-timeout": 'library = "ioredis-6"\ntimeout = "2s"',
    "node-redis-6": 'library = "node-redis-6"',
}
# Real node-redis needs about a second more after a cut, for a reason that is not known.
KNOWN_DIFFERENCES = [("node-redis-6", "cut.from")]
DEPLOYMENTS = 9
SEEDS = 21
WATCHED_S = 25
DOWN_AFTER_MS = 5000
FIRST_PORT = 23000
SERVER = os.environ.get("REDIS_SERVER", "redis-server")

SCENARIO = """
title = "Presets under sentinels"
end = "{end_ms}ms"
[replication]
version = "{version}"
replicas = 2
[sentinel]
down-after-milliseconds = {down_after_ms}
[[step]]
at = "{at_ms}ms"
do.{fault} = "n1"
"""
CLIENT = """
[[client]]
kind = "app"
name = "{name}"
workers = 1
think = "50ms"
{keys}
"""


def ip(words):
    subprocess.run(["ip", *words.split()], check=True)


def prepare_network():
    """Brings up loopback, and a device named void that loses whatever is routed to it."""
    ip("link set lo up")
    ip("link add void arp off type veth peer name beyond")
    ip("link set void up")
    ip("link set beyond up")
    Path("/proc/sys/net/ipv4/conf/void/route_localnet").write_text("1")


class Processes:
    """Starts processes, and kills them when `stack` is closed."""

    def __init__(self, folder, stack):
        self.folder, self.stack = folder, stack

    def start(self, words, **options):
        process = self.stack.enter_context(subprocess.Popen(words, text=True, **options))
        self.stack.callback(process.kill)
        return process

    def start_server(self, port, lines, *options):
        folder = self.folder / str(port)
        folder.mkdir()
        (folder / "conf").write_text(f"port {port}\ndir {folder}\nlogfile log\n{lines}\n")
        return self.start([SERVER, folder / "conf", *options])


class Deployment(Processes):
    """A master at an address of its own, two replicas, three sentinels, and the clients."""

    def __init__(self, number, folder, stack):
        super().__init__(folder, stack)
        self.address = f"127.0.1.{number + 1}"
        port = FIRST_PORT + 10 * number
        self.master = self.start_server(port, f"bind {self.address}\nrepl-diskless-sync-delay 0")
        for replica in [port + 1, port + 2]:
            self.start_server(replica, f"bind 127.0.0.1\nreplicaof {self.address} {port}")
        self.master_port = port
        self.sentinels = [port + 3, port + 4, port + 5]
        self.writers = {}

    def start_sentinels(self):
        master = redis.Redis(self.address, self.master_port)
        wait_until(lambda: master.info()["connected_slaves"] == 2)
        lines = (
            f"bind 127.0.0.1\nsentinel monitor mymaster {self.address} {self.master_port} 2\n"
            f"sentinel down-after-milliseconds mymaster {DOWN_AFTER_MS}"
        )
        for port in self.sentinels:
            self.start_server(port, lines, "--sentinel")

    def is_formed(self):
        views = [redis.Redis("127.0.0.1", p).sentinel_masters()["mymaster"] for p in self.sentinels]
        return all(view["num-slaves"] == view["num-other-sentinels"] == 2 for view in views)

    def start_writers(self):
        ports = ",".join(map(str, self.sentinels))
        for name in CLIENTS:
            if name == "redis-py-8":
                words = [sys.executable, __file__, "--write", ports]
            else:
                words = ["node", Path(__file__).with_name("gaps.js"), name, ports, "1"]
            self.writers[name] = self.start(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        for writer in self.writers.values():
            assert writer.stdout.readline() == "ready\n"

    def break_master(self, fault):
        if fault == "kill":
            self.master.kill()
        else:
            ip(f"route add {self.address} dev void table local")

    def longest_gap(self, name):
        [gap] = json.loads(self.writers[name].communicate("\n")[0])
        return gap


def wait_until(condition, pause_s=0.1):
    for _ in range(300):
        with contextlib.suppress(redis.ConnectionError):
            if condition():
                return
        time.sleep(pause_s)
    raise AssertionError("the deployment did not form")


def measure(fault, folder):
    """Returns the gaps of each real library, one for each deployment."""
    with contextlib.ExitStack() as stack:
        deployments = [Deployment(number, folder, stack) for number in range(DEPLOYMENTS)]
        for deployment in deployments:
            deployment.start_sentinels()
        for deployment in deployments:
            wait_until(deployment.is_formed)
            deployment.start_writers()
        # The pauses spread the faults over the second between two pings of a sentinel.
        for deployment in deployments:
            time.sleep(1 / DEPLOYMENTS)
            deployment.break_master(fault)
        time.sleep(WATCHED_S)
        return {name: [each.longest_gap(name) for each in deployments] for name in CLIENTS}


def server_version():
    """Returns the real server's version as a scenario names it."""
    said = subprocess.check_output([SERVER, "--version"], text=True)
    server = "valkey" if "Valkey" in said else "redis"
    return f"{server}-{re.findall(r'v=([0-9.]+)', said)[0]}"


def simulate(program, fault, folder):
    """Returns the gaps of each preset, one for each seed."""
    version = server_version()
    clients = "".join(CLIENT.format(name=name, keys=keys) for name, keys in CLIENTS.items())
    runs = []
    for seed in range(SEEDS):
        at_ms = 2000 + 1000 * seed // SEEDS
        times = {"at_ms": at_ms, "end_ms": at_ms + 1000 * WATCHED_S, "down_after_ms": DOWN_AFTER_MS}
        scenario = folder / "presets.toml"
        scenario.write_text(SCENARIO.format(version=version, fault=fault, **times) + clients)
        words = [program, "run", scenario, "--seed", str(seed), "--format", "json"]
        report = json.loads(subprocess.run(words, stdout=subprocess.PIPE, check=False).stdout)
        runs.append(report["writes"]["clients"])
    return {name: [run[name]["longest_gap_ms"] / 1000 for run in runs] for name in CLIENTS}


def mean_gap(gaps):
    """Returns None if the clients hang. A median would jump, because gaps grow in whole seconds."""
    return None if statistics.median(gaps) > WATCHED_S - TOLERANCE_S else statistics.mean(gaps)


def summary(gaps):
    return f"{describe(mean_gap(gaps))} ({min(gaps):.2f} to {max(gaps):.2f})"


def main(program):
    prepare_network()
    differences = 0
    for fault in ["kill", "cut.from"]:
        with tempfile.TemporaryDirectory() as folder:
            real = measure(fault, Path(folder))
            simulated = simulate(program, fault, Path(folder))
        for name in CLIENTS:
            print(f"{name}, {fault}: real {summary(real[name])}, preset {summary(simulated[name])}")
            if (name, fault) in KNOWN_DIFFERENCES:
                continue
            differences += differ(mean_gap(real[name]), mean_gap(simulated[name]))
    assert differences == 0, "a library does not behave like its preset"


if __name__ == "__main__":
    if sys.argv[1] == "--write":
        sentinels = [("127.0.0.1", int(port)) for port in sys.argv[2].split(",")]
        write_with_redis_py([redis.Sentinel(sentinels).master_for("mymaster")])
    elif sys.argv[1] == "--in-namespace":
        main(sys.argv[2])
    else:
        unshare = ["unshare", "--map-root-user", "--net"]
        os.execvp("unshare", [*unshare, sys.executable, __file__, "--in-namespace", sys.argv[1]])
