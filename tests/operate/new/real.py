#!/usr/bin/python3
"""Runs compose files with real servers, kills the first server, and looks for its successor.

Each container gets its own files and its own network namespace, so this needs root but no Docker.
A project whose folder is called `ok-...` or `part-...` must fail over. In one called `back-...` the
server must come back with its data, and in `wipe-...` without it. Any other must do none of these.
Exits with 1 if one does not. Only what these projects use is understood, and Bitnami's scripts are
replaced by the configuration that they write.
"""

import argparse
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import yaml

# The official images are built with protected mode off.
OFFICIAL_SERVER = """#!/bin/sh
default="--protected-mode no"
case "$*" in *protected-mode*) default= ;; esac
[ -f "$1" ] && grep -q ^protected-mode "$1" && default=
case $0 in *sentinel) default="$default --sentinel" ;; esac
exec /real/bin/redis-server "$@" $default
"""

FAILS_OVER = "fails over"
COMES_BACK = "comes back with its data"
WIPES = "comes back empty, and wipes its replicas"
OUTCOMES = {"ok": FAILS_OVER, "part": FAILS_OVER, "back": COMES_BACK, "wipe": WIPES}
# The value of a variable in a project without `.env`.
EXPORTED = "made-up-pw"
RESTART_SECONDS = 0.5


def shell(command):
    subprocess.run(command, shell=True, check=True)


def variables(path):
    lines = path.read_text().splitlines() if path.exists() else []
    return dict(line.split("=", 1) for line in lines)


def wait_for(condition, seconds):
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            return False
        time.sleep(0.5)
    return True


def make_certificate(folder: Path) -> None:
    """Writes a certificate that is its own authority."""
    folder.mkdir()
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=redis"
    files = ["-keyout", folder / "key", "-out", folder / "crt"]
    subprocess.run([*request.split(), *files], check=True, capture_output=True)


def bitnami_command(image, environment, ip):
    def get(name, default=""):
        return environment.get("REDIS_" + name, default)

    master = [get("MASTER_HOST"), get("MASTER_PORT_NUMBER", "6379")]
    creation = ""
    if "sentinel" in image:
        options = "--sentinel"
        lines = [
            f"sentinel monitor mymaster {' '.join(master)} 2",
            "sentinel resolve-hostnames yes",
            f"sentinel down-after-milliseconds mymaster {get('SENTINEL_DOWN_AFTER_MILLISECONDS')}",
            f"sentinel failover-timeout mymaster {get('SENTINEL_FAILOVER_TIMEOUT')}",
        ]
        if get("MASTER_PASSWORD"):
            lines.append("sentinel auth-pass mymaster " + get("MASTER_PASSWORD"))
    else:
        options = get("EXTRA_FLAGS")
        lines = ["bind 0.0.0.0", "appendonly yes", "port " + get("PORT_NUMBER", "6379")]
        lines += [
            f'rename-command {name} ""' for name in get("DISABLE_COMMANDS").split(",") if name
        ]
        lines.append(f'requirepass "{get("PASSWORD")}"')
        if "ALLOW_EMPTY_PASSWORD" in environment:
            lines.append("protected-mode no")
        if get("REPLICATION_MODE") == "slave":
            lines += [f"replicaof {' '.join(master)}", f'masterauth "{get("MASTER_PASSWORD")}"']
            lines += [f"replica-announce-ip {ip}", f"replica-announce-port {master[1]}"]
        else:
            lines.append(f'masterauth "{get("PASSWORD")}"')
        if "cluster" in image:
            lines += ["cluster-enabled yes", f"cluster-announce-ip {ip}"]
        if get("CLUSTER_CREATOR"):
            nodes = " ".join(node + ":6379" for node in get("NODES").split())
            create = f"create {nodes} --cluster-replicas {get('CLUSTER_REPLICAS')} --cluster-yes"
            creation = f"(sleep 2; redis-cli --cluster {create}) &"
    write = f"printf '%s\\n' {shlex.join(lines)} > /tmp/conf;"
    return ["sh", "-c", f"{write} {creation} exec /real/bin/redis-server /tmp/conf {options}"]


