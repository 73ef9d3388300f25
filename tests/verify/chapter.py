"""The programs of a textbook chapter on Redis Cluster and Sentinel, in its order.

They use the first `redis-server` and `redis-sentinel` in PATH: Redis's own, or those of
`slotscope serve --install-shims`. They start servers as processes, form a cluster with redis-cli,
watch it, add a node, move slots, fail over, deploy sentinels, deal with a failure, and restore a
backup from copied dump files. Each step ends with what a reader would see.
"""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import redis
from redis.cluster import ClusterNode, RedisCluster
from redis.sentinel import Sentinel

BASE = tempfile.mkdtemp(prefix="chapter-")
PORTS = range(7000, 7006)
PROCESSES = {}
KEYS = 2000


def until(what, true, seconds=60):
    """Waits until something is so. Simulated servers are asked to let the time pass at once."""
    begin = time.monotonic()
    while True:
        try:
            if true():
                return print(f"  {what}")
        except redis.RedisError:
            pass
        if time.monotonic() - begin > seconds:
            sys.exit(f"not within {seconds} s: {what}")
        hurry()


def hurry():
    for port in PROCESSES:
        try:
            redis.Redis(port=port, socket_timeout=20).execute_command("SLOTSCOPE", "STEP", "1s")
            return
        except redis.ResponseError:
            break  # Redis itself
        except redis.RedisError:
            continue
    time.sleep(0.2)


def start(program, port, config, name):
    """Writes a configuration, starts a server with it, and waits until it answers."""
    folder = os.path.join(BASE, str(port))
    os.makedirs(folder, exist_ok=True)
    path = os.path.join(folder, name)
    if not os.path.exists(path):
        with open(path, "w") as f:
            f.write(config.format(port=port, node_dir=folder))
    PROCESSES[port] = subprocess.Popen([program, path])
    until(f"{port} answers", lambda: redis.Redis(port=port).ping(), 20)


def stop(port, how=signal.SIGTERM):
    process = PROCESSES.pop(port)
    process.send_signal(how)
    process.wait(timeout=30)
    return process.returncode


def cli(*words, answers=b""):
    done = subprocess.run(
        ["redis-cli", *words], input=answers, capture_output=True, timeout=300, check=False
    )
    text = done.stdout.decode()
    assert done.returncode == 0, f"{words}: {text[-500:]}{done.stderr.decode()}"
    return text


def all_agree():
    """Waits for `--cluster check`, which fails until every node has heard of the last change."""
    check = ["redis-cli", "--cluster", "check", "127.0.0.1:7000"]
    until(
        "all agree about the slots",
        lambda: subprocess.call(check, stdout=subprocess.DEVNULL, timeout=300) == 0,
    )


# ---- deploy a cluster ---------------------------------------------------------------------------

NODE = """
port {port}
cluster-enabled yes
cluster-config-file nodes-{port}.conf
cluster-node-timeout 15000
appendonly yes
appendfilename "appendonly-{port}.aof"
dbfilename dump-{port}.rdb
logfile "redis-{port}.log"
dir {node_dir}
"""


def deploy():
    for port in PORTS:
        start("redis-server", port, NODE, "redis.conf")
    nodes = [f"127.0.0.1:{port}" for port in PORTS]
    said = cli("--cluster", "create", *nodes, "--cluster-replicas", "1", answers=b"yes\n")
    assert "All 16384 slots covered" in said, said
    until("the cluster is up", lambda: client().cluster_info()["cluster_state"] == "ok")
    until("and all know who is a replica", lambda: all(masters(port) == 3 for port in PORTS))


def masters(port):
    nodes = redis.Redis(port=port).cluster("NODES")
    return sum("master" in node["flags"].split(",") for node in nodes.values())


def client():
    return RedisCluster(
        startup_nodes=[ClusterNode("127.0.0.1", p) for p in PORTS if p in PROCESSES],
        decode_responses=True,
    )


# ---- watch it -----------------------------------------------------------------------------------


def write_and_watch():
    cluster = client()
    for i in range(KEYS):
        cluster.set(f"user:{i}", f"value {i}")
    cluster.mset_nonatomic({"{order}:1": "a", "{order}:2": "b"})
    assert cluster.keyslot("{order}:1") == cluster.keyslot("{order}:2")
    info = cluster.cluster_info()
    assert (info["cluster_slots_assigned"], info["cluster_known_nodes"], info["cluster_size"]) == (
        "16384",
        "6",
        "3",
    ), info
    # A replica is listed when its offset is known.
    slots = cluster.cluster_slots
    until(
        "each part of the slots has a replica",
        lambda: all(part["replicas"] for part in slots().values()),
    )
    print(f"  {KEYS} keys on", ", ".join(f"{a}-{b}" for a, b in sorted(slots())))


# ---- add a node, move slots, fail over by hand --------------------------------------------------


def ids():
    """Node ids by port."""
    nodes = client().cluster_nodes()
    return {int(at.rsplit(":", 1)[1]): node["node_id"] for at, node in nodes.items()}


def known_by(port):
    nodes = redis.Redis(port=port).cluster("NODES").values()
    return [node for node in nodes if "handshake" not in node["flags"]]


def grow():
    start("redis-server", 7006, NODE, "redis.conf")
    cli("--cluster", "add-node", "127.0.0.1:7006", "127.0.0.1:7000")
    until("all know the new node", lambda: all(len(known_by(port)) == 7 for port in PROCESSES))
    all_agree()
    known = ids()
    said = cli(
        "--cluster", "reshard", "127.0.0.1:7000",
        "--cluster-to", known[7006], "--cluster-from", known[7000],
        "--cluster-slots", "200", "--cluster-yes",
    )  # fmt: skip
    assert "Moving slot" in said, said
    all_agree()
    cluster = client()
    assert all(cluster.get(f"user:{i}") == f"value {i}" for i in range(KEYS))
    print(f"  200 slots moved with {redis.Redis(port=7006).dbsize()} keys")


