"""RQ behind sentinels, on real servers: its master dies while jobs are queued and running.

Started by `run`. The worker reads this file, too.
"""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import redis
from redis.backoff import ConstantBackoff
from redis.retry import Retry
from redis.sentinel import Sentinel
from rq import Queue, SimpleWorker

JOBS = 20
# This job runs during the failover. RQ can lose a job whose master dies while handing it out.
LONG_JOB = 3


def connect():
    sentinels = Sentinel([("127.0.0.1", int(port)) for port in os.environ["SENTINELS"].split()])
    return sentinels.master_for("mymaster", retry=Retry(ConstantBackoff(0.1), 600))


def square(number, folder):
    if number == LONG_JOB:
        Path(folder, "running").touch()
        wait_until(Path(folder, "failed-over").exists)
    return number * number


def wait_until(is_done):
    deadline = time.monotonic() + 60
    while not is_done():
        assert time.monotonic() < deadline, "the jobs do not finish"
        time.sleep(0.02)


def main(folder):
    connection = connect()
    queue = Queue(connection=connection)
    jobs = [queue.enqueue("rq_jobs.square", number, folder) for number in range(JOBS)]
    worker = subprocess.Popen([sys.executable, __file__, "worker"])
    try:
        wait_until(Path(folder, "running").exists)
        connection.set("replicated", "all before this")
        assert connection.wait(2, 5000) == 2
        orders = redis.Redis(port=int(os.environ["PORT"]) + 1)
        orders.execute_command("SLOTSCOPE", "KILL", "n1")
        assert orders.execute_command("SLOTSCOPE", "WAIT-FOR-FAILOVER") in (b"n2", b"n3")
        Path(folder, "failed-over").touch()
        wait_until(lambda: all(job.is_finished for job in jobs))
        # RQ keeps results in streams.
        assert [job.return_value() for job in jobs] == [n * n for n in range(JOBS)]
    finally:
        worker.kill()
        worker.wait()


if __name__ == "__main__":
    if sys.argv[1:] == ["worker"]:
        SimpleWorker(["default"], connection=connect()).work(logging_level="WARNING")
    else:
        with tempfile.TemporaryDirectory() as scratch:
            main(scratch)
