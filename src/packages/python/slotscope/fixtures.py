"""Fixtures for pytest. They are available without an import."""

from collections.abc import Iterator

import pytest

import slotscope


@pytest.fixture
def redis_cluster() -> Iterator[slotscope.Deployment]:
    """A cluster of three masters with a replica each."""
    with slotscope.cluster() as deployment:
        yield deployment


@pytest.fixture
def redis_sentinel() -> Iterator[slotscope.Deployment]:
    """A master with two replicas, watched by three sentinels."""
    with slotscope.sentinel() as deployment:
        yield deployment


@pytest.fixture
def redis_server() -> Iterator[slotscope.Deployment]:
    """A standalone server."""
    with slotscope.server() as deployment:
        yield deployment
