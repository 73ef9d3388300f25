"""redis-py acts on messages of planned maintenance."""

import slotscope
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
