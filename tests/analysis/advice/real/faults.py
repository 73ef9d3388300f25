"""Draws a fault with ordinary mistakes, and does them to a deployment.

A mistake is a generator. The fault happens at its `yield`.
"""

from dataclasses import dataclass

from deployments import SLOT_RANGES, Setup
from waiting import sleep

SETTLING_SECONDS = 12


class Scene:
    """The deployment, the shard that the fault hits, and the words for what was done."""

    def __init__(self, deployment):
        self.deployment = deployment
        self.rng = deployment.rng
        self.shard = self.rng.choice(deployment.shards)
        self.master, *self.replicas = self.shard
        self.story = []

    def tell(self, text, *processes):
        self.story.append(text.format("+".join(str(process.port) for process in processes)))

    def some_replicas(self):
        return self.rng.sample(self.replicas, self.rng.randint(1, len(self.replicas)))

    def some_shard(self):
        return self.rng.choice([self.shard, *self.deployment.shards])

    def some_slot(self, shard):
        first, last = SLOT_RANGES[self.deployment.shards.index(shard)]
        return self.rng.choice([first, self.rng.randint(first, last - 10), last - 9])

    def take_down(self, what, processes):
        freezes = self.rng.random() < 0.3
        processes = [process for process in processes if process.running]
        read = self.deployment.reader.keys_of
        keys = {p: read(p) for p in processes if freezes and not p.is_sentinel}
        for process in processes:
            if freezes:
                process.freeze(keys.get(process, set()))
            else:
                process.kill()
        if processes:
            self.tell(f"{'freeze' if freezes else 'kill'} {what} {{}}", *processes)


def master_down(scene):
    scene.take_down("master", [scene.master])


def replica_down(scene):
    scene.take_down("replica", [scene.rng.choice(scene.replicas)])


def master_and_replica_down(scene):
    scene.take_down("master and replica", [scene.master, scene.rng.choice(scene.replicas)])


def most_masters_down(scene):
    others = [shard[0] for shard in scene.deployment.shards if shard is not scene.shard]
    scene.take_down("masters", [scene.master, scene.rng.choice(others)])


def most_sentinels_down(scene):
    scene.take_down("sentinels", scene.rng.sample(scene.deployment.sentinels, 2))


def master_and_most_sentinels_down(scene):
    most_sentinels_down(scene)
    master_down(scene)


def master_restarts(scene):
    scene.master.kill()
    keeps = scene.rng.choice(["its files", "its files", "no data files", "no files"])
    if keeps != "its files":
        scene.master.delete_data_files()
    if keeps == "no files":
        (scene.master.folder / f"nodes-{scene.master.port}.conf").unlink(missing_ok=True)
    pause = scene.rng.choice([0, 1, 6])
    sleep(pause)
    scene.master.start()
    scene.tell(f"restart master {{}} after {pause} s with {keeps}", scene.master)


def replica_promoted(scene):
    replica = scene.rng.choice(scene.replicas)
    replica.start()
    replica.call("REPLICAOF", "NO", "ONE")
    replica.pipeline(scene.deployment.ledger.invent(scene.rng.choice([0, 30])))
    scene.tell("REPLICAOF NO ONE on {}", replica)


def no_fault(scene):
    scene.tell("no fault")


