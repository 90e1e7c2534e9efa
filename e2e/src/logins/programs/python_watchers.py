"""Watches the logins whose secrets are the numbers up to a count, and prints each that ends. A line of input stops all."""
import sys
import threading
from functools import partial
from weakref import WeakSet

from holdfast_logins import Login, Logins

url, prefix, count = sys.argv[1:]
logins, callbacks = Logins(url, prefix=prefix), WeakSet()


def watch(number):
    callbacks.add(callback := partial(print, number, flush=True))
    return logins.on_end(Login("ann", f"{number:032}"), callback)


stops = [watch(number) for number in range(int(count) + 1)]
input()
while stops:
    stops.pop()()
sys.stdin.read()
for thread in set(threading.enumerate()) - {threading.current_thread()}:
    thread.join(30)
assert (len(callbacks), threading.active_count()) == (0, 1), "stopped watches left something behind"
