"""Fixtures for pytest. They are available without an import."""

from collections.abc import Iterator
from typing import Any

import pytest

import slotscope

_SERVER_HELP = "real redis-server or valkey-server for the fixtures to run, instead of the model"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--slotscope-server", metavar="PATH", help=_SERVER_HELP)
    parser.addini("slotscope_server", _SERVER_HELP)


def _options(config: pytest.Config) -> dict[str, Any]:
    """Returns the options of `slotscope serve` that pytest was given."""
    server = config.getoption("slotscope_server") or config.getini("slotscope_server")
    return {"server": server} if server else {}


@pytest.fixture
def redis_cluster(pytestconfig: pytest.Config) -> Iterator[slotscope.Deployment]:
    """A cluster of three masters with a replica each."""
    with slotscope.cluster(**_options(pytestconfig)) as deployment:
        yield deployment


@pytest.fixture
def redis_sentinel(pytestconfig: pytest.Config) -> Iterator[slotscope.Deployment]:
    """A master with two replicas, watched by three sentinels."""
    with slotscope.sentinel(**_options(pytestconfig)) as deployment:
        yield deployment


@pytest.fixture
def redis_server(pytestconfig: pytest.Config) -> Iterator[slotscope.Deployment]:
    """A standalone server."""
    with slotscope.server(**_options(pytestconfig)) as deployment:
        yield deployment
