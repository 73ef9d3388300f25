"""Waits that Ctrl-C ends in every thread, so that each state can end its processes."""

import threading
import time

from resp_client import Refusal

interrupted = threading.Event()


class Interrupted(Exception):
    pass


def sleep(seconds):
    if interrupted.wait(seconds):
        raise Interrupted


def within(seconds, condition, pause=0.25):
    """The first true result of the condition, or None. Errors of servers count as false."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            if result := condition():
                return result
        except (OSError, Refusal):
            pass
        if time.monotonic() > deadline:
            return None
        sleep(pause)


def require(what, condition):
    if result := within(60, condition, pause=0.1):
        return result
    raise TimeoutError(f"gave up waiting until {what}")
