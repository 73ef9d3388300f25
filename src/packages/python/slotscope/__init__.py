"""Simulated Redis Cluster and Redis Sentinel deployments for tests.

A test controls failures and time:

    with slotscope.cluster() as redis:
        client = RedisCluster(host=redis.host, port=redis.port)
        redis.kill(redis.master_of("cart"))
        redis.wait_for_failover()   # 20 simulated seconds pass in a moment
"""

from __future__ import annotations

import binascii
import os
import re
import shutil
import socket
import subprocess
import sys
import sysconfig
from collections.abc import Callable, Mapping
from typing import IO, TYPE_CHECKING, NamedTuple, Union, cast

if TYPE_CHECKING:
    from typing_extensions import Self

__all__ = ["Deployment", "Error", "cluster", "sentinel", "server"]

#: A reply of the simulator.
Reply = Union[str, int, list["Reply"], None]
#: The value of an option of `slotscope serve`. True is for options without a value, and a list
#: repeats the option. A dictionary gives it each entry as NAME=VALUE.
Option = Union[str, float, os.PathLike[str], list[str], Mapping[str, Union[str, float]]]

#: Simulated seconds between two looks at a failover.
_POLL_INTERVAL = 0.25
#: Simulated seconds in which all nodes that can be reached hear of a new master.
_SPREAD_TIME = 5


class Error(Exception):
    """The simulator has rejected a command or cannot start, or a failover did not happen."""


class _Claim(NamedTuple):
    """A master, as one node sees it. Of two claims to a slot, the greater one is valid."""

    epoch: int
    address: str
    slots: list[range]


def cluster(*, masters: int = 3, replicas: int = 1, **options: Option) -> Deployment:
    """Starts a cluster. Further options are passed to `slotscope serve`."""
    return Deployment(masters=masters, replicas=replicas, **options)


def sentinel(*, sentinels: int = 3, replicas: int = 2, **options: Option) -> Deployment:
    """Starts a master with replicas and sentinels."""
    return Deployment(sentinels=sentinels, replicas=replicas, **options)


def server(*, replicas: int = 0, **options: Option) -> Deployment:
    """Starts a standalone server, or a master with replicas."""
    return Deployment(masters=1, replicas=replicas, **options)


