"""redis-py acts on messages of planned maintenance."""

import socket

import slotscope
from redis import Redis
from redis.cluster import RedisCluster
from redis.maint_notifications import MaintNotificationsConfig


def test_the_client_learns_that_a_slot_has_moved():
    with slotscope.cluster(maintenance=True, version="redis-8.6") as cluster:
        config = MaintNotificationsConfig(enabled=True)
        client = RedisCluster(
            host=cluster.host, port=cluster.port, maint_notifications_config=config
        )
        client.set("a", 1)
        slot = client.keyslot("a")

        def owner():  # according to the slot map of the client
            return client.get_node_from_key("a").port

        assert owner() == cluster.address("n3")[1]
        cluster.order("n1>", "CLUSTER", "MIGRATION", "IMPORT", slot, slot)
        cluster.step("5s")
        assert owner() == cluster.address("n3")[1]
        client.ping(target_nodes=RedisCluster.ALL_NODES)  # reads the message
        assert owner() == cluster.address("n1")[1]


def test_the_client_moves_to_another_address_with_the_same_port(tmp_path):
    with socket.create_server(("127.0.1.1", 0)) as probe:
        port = probe.getsockname()[1]
    scenario = tmp_path / "one-port.toml"
    scenario.write_text(
        f'title = "t"\n[replication]\nreplicas = 1\nips = "127.0.1.N"\nbase-port = {port}\n'
        f'[[node]]\nname = "n2"\nconfig = {{ port = {port} }}\n'
    )
    with slotscope.Deployment(scenario, maintenance=True) as pair:
        config = MaintNotificationsConfig(enabled=True)
        client = Redis(*pair.address("n1"), protocol=3, maint_notifications_config=config)
        assert client.role()[0] == b"master"
        assert pair.order("push", "n1", "MOVING", 15, "n2") == 1
        client.ping()  # reads the message
        assert client.role()[0] == b"slave"