def role(port):
    return redis.Redis(port=port, decode_responses=True).role()[0]


def fail_over():
    replica = next(port for port in PORTS if role(port) == "slave")
    redis.Redis(port=replica).execute_command("CLUSTER", "FAILOVER")
    until(f"{replica} is a master now", lambda: role(replica) == "master")


# ---- a failure ----------------------------------------------------------------------------------


def lose_a_master():
    lost = next(p for p in PORTS if role(p) == "master")
    assert stop(lost, signal.SIGKILL) == -signal.SIGKILL
    until(
        f"{lost} is seen as failed",
        lambda: any("fail" in n["flags"].split(",") for n in client().cluster_nodes().values()),
    )
    until("a replica has taken over", lambda: client().cluster_info()["cluster_state"] == "ok")
    cluster = client()
    assert all(cluster.get(f"user:{i}") == f"value {i}" for i in range(KEYS))
    start("redis-server", lost, NODE, "redis.conf")
    until(f"{lost} is back, as a replica", lambda: role(lost) == "slave")


# ---- backup and restore -------------------------------------------------------------------------


def back_up():
    copies = {}
    for port in [p for p in PROCESSES if role(p) == "master"]:
        node = redis.Redis(port=port, decode_responses=True)
        node.bgsave()
        until(
            f"{port} has saved",
            lambda node=node: node.info("persistence")["rdb_bgsave_in_progress"] == 0,
        )
        conf = node.config_get("*")
        copy = os.path.join(BASE, f"backup_{port}.rdb")
        shutil.copy2(os.path.join(conf["dir"], conf["dbfilename"]), copy)
        copies[copy] = node.dbsize()
    return copies


def restore(copies):
    """Each copy is what a new server begins with."""
    total = 0
    for i, (copy, keys) in enumerate(copies.items()):
        port = 7100 + i
        os.makedirs(os.path.join(BASE, str(port)))
        shutil.copy2(copy, os.path.join(BASE, str(port), "dump.rdb"))
        start(
            "redis-server", port, "port {port}\ndir {node_dir}\nlogfile redis.log\n", "redis.conf"
        )
        assert redis.Redis(port=port).dbsize() == keys, copy
        total += keys
        stop(port)
    assert total == KEYS + 2, total
    print(f"  {total} keys restored from {len(copies)} files")


# ---- sentinels ----------------------------------------------------------------------------------

DATA = "port {port}\ndir {node_dir}\nlogfile redis.log\n"
SENTINEL = """
port {port}
daemonize yes
logfile "{node_dir}/sentinel.log"
pidfile "{node_dir}/sentinel.pid"

sentinel monitor mymaster 127.0.0.1 6379 2
sentinel down-after-milliseconds mymaster 30000
sentinel failover-timeout mymaster 180000
sentinel parallel-syncs mymaster 1
"""
SENTINELS = [26379, 26380, 26381]


def deploy_sentinels():
    start("redis-server", 6379, DATA, "redis.conf")
    for port in (6380, 6381):
        start("redis-server", port, DATA + "replicaof 127.0.0.1 6379\n", "redis.conf")
    for port in SENTINELS:
        start("redis-sentinel", port, SENTINEL, "sentinel.conf")
        assert PROCESSES[port].wait(timeout=10) == 0, "it goes into the background"

    def all_known():
        return redis.Redis(port=26379).sentinel_master("mymaster")["num-other-sentinels"] == 2

    until("the sentinels know each other", all_known)
    until(
        "and both replicas",
        lambda: len(Sentinel([("127.0.0.1", 26379)]).discover_slaves("mymaster")) == 2,
    )


def use_sentinels():
    sentinel = Sentinel(
        [("127.0.0.1", port) for port in SENTINELS], socket_timeout=5, decode_responses=True
    )
    assert sentinel.discover_master("mymaster") == ("127.0.0.1", 6379)
    master, replica = sentinel.master_for("mymaster"), sentinel.slave_for("mymaster")
    master.set("key", "value")
    until("a replica has the value", lambda: replica.get("key") == "value")
    stop(6379, signal.SIGKILL)
    until("another master is named", lambda: sentinel.discover_master("mymaster")[1] != 6379, 120)
    assert sentinel.master_for("mymaster").get("key") == "value"


def end():
    for port in SENTINELS:
        with open(os.path.join(BASE, str(port), "sentinel.pid")) as f:
            pid = int(f.read())
        del PROCESSES[port]
        os.kill(pid, signal.SIGTERM)
    for port in list(PROCESSES):
        assert stop(port) == 0, port
    shutil.rmtree(BASE)


def main():
    copies = {}
    steps = [
        ("a cluster of six servers", deploy),
        ("clients and monitoring", write_and_watch),
        ("another node, and slots for it", grow),
        ("a failover by command", fail_over),
        ("a master is killed", lose_a_master),
        ("a backup", lambda: copies.update(back_up())),
        ("and its restoration", lambda: restore(copies)),
        ("a master with sentinels", deploy_sentinels),
        ("a client that asks them, and a failover", use_sentinels),
        ("the end", end),
    ]
    try:
        for what, step in steps:
            print(what, flush=True)
            step()
    finally:
        for process in PROCESSES.values():
            process.kill()
    print("all programs of the chapter work")


if __name__ == "__main__":
    main()
