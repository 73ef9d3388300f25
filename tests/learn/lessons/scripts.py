"""Runs the scripts of lessons, and compares what they do with what the lessons list.

Usage: slotscope lessons --scripts [LESSON...] | python3 tests/learn/lessons/scripts.py

The scripts get the simulator's replies. They run with all rights of this process.
"""

from __future__ import annotations

import binascii
import json
import re
import sys
from typing import Any


class ResponseError(Exception):
    """A node has replied with an error."""


class Diverged(BaseException):
    """The script has sent a command for which the simulator has no reply."""


class Run:
    """The functions that a script can call, and a record of the calls."""

    def __init__(self, script: dict[str, Any]) -> None:
        self.script = script
        self.did: list[str] = []

    def record(self, *words: object) -> None:
        self.did.append(" ".join(str(word) for word in words))

    def send(self, *words: object) -> Any:
        """Records a command, and returns its reply."""
        self.record(*words)
        listed = [i for i, line in enumerate(self.script["does"]) if not line.startswith("print ")]
        done = [line for line in self.did if not line.startswith("print ")]
        if [self.script["does"][i] for i in listed[: len(done)]] != done:
            raise Diverged
        reply = self.script["replies"][listed[len(done) - 1]]
        if reply is None:
            raise ConnectionError("no reply")
        if "error" in reply:
            raise ResponseError(reply["error"])
        return reply["value"]

    def owner(self, slot: int) -> str:
        return str(
            next(node for first, last, node in self.script["owners"] if first <= slot <= last)
        )

    def names(self) -> dict[str, Any]:
        return {
            "redis": lambda node, *words: self.send(f"{node}>", *words),
            "redis_cli": lambda *words: self.send("redis-cli", *words),
            "print": lambda *words: self.record("print", *words),
            "sleep": lambda seconds: self.record("sleep", seconds),
            "start": lambda node: self.record("start", node),
            "stop": lambda node: self.record("stop", node),
            "kill": lambda node: self.record("kill", node),
            "copy": lambda source, target: self.record("copy", source, target),
            "crc16": lambda text: binascii.crc_hqx(text.encode(), 0),
            "owner": self.owner,
            "fields": fields,
            "re": re,
            "ResponseError": ResponseError,
        }


def fields(text: str) -> dict[str, str | int]:
    """Parses the reply to INFO or CLUSTER INFO."""
    pairs = [line.split(":", 1) for line in text.splitlines() if ":" in line]
    return {name: int(value) if value.isdigit() else value for name, value in pairs}


def actions(script: dict[str, Any]) -> list[str]:
    """Runs a script, and returns what it does."""
    run = Run(script)
    try:
        exec(script["code"], run.names())  # noqa: S102
    except (ResponseError, ConnectionError) as error:
        run.record("print", f"{type(error).__name__}: {error}")
    except Diverged:
        run.did.append("... (list the lines up to here, and run this again)")
    return run.did


def main() -> int:
    failures = 0
    for line in sys.stdin:
        script = json.loads(line)
        did = actions(script)
        if did == script["does"]:
            print(f"ok   {script['name']}")
        else:
            failures += 1
            print(f"FAIL {script['name']}")
            print(f"     listed: {json.dumps(script['does'], ensure_ascii=False)}")
            print(f"     does =  {json.dumps(did, ensure_ascii=False)}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
