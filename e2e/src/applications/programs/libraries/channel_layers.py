"""A group of Django Channels, on the given layer of channels-redis. See library.ts."""
import asyncio
import os
import sys

from channels.layers import get_channel_layer
from django.conf import settings

backend, role = sys.argv[1:]
# With any server, the default timeout of redis-py 8 is too short for the layer's blocking pop of 5 s.
hosts = [{"address": os.environ["REDIS_URL"], "socket_timeout": 15}]
settings.configure(CHANNEL_LAYERS={"default": {"BACKEND": f"channels_redis.{backend}", "CONFIG": {"hosts": hosts}}})
sys.stdout.reconfigure(line_buffering=True)


async def work(layer):
    channel = await layer.new_channel()
    await layer.group_add("room", channel)
    print("ready")
    while True:
        print("ran", (await layer.receive(channel))["job"])


async def call(layer):
    print("ready")
    while job := (await asyncio.to_thread(sys.stdin.readline)).strip():
        try:
            await layer.group_send("room", {"type": "chat", "job": job})
            print("ok", job)
        except Exception as error:
            print("failed", job, repr(error))


asyncio.run((work if role == "worker" else call)(get_channel_layer()))
