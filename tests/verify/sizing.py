#!/usr/bin/env python3
"""Compares Slotscope's sizes for replication buffers with those that a real server needs.

    tests/verify/sizing.py SLOTSCOPE [REDIS_SERVER [DIRECTIVE=VALUE]...]

A master and a replica run on loopback, on the wall clock. The script first measures how fast they
fork, dump and load, and gives only these rates to the model. It then searches both for the smallest
buffers, and fails if they differ by more than a quarter. It needs an idle machine for five minutes.
The directives go to both servers and to the model, as in `dual-channel-replication-enabled=yes`.
"""

import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

MB = 1 << 20
KEYS = 900_000
VALUE_BYTES = 1000
THROUGHPUT = 20 * MB
# Long enough that what the kernel buffers is a small part of the lag.
PAUSE_SECONDS = 12
# Small enough that a paused replica is disconnected before the backlog would run out.
SMALL_BUFFER = 16 * MB
TOLERANCE = 0.25
SETTINGS = dict(setting.split("=") for setting in sys.argv[3:])


def encode(*words):
    parts = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(p), p) for p in parts)


def wait_for(condition, seconds=60):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            sys.exit("a server did not get there in time")
        time.sleep(0.01)


class Server:
    def __init__(self, program, folder, *options):
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self.port = probe.getsockname()[1]
        self.log = Path(folder) / f"{self.port}.log"
        words = [program, "--port", self.port, "--bind", "127.0.0.1", "--dir", folder]
        words += ["--save", "", "--logfile", self.log, "--repl-diskless-sync-delay", 0, *options]
        words += [word for name, value in SETTINGS.items() for word in (f"--{name}", value)]
        self.process = subprocess.Popen([str(word) for word in words])
        wait_for(lambda: self.log.exists() and "Ready to accept" in self.log.read_text())
        self.socket = socket.create_connection(("127.0.0.1", self.port))
        self.replies = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def ask(self, *words):
        self.socket.sendall(encode(*words))
        line = self.replies.readline()
        if line.startswith(b"-"):
            sys.exit(f"{words[:3]}: {line.decode()}")
        if line.startswith(b"$"):
            return self.replies.read(int(line[1:]) + 2).decode()
        return line.decode()

    def info(self, field):
        found = re.search(rf"^{field}:(.*?)\r$", self.ask("INFO"), re.MULTILINE)
        return found[1] if found else ""

    def set_buffers(self, backlog, hard_limit):
        self.ask("CONFIG", "SET", "repl-backlog-size", backlog)
        self.ask("CONFIG", "SET", "client-output-buffer-limit", f"replica {hard_limit} 0 0")