def interrupted_reshard(scene):
    deployment, rng = scene.deployment, scene.rng
    shard = scene.some_shard()
    source = shard[0]
    target = rng.choice([other[0] for other in deployment.shards if other is not shard])
    slot = scene.some_slot(shard)
    deployment.probed_slots.add(slot)
    deployment.write(100, slot)
    target.call("CLUSTER", "SETSLOT", slot, "IMPORTING", source.call("CLUSTER", "MYID"))
    source.call("CLUSTER", "SETSLOT", slot, "MIGRATING", target.call("CLUSTER", "MYID"))
    keys = sorted(source.call("CLUSTER", "GETKEYSINSLOT", slot, 1000))
    moved = rng.sample(keys, rng.choice([0, 5, len(keys) * 4 // 5, len(keys)]))
    if moved:
        login = ["AUTH2", *deployment.login] if deployment.login else []
        source.call("MIGRATE", "127.0.0.1", target.port, "", 0, 5000, *login, "KEYS", *moved)
    deployment.write(0)
    scene.tell(f"slot {slot} open {source.port}>{target.port}, {len(moved)} of {len(keys)} moved")
    yield


def flushed_by_mistake(scene):
    """Afterwards, only the dumps have the old keys."""
    for server in scene.shard:
        server.save()
    scene.deployment.ledger.deleted |= scene.deployment.reader.keys_of(scene.master)
    scene.master.call("FLUSHDB")
    scene.deployment.write(20)
    scene.tell("SAVE, then FLUSHDB on {}", scene.master)
    yield


def highest_epoch(scene):
    """A replica that restarts takes the epoch of its master, and TAKEOVER then keeps it."""
    scene.master.call("CLUSTER", "BUMPEPOCH")
    sleep(3)
    for replica in scene.replicas:
        replica.kill()
        replica.start()
    sleep(3)
    scene.deployment.write(50)
    scene.tell("highest epoch on {}, whose replicas restart", scene.master)
    yield


def priority_zero(scene):
    replicas = scene.rng.choice([scene.replicas, scene.some_replicas()])
    for replica in replicas:
        replica.configure("replica-priority", 0)
    scene.tell("priority 0 on {}", *replicas)
    yield


def no_failover(scene):
    replicas = scene.rng.choice([scene.replicas, scene.some_replicas()])
    for replica in replicas:
        replica.configure("cluster-replica-no-failover", "yes")
    scene.tell("no-failover on {}", *replicas)
    yield


def empty_replica(scene):
    replica = scene.rng.choice(scene.replicas)
    is_eligible = replica.call("CONFIG", "GET", "replica-priority")[1] != b"0"
    preferred = scene.deployment.sentinels and scene.rng.random() < 0.5 and is_eligible
    if preferred:
        replica.configure("replica-priority", 10)
    yield
    replica.kill()
    replica.delete_data_files()
    replica.start()
    scene.tell(f"{'preferred ' if preferred else ''}replica {{}} restarts empty", replica)


def wrong_masterauth(scene):
    replicas = scene.some_replicas()
    for replica in replicas:
        replica.configure("masterauth", "old-password")
        replica.call("CLIENT", "KILL", "TYPE", "master")
    scene.deployment.write(100)
    scene.tell("wrong masterauth on {}", *replicas)
    yield


def stale_replica(scene):
    replicas = scene.some_replicas()
    for replica in replicas:
        replica.kill()
    scene.deployment.write(100)
    scene.tell("replica {} dies and misses writes", *replicas)
    yield
    if scene.rng.random() < 0.7:
        for replica in replicas:
            replica.start()
        scene.tell("{} starts again", *replicas)


def rotated_auth_pass(scene):
    name = scene.deployment.setup.master_name
    for sentinel in scene.deployment.sentinels:
        sentinel.call("SENTINEL", "SET", name, "auth-pass", "old-password")
    scene.tell("sentinels have an old auth-pass")
    yield


def same_myid(scene):
    scene.tell("sentinels share a myid")
    yield


def shared_folders(scene):
    scene.tell("each master shares its folder with a replica")
    yield


def second_group(scene):
    """Half of the time, its master dies too, and somebody promotes a replica by hand."""
    yield
    scene.tell("a second group")
    if scene.rng.random() < 0.5:
        master, _, replica = scene.deployment.second_group
        master.kill()
        replica.call("REPLICAOF", "NO", "ONE")
        replica.pipeline(scene.deployment.second_ledger.invent(30))
        scene.tell("its master dies, REPLICAOF NO ONE on {}", replica)


def no_stale_data(scene):
    for replica in scene.replicas:
        replica.configure("replica-serve-stale-data", "no")
    scene.tell("replica-serve-stale-data no on {}", *scene.replicas)
    yield


def sentinel_reset(scene):
    yield
    for sentinel in scene.deployment.entry_points():
        sentinel.call("SENTINEL", "RESET", "*")
    scene.tell("SENTINEL RESET")


def deleted_slots(scene):
    deployment = scene.deployment
    shard = scene.some_shard()
    first = scene.some_slot(shard)
    slots = range(first, first + scene.rng.choice([1, 3, 10]))
    deployment.probed_slots.update(slots)
    for slot in slots:
        deployment.write(10, slot)
    everywhere = scene.rng.random() < 0.5
    for node in deployment.entry_points() if everywhere else shard[:1]:
        node.pipeline([("CLUSTER", "DELSLOTS", *slots)])
    where = "on all nodes" if everywhere else "there"
    scene.tell(f"DELSLOTS {first}-{slots[-1]} of {{}} {where}", shard[0])
    yield


def memory_limit(scene):
    shard = scene.some_shard()
    servers = [server for server in scene.rng.choice([shard, shard[:1]]) if server.running]
    for server in servers:
        server.configure("maxmemory", int(server.info("memory")["used_memory"]) // 2)
    scene.tell("maxmemory exceeded on {}", *servers)
    yield


# The weights in a cluster and with sentinels.
FAULTS = {
    master_down: (6, 6),
    replica_down: (2, 2),
    master_and_replica_down: (3, 2),
    most_masters_down: (3, 0),
    most_sentinels_down: (0, 1),
    master_and_most_sentinels_down: (0, 3),
    master_restarts: (3, 3),
    replica_promoted: (0, 2),
    no_fault: (3, 2),
}
# Mistakes are made in this order, because the later ones stop processes or refuse writes.
MISTAKES = {
    shared_folders: (2, 2),
    second_group: (0, 4),
    no_stale_data: (1, 2),
    highest_epoch: (2, 0),
    flushed_by_mistake: (1, 2),
    interrupted_reshard: (4, 0),
    priority_zero: (0, 2),
    no_failover: (2, 0),
    empty_replica: (2, 3),
    wrong_masterauth: (2, 2),
    stale_replica: (3, 3),
    rotated_auth_pass: (0, 2),
    same_myid: (0, 2),
    sentinel_reset: (0, 2),
    deleted_slots: (2, 0),
    memory_limit: (2, 2),
}
KINDS = ["cluster", "sentinel", *(step.__name__ for step in [*FAULTS, *MISTAKES])]


@dataclass
class Recipe:
    setup: Setup
    fault: object
    mistakes: list
    asks_at_once: bool

    def has(self, kind):
        return kind in [self.setup.kind, *(s.__name__ for s in [self.fault, *self.mistakes])]

    def apply(self, deployment):
        """Returns the description."""
        scene = Scene(deployment)
        mistakes = [mistake(scene) for mistake in self.mistakes]
        for mistake in mistakes:
            next(mistake)
        self.fault(scene)
        for mistake in mistakes:
            next(mistake, None)
        if self.asks_at_once:
            scene.tell("asked at once")
        else:
            sleep(SETTLING_SECONDS)
            if scene.rng.random() < 0.6:
                deployment.write(50)
                scene.tell("clients go on writing")
        setup = self.setup
        traits = [f"persistence {setup.persistence}", setup.login]
        if setup.kind == "cluster":
            traits.insert(0, f"3x{1 + setup.replicas}")
        else:
            traits += [f"sentinel login {setup.sentinel_login}", setup.master_name]
            if setup.has_default_failover_timeout:
                traits.append("default failover-timeout")
        return f"{setup.kind} ({', '.join(traits)}): {'; '.join(scene.story)}"


def pick(rng, kind, table):
    return rng.choices(list(table), [weights[kind == "sentinel"] for weights in table.values()])[0]


def draw_setup(rng, kind, mistakes, needs_login):
    login = rng.choice(["requirepass", "user-ops"] + ([] if needs_login else ["open", "open"]))
    return Setup(
        kind=kind,
        replicas=rng.choice([1, 1, 2]),
        persistence="rdb" if shared_folders in mistakes else rng.choice(["none", "rdb", "aof"]),
        login=login,
        sentinel_login=rng.choice(["open", "open" if login == "open" else "same", "own"]),
        master_name=rng.choice(["mymaster", "mymaster", "shop[eu]"]),
        sync_delay=rng.choice([0, 1]),
        same_myid=same_myid in mistakes,
        shared_folders=shared_folders in mistakes,
        second_group=second_group in mistakes,
        has_default_failover_timeout=rng.random() < 0.5,
    )


def draw(rng, kind):
    """Draws a recipe for the kind of deployment."""
    drawn = {pick(rng, kind, MISTAKES) for _ in range(rng.choice([0, 1, 1, 2, 2]))}
    setup = draw_setup(rng, kind, drawn, bool(drawn & {wrong_masterauth, rotated_auth_pass}))
    fault = pick(rng, kind, FAULTS)
    if fault is no_fault and not drawn:
        return draw(rng, kind)
    return Recipe(setup, fault, [m for m in MISTAKES if m in drawn], rng.random() < 0.1)
