"""Celery, with Redis as broker and result backend. See library.ts."""
import os
import sys

from celery import Celery, exceptions, signals

app = Celery("jobs", broker=os.environ["REDIS_URL"], backend=os.environ["REDIS_URL"])


def say(line):
    os.write(1, f"{line}\n".encode())


@app.task
def echo(job):
    say(f"ran {job}")
    return job


if sys.argv[1] == "worker":
    signals.worker_ready.connect(lambda **_: say("ready"), weak=False)
    sys.exit(app.worker_main(["worker", "--concurrency=2"]))

# Eight processes call, as those of a web server do.
for _ in range(7):
    if os.fork() == 0:
        break
say("ready")
while job := os.read(0, 8).decode().strip():
    try:
        assert echo.delay(job).get(timeout=20) == job
        say(f"ok {job}")
    except exceptions.TimeoutError:
        say(f"failed {job} hung")
    except Exception as error:
        say(f"failed {job} {error!r}")
