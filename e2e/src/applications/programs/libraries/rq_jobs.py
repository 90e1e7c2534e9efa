"""RQ, with a caller that waits for each result on the job's stream. See library.ts."""
import sys

from connection import sentinel_options, sentinels, url
from redis import Redis, Sentinel
from rq import Queue, Worker

sys.stdout.reconfigure(line_buffering=True)


def echo(job):
    print("ran", job)
    return job


def call(queue, job):
    enqueued = queue.enqueue("rq_jobs.echo", job)
    # With any server, a wait must be shorter than the 5 s after which redis-py 8 gives up on a reply.
    for _ in range(20):
        if result := enqueued.latest_result(timeout=1):
            assert result.return_value == job, result.exc_string
            return f"ok {job}"
    return f"failed {job} hung"


if __name__ == "__main__":
    redis = Sentinel(sentinels, **sentinel_options).master_for("mymaster") if sentinels else Redis.from_url(url)
    queue = Queue(connection=redis)
    print("ready")
    if sys.argv[1] == "worker":
        sys.exit(Worker([queue], connection=redis).work())
    for job in map(str.strip, sys.stdin):
        try:
            print(call(queue, job))
        except Exception as error:
            print("failed", job, repr(error))
