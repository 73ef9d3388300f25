#!/usr/bin/env python3
"""Makes ordinary mistakes in real deployments, and kills what `slotscope what-if` calls survivable.

A deployment fails in these ways:

  DOWN   writes do not come back for good
  LOST   a key that clients could read is gone, and what-if did not predict that
  SLOW   a failover takes over a fifth longer than the longest predicted outage
  GATE   `--gate "fatal = 0"` has passed, but a restart wipes the shard
  ERROR  the judge itself could not finish

Some deployments lose what the survey calls fatal instead. If they survive, that is counted but no
failure, because chance may decide which replica takes over. In others, a master is killed and
started again at once. Exits with 1 if any deployment fails.
"""

import itertools
import math
import random
import shutil
import sys
import time
from collections import Counter

import faults
from harness import arena, judge_all, option_parser
from product import Product
from waiting import sleep, within

SETTLING_SECONDS = 14
# Enough for a second election.
RECOVERY_SECONDS = 60
STEADY_SECONDS = 4
SHARE_OF_FATAL = 0.2
SHARE_OF_RESTARTS = 0.3
SHARE_OF_UNEQUAL_SENTINELS = 0.7
DOWN_AFTER_MS = [1000, 2000, 3000, 5000, 8000]
WORST_OUTAGE_RATIO = 1.2


def some_servers(scene):
    return scene.rng.choice([scene.deployment.servers, scene.shard, scene.some_replicas()])


def min_replicas(scene):
    servers = some_servers(scene)
    count = scene.rng.randint(1, len(scene.replicas))
    for server in servers:
        server.configure("min-replicas-to-write", count)
    scene.tell(f"min-replicas-to-write {count} on {{}}", *servers)
    yield


