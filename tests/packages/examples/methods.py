"""The methods and options of the Python package, in every kind of deployment."""

from functools import partial

import pytest
import slotscope


@pytest.mark.parametrize("fault", ["kill", "pause", "cut"])
@pytest.mark.parametrize("start", [slotscope.cluster, slotscope.sentinel])
def test_the_new_master_owns_the_key(start, fault):
    with start(password="secret") as redis:
        assert redis.master_of("hello") == "n1"
        getattr(redis, fault)("n1")
        assert redis.master_of("hello") == "n1"
        new_master = redis.wait_for_failover()
        assert new_master != "n1"
        assert redis.master_of("hello") == new_master


def test_keys_belong_to_the_master_of_their_slot(redis_cluster):
    keys = ["hello", "greeting", "{hello}greeting", "{}greeting", "{greeting", b"\xff{greeting}"]
    assert [redis_cluster.master_of(key) for key in keys] == ["n1", "n3", "n1", "n2", "n2", "n3"]


def test_each_failover_counts_once(redis_cluster):
    redis_cluster.kill("n1")
    redis_cluster.step("1m")
    successor = redis_cluster.wait_for_failover()
    redis_cluster.start("n1")
    with pytest.raises(slotscope.Error, match="no failover"):
        redis_cluster.wait_for_failover(timeout=30)
    redis_cluster.kill(successor)
    assert redis_cluster.wait_for_failover() == "n1"


def test_a_lost_majority_has_no_failover(redis_cluster):
    redis_cluster.kill("n1", "n2")
    with pytest.raises(slotscope.Error, match="no failover"):
        redis_cluster.wait_for_failover(timeout=60)


def test_a_single_server_is_its_own_master(redis_server):
    assert redis_server.master_of() == "n1"


def test_a_list_repeats_an_option():
    with slotscope.server(config=["appendonly=yes", "hz=20"]) as redis:
        reply = redis.order("n1>", "CONFIG", "GET", "appendonly", "hz")
        assert reply == ["appendonly", "yes", "hz", "20"]


def test_settings_can_be_a_dictionary():
    with slotscope.server(config={"appendonly": True, "hz": 20, "save": "60 5"}) as redis:
        reply = redis.order("n1>", "CONFIG", "GET", "appendonly", "hz", "save")
        assert dict(zip(reply[::2], reply[1::2])) == {
            "appendonly": "yes",
            "hz": "20",
            "save": "60 5",
        }


def test_a_scenario_runs_twice_on_free_ports(tmp_path):
    scenario = tmp_path / "mine.toml"
    scenario.write_text('title = "t"\n[cluster]\nmasters = 3\n')
    start = partial(slotscope.Deployment, scenario, port=0)
    with start() as first, start() as second:
        assert set(first.nodes.values()).isdisjoint(second.nodes.values())


def test_a_missing_program_says_how_to_get_it(monkeypatch, tmp_path):
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr("sysconfig.get_path", lambda _: str(tmp_path))
    with pytest.raises(slotscope.Error, match="cargo install"):
        slotscope.cluster()
