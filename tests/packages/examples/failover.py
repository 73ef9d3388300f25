from redis import RedisCluster


def test_the_cart_survives_a_failover(redis_cluster):
    client = RedisCluster(host=redis_cluster.host, port=redis_cluster.port)
    client.set("cart", "3 apples")

    old_master = redis_cluster.master_of("cart")
    redis_cluster.kill(old_master)
    new_master = redis_cluster.wait_for_failover()

    assert new_master != old_master
    assert client.get("cart") == b"3 apples"
