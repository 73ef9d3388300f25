"""Runs a repair script with sh, and does what it asks for, slowly."""

import os
import re
import select
import shutil
import signal
import subprocess
import time
from contextlib import suppress
from pathlib import Path

from processes import Process, copy_data_files, data_files
from waiting import sleep

LONGEST_SILENCE = 90
LONGEST_RUN = 600
ADDRESS = r"127\.0\.0\.1:\d+"
ADDRESSES = rf"{ADDRESS}(?:(?:,? and |, ){ADDRESS})*"


class Hang(Exception):
    pass


class Confusion(Exception):
    """The product said something that its interface does not allow."""


class Operator:
    def __init__(self, deployment, rng, folder, environment):
        self.deployment = deployment
        self.rng = rng
        self.folder = folder
        self.environment = environment
        self.advice = None
        self.plan = None
        self.chose_fallback = False
        self.changed_something = False
        self.last_line = ""

    def dawdle(self):
        sleep(15 if self.rng.random() < 0.12 else self.rng.uniform(0.5, 3))

    def applies(self, plan):
        """Whether the plan's condition is true of the world."""
        clause = plan.get("if") or ""
        claims = re.findall(
            rf"({ADDRESSES}) (?:(?:has|have) (stopped)|(?:is|are) still running)", clause
        )
        if clause and not claims and not plan.get("keeps"):
            raise Confusion(f"unknown condition: {clause}")
        return all(
            process.stopped == bool(stopped)
            for addresses, stopped in claims
            for process in self.named(addresses)
        )

    def starts_empty_master(self, plan):
        masters = [self.deployment.at(address) for address in plan["restarts_from_files"]]
        return not all(data_files(master.folder) for master in masters)

    def choose(self, advice):
        """Picks the plan that the operator will ask for. Returns whether any applies."""
        self.advice = advice
        plans = [plan for plan in advice["plans"] if self.applies(plan)]
        if self.plan:
            # The first script has shown which masters have no files.
            plans = [plan for plan in plans if not self.starts_empty_master(plan)] or plans
        if advice.get("fallback") and self.rng.random() < 0.08:
            plans = [advice["fallback"]]
        self.plan = self.rng.choice(plans) if plans else None
        return bool(plans)

    def run(self, script, transcript):
        """Returns the exit code."""
        child = subprocess.Popen(
            ["sh", script],
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            bufsize=0,
            start_new_session=True,
        )
        with child, transcript.open("w", buffering=1) as log:
            try:
                self.converse(child, log)
                return child.wait()
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(child.pid, signal.SIGKILL)

    def converse(self, child, log):
        began = heard = time.monotonic()
        pending = b""
        while True:
            sleep(0)
            ended = child.poll() is not None
            chunk = b""
            if select.select([child.stdout], [], [], 0.5)[0]:
                chunk = child.stdout.read(65536)
                if not chunk:
                    sleep(0.1)
            if chunk:
                heard = time.monotonic()
            elif pending and (ended or pending.startswith(b"> ")):
                pending += b"\n"
            *lines, pending = (pending + chunk).split(b"\n")
            for line in (raw.decode(errors="replace") for raw in lines):
                log.write(f"{time.monotonic() - began:6.1f}  {line}\n")
                if line.strip() and "redis://" not in line:
                    self.last_line = line.strip()
                if line.startswith("> "):
                    self.dawdle()
                    reply = self.answer(line[2:])
                    heard = time.monotonic()
                    log.write(f"{heard - began:6.1f}  (the operator types {reply!r})\n")
                    with suppress(BrokenPipeError):
                        child.stdin.write(reply.encode() + b"\n")
            if ended and not chunk:
                return
            if time.monotonic() - heard > LONGEST_SILENCE:
                raise Hang(f"silent for {LONGEST_SILENCE} s after: {self.last_line}")
            if time.monotonic() - began > LONGEST_RUN:
                raise Hang(f"still running after {LONGEST_RUN} s: {self.last_line}")

    def answer(self, prompt):
        """Does the step, and returns the line to type."""
        if prompt.startswith("Which case"):
            cases = [*self.advice["plans"], self.advice.get("fallback")]
            self.chose_fallback |= self.plan is cases[-1]
            return str(1 + [case is self.plan for case in cases].index(True))
        if prompt.startswith("Copy "):
            return self.copy(prompt)
        if re.search(r"\btype \W?lose\b", prompt, re.IGNORECASE):
            return "no"
        for words, actions in STEPS:
            if prompt.startswith(words):
                for process in self.named(prompt):
                    for action in actions:
                        action(process)
                self.changed_something |= bool(actions)
                return ""
        raise Confusion(f"unknown prompt: {prompt}")

    def named(self, text):
        """The processes of the first list of addresses in the text."""
        found = re.search(ADDRESSES, text)
        try:
            return [self.deployment.at(address) for address in re.findall(ADDRESS, found[0])]
        except (KeyError, TypeError):
            raise Confusion(f"no process of the deployment is named in: {text}") from None

    def copy(self, prompt):
        server = self.named(prompt)[0]
        into = re.search(r" into (\S+)", prompt)
        target = (self.folder / into[1].rstrip(".,;:").strip("'\"`")).resolve() if into else None
        if not target or not target.is_relative_to(self.folder):
            raise Confusion(f"no folder inside the working folder is named in: {prompt}")
        if prompt.startswith("Copy the data files"):
            return "" if copy_data_files(server.folder, target) else "none"
        source = Path(prompt.split()[1].strip("'\"`")).resolve()
        if not source.is_relative_to(server.folder) or not source.is_file():
            raise Confusion(f"{server.address} has no such file: {prompt}")
        target.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, target)
        return ""


def kill_if_frozen(process):
    if process.frozen:
        process.kill()


def free_memory(process):
    if process.running:
        process.configure("maxmemory", 0)


# The first match counts. No state has a broken network or a full disk, so those steps do nothing.
STEPS = [
    ("Start, resume", [Process.resume, Process.start]),
    ("Start ", [Process.start]),
    ("Resume ", [Process.resume]),
    ("Kill ", [kill_if_frozen, Process.start]),
    ("Free memory", [free_memory]),
    ("Free disk", []),
    ("Repair the network", []),
]
