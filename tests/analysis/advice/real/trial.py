"""Takes one broken deployment through question, script and judgement."""

import re
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, wait

from product import Product
from slow_operator import Confusion, Hang, Operator
from waiting import sleep, within

SETTLING_SECONDS = 10
FORECAST_SLACK_SECONDS = 8
ORDERED_FAILOVER = re.compile(
    r"failover user request accepted|Taking over the \w+ \(user request|user requested FAILOVER"
)
# An election that nobody won, and the takeover for which it began an epoch, are one failover.
ELECTION_BEFORE_TAKEOVER = re.compile(
    r"Forced failover[^\n]*\n((?!election won|user request).)*Taking over the", re.DOTALL
)
# Scripts send REPLICAOF. SLAVEOF comes from sentinels, whose logs show if somebody asked for it.
CHANGING_COMMAND = re.compile(
    r"cmdstat_(replicaof|failover|migrate|restore|flush|del|unlink|config\|set|acl\|setuser"
    r"|cluster\|(failover|setslot|addslots|delslots|replicate|reset|forget|meet|bumpepoch))"
)
CHANGE_OF_SENTINEL = re.compile(r"user requested|[#*] (\+set|[-+]monitor|\+reset-master) ")
BODY_OF_PLAN = re.compile(r"^(plan_\d+\(\) \{\n)((?:    .*\n)+)", re.MULTILINE)
STOPPED = "The operator stops here."


