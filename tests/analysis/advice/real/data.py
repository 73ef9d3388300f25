"""Keys with known values, and ways to find them in memory, in files and in copies."""

import binascii
import re
import shutil
import subprocess
import tempfile
from contextlib import contextmanager, suppress
from pathlib import Path

from processes import Process, copy_data_files
from waiting import require

ODD_NAMES = [b"with space", b"it's", b'say "hi"', b"two\nlines", b"\x00\xff\xfe", b"$x `y` \\ *"]
TYPES = ["string", "string", "list", "set", "hash", "zset"]


def slot_of(key):
    tag = re.match(rb"[^{]*\{([^}]*)\}", key)
    return binascii.crc_hqx(tag[1] if tag and tag[1] else key, 0) % 16384


TAGS = {slot_of(b"%d" % number): b"{%d}" % number for number in range(120000)}


class Ledger:
    """Every key that was ever sent. Each is written once, by one command."""

    def __init__(self, rng):
        self.rng = rng
        self.values = {}
        self.deleted = set()

    def invent(self, count, slot=None):
        """Returns the commands that write new keys."""
        commands = []
        for _ in range(count):
            name = self.rng.choice(ODD_NAMES) if self.rng.random() < 0.2 else b"item"
            key = TAGS.get(slot, b"") + b"%s:%d" % (name, len(self.values))
            kind = self.rng.choice(TYPES)
            a, b = b"a" + self.rng.randbytes(12), b"b" + self.rng.randbytes(12)
            write, read, value = {
                "string": (("SET", key, a), ("GET", key), a),
                "list": (("RPUSH", key, a, b), ("LRANGE", key, 0, -1), [a, b]),
                "set": (("SADD", key, a), ("SMEMBERS", key), [a]),
                "hash": (("HSET", key, a, b), ("HGETALL", key), [a, b]),
                "zset": (
                    ("ZADD", key, 1, a, 2, b),
                    ("ZRANGE", key, 0, -1, "WITHSCORES"),
                    [a, b"1", b, b"2"],
                ),
            }[kind]
            self.values[key] = (read, value)
            commands.append(write)
        return commands

    def intact(self, send):
        """The keys for which `send`, which takes a batch of commands, returns the right value."""
        replies = send([read for read, _ in self.values.values()])
        return {key for key, reply in zip(self.values, replies) if reply == self.values[key][1]}


@contextmanager
def serving_stale_data(server):
    setting = "replica-serve-stale-data"
    refuses = server.call("CONFIG", "GET", setting)[1] == b"no"
    if refuses:
        server.call("CONFIG", "SET", setting, "yes")
    try:
        yield
    finally:
        if refuses:
            server.call("CONFIG", "SET", setting, "no")


class Reader:
    """Reads datasets. Files are loaded into a scratch server, so that they stay as they are."""

    def __init__(self, program, folder, port, ledger):
        self.program = program
        self.folder = folder
        self.port = port
        self.ledger = ledger

    def keys_of(self, server):
        if server.stopped:
            uses_aof = "appendonly yes" in server.config.read_text().splitlines()
            with self.scratch_folder() as scratch:
                copy_data_files(server.folder, scratch)
                return self.load(scratch, uses_aof)
        if server.frozen:
            return server.keys_when_frozen
        return self.keys_in_memory(server)

    def keys_in_memory(self, server):
        with serving_stale_data(server):
            return self.listed_keys(server)

    def listed_keys(self, server):
        keys, keyspace = require(
            f"{server.address} lists its keys",
            lambda: (server.call("KEYS", "*"), server.call("INFO", "keyspace")),
        )
        count = re.search(rb"db0:keys=(\d+)", keyspace)
        if count and int(count[1]) > len(keys):
            return self.keys_in_snapshot(server)
        return set(keys) & self.ledger.values.keys()

    def keys_in_snapshot(self, server):
        """Redis 8 hides the keys of slots that a node does not serve, but it saves them."""
        with self.scratch_folder() as scratch:
            login = ["--user", server.login[0], "--pass", server.login[1]] if server.login else []
            fetch = [self.program.cli, "-p", str(server.port), *login, "--rdb", "dump.rdb"]
            fetched = subprocess.run(
                fetch, cwd=scratch, capture_output=True, timeout=60, check=False
            )
            if fetched.returncode != 0:
                # A replica without a link sends no snapshot. Its own file must not get newer.
                dump, aside = server.folder / "dump.rdb", scratch / "aside"
                if dump.exists():
                    dump.rename(aside)
                server.call("SAVE")
                dump.replace(scratch / "dump.rdb")
                if aside.exists():
                    aside.rename(dump)
            return self.load(scratch, uses_aof=False)

    def keys_in_dumps(self, servers):
        keys = set()
        for dump in (server.folder / "dump.rdb" for server in servers):
            with self.scratch_folder() as scratch, suppress(FileNotFoundError):
                shutil.copy(dump, scratch)
                keys |= self.load(scratch, uses_aof=False)
        return keys

    def keys_in_copies(self, working_folder):
        keys = set()
        for path in working_folder.glob("slotscope-copies-*/**/*"):
            is_aof = path.suffix == ".manifest"
            if is_aof or (path.suffix == ".rdb" and not path.name.endswith(".base.rdb")):
                with self.scratch_folder() as scratch:
                    if is_aof:
                        shutil.copytree(path.parent, scratch / "appendonlydir")
                    else:
                        shutil.copy(path, scratch / "dump.rdb")
                    # A copy that no server can load holds no keys.
                    with suppress(ChildProcessError):
                        keys |= self.load(scratch, is_aof)
        return keys

    @contextmanager
    def scratch_folder(self):
        with tempfile.TemporaryDirectory(dir=self.folder) as name:
            yield Path(name)

    def load(self, scratch, uses_aof):
        settings = ['save ""', "appendonly " + ("yes" if uses_aof else "no")]
        server = Process(self.program, scratch, self.port, settings)
        try:
            server.start()
            return self.ledger.intact(server.pipeline)
        finally:
            server.kill()
