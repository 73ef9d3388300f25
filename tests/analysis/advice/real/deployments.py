"""A cluster and a Sentinel deployment: how to build them, use them and tell their health."""

from collections import Counter, defaultdict
from dataclasses import dataclass

from data import TAGS, Ledger, Reader
from processes import Process
from resp_client import Refusal
from waiting import require, within

# A sentinel rewrites auth-pass without quotes, so it could not restart if that had a space.
PASSWORD = "s3cret&pass"
SENTINEL_PASSWORD = "watch$word"
SLOT_RANGES = [(0, 5460), (5461, 10922), (10923, 16383)]
PERSISTENCE = {
    "none": ['save ""'],
    "rdb": ["save 3600 1"],
    "aof": ['save ""', "appendonly yes"],
}
LOGINS = {"open": (), "requirepass": ("default", PASSWORD), "user-ops": ("ops", PASSWORD)}


@dataclass
class Setup:
    kind: str
    replicas: int
    persistence: str
    login: str
    sentinel_login: str
    master_name: str
    sync_delay: int
    same_myid: bool
    # Whether each master has the same `dir` and `dbfilename` as its first replica.
    shared_folders: bool = False
    second_group: bool = False
    # One value for each sentinel.
    down_after_ms: tuple[int, ...] = (2000, 2000, 2000)
    has_default_failover_timeout: bool = False


def login_settings(login):
    if not login:
        return []
    user, password = login
    if user == "default":
        return [f'requirepass "{password}"']
    return ["user default off", f'user {user} on ">{password}" ~* &* +@all']


def follow(master):
    return [f"replicaof 127.0.0.1 {master.port}"]


def try_pipeline(process, commands):
    try:
        return process.pipeline(commands)
    except OSError as error:
        return [Refusal(f"no reply: {error}")] * len(commands)


def probe(slot):
    """A server refuses this like any SET, but it adds no key to the state under diagnosis."""
    return ("SET", TAGS[slot] + b"probe", "x", "XX")


