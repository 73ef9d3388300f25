"""Celery behind sentinels: a worker does jobs, tries one again, does one later, and joins results.

Started by `run`. The worker reads this file, too.
"""

import os
import subprocess
import sys
import time

import redis
from celery import Celery, chord

PORTS = os.environ["SENTINELS"].split()


def database(number):
    return ";".join(f"sentinel://127.0.0.1:{port}/{number}" for port in PORTS)


app = Celery("celery_jobs", broker=database(0), backend=database(1))
app.conf.update(
    broker_transport_options={"master_name": "mymaster"},
    result_backend_transport_options={"master_name": "mymaster"},
    broker_connection_retry_on_startup=True,
)


@app.task
def add(a, b):
    return a + b


@app.task
def total(numbers):
    return sum(numbers)


@app.task(bind=True, max_retries=3)
def stubborn(self):
    if self.request.retries < 2:
        raise self.retry(countdown=0.2)
    return self.request.retries


def work():
    assert add.delay(2, 3).get(timeout=30) == 5
    jobs = [add.delay(i, i) for i in range(20)]
    assert [job.get(timeout=30) for job in jobs] == list(range(0, 40, 2))
    assert stubborn.delay().get(timeout=30) == 2
    begin = time.monotonic()
    assert add.apply_async((1, 1), countdown=1).get(timeout=30) == 2
    assert time.monotonic() - begin >= 0.9
    assert chord([add.s(i, 1) for i in range(5)])(total.s()).get(timeout=30) == 15


def main():
    words = [sys.executable, "-m", "celery", "-A", "celery_jobs", "worker"]
    words += ["--concurrency", "2", "-l", "critical"]
    worker = subprocess.Popen(words, cwd=os.path.dirname(os.path.abspath(__file__)))
    try:
        work()
        # The master dies, and the worker finds the new one.
        orders = redis.Redis(port=int(os.environ["PORT"]) + 1)
        orders.execute_command("SLOTSCOPE", "KILL", "n1")
        orders.execute_command("SLOTSCOPE", "STEP", "60s")
        work()
    finally:
        worker.terminate()
        worker.wait()


if __name__ == "__main__":
    main()
