"""Real client libraries see the gap that their presets predict: `python gaps.py PROGRAM`.

Several copies of each library and of its preset write to one served cluster, whose first master is
killed or frozen. So both sides see the same failover. Started by `run`.
"""

import json
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import redis

LIBRARIES = ["redis-py-8", "ioredis-6", "node-redis-6"]
COPIES = 9
WATCHED_S = 12
TOLERANCE_S = 1

CLUSTER = """
title = "Real clients beside their presets"
end = "10m"
[cluster]
form = "nodes.conf"
config = { cluster-node-timeout = 1500 }
"""
# The tag puts all keys on n1.
CLIENT = """
[[client]]
kind = "app"
name = "{library}-{copy}"
library = "{library}"
workers = 1
think = "50ms"
tag = "bar"
"""


def write_with_redis_py(clients):
    """Does what gaps.js does, for redis-py."""
    acked = [[] for _ in clients]

    def write(client, times):
        while True:
            try:
                client.set("{bar}:py", 1)
                times.append(time.monotonic())
            except (redis.RedisError, redis.exceptions.RedisClusterException):
                pass
            time.sleep(0.05)

    for client, times in zip(clients, acked):
        threading.Thread(target=write, args=(client, times), daemon=True).start()
    while not all(acked):
        time.sleep(0.05)
    print("ready", flush=True)
    sys.stdin.readline()
    ends = [[*times, time.monotonic()] for times in acked]
    print(json.dumps([max(b - a for a, b in zip(times, times[1:])) for times in ends]))


def start_writers(library, port):
    if library == "redis-py-8":
        words = [sys.executable, __file__, "--write", port]
    else:
        words = ["node", Path(__file__).with_name("gaps.js"), library, port, str(COPIES)]
    return subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def free_ports(count):
    """Returns the first of some consecutive free ports."""
    for first in range(21000, 22000, count):
        try:
            for port in range(first, first + count):
                socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            continue
        return first
    raise AssertionError("no ports are free")


def control_port(served):
    for line in served.stdout:
        if found := re.search(r"Faults and clock.* -p (\d+)", line):
            return int(found[1])
    raise AssertionError("the deployment did not start")


def measure(program, fault, folder):
    """Returns the real and the simulated gaps of each library."""
    clients = [CLIENT.format(library=name, copy=i) for name in LIBRARIES for i in range(COPIES)]
    scenario = folder / "cluster.toml"
    scenario.write_text(CLUSTER + "".join(clients))
    session = folder / f"{fault}.toml"
    port = str(free_ports(6))
    words = [program, "serve", scenario, "--set", f"cluster.base-port={port}", "--control", "0"]
    started = [subprocess.Popen(words, stdout=subprocess.PIPE, text=True)]
    try:
        control = redis.Redis(host="127.0.0.1", port=control_port(started[0]), protocol=2)
        writers = {name: start_writers(name, port) for name in LIBRARIES}
        started += writers.values()
        for writer in writers.values():
            assert writer.stdout.readline() == "ready\n"
        control.execute_command(fault, "n1")
        time.sleep(WATCHED_S)
        control.execute_command("save", str(session))
        real = {name: json.loads(writer.communicate("\n")[0]) for name, writer in writers.items()}
    finally:
        for process in started:
            process.terminate()
            process.wait()
    words = [program, "run", session, "--format", "json"]
    report = json.loads(subprocess.run(words, stdout=subprocess.PIPE, check=False).stdout)
    counts = report["writes"]["clients"]
    simulated = {
        name: [counts[f"{name}-{i}"]["longest_gap_ms"] / 1000 for i in range(COPIES)]
        for name in LIBRARIES
    }
    return real, simulated


def median_gap(gaps, watched_s=WATCHED_S):
    """Returns None if the clients hang."""
    gap = statistics.median(gaps)
    return None if gap > watched_s - TOLERANCE_S else gap


def describe(gap):
    return "hangs" if gap is None else f"{gap:.2f} s"


def differ(seen, predicted):
    if seen is None or predicted is None:
        return seen != predicted
    return abs(seen - predicted) > TOLERANCE_S


def main(program):
    differences = 0
    for fault in ["kill", "pause"]:
        with tempfile.TemporaryDirectory() as folder:
            real, simulated = measure(program, fault, Path(folder))
        for name in LIBRARIES:
            seen, predicted = median_gap(real[name]), median_gap(simulated[name])
            print(f"{name}, {fault}: real {describe(seen)}, preset {describe(predicted)}")
            differences += differ(seen, predicted)
    assert differences == 0, "a library does not behave like its preset"


if __name__ == "__main__":
    if sys.argv[1] == "--write":
        address = {"host": "127.0.0.1", "port": int(sys.argv[2])}
        write_with_redis_py([redis.RedisCluster(**address) for _ in range(COPIES)])
    else:
        main(sys.argv[1])