class Deployment:
    """A running deployment. Stop it with `close()`, or use it in a `with` block."""

    host = "127.0.0.1"

    def __init__(
        self,
        file: Option | None = None,
        *,
        speed: Option = "leap",
        **options: Option,
    ) -> None:
        words = [_program(), "serve", "--speed", _word(speed), "--control", "0"]
        if file is not None:
            words.append(_word(file))
        else:
            options.setdefault("port", 0)
        for name, value in options.items():
            words += _option_words("--" + name.replace("_", "-"), value)
        self._process = subprocess.Popen(
            words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
        )
        self.control = self._wait_for_control_port()
        #: Maps the name of each node to its address.
        self.nodes = {name: address for name, address, *_ in self._node_rows()}
        self._former_replicas = self._running("replica")

    def _wait_for_control_port(self) -> int:
        assert self._process.stdout is not None
        for line in self._process.stdout:
            ready = re.search(r"Faults and clock.*?-p (\d+)", line)
            if ready:
                return int(ready[1])
        raise Error(self._process.communicate()[1].strip())

    def _node_rows(self) -> list[list[str]]:
        """Returns the name, address, role and state of each node."""
        return cast("list[list[str]]", self.order("nodes"))

    def _running(self, *roles: str) -> list[str]:
        """Returns the nodes with these roles that can answer."""
        rows = self._node_rows()
        return [name for name, _, role, state in rows if role in roles and state == "up"]

    def _ask(self, node: str, command: str) -> Reply:
        return self.order(f"{node}>", *command.split())

    def _observers(self) -> list[str]:
        """Returns the running nodes that clients ask for the address of a master."""
        servers = self._running("master", "replica")
        if servers and "cluster_enabled:1" in str(self._ask(servers[0], "INFO cluster")):
            return servers
        return self._running("sentinel")

    def _claims(self, observer: str) -> list[_Claim]:
        """Returns the masters that a cluster node or a sentinel knows."""
        claims = []
        if observer in self._running("sentinel"):
            for reply in cast("list[list[str]]", self._ask(observer, "SENTINEL MASTERS")):
                master = dict(zip(reply[::2], reply[1::2]))
                # During a failover, only this command has the new address.
                command = f"SENTINEL GET-MASTER-ADDR-BY-NAME {master['name']}"
                address = ":".join(cast("list[str]", self._ask(observer, command)))
                claims.append(_Claim(int(master["config-epoch"]), address, [range(16384)]))
            return claims
        for line in str(self._ask(observer, "CLUSTER NODES")).splitlines():
            _, address, flags, _, _, _, epoch, _, *slots = line.split()
            if "master" in flags.split(","):
                ends = [part.split("-") for part in slots if not part.startswith("[")]
                ranges = [range(int(part[0]), int(part[-1]) + 1) for part in ends]
                claims.append(_Claim(int(epoch), address.split("@")[0], ranges))
        return claims

    def _sends_clients_to(self, observer: str, master: str) -> bool:
        claims = self._claims(observer)
        if not any(claim.address == self.nodes[master] and claim.slots for claim in claims):
            return False
        if observer in self._running("sentinel"):
            return True
        return "cluster_state:ok" in str(self._ask(observer, "CLUSTER INFO"))

    def _step_until(self, is_done: Callable[[], bool], seconds: float) -> bool:
        """Advances time until `is_done` returns true. Returns false if the time runs out."""
        for _ in range(int(seconds / _POLL_INTERVAL)):
            if is_done():
                return True
            self.step(_POLL_INTERVAL)
        return is_done()

    def _inject(self, fault: str, nodes: tuple[str, ...]) -> None:
        self._former_replicas = self._running("replica")
        self.order(fault, *nodes)

    def master_of(self, key: str | bytes = "") -> str:
        """Returns the name of the master that owns a key. Without a cluster, any key will do.

        A failed master is the owner until it has been replaced.
        """
        slot = _key_slot(key.encode() if isinstance(key, str) else key)
        claims = [claim for observer in self._observers() for claim in self._claims(observer)]
        owners = [claim for claim in claims if any(slot in slots for slots in claim.slots)]
        if owners:
            address = max(owners, key=lambda claim: claim.epoch).address
            names = [name for name in self.nodes if self.nodes[name] == address]
        else:
            names = [] if claims else self._running("master")
        if len(names) != 1:
            raise Error(f"cannot tell which master owns {key!r}")
        return names[0]

    def wait_for_failover(self, timeout: float = 600) -> str:
        """Advances time until clients can find a new master, and returns its name.

        Only failovers since the last `kill`, `pause`, `cut` or `wait_for_failover` count. Raises
        `Error` if there is none within `timeout` simulated seconds.
        """

        def promoted() -> list[str]:
            return [name for name in self._running("master") if name in self._former_replicas]

        def agreement() -> float:
            masters = promoted()
            observers = self._observers() if masters else []
            agree = [self._sends_clients_to(observer, masters[0]) for observer in observers]
            return sum(agree) / len(agree) if agree else 0

        if not self._step_until(lambda: agreement() > 0.5, timeout):
            raise Error(f"no failover was completed within {timeout} simulated seconds")
        master = promoted()[0]
        # A node that is cut off never agrees.
        self._step_until(lambda: agreement() == 1, _SPREAD_TIME)
        self._former_replicas = self._running("replica")
        return master

    def address(self, node: str) -> tuple[str, int]:
        """Returns the host and port of a node."""
        host, port = self.nodes[node].rsplit(":", 1)
        return host, int(port)

    @property
    def port(self) -> int:
        """The port of the first node."""
        return self.address("n1")[1]

    @property
    def sentinels(self) -> list[tuple[str, int]]:
        """Host and port of each sentinel, for `redis.Sentinel`."""
        return [self.address(name) for name, _, role, *_ in self._node_rows() if role == "sentinel"]

    def order(self, *words: object) -> Reply:
        """Sends a command to the simulator and returns its reply.

        `order("help")` lists all commands.
        """
        with socket.create_connection((self.host, self.control)) as connection:
            sent = [str(word).encode() for word in words]
            lines = b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in sent)
            connection.sendall(b"*%d\r\n%s" % (len(sent), lines))
            with connection.makefile("rb") as answer:
                return _read(answer)

    def kill(self, *nodes: str) -> None:
        """Kills nodes, like `kill -9`."""
        self._inject("kill", nodes)

    def start(self, *nodes: str) -> None:
        """Starts nodes again, with the data on their disks."""
        self.order("start", *nodes)

    def pause(self, *nodes: str) -> None:
        """Freezes the processes of nodes. Their connections stay open."""
        self._inject("pause", nodes)

    def resume(self, *nodes: str) -> None:
        """Resumes paused nodes."""
        self.order("resume", *nodes)

    def cut(self, *nodes: str) -> None:
        """Disconnects nodes from the network."""
        self._inject("cut", nodes)

    def heal(self, *nodes: str) -> None:
        """Reconnects nodes to the network."""
        self.order("heal", *nodes)

    def step(self, time: float | str) -> None:
        """Advances simulated time immediately, by seconds or by a string such as `250ms`."""
        self.order("step", time)

    def save(self, file: str | os.PathLike[str]) -> None:
        """Saves the session as a scenario, which can be played and run again."""
        self.order("save", os.path.abspath(file))

    def close(self) -> None:
        self._process.terminate()
        # The simulator's notes, for example about directives without effect.
        sys.stderr.write(self._process.communicate()[1] or "")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _key_slot(key: bytes) -> int:
    tag, closing_brace, _ = key.partition(b"{")[2].partition(b"}")
    return binascii.crc_hqx(tag if tag and closing_brace else key, 0) % 16384


