"""Compares real standalone clients with their presets: `python one_address.py PROGRAM`.

The clients know one address, a TCP forwarder that follows the master. While its target is dead, the
address refuses connections, as a DNS name or a Kubernetes Service does.
REDIS_SERVER names the server [default: redis-server]. Started by `run`.
"""

import asyncio
import contextlib
import itertools
import json
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

import redis
from gaps import COPIES, describe, differ, free_ports, median_gap, write_with_redis_py
from sentinel_gaps import CLIENT, Processes, server_version, wait_until

# The keys of each client in a scenario. node-redis has no option to reconnect after READONLY.
CLIENTS = {
    "redis-py-8": 'library = "redis-py-8"',
    "redis-py-8-reconnect": 'library = "redis-py-8"\nreconnect-on-readonly = true',
    "ioredis-6": 'library = "ioredis-6"',
    "ioredis-6-reconnect": 'library = "ioredis-6"\nreconnect-on-readonly = true',
    "node-redis-6": 'library = "node-redis-6"',
}
# gaps.js has the options of the other clients.
REDIS_PY_OPTIONS = {
    "redis-py-8": {},
    "redis-py-8-reconnect": {"retry_on_error": [redis.ReadOnlyError]},
}
SEEDS = 11
WATCHED_S = 15
PROMOTION_DELAY_S = 1
HOST = "127.0.0.1"

SCENARIO = """
title = "Presets behind one address"
end = "{end_ms}ms"
[replication]
version = "{version}"
replicas = 1
"""
STEPS = {
    "switch": """
[[step]]
at = "{at_ms}ms"
do.command = {{ node = "n1", run = "FAILOVER" }}
""",
    "kill": """
[[step]]
at = "{at_ms}ms"
do.kill = "n1"
[[step]]
at = "{promotion_ms}ms"
do.command = {{ node = "n2", run = "REPLICAOF NO ONE" }}
""",
}


class Situation(NamedTuple):
    fault: str
    closes_connections: bool
    moves_after_ms: int

    def __str__(self):
        connections = "closed" if self.closes_connections else "kept"
        return f"{self.fault}, connections {connections}, moves after {self.moves_after_ms} ms"

    def endpoint(self):
        closes = str(self.closes_connections).lower()
        return f'{{ moves-after = "{self.moves_after_ms}ms", closes-connections = {closes} }}'


async def copy(reader, writer):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(4096):
            writer.write(data)


class Forwarder:
    """Forwards each connection to the port that was the target when it was accepted."""

    def __init__(self, port):
        self.port = port
        self.target = self.listener = None
        self.clients = []

    async def move(self, target, closes_connections=False):
        self.target = target
        if closes_connections:
            for client in self.clients:
                client.close()
        if self.listener is None:
            self.listener = await asyncio.start_server(self.forward, HOST, self.port)

    def refuse(self):
        if self.listener is not None:
            self.listener.close()
            self.listener = None

    async def forward(self, from_client, to_client):
        self.clients.append(to_client)
        with contextlib.closing(to_client), contextlib.suppress(OSError, asyncio.CancelledError):
            from_server, to_server = await asyncio.open_connection(HOST, self.target)
            await asyncio.gather(copy(from_client, to_server), copy(from_server, to_client))