class Container:
    def __init__(self, name, service, root):
        self.name = name
        self.service = service
        self.root = root
        self.log = root.with_suffix(".log")
        self.ips = {}
        # The words that run a command in its network namespace.
        self.enter = []
        self.process = None
        self.mounts: list[str] = []

    def networks(self):
        networks = self.service.get("networks", ["default"])
        return networks if isinstance(networks, dict) else {name: {} for name in networks}

    def connect(self, project):
        mode = self.service.get("network_mode", "")
        if mode.startswith("service:"):
            owner = next(it for it in project.containers if mode == "service:" + it.name)
            self.enter = owner.enter
        if mode:
            return
        pid = subprocess.Popen(["unshare", "-n", "sleep", "600"]).pid
        wait_for(lambda: not os.path.samefile(f"/proc/{pid}/ns/net", "/proc/self/ns/net"), 10)
        self.enter = ["nsenter", "-t", str(pid), "-n"]
        ip = shlex.join([*self.enter, "ip"])
        shell(f"{ip} link set lo up")
        for name, settings in self.networks().items():
            bridge, prefix = project.network(name)
            number = 100 + project.containers.index(self)
            self.ips[name] = settings.get("ipv4_address", f"{prefix}.{number}")
            link = f"{bridge}v{number}"
            shell(f"ip link add {link} up master {bridge} type veth peer name {bridge} netns {pid}")
            shell(f"{ip} addr add {self.ips[name]}/24 dev {bridge} && {ip} link set {bridge} up")

    def make_files(self, project):
        """Returns the commands that mount its files."""
        root = self.root
        for folder in ["usr", "etc", "tmp", "data", "dev", "proc", "real", "image"]:
            (root / folder).mkdir(parents=True)
        for folder in ["bin", "lib", "lib64"]:
            (root / folder).symlink_to("usr/" + folder)
        hosts = "127.0.0.1 localhost\n"
        for other in project.containers:
            for network in other.ips.keys() & self.ips.keys():
                names = [other.name, *other.networks()[network].get("aliases", [])]
                hosts += f"{other.ips[network]} {' '.join(names)}\n"
        (root / "etc/hosts").write_text(hosts)
        (root / "etc/nsswitch.conf").write_text("hosts: files\n")
        for family in ["redis", "valkey"]:
            (root / f"image/{family}-cli").symlink_to("/real/bin/redis-cli")
            for program in ["server", "sentinel"]:
                (root / f"image/{family}-{program}").write_text(OFFICIAL_SERVER)
                (root / f"image/{family}-{program}").chmod(0o755)
        mounts = [
            f"mount --bind -o ro /usr {root}/usr",
            f"mount --bind -o ro {project.installation(self.service['image'])} {root}/real",
            f"mount --rbind /dev {root}/dev",
            f"mount -t proc proc {root}/proc",
            f"mount -t tmpfs tmpfs {root}/usr/local",
        ]
        for volume in self.service.get("volumes", []):
            source, target, *options = volume.split(":")
            source = project.folder / source
            if source.is_file():
                mounts.append(f"mkdir -p {root}{Path(target).parent} && touch {root}{target}")
            else:
                mounts.append(f"mkdir -p {source} {root}{target}")
            mounts.append(f"mount --bind -o {''.join(options) or 'rw'} {source} {root}{target}")
        for target in self.service.get("tmpfs", []):
            mounts.append(f"mount -t tmpfs tmpfs {root}{target}")
        return mounts

    def restarts(self) -> bool:
        """Returns whether `docker compose` restarts it after a kill, which it does at once."""
        policy = self.service.get("deploy", {}).get("restart_policy", {})
        return policy.get("condition", self.service.get("restart", "no")) not in ("no", "none")

    def start(self, project):
        environment = self.service.get("environment", {})
        if isinstance(environment, list):
            environment = dict(entry.split("=", 1) for entry in environment)
        environment = {name: str(value) for name, value in environment.items()}
        if "env_file" in self.service:
            environment.update(variables(project.folder / self.service["env_file"]))
        command = self.service.get("command", "redis-server")
        if "bitnami" in self.service["image"]:
            command = bitnami_command(self.service["image"], environment, self.ips["default"])
        elif isinstance(command, str):
            command = shlex.split(command)
        self.mounts = self.mounts or self.make_files(project)
        script = [*self.mounts, f'exec chroot {self.root} env -C /data "$@"']
        isolate = ["unshare", "-mpf", "--kill-child", "sh", "-ec", "\n".join(script), "sh"]
        self.process = subprocess.Popen(
            self.enter + isolate + command,
            env={**environment, "PATH": "/image:/usr/bin:/usr/sbin"},
            stdin=subprocess.DEVNULL,
            stdout=self.log.open("w"),
            stderr=subprocess.STDOUT,
        )

    def port(self):
        found = re.search(r"Running mode=(?:standalone|cluster), port=(\d+)", self.log.read_text())
        return found and found[1]


class Server:
    def __init__(self, container, passwords, tls: list[str]):
        self.container = container
        self.port = container.port()
        logins = [[], *(["-a", it] for it in passwords), ["--user", "app", "-a", "made-up-app"]]
        for login in [*logins, tls]:
            self.login = login
            if "role:" in self.ask("info"):
                break

    def ask(self, *words):
        client = ["timeout", "5", "redis-cli", "-p", self.port, *self.login]
        command = [*self.container.enter, *client, *words]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip()

    def is_master(self):
        return "role:master" in self.ask("info")

    def is_in_sync(self):
        return self.is_master() or "master_link_status:up" in self.ask("info")