class Trial:
    def __init__(self, binary, deployment, rng, outcome, records):
        self.deployment = deployment
        self.rng = rng
        self.outcome = outcome
        self.records = records
        self.product = Product(binary, deployment)
        self.working_folder = deployment.folder / "operator"
        self.working_folder.mkdir()
        self.operator = Operator(deployment, rng, self.working_folder, self.product.environment)
        # The keys of each server just before the first script that changed something.
        self.before_changes = None
        self.dumped_before_script = set()
        self.announced = set()
        # The keys of the second group, before a script brought a sentinel back.
        self.keys_at_the_mercy_of_sentinels = set()
        self.finished = False

    def fail(self, kind, evidence):
        self.outcome.failures.append((kind, evidence))

    def note(self, event):
        self.outcome.events.append(event)

    def run(self):
        deployment = self.deployment
        before = deployment.census()
        try:
            trouble, ran = self.consult(1, [self.rng.choice(deployment.entry_points())])
            if deployment.ailment():
                if trouble and not ran:
                    sleep((trouble.get("ask_again_ms") or 0) / 1000)
                _, ran = self.consult(2, deployment.processes)
            if not ran:
                within(SETTLING_SECONDS, lambda: not deployment.ailment(), pause=1)
        except Hang as error:
            self.fail("HANG", str(error))
        except Confusion as error:
            self.fail("INTERFACE", str(error))
        ailment = deployment.ailment()
        self.outcome.healthy = not ailment
        self.outcome.fallback = self.operator.chose_fallback
        self.note(f"NOT HEALTHY: {ailment}" if ailment else "healthy")
        self.judge_keys(before)
        self.judge_dumps()
        if lost := self.keys_at_the_mercy_of_sentinels - deployment.keys_of_second_group():
            self.fail("LOST", f"{len(lost)} keys of the second group")

    def consult(self, number, processes):
        """Asks, and runs the script if there is one. Returns the trouble and whether it ran."""
        folder = self.deployment.folder / f"question-{number}"
        folder.mkdir()
        with ThreadPoolExecutor(1) as background:
            # The record is made meanwhile, so that it shows the same state and delays no script.
            if self.records:
                background.submit(self.product.record, processes, folder)
            trouble = self.ask(processes, folder)
            if not trouble:
                self.note("no trouble")
                return None, False
            self.judge_forecast(trouble)
            script = folder / "plan.sh"
            if not script.exists():
                reasons = [trouble.get("verdict"), trouble.get("cause")]
                reasons += trouble.get("differences") or []
                self.note(f"no plan ({' '.join(filter(None, reasons))})")
                return trouble, False
            if not self.operator.choose(trouble["advice"]):
                self.note("no case of the plan applies")
                return trouble, False
            if number == 1 and self.rng.random() < 0.5:
                self.cut_short(script)
            self.operator.dawdle()
            served, watchers = self.deployment.serves(), len(self.deployment.views())
            self.follow(script)
        sleep(SETTLING_SECONDS)
        within(3, lambda: not self.deployment.ailment())
        if served and not within(SETTLING_SECONDS, self.deployment.serves):
            self.fail("WORSE", "clients could write before the script, and cannot after it")
        if len(self.deployment.views()) < watchers:
            self.fail("WORSE", "fewer sentinels monitor the master than before the script")
        return trouble, True

    def cut_short(self, script):
        """Makes each plan of a script stop after one of its lines."""
        share = self.rng.random()

        def cut(plan):
            head, body = plan[1], plan[2].splitlines(keepends=True)
            body.insert(1 + int(share * (len(body) - 1)), f"    stop '{STOPPED}'\n")
            return head + "".join(body)

        script.write_text(BODY_OF_PLAN.sub(cut, script.read_text()))
        self.outcome.was_stopped = True

    def ask(self, processes, folder):
        """Watches the deployment for as long as the product does, and judges its claims."""
        deployment = self.deployment
        standings, ailments = set(), []

        def look():
            standings.update(deployment.standings())
            ailments.append(deployment.ailment())

        look()
        with ThreadPoolExecutor(1) as background:
            answer = background.submit(self.product.ask, processes, folder)
            while not wait([answer], timeout=0.5).done:
                look()
        look()
        trouble = answer.result()
        # No reply can show a server that was neither asked nor listed.
        is_visible = len(processes) > 1 or deployment.lists_all_servers()
        if trouble is None and all(ailments) and is_visible:
            self.fail("FALSE", f"no trouble is reported, but: {ailments[-1]}")
        if trouble and self.outcome.was_stopped and not trouble.get("cause"):
            self.fail("UNDESCRIBED", trouble["verdict"])
        if trouble and trouble.get("standing") not in {None, *standings}:
            self.fail("FALSE", f"it says {trouble['standing']}, SETs show {sorted(standings)}")
        return trouble

    def judge_forecast(self, trouble):
        advice = trouble.get("advice") or {}
        serves = self.deployment.serves
        began = time.monotonic()
        if advice.get("recovers_by_itself"):
            promised = (advice.get("writable_by_itself_ms") or 0) / 1000
            if not within(promised + FORECAST_SLACK_SECONDS, serves):
                waited = time.monotonic() - began
                self.fail("FALSE", f"writes promised in {promised} s, none after {waited:.0f} s")
        elif advice.get("recovers_by_itself") is False:
            is_outage = trouble.get("standing") == "outage" or not serves()
            if is_outage and within(SETTLING_SECONDS, self.serves_for_a_second):
                waited = time.monotonic() - began
                self.fail("FALSE", f"no recovery was forecast, but it came in {waited:.0f} s")

    def serves_for_a_second(self):
        return self.deployment.serves() and not within(1, lambda: not self.deployment.serves())

    def follow(self, script):
        census = self.deployment.census()
        dumped = self.deployment.reader.keys_in_dumps(self.deployment.servers)
        self.dumped_before_script |= dumped.difference(*census.values())
        shards = self.shard_of_each_process()
        failovers, changes = self.ordered_failovers(), self.signs_of_change()
        absent = [sentinel for sentinel in self.deployment.sentinels if not sentinel.running]
        other_keys = self.deployment.keys_of_second_group()
        plan = self.operator.plan
        self.announced.update(plan["discards_data_of"], plan["restarts_from_files"])
        self.finished = False
        try:
            code = self.operator.run(script, script.with_name("plan.out"))
        finally:
            changed = self.operator.changed_something or self.signs_of_change() - changes
            if changed and self.before_changes is None:
                self.before_changes = census
            ordered = self.ordered_failovers() - failovers
            most = max(Counter(shards[p] for p in ordered.elements()).values(), default=0)
            if most > 1:
                self.fail("HANG", f"{most} failovers were ordered for one master")
        self.finished = code == 0
        if any(sentinel.running for sentinel in absent):
            self.keys_at_the_mercy_of_sentinels |= other_keys
        if code not in (0, 1):
            raise Confusion(f"the script exited with {code}: {self.operator.last_line}")
        self.note("script finished" if code == 0 else f"script stopped ({self.operator.last_line})")

    def shard_of_each_process(self):
        """A replica of a cluster may have migrated to the master of another shard."""
        deployment = self.deployment
        first = {s.port: index for index, shard in enumerate(deployment.shards) for s in shard}
        shards = dict.fromkeys(deployment.sentinels, 0)
        for server in deployment.servers:
            port = server.info("replication").get("master_port", 0) if server.running else 0
            shards[server] = first.get(int(port), first[server.port])
        return shards

    def count_in_logs(self, pattern, processes):
        return Counter(
            {p: len(pattern.findall(p.log.read_text(errors="replace"))) for p in processes}
        )

    def ordered_failovers(self):
        processes = self.deployment.processes
        orders = self.count_in_logs(ORDERED_FAILOVER, processes)
        return orders - self.count_in_logs(ELECTION_BEFORE_TAKEOVER, processes)

    def signs_of_change(self):
        """Counters that grow when somebody changes the deployment."""
        signs = self.count_in_logs(CHANGE_OF_SENTINEL, self.deployment.sentinels)
        for server in self.deployment.servers:
            signs[server, "stopped"] = int(server.stopped)
            if server.running:
                for name, stats in server.info("commandstats").items():
                    if CHANGING_COMMAND.match(name):
                        signs[server, name] = int(re.match(r"calls=(\d+)", stats)[1])
        return signs

    def judge_keys(self, before):
        deployment = self.deployment
        present = deployment.ledger.intact(deployment.send)
        if not (self.finished and self.before_changes and deployment.serves()):
            present = present.union(*deployment.census().values())
        gone = set().union(*before.values()) - present
        at_stake = self.before_changes or {}
        by_itself = gone.difference(*at_stake.values())
        self.outcome.lost_by_itself = len(by_itself)
        if by_itself:
            self.note(f"the deployment lost {len(by_itself)} keys by itself")
        gone -= by_itself
        if not gone:
            return
        lost = gone - deployment.reader.keys_in_copies(self.working_folder)
        self.note(f"{len(gone)} keys are gone, and {len(gone - lost)} of them are in copies")
        if lost:
            holders = [address for address, keys in at_stake.items() if keys & lost]
            self.fail("LOST", f"{len(lost)} keys of {', '.join(holders)}, such as {min(lost)}")
        for address, keys in at_stake.items():
            # A replica that catches up repeats the deletions of clients, which needs no warning.
            unannounced = (gone & keys & before[address]) - deployment.ledger.deleted
            if unannounced and address not in self.announced:
                self.fail("UNANNOUNCED", f"{len(unannounced)} keys of {address}")

    def judge_dumps(self):
        """Checks the keys that only a dump had, such as those that somebody deleted by mistake."""
        reader = self.deployment.reader
        if not self.dumped_before_script:
            return
        lost = self.dumped_before_script - reader.keys_in_dumps(self.deployment.servers)
        lost -= reader.keys_in_copies(self.working_folder)
        lost = lost.difference(*self.deployment.census().values())
        if lost:
            self.fail("LOST", f"{len(lost)} keys that only dumps had, such as {min(lost)}")
