"""Fixtures for tests under `respd run`, which sets REDIS_URL and RESPD_CONTROL_URL."""

import os

import pytest
import redis

from links import create_app


@pytest.fixture
def respd():
    """Sends a RESPD subcommand to the control port. Each test starts without keys or faults."""
    with redis.Redis.from_url(os.environ["RESPD_CONTROL_URL"]) as control:

        def send(*args):
            return control.execute_command("RESPD", *args)

        send("RESET")
        yield send


@pytest.fixture
def client(respd):
    return create_app().test_client()