class Deployment:
    def __init__(self, program, folder, ports, setup, rng):
        self.program = program
        self.folder = folder
        self.ports = list(ports)
        self.setup = setup
        self.rng = rng
        self.login = LOGINS[setup.login]
        self.ledger = Ledger(rng)
        self.reader = Reader(program, folder, self.ports.pop(), self.ledger)
        # Each shard lists its first master, and then the first replicas of that master.
        self.shards = []
        self.servers = []
        self.sentinels = []
        # The servers of another master that the same sentinels monitor.
        self.second_group = []
        self.second_ledger = Ledger(rng)

    @property
    def processes(self):
        return self.servers + self.sentinels

    def at(self, address):
        return {process.address: process for process in self.processes}[address]

    def close(self):
        for process in self.processes + self.second_group:
            process.kill()

    def launch(self, settings, login, is_sentinel=False, folder=None):
        port = self.ports.pop(0)
        settings = login_settings(login) + settings
        if "cluster-enabled yes" in settings:
            settings.append(f"cluster-config-file nodes-{port}.conf")
        folder = folder or self.folder / str(port)
        return Process(self.program, folder, port, settings, login, is_sentinel)

    def add_shard(self, settings, replica_settings):
        """`replica_settings` gives the settings of each replica of a master."""
        master = self.add_server(settings, self.servers)
        shard = [master]
        for own in replica_settings(master):
            shares = self.setup.shared_folders and len(shard) == 1
            shard.append(self.add_server(own, self.servers, master.folder if shares else None))
        self.shards.append(shard)
        return shard

    def add_server(self, settings, group, folder=None):
        settings = settings + PERSISTENCE[self.setup.persistence]
        settings.append(f"repl-diskless-sync-delay {self.setup.sync_delay}")
        if self.login:
            settings.append(f'masterauth "{PASSWORD}"')
        if self.setup.login == "user-ops":
            settings.append("masteruser ops")
        group.append(self.launch(settings, self.login, folder=folder))
        group[-1].start()
        return group[-1]

    def fill(self):
        """Writes the first keys. RDB files, if any, lack the last of them."""
        count = self.rng.randint(300, 800)
        self.write(count * 4 // 5)
        if self.setup.persistence == "rdb":
            for server in self.servers:
                server.save()
        self.write(count // 5)

    def write(self, count, slot=None):
        """Writes as a client would, without retries, and lets linked replicas catch up."""
        self.send(self.ledger.invent(count, slot))

        def caught_up():
            infos = {s.port: s.info("replication") for s in self.servers if s.running}
            return all(
                info["slave_repl_offset"] == infos[int(info["master_port"])]["master_repl_offset"]
                for info in infos.values()
                if info.get("master_link_status") == "up" and int(info["master_port"]) in infos
            )

        within(3, caught_up, pause=0.05)

    def census(self):
        """The keys of each server: in memory, or in its files if it has stopped."""
        return {server.address: self.reader.keys_of(server) for server in self.servers}

    def keys_of_second_group(self):
        running = [server for server in self.second_group if server.running]
        return set().union(*(self.second_ledger.intact(server.pipeline) for server in running))

    def views(self):
        return []

    def environment(self):
        return {"REDISCLI_AUTH": PASSWORD} if self.login else {}

    def url(self, process):
        user = "ops@" if self.setup.login == "user-ops" else ""
        return f"redis://{user}{process.address}"

    def ailment(self):
        """One reason why the deployment is not healthy, or None."""
        for process in self.processes:
            if not process.running:
                return f"{process.address} is {'stopped' if process.stopped else 'frozen'}"
        try:
            standings = self.standings()
            for standing in ("outage", "split"):
                if standing in standings:
                    return standing
            for server in self.servers:
                if server.info("replication").get("master_link_status") == "down":
                    return f"{server.address} has no link to its master"
            return self.disagreement()
        except (OSError, Refusal) as error:
            return str(error)

    def lists_all_servers(self):
        return True

    def serves(self):
        return "outage" not in self.standings()


class Cluster(Deployment):
    def build(self):
        self.probed_slots = {slot for edges in SLOT_RANGES for slot in edges}
        settings = ["cluster-enabled yes", "cluster-node-timeout 2000"]
        for epoch, slots in enumerate(SLOT_RANGES, 1):
            shard = self.add_shard(settings, lambda _: [settings] * self.setup.replicas)
            shard[0].call("CLUSTER", "SET-CONFIG-EPOCH", epoch)
            shard[0].call("CLUSTER", "ADDSLOTSRANGE", *slots)
        for index, server in enumerate(self.servers):
            for other in self.servers[:index]:
                server.call("CLUSTER", "MEET", "127.0.0.1", other.port)
        for master, *replicas in self.shards:
            name = master.call("CLUSTER", "MYID")
            for replica in replicas:
                require(
                    "a replica knows its master",
                    lambda replica=replica, name=name: replica.call("CLUSTER", "REPLICATE", name),
                )
        require("the cluster has formed", lambda: self.knows_roles() and not self.ailment())

    def knows_roles(self):
        return all(
            server.call("CLUSTER", "NODES").count(b"slave") == 3 * self.setup.replicas
            for server in self.servers
        )

    def entry_points(self):
        return [server for server in self.servers if server.running]

    def send(self, commands):
        """Follows MOVED and ASK. A command that one entry point cannot route tries the next."""
        replies = [Refusal("no node runs")] * len(commands)
        for entry in self.entry_points():
            pending = [
                index
                for index, reply in enumerate(replies)
                if isinstance(reply, Refusal) and "no reply" not in str(reply)
            ]
            routes = {(entry.address, False): pending}
            for _ in range(4):
                routes = self.hop(routes, commands, replies)
        return replies

    def hop(self, routes, commands, replies):
        redirected = defaultdict(list)
        addresses = {server.address for server in self.servers}
        for (address, asking), indexes in routes.items():
            node = self.at(address)
            if not node.running or not indexes:
                continue
            prefix = [("ASKING",)] if asking else []
            batch = [command for index in indexes for command in [*prefix, commands[index]]]
            answers = try_pipeline(node, batch)[len(prefix) :: len(prefix) + 1]
            for index, answer in zip(indexes, answers):
                replies[index] = answer
                words = str(answer).split() if isinstance(answer, Refusal) else [""]
                if words[0] in ("MOVED", "ASK") and words[2] in addresses:
                    redirected[words[2], words[0] == "ASK"].append(index)
        return redirected

    def standings(self):
        """The words that describe what SETs meet now."""
        slots = sorted(self.probed_slots)
        masters = Counter()
        for node in self.entry_points():
            for slot, reply in zip(slots, try_pipeline(node, [probe(slot) for slot in slots])):
                if str(reply).startswith("ASK "):
                    target = self.at(str(reply).split()[2])
                    reply = try_pipeline(target, [("ASKING",), probe(slot)])[1]
                masters[slot] += not isinstance(reply, Refusal)
        found = {"outage" if masters[s] == 0 else "split" for s in slots if masters[s] != 1}
        return found or {"degraded"}

    def disagreement(self):
        for node in self.servers:
            info = node.fields("CLUSTER", "INFO")
            if info["cluster_state"] != "ok" or info["cluster_slots_ok"] != "16384":
                return f"{node.address} knows no working master for some slots"
            table = node.call("CLUSTER", "NODES")
            if b"->-" in table or b"-<-" in table:
                return f"{node.address} has an open slot"
        return None


class Sentinels(Deployment):
    def build(self):
        master, *_ = self.add_shard([], lambda master: [follow(master)] * 2)
        require(
            "the replicas are online",
            lambda: master.call("INFO", "replication").count(b"state=online") == 2,
        )
        name = self.setup.master_name
        login = {"open": (), "same": self.login, "own": ("default", SENTINEL_PASSWORD)}[
            self.setup.sentinel_login
        ]
        groups = {name: master}
        settings = []
        if self.setup.second_group:
            other = self.add_server([], self.second_group)
            for _ in range(2):
                self.add_server(follow(other), self.second_group)
            other.pipeline(self.second_ledger.invent(100))
            require(
                "the second group is online",
                lambda: other.call("INFO", "replication").count(b"state=online") == 2,
            )
            groups["sessions"] = other
        if login and login[0] == "ops":
            settings += ["sentinel sentinel-user ops", f'sentinel sentinel-pass "{PASSWORD}"']
        if self.setup.same_myid:
            settings.append(f"sentinel myid {self.rng.randbytes(20).hex()}")
        for down_after_ms in self.setup.down_after_ms:
            own = [line for group in groups.items() for line in self.monitor(*group, down_after_ms)]
            self.sentinels.append(self.launch(own + settings, login, is_sentinel=True))
            self.sentinels[-1].start()
        peers = "0" if self.setup.same_myid else "2"
        require(
            "the sentinels know everybody",
            lambda: all(
                (view["num-slaves"], view["num-other-sentinels"]) == ("2", peers)
                for view in self.views()
            ),
        )
        require("the deployment is healthy", lambda: not self.ailment())

    def monitor(self, name, master, down_after_ms):
        settings = [
            f"sentinel monitor {name} 127.0.0.1 {master.port} 2",
            f"sentinel down-after-milliseconds {name} {down_after_ms}",
        ]
        if not self.setup.has_default_failover_timeout:
            settings.append(f"sentinel failover-timeout {name} 10000")
        if self.login:
            settings.append(f'sentinel auth-pass {name} "{PASSWORD}"')
        if self.setup.login == "user-ops":
            settings.append(f"sentinel auth-user {name} ops")
        return settings

    def environment(self):
        own = self.setup.sentinel_login == "own"
        return super().environment() | ({"SENTINEL_PASSWORD": SENTINEL_PASSWORD} if own else {})

    def entry_points(self):
        return [sentinel for sentinel in self.sentinels if sentinel.running]

    def views(self):
        """What each running sentinel says about the master. One that forgot it says nothing."""
        name = self.setup.master_name
        views = []
        for sentinel in self.entry_points():
            reply, address = try_pipeline(
                sentinel,
                [("SENTINEL", "MASTER", name), ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)],
            )
            if isinstance(reply, list) and isinstance(address, list):
                words = [word.decode() for word in reply]
                named = self.at(b":".join(address).decode())
                views.append(dict(zip(words[::2], words[1::2]), named=named))
        return views

    def lists_all_servers(self):
        return any(int(view["num-slaves"]) >= len(self.servers) - 1 for view in self.views())

    def send(self, commands):
        """Uses the running server that most sentinels name."""
        named = Counter(view["named"] for view in self.views() if view["named"].running)
        if not named:
            return [Refusal("no sentinel names a running server")] * len(commands)
        return try_pipeline(named.most_common(1)[0][0], commands)

    def standings(self):
        """The words that describe what SETs meet now.

        A second master that no sentinel names allows both "split" and "degraded".
        """
        masters = {s for s in self.servers if try_pipeline(s, [probe(0)]) == [None]}
        named = masters & {view["named"] for view in self.views()}
        found = {"split"} if len(masters) > 1 else set()
        if len(named) < 2:
            found.add("degraded" if named else "outage")
        return found

    def disagreement(self):
        views = self.views()
        if len(views) < 3 or len({view["named"] for view in views}) > 1:
            return "the sentinels do not agree on the master"
        if any("down" in view["flags"] for view in views):
            return "a sentinel takes the master for down"
        return None
