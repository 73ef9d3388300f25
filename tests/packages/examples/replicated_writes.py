from threading import Thread
from time import sleep

from redis.cluster import RedisCluster
from redis.exceptions import RedisError


def test_replicated_writes_survive_a_failover(redis_cluster):
    client = RedisCluster(host=redis_cluster.host, port=redis_cluster.port)
    replicated = []

    def write():
        for i in range(1000):
            key = f"key:{i}"
            try:
                client.set(key, i)
                if client.wait(1, 100, target_nodes=client.get_node_from_key(key)):
                    replicated.append(i)
            except RedisError:
                pass  # this write may be lost

    writer = Thread(target=write)
    writer.start()
    sleep(0.1)
    redis_cluster.kill("n1")
    redis_cluster.step("30s")
    writer.join()
    assert replicated
    for i in replicated:
        assert int(client.get(f"key:{i}")) == i
