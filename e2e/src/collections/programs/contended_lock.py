"""Threads increment a counter in a file under one python-redis-lock, until standard input closes.

Usage: contended_lock.py PORT FILE THREADS. Prints the totals as JSON. The client and the lock have their defaults.
"""
import json
import sys
import threading
import time

import redis
import redis_lock

port, path, count = int(sys.argv[1]), sys.argv[2], int(sys.argv[3])
stopped = threading.Event()
increments, errors = [0] * count, []


def work(number):
    client = redis.Redis(host="127.0.0.1", port=port)
    while not stopped.is_set():
        try:
            with redis_lock.Lock(client, "counter"):
                with open(path, "r+") as file:
                    value = int(file.read())
                    time.sleep(0.002)
                    file.seek(0)
                    file.write(str(value + 1))
                increments[number] += 1
        except Exception as error:
            errors.append(repr(error))
        time.sleep(0.01)


threads = [threading.Thread(target=work, args=(number,)) for number in range(count)]
for thread in threads:
    thread.start()
sys.stdin.read()
stopped.set()
for thread in threads:
    thread.join()
print(json.dumps({"increments": increments, "errors": errors}))
