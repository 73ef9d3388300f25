from redis import Sentinel


def test_the_client_finds_the_new_master(redis_sentinel):
    sentinel = Sentinel(redis_sentinel.sentinels)
    client = sentinel.master_for("mymaster")
    client.set("visits", 1)

    redis_sentinel.kill(redis_sentinel.master_of())
    new_master = redis_sentinel.wait_for_failover()

    assert client.incr("visits") == 2
    assert sentinel.discover_master("mymaster") == redis_sentinel.address(new_master)
