"""Real servers and sentinels on loopback, and the ports that they use."""

import os
import random
import re
import shutil
import signal
import socket
import subprocess
from contextlib import contextmanager
from pathlib import Path

from resp_client import Refusal, pipeline
from waiting import require, sleep

DATA_FILES = ("dump.rdb", "appendonlydir")
PORTS_PER_STATE = 11
BUS_OFFSET = 10000


class Program:
    """A build of the server, with redis-cli beside it."""

    def __init__(self, path):
        self.path = Path(path).absolute()
        self.cli = self.path.with_name("redis-cli")
        banner = subprocess.check_output([self.path, "--version"], text=True)
        family = "valkey" if "valkey" in (banner + self.path.name).lower() else "redis"
        self.version = family + "-" + re.search(r"v=(\S+)", banner)[1]


def listen(port):
    return socket.create_server(("127.0.0.1", port))


@contextmanager
def free_ports():
    """Reserves a block of ports. Listening on its first one keeps other judges out of it."""
    while True:
        first = random.randrange(13000, 15000 - PORTS_PER_STATE, PORTS_PER_STATE)
        ports = list(range(first + 1, first + PORTS_PER_STATE))
        try:
            lock = listen(first)
        except OSError:
            sleep(0.05)
            continue
        with lock:
            try:
                for port in ports:
                    listen(port).close()
                    listen(port + BUS_OFFSET).close()
            except OSError:
                continue
            yield ports
            return


def data_files(folder):
    return [folder / name for name in DATA_FILES if (folder / name).exists()]


def copy_data_files(source, target):
    """Returns whether there were any."""
    target.mkdir(parents=True, exist_ok=True)
    found = data_files(source)
    for path in found:
        if path.is_dir():
            shutil.copytree(path, target / path.name, dirs_exist_ok=True)
        else:
            shutil.copy(path, target)
    return bool(found)


class Process:
    def __init__(self, program, folder, port, settings, login=(), is_sentinel=False):
        self.program = program
        self.folder = folder
        self.port = port
        self.address = f"127.0.0.1:{port}"
        self.login = login
        self.is_sentinel = is_sentinel
        self.config = folder / f"{port}.conf"
        self.log = folder / f"{port}.log"
        self.child = None
        self.frozen = False
        self.keys_when_frozen = set()
        folder.mkdir(parents=True, exist_ok=True)
        common = ["bind 127.0.0.1", f"port {port}", f'dir "{folder}"', f'logfile "{self.log}"']
        self.config.write_text("\n".join(common + settings) + "\n")

    @property
    def stopped(self):
        return self.child is None or self.child.poll() is not None

    @property
    def running(self):
        return not self.stopped and not self.frozen

    def start(self):
        if not self.stopped:
            return
        self.frozen = False
        mode = ["--sentinel"] if self.is_sentinel else []
        with self.log.open("ab") as log:
            self.child = subprocess.Popen(
                [self.program.path, self.config, *mode],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        require(
            f"{self.address} has started",
            lambda: self.stopped or self.info().get("loading", "0") == "0",
        )
        if self.stopped:
            raise ChildProcessError(f"{self.address} did not start: {self.log.read_text()[-300:]}")

    def kill(self):
        if not self.stopped:
            # The group holds the server and the children that it forked to save.
            os.killpg(self.child.pid, signal.SIGKILL)
            self.child.wait()
        self.frozen = False

    def freeze(self, keys):
        self.keys_when_frozen = keys
        self.child.send_signal(signal.SIGSTOP)
        self.frozen = True

    def resume(self):
        if self.frozen:
            self.child.send_signal(signal.SIGCONT)
            self.frozen = False

    def save(self):
        """SAVE is refused while the child of a sync or of a rewrite runs."""
        require(f"{self.address} has saved", lambda: self.call("SAVE"))

    def delete_data_files(self):
        (self.folder / "dump.rdb").unlink(missing_ok=True)
        shutil.rmtree(self.folder / "appendonlydir", ignore_errors=True)

    def pipeline(self, commands):
        if not self.running:
            raise ConnectionError(f"{self.address} does not run")
        return pipeline(self.port, self.login, commands)

    def call(self, *command):
        [reply] = self.pipeline([command])
        if isinstance(reply, Refusal):
            raise Refusal(f"{self.address} refused {command[:2]}: {reply}")
        return reply

    def fields(self, *command):
        lines = self.call(*command).decode(errors="replace").splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def info(self, *sections):
        return self.fields("INFO", *sections)

    def configure(self, name, value):
        self.call("CONFIG", "SET", name, value)
        self.call("CONFIG", "REWRITE")