class Project:
    def __init__(self, source, work, servers):
        self.folder = Path(shutil.copytree(source, work / "project"))
        self.servers = servers
        self.networks = {}
        values = variables(self.folder / ".env")
        text = (self.folder / "compose.yaml").read_text()
        unset = "" if values else EXPORTED
        text = re.sub(
            r"\$\$|\$\{(\w+)\}", lambda it: values.get(it[1], unset) if it[1] else "$", text
        )
        self.file = yaml.safe_load(text)
        texts = "".join(path.read_text() for path in self.folder.iterdir())
        self.passwords = set(re.findall(r"made-up-\w+", texts))
        tls = self.folder / "tls"
        make_certificate(tls)
        self.tls = ["--tls", "--insecure", "--cert", f"{tls}/crt", "--key", f"{tls}/key"]
        self.containers = [
            Container(name, service, work / f"{name}-{copy}")
            for name, service in self.file["services"].items()
            for copy in range(service.get("deploy", {}).get("replicas", 1))
        ]

    def installation(self, image):
        """Returns the folder above the `bin` of the server with the image's version."""
        for server in self.servers:
            version = subprocess.check_output([server, "--version"], text=True)
            if f"v={image.split(':')[1]}." in version:
                return Path(server).resolve().parent.parent
        sys.exit(f"no server for {image}")

    def network(self, name):
        """Returns the bridge of a network, and the start of its addresses."""
        if name not in self.networks:
            bridge = f"net{len(self.networks)}"
            ipam = self.file.get("networks", {}).get(name, {}).get("ipam")
            subnet = ipam["config"][0]["subnet"] if ipam else f"172.{18 + len(self.networks)}.0.0"
            self.networks[name] = bridge, subnet.rsplit(".", 1)[0]
            shell(f"ip link add {bridge} up type bridge")
        return self.networks[name]

    def outcome(self) -> str:
        """Says what follows the death of the first server, or why the deployment does not form."""
        shell("ip link set lo up")
        for container in self.containers:
            container.connect(self)
        for container in self.containers:
            container.start(self)
        time.sleep(15)
        for container in self.containers:
            if container.name != "init" and container.process.poll() is not None:
                return f"{container.name} exits: {container.log.read_text().splitlines()[-1]}"
        servers = [Server(it, self.passwords, self.tls) for it in self.containers if it.port()]
        first = servers[0]
        # In a cluster, the key `b` belongs to the first master.
        if not wait_for(lambda: first.ask("set", "b", "1") == "OK", 10):
            return "the master refuses writes: " + first.ask("set", "b", "1")
        is_synced = wait_for(lambda: all(server.is_in_sync() for server in servers), 10)
        # Sentinels look for new replicas every ten seconds.
        time.sleep(11)
        replicas = [server for server in servers if not server.is_master()]
        first.container.process.kill()
        first.container.process.wait()
        if first.container.restarts():
            time.sleep(RESTART_SECONDS)
            first.container.start(self)
        if wait_for(lambda: any(it.ask("set", "b", "2", "get") == "1" for it in replicas), 40):
            return FAILS_OVER
        if not is_synced:
            return "a replica does not sync"
        if first.is_master() and all(server.is_in_sync() for server in servers):
            if first.ask("get", "b") == "1":
                return COMES_BACK
            if all(server.ask("dbsize") == "0" for server in servers):
                return WIPES
        return "no replica is promoted"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True, action="append", metavar="PATH")
    parser.add_argument("--jobs", type=int, default=6, metavar="N")
    parser.add_argument("--work", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("projects", nargs="+", type=Path)
    options = parser.parse_args()
    if options.work:
        [source] = options.projects
        outcome = Project(source, options.work, options.server).outcome()
        expected = OUTCOMES.get(source.name.split("-")[0])
        is_expected = outcome == expected if expected else outcome not in OUTCOMES.values()
        print(f"{'' if is_expected else 'UNEXPECTED '}{source.name}: {outcome}")
        return 0 if is_expected else 1

    def run(source):
        # All processes and networks of a project end with these namespaces.
        isolate = ["unshare", "-nmpf", "--mount-proc", "--kill-child", sys.executable, __file__]
        servers = [f"--server={server}" for server in options.server]
        with tempfile.TemporaryDirectory(prefix="compose-") as work:
            return subprocess.call([*isolate, *servers, "--work", work, source])

    with ThreadPoolExecutor(options.jobs) as pool:
        return max(pool.map(run, options.projects))


if __name__ == "__main__":
    sys.exit(main())