class Writer(threading.Thread):
    """Overwrites a few keys, at THROUGHPUT bytes per second."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.socket = socket.create_connection(("127.0.0.1", port))

    def run(self):
        batch = b"".join(encode("SET", f"hot:{i}", os.urandom(10_000)) for i in range(20))
        due = time.monotonic()
        try:
            self.socket.sendall(encode("CLIENT", "REPLY", "OFF"))
            while True:
                self.socket.sendall(batch)
                due += len(batch) / THROUGHPUT
                time.sleep(max(0, due - time.monotonic()))
        except OSError:
            return


def populate(master):
    for first in range(0, KEYS, 1000):
        pairs = [(f"key:{i}", os.urandom(VALUE_BYTES)) for i in range(first, first + 1000)]
        master.ask("MSET", *(word for pair in pairs for word in pair))


def measure_rates(program, master, folder):
    """Returns a [data] table, from a BGSAVE and from a start with its file."""
    began = time.monotonic()
    master.ask("BGSAVE")
    wait_for(lambda: master.info("rdb_bgsave_in_progress") == "0")
    dump_seconds = time.monotonic() - began
    dump = Path(folder) / "dump.rdb"
    size = dump.stat().st_size
    with Server(program, folder) as copy:
        load_seconds = float(re.search(r"loaded from disk: ([\d.]+)", copy.log.read_text())[1])
    dump.unlink()
    fork_us = int(master.info("latest_fork_usec")) * 10**9 // size
    return (
        f'[data]\nsize = {size}\nkeys = {KEYS}\nfork-per-gb = "{fork_us}us"\n'
        f"dump-rate = {int(size / dump_seconds)}\nload-rate = {int(size / load_seconds)}\n"
    )


def smallest(is_enough):
    """Returns the smallest size that is enough, to within 4%."""
    low, high = 40 * MB, 480 * MB
    while high > low * 1.04:
        middle = int((low * high) ** 0.5)
        if is_enough(middle):
            high = middle
        else:
            low = middle
    return high


class Real:
    def __init__(self, program, master):
        self.program = program
        self.master = master

    def with_replica(self, hard_limit, action):
        """Both get the limit, because a replica with a second channel buffers up to its own."""
        self.master.set_buffers(MB, hard_limit)
        with tempfile.TemporaryDirectory() as folder:
            options = ["--replicaof", "127.0.0.1", self.master.port]
            options += ["--client-output-buffer-limit", "replica", hard_limit, 0, 0]
            self.master.ask("CONFIG", "RESETSTAT")
            with Server(self.program, folder, *options) as replica:
                result = action(replica)
        wait_for(lambda: self.master.info("rdb_bgsave_in_progress") == "0")
        return result

    def lag(self):
        """Returns the lag in bytes by INFO, or None while the replica is not online."""
        info = self.master.ask("INFO", "replication")
        acknowledged = re.search(r"state=online,offset=(\d+)", info)
        offset = re.search(r"master_repl_offset:(\d+)", info)
        return int(offset[1]) - int(acknowledged[1]) if acknowledged else None

    def settle(self):
        """Waits until the replica has caught up or has begun again. Returns its full syncs."""

        def is_settled():
            lag = self.lag()
            return int(self.master.info("sync_full")) > 1 or (lag is not None and lag < 2 * MB)

        wait_for(is_settled)
        return int(self.master.info("sync_full"))

    def pause(self, backlog, hard_limit):
        """Pauses a replica that is in sync. Returns its lag, and whether it needs all data."""

        def action(replica):
            self.settle()
            self.master.set_buffers(backlog, hard_limit)
            replica.process.send_signal(signal.SIGSTOP)
            time.sleep(PAUSE_SECONDS)
            lag = self.lag()
            replica.process.send_signal(signal.SIGCONT)
            return lag, self.settle() > 1

        return self.with_replica(0, action)

    def loops(self, hard_limit):
        return self.with_replica(hard_limit, lambda _: self.settle() > 1)


class Model:
    def __init__(self, program, version, data):
        self.program = program
        self.version = version
        self.data = data

    def run(self, backlog, hard_limit, step):
        scenario = (
            'title = "sizing"\nend = "60s"\n[replication.config]\nsave = ""\n'
            f"repl-diskless-sync-delay = 0\nrepl-backlog-size = {backlog}\n"
            f'client-output-buffer-limit = "replica {hard_limit} 0 0"\n'
            f'{self.data}[network]\npreset = "loopback"\n'
            f'[[client]]\nkind = "app"\nthroughput = {THROUGHPUT}\n'
            f'[[step]]\nat = "2s"\n{step}\n'
        )
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
            file.write(scenario)
            file.flush()
            words = [self.program, "run", file.name, "--format", "json", "--version", self.version]
            words += [f"--set={name}={value}" for name, value in SETTINGS.items()]
            return json.loads(subprocess.run(words, stdout=subprocess.PIPE, check=True).stdout)

    def pause(self, backlog, hard_limit):
        report = self.run(backlog, hard_limit, f'do.pause = "n2"\nfor = "{PAUSE_SECONDS}s"')
        lag = max(period["lag_bytes"] for period in report["requests"]["periods"])
        return lag, any(sync["full"] for sync in report["replication"]["syncs"])

    def loops(self, hard_limit):
        report = self.run(MB, hard_limit, 'do.restart = { node = "n2", disk = "empty" }')
        return len(report["replication"]["syncs"]) > 1


def sizes(side):
    return [
        smallest(lambda backlog: not side.pause(backlog, SMALL_BUFFER)[1]),
        smallest(lambda limit: not side.loops(limit)),
        side.pause(MB, 0)[0],
    ]


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    program = sys.argv[2] if len(sys.argv) > 2 else "redis-server"
    with tempfile.TemporaryDirectory() as folder, Server(program, folder) as master:
        populate(master)
        Writer(master.port).start()
        data = measure_rates(program, master, folder)
        print(data)
        real = sizes(Real(program, master))
        name = master.info("server_name") or "redis"
        version = f"{name}-{master.info(f'{name}_version')}"
    predicted = sizes(Model(sys.argv[1], version, data))
    names = ["smallest backlog", "smallest output buffer", "lag after the pause"]
    is_close = True
    for name, prediction, measured in zip(names, predicted, real, strict=True):
        difference = measured / prediction - 1
        is_close = is_close and abs(difference) <= TOLERANCE
        print(f"{name}: {prediction // MB} MiB predicted, {measured // MB} real, {difference:+.0%}")
    sys.exit(0 if is_close else 1)


if __name__ == "__main__":
    main()