class Deployment(Processes):
    """A master, its replica, the forwarder and the clients, on three ports from `port` on."""

    def __init__(self, port, folder, stack):
        super().__init__(folder, stack)
        lines = f"bind {HOST}\nrepl-diskless-sync-delay 0"
        self.master_port, self.replica_port = port, port + 1
        self.master_process = self.start_server(self.master_port, lines)
        self.start_server(self.replica_port, f"{lines}\nreplicaof {HOST} {self.master_port}")
        self.master = redis.Redis(HOST, self.master_port)
        self.replica = redis.Redis(HOST, self.replica_port)
        self.forwarder = Forwarder(port + 2)
        stack.callback(self.forwarder.refuse)
        self.writers = {}

    def is_formed(self):
        return self.master.info("replication").get("slave0", {}).get("state") == "online"

    def is_promoted(self):
        return self.replica.info("replication")["role"] == "master"

    def start_writer(self, name):
        port = str(self.forwarder.port)
        if name in REDIS_PY_OPTIONS:
            words = [sys.executable, __file__, "--write", name, port]
        else:
            script = Path(__file__).with_name("gaps.js")
            words = ["node", script, name, port, str(COPIES), "--standalone"]
        return self.start(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    async def start_writers(self):
        await asyncio.to_thread(wait_until, self.is_formed)
        await self.forwarder.move(self.master_port)
        self.writers = {name: self.start_writer(name) for name in CLIENTS}
        for writer in self.writers.values():
            assert await asyncio.to_thread(writer.stdout.readline) == "ready\n"

    def wait_for_acknowledgement(self):
        def offset():
            return self.master.info("replication")["slave0"]["offset"]

        before = offset()
        wait_until(lambda: offset() != before, pause_s=0.02)

    async def fail_over(self, situation):
        # FAILOVER pauses writes until the replica's next acknowledgement, which comes once a
        # second. Starting halfway between two of them gives the median pause.
        await asyncio.to_thread(self.wait_for_acknowledgement)
        await asyncio.sleep(0.5)
        end = time.monotonic() + WATCHED_S
        if situation.fault == "switch":
            self.master.execute_command("FAILOVER")
            await asyncio.to_thread(wait_until, self.is_promoted, pause_s=0.02)
        else:
            self.forwarder.refuse()
            self.master_process.kill()
            await asyncio.to_thread(self.master_process.wait)
            await asyncio.sleep(PROMOTION_DELAY_S)
            self.replica.replicaof("NO", "ONE")
        await asyncio.sleep(situation.moves_after_ms / 1000)
        await self.forwarder.move(self.replica_port, situation.closes_connections)
        await asyncio.sleep(end - time.monotonic())
        for writer in self.writers.values():
            print(file=writer.stdin, flush=True)

    def longest_gaps(self):
        """Returns the gaps of each library, one for each copy."""
        return {name: json.loads(each.stdout.readline()) for name, each in self.writers.items()}


async def measure(situations, folder):
    """Runs the situations side by side, and returns the real gaps of each."""
    with contextlib.ExitStack() as stack:
        port = free_ports(3 * len(situations))
        deployments = [Deployment(port + 3 * i, folder, stack) for i in range(len(situations))]
        await asyncio.gather(*map(Deployment.start_writers, deployments))
        await asyncio.gather(*map(Deployment.fail_over, deployments, situations))
        return [deployment.longest_gaps() for deployment in deployments]


def simulate(program, situation, folder):
    """Returns the gaps of each preset, one for each seed."""
    version = server_version()
    clients = "".join(
        CLIENT.format(name=name, keys=f"{keys}\nendpoint = {situation.endpoint()}")
        for name, keys in CLIENTS.items()
    )
    runs = []
    for seed in range(SEEDS):
        # Spreads the faults over the second between two acknowledgements.
        at_ms = 2000 + 1000 * seed // SEEDS
        head = SCENARIO.format(version=version, end_ms=at_ms + 1000 * WATCHED_S)
        promotion_ms = at_ms + 1000 * PROMOTION_DELAY_S
        steps = STEPS[situation.fault].format(at_ms=at_ms, promotion_ms=promotion_ms)
        scenario = folder / "presets.toml"
        scenario.write_text(head + steps + clients)
        words = [program, "run", scenario, "--seed", str(seed), "--format", "json"]
        report = json.loads(subprocess.run(words, stdout=subprocess.PIPE, check=False).stdout)
        runs.append(report["writes"]["clients"])
    return {name: [run[name]["longest_gap_ms"] / 1000 for run in runs] for name in CLIENTS}


def summary(gaps):
    return f"{describe(median_gap(gaps, WATCHED_S))} ({min(gaps):.2f} to {max(gaps):.2f})"


def compare(real, simulated):
    """Prints the gaps of each client, and returns the number of differences."""
    differences = 0
    for name in CLIENTS:
        differs = differ(median_gap(real[name], WATCHED_S), median_gap(simulated[name], WATCHED_S))
        mark = " DIFFERENT" if differs else ""
        print(f"  {name}: real {summary(real[name])}, preset {summary(simulated[name])}{mark}")
        differences += differs
    return differences


def main(program):
    differences = 0
    for fault in STEPS:
        choices = itertools.product([fault], [False, True], [500, 3000])
        situations = list(itertools.starmap(Situation, choices))
        with tempfile.TemporaryDirectory() as folder:
            measured = asyncio.run(measure(situations, Path(folder)))
            for situation, real in zip(situations, measured):
                print(situation)
                differences += compare(real, simulate(program, situation, Path(folder)))
    assert differences == 0, "a library does not behave like its preset"


if __name__ == "__main__":
    if sys.argv[1] == "--write":
        options = REDIS_PY_OPTIONS[sys.argv[2]]
        write_with_redis_py([redis.Redis(HOST, int(sys.argv[3]), **options) for _ in range(COPIES)])
    else:
        main(sys.argv[1])
