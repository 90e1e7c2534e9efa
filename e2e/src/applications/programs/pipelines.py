"""The overload of overload.ts, from redis-py."""
import sys
import threading
import time

import redis

url, timeouts, script, interval_ms, total, *keys = sys.argv[1:]
interval_s, total = float(interval_ms) / 1000, int(total)
address = redis.connection.parse_url(url)


def send(key):
    # Unlike from_url, the constructor enables the library's retries.
    client = redis.Redis(**address, **({"socket_timeout": 600} if timeouts == "long" else {}))
    start, sent = time.monotonic(), 0
    while sent < total:
        time.sleep(max(0, start + sent * interval_s - time.monotonic()))
        pipeline = client.pipeline(transaction=False)
        while sent < total and start + sent * interval_s <= time.monotonic():
            pipeline.incr(key).eval(script, 0)
            sent += 1
        try:
            pipeline.execute()
        except redis.RedisError as error:
            print(f"failed: {error!r}\n", end="")


for key in keys:
    threading.Thread(target=send, args=(key,)).start()