def _option_words(option: str, value: Option) -> list[str]:
    """Returns an option and its value as words of a command line."""
    if isinstance(value, bool):
        return [option] if value else []
    if isinstance(value, Mapping):
        value = [_setting(name, item) for name, item in value.items()]
    words = []
    for item in value if isinstance(value, list) else [value]:
        words += [option, _word(item)]
    return words


def _setting(name: str, value: str | float) -> str:
    if isinstance(value, bool):
        value = "yes" if value else "no"
    return f"{name}={value}"


def _word(value: Option) -> str:
    """Returns a value as a word of a command line."""
    return os.fspath(value) if isinstance(value, os.PathLike) else str(value)


def _program() -> str:
    """Returns the program that is installed with this package, or else the one on PATH."""
    scripts = sysconfig.get_path("scripts")
    found = shutil.which("slotscope", path=scripts) or shutil.which("slotscope")
    if found is None:
        raise Error(
            "the program `slotscope` is not on the PATH. "
            "Install it with `cargo install --locked --path .` in a clone of Slotscope"
        )
    return found


def _read(answer: IO[bytes]) -> Reply:
    """Reads a RESP2 reply."""
    line = answer.readline()
    if not line.endswith(b"\r\n"):
        raise Error("the simulator has ended")
    kind, rest = line[:1], line[1:-2]
    if kind == b"-":
        raise Error(rest.decode().removeprefix("ERR "))
    if kind == b"*":
        return [_read(answer) for _ in range(int(rest))]
    if kind == b":":
        return int(rest)
    if kind == b"$":
        return None if rest == b"-1" else answer.read(int(rest) + 2)[:-2].decode(errors="replace")
    return rest.decode()
