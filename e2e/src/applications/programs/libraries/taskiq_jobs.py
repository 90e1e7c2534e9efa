"""Taskiq's stream broker, whose workers form a consumer group. See library.ts."""
import asyncio
import sys

from connection import sentinel_options, sentinels, url
from taskiq.receiver import Receiver
from taskiq_redis import RedisStreamBroker, RedisStreamSentinelBroker

broker = RedisStreamSentinelBroker(sentinels, "mymaster", **sentinel_options) if sentinels else RedisStreamBroker(url)
sys.stdout.reconfigure(line_buffering=True)


@broker.task
async def echo(job):
    print("ran", job)


async def work():
    await broker.startup()
    print("ready")
    # `taskiq worker` runs the same receiver, but would restart it unnoticed.
    await Receiver(broker, max_async_tasks=100, run_startup=False).listen(asyncio.Event())


async def call():
    await broker.startup()
    print("ready")
    while job := (await asyncio.to_thread(sys.stdin.readline)).strip():
        try:
            await echo.kiq(job)
            print("ok", job)
        except Exception as error:
            print("failed", job, repr(error.__cause__ or error))


asyncio.run(work() if sys.argv[1] == "worker" else call())