def small_replica(scene):
    replicas = scene.some_replicas()
    policy = scene.rng.choice(["noeviction", "allkeys-lru"])
    for replica in replicas:
        replica.configure("maxmemory-policy", policy)
        replica.configure("maxmemory", int(replica.info("memory")["used_memory"]) // 2)
    scene.tell(f"maxmemory exceeded with {policy} on {{}}", *replicas)
    yield


def replica_without_folder(scene):
    replica = scene.rng.choice(scene.replicas)
    replica.call("CONFIG", "SET", "save", "3600 1")
    # The server keeps the folder that was deleted.
    shutil.copytree(replica.folder, moved := replica.folder.with_suffix(".old"))
    shutil.rmtree(replica.folder)
    moved.rename(replica.folder)
    replica.pipeline([("BGSAVE",)])
    scene.tell("{} cannot save", replica)
    yield


def never_synced(scene):
    replica = scene.rng.choice(scene.replicas)
    replica.configure("masterauth", "old-password")
    preferred = scene.deployment.sentinels and scene.rng.random() < 0.5
    if preferred:
        replica.configure("replica-priority", 10)
    replica.kill()
    replica.delete_data_files()
    replica.start()
    subject = "preferred {}" if preferred else "{}"
    scene.tell(f"{subject} restarts empty, and is locked out", replica)
    yield


def chain(scene):
    middle, last = scene.replicas
    last.call("REPLICAOF", "127.0.0.1", middle.port)
    for sentinel in scene.deployment.entry_points():
        sentinel.call("SENTINEL", "RESET", "*")
    scene.tell("{} replicates the other replica", last)
    yield


def one_old_auth_pass(scene):
    sentinel = scene.rng.choice(scene.deployment.sentinels)
    name = scene.deployment.setup.master_name
    sentinel.call("SENTINEL", "SET", name, "auth-pass", "old-password")
    scene.tell("sentinel {} has an old auth-pass", sentinel)
    yield


def high_quorum(scene):
    sentinels = scene.rng.sample(scene.deployment.sentinels, scene.rng.choice([1, 2, 3]))
    for sentinel in sentinels:
        sentinel.call("SENTINEL", "SET", scene.deployment.setup.master_name, "quorum", 3)
    scene.tell("quorum 3 on {}", *sentinels)
    yield


def dead_replica(scene):
    faults.replica_down(scene)
    yield


def dead_sentinel(scene):
    scene.take_down("sentinel", [scene.rng.choice(scene.deployment.sentinels)])
    yield


# The weights in a cluster and with sentinels. Mistakes are made in this order.
MISTAKES = {
    faults.interrupted_reshard: (2, 0),
    faults.priority_zero: (0, 3),
    faults.no_failover: (3, 0),
    faults.no_stale_data: (1, 1),
    faults.same_myid: (0, 1),
    min_replicas: (5, 5),
    small_replica: (3, 3),
    faults.wrong_masterauth: (3, 3),
    never_synced: (3, 3),
    one_old_auth_pass: (0, 2),
    high_quorum: (0, 2),
    chain: (0, 2),
    replica_without_folder: (2, 2),
    dead_replica: (3, 2),
    dead_sentinel: (0, 2),
}
NEED_A_LOGIN = {faults.wrong_masterauth, never_synced, one_old_auth_pass}


class Examination:
    def __init__(self, binary, scene, outcome):
        self.deployment = deployment = scene.deployment
        self.shard = scene.shard
        self.rng = deployment.rng
        self.outcome = outcome
        self.product = Product(binary, deployment)
        self.asked = self.rng.choice(deployment.entry_points())
        self.hosts = {process: f"h{self.rng.randrange(4)}" for process in deployment.processes}

    def name(self, process):
        return "asked" if process is self.asked and process.is_sentinel else process.address

    def survey(self):
        known = self.known_processes()
        table = self.deployment.folder / "hosts.txt"
        table.write_text("".join(f"{self.name(p)} {self.hosts[p]}\n" for p in known))
        return self.product.survey(self.asked, table, self.deployment.folder)

    def known_processes(self):
        """A table of hosts may name only the processes that the asked one knows."""
        if not self.asked.is_sentinel:
            return self.deployment.servers
        group = self.deployment.setup.master_name
        ports = {self.asked.port}
        for question in ["MASTER", "REPLICAS", "SENTINELS"]:
            reply = self.asked.call("SENTINEL", question, group)
            for record in [reply] if question == "MASTER" else reply:
                ports.add(int(record[record.index(b"port") + 1]))
        return [process for process in self.deployment.processes if process.port in ports]

    def victims(self, row):
        [unit] = row["lost"]
        processes = self.known_processes()
        return [p for p in processes if unit["name"] in (self.name(p), self.hosts[p])]

    def choose(self, rows):
        """Prefers the shard with the mistakes, and above all its master."""
        master, *replicas = self.shard
        losses = [set(self.victims(row)) for row in rows]
        weights = [30 if master in lost else 4 if lost & set(replicas) else 1 for lost in losses]
        return self.rng.choices(rows, weights)[0]

    def kill(self) -> bool:
        """Returns whether there was anything to kill."""
        deployment = self.deployment
        answer, _ = self.survey()
        fatal = [row for row in answer["single"] if row["class"] == "fatal"]
        others = [row for row in answer["single"] if row["class"] != "fatal"]
        doubts_alarm = fatal and self.rng.random() < SHARE_OF_FATAL
        if not doubts_alarm and not others:
            return False
        row = self.choose(fatal if doubts_alarm else others)
        victims = self.victims(row)
        loses_master = any(victim.running and is_master(victim) for victim in victims)
        deployment.write(50)
        readable = self.readable()
        killed_at = time.monotonic()
        for victim in victims:
            victim.kill()
        recovered_at = self.await_recovery()
        lost = readable - self.readable() if recovered_at else set()

        outcome = self.outcome
        outcome.claim = "fatal" if doubts_alarm else f"survivable by {answer['judged_by']}"
        outcome.healthy = bool(recovered_at) and not lost
        ports = "+".join(str(victim.port) for victim in victims)
        outcome.events.append(f"{ports} is {outcome.claim} ({row['why']})")
        outcome.events.append("survived" if outcome.healthy else "did not survive")
        if not doubts_alarm and not recovered_at:
            outcome.failures.append(("DOWN", f"no steady writes within {RECOVERY_SECONDS} s"))
        if not doubts_alarm and lost:
            outcome.failures.append(("LOST", f"{len(lost)} keys, such as {min(lost)}"))
        if not doubts_alarm and recovered_at and loses_master:
            self.judge_outage(row, 1000 * (recovered_at - killed_at))
        return True

    def judge_outage(self, row: dict, real_ms: float) -> None:
        # A gate takes the outage of a harmless failure for 0.
        predicted_ms = 0 if row["class"] == "survivable" else row["outage_ms"]["max"]
        if predicted_ms is None:
            self.outcome.events.append(f"outage of {real_ms:.0f} ms, no maximum predicted")
            return
        comparison = f"outage of {real_ms:.0f} ms, at most {predicted_ms:.0f} ms predicted"
        self.outcome.events.append(comparison)
        self.outcome.outage_ratio = real_ms / predicted_ms if predicted_ms else math.inf
        if self.outcome.outage_ratio > WORST_OUTAGE_RATIO:
            self.outcome.failures.append(("SLOW", comparison))

    def restart(self) -> bool:
        """Returns whether the shard still had its master to restart."""
        deployment, outcome, master = self.deployment, self.outcome, self.shard[0]
        if not is_master(master):
            return False
        # A fatal host would fail the gate whatever a restart loses.
        self.hosts = {process: f"h{process.port}" for process in deployment.processes}
        answer, gate_passed = self.survey()
        claims = {row["master"]: row["loses"] for row in answer["restarts"] or []}
        outcome.restart_claim = claim = claims.get(master.address, "unknown")
        old = self.readable()
        # With `save ""`, a dump would hide the loss.
        if deployment.setup.persistence == "rdb":
            master.save()
        deployment.write(50)
        readable = self.readable()
        own = deployment.ledger.intact(master.pipeline)
        master.kill()
        master.start()
        recovered_at = self.await_recovery()
        lost = readable - self.readable()

        gate = "passes" if gate_passed else "fails"
        outcome.events.append(f"a restart of {master.port} loses {claim}, the gate {gate}")
        outcome.events.append(f"lost {len(lost)} of {len(own)} keys")
        if not recovered_at:
            outcome.events.append("writes did not come back")
        if broken := lost & {"nothing": readable, "recent-writes": old}.get(claim, set()):
            outcome.failures.append(("LOST", f"{len(broken)} keys, such as {min(broken)}"))
        if gate_passed and own <= lost:
            outcome.failures.append(("GATE", f"all {len(own)} keys of the shard are gone"))
        return True

    def readable(self) -> set[bytes]:
        return self.deployment.ledger.intact(self.deployment.send)

    def await_recovery(self):
        """The time since which writes have been accepted steadily, or None."""
        serves = self.deployment.serves

        def steady_since():
            if not serves():
                return None
            since = time.monotonic()
            return None if within(STEADY_SECONDS, lambda: not serves()) else since

        return within(RECOVERY_SECONDS, steady_since, pause=0.05)


def is_master(process) -> bool:
    return process.call("ROLE")[0] == b"master"


def judge_deployment(options, seed):
    kind = random.Random(seed).choice(["cluster", "sentinel"])
    for attempt in itertools.count():
        rng = random.Random(f"{seed}/{attempt}")
        drawn = {faults.pick(rng, kind, MISTAKES) for _ in range(rng.choice([0, 1, 1, 2]))}
        setup = faults.draw_setup(rng, kind, drawn, bool(drawn & NEED_A_LOGIN))
        traits = f"persistence {setup.persistence}"
        if kind == "sentinel" and rng.random() < SHARE_OF_UNEQUAL_SENTINELS:
            setup.down_after_ms = tuple(rng.choices(DOWN_AFTER_MS, k=3))
            traits += f", down after {'/'.join(map(str, setup.down_after_ms))} ms"
        restarts = rng.random() < SHARE_OF_RESTARTS
        with arena(options, seed, setup, rng) as (deployment, outcome):
            deployment.build()
            deployment.fill()
            scene = faults.Scene(deployment)
            for mistake in (mistake for mistake in MISTAKES if mistake in drawn):
                next(mistake(scene))
            outcome.description = f"{kind} ({traits}): {'; '.join(scene.story) or 'no mistake'}"
            outcome.unequal_sentinels = len(set(setup.down_after_ms)) > 1
            sleep(SETTLING_SECONDS)
            if not deployment.serves():
                continue
            examination = Examination(options.slotscope, scene, outcome)
            if not (examination.restart() if restarts else examination.kill()):
                continue
        return outcome


def main():
    outcomes = judge_all(option_parser(__doc__).parse_args(), judge_deployment)
    print()
    claims = Counter((outcome.claim, outcome.version) for outcome in outcomes if outcome.claim)
    survived = Counter((outcome.claim, outcome.version) for outcome in outcomes if outcome.healthy)
    for (claim, version), count in sorted(claims.items()):
        print(f"{claim:25} {version:13} {survived[claim, version]} of {count} survived")
    failed = sorted(outcome.seed for outcome in outcomes if outcome.failures)
    if failed:
        print("Failed seeds:", *failed)
    ratios = [outcome.outage_ratio for outcome in outcomes if outcome.outage_ratio]
    print(
        f"{len(outcomes)} deployments, {sum(claims.values())} kills, "
        f"{sum(bool(outcome.restart_claim) for outcome in outcomes)} restarts, "
        f"{sum(outcome.unequal_sentinels for outcome in outcomes)} with unequal sentinels, "
        f"worst ratio of real to predicted outage {max(ratios, default=0):.2f} "
        f"in {len(ratios)} failovers"
    )
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
