"""The default clock skips failovers that clients wait for, and no other time."""

from threading import Timer

import pytest
import slotscope
from redis import Redis, Sentinel
from redis.backoff import NoBackoff
from redis.exceptions import TimeoutError as RedisTimeoutError
from redis.retry import Retry


def test_a_lease_outlasts_some_empty_polls(redis_server):
    client = Redis(port=redis_server.port)
    client.set("lease", "mine", ex=30)
    for _ in range(3):
        assert client.blpop("jobs", 0.1) is None
    assert client.ttl("lease") > 0


def test_a_blocked_consumer_waits_for_a_late_producer(redis_server):
    client = Redis(port=redis_server.port)
    Timer(0.2, client.rpush, ["jobs", "late"]).start()
    assert client.blpop("jobs", 4) == (b"jobs", b"late")


def test_a_subscriber_does_not_make_keys_expire(redis_server):
    client = Redis(port=redis_server.port)
    client.set("lease", "mine", ex=30)
    with client.pubsub() as subscriber:
        subscriber.subscribe("news")
        assert subscriber.get_message(timeout=5)["type"] == "subscribe"
        assert subscriber.get_message(timeout=0.3) is None
    assert client.ttl("lease") > 0


def test_a_lease_outlasts_a_short_freeze_of_the_only_server(redis_server):
    client = Redis(port=redis_server.port, socket_timeout=0.5, retry=Retry(NoBackoff(), 0))
    client.set("lease", "mine", ex=30)
    redis_server.pause("n1")
    with pytest.raises(RedisTimeoutError):
        client.get("lease")
    redis_server.resume("n1")
    assert client.ttl("lease") > 0


@pytest.mark.parametrize("fault", ["pause", "cut"])
def test_a_few_retries_get_through_a_failover(fault):
    # The sentinels wait for 30 s, which is longer than all retries together.
    with slotscope.sentinel() as redis:
        sentinel = Sentinel(redis.sentinels, socket_timeout=1)
        client = sentinel.master_for("mymaster", retry=Retry(NoBackoff(), 0))
        client.set("visits", 1)
        getattr(redis, fault)("n1")
        retry = Retry(NoBackoff(), 10)
        assert retry.call_with_retry(lambda: client.incr("visits"), lambda _: None) == 2
        assert redis.master_of() != "n1"


def test_a_subscriber_hears_of_the_failover(redis_sentinel):
    with Redis(*redis_sentinel.sentinels[0]).pubsub() as events:
        events.subscribe("+switch-master")
        assert events.get_message(timeout=5)["type"] == "subscribe"
        redis_sentinel.kill("n1")
        assert events.get_message(timeout=15)["channel"] == b"+switch-master"
