"""Calls back when login records end. All watches share one thread and one connection, which end with the last one."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing
from dataclasses import dataclass
from inspect import isawaitable
from threading import Lock, Thread

from redis import Redis, exceptions

from ._memory import MemoryRecords
from ._records import Caller
from ._server import TIMEOUT_S, ServerRecords
from ._subscription import Subscription

logger = logging.getLogger("holdfast_logins")

POLL_S = 0.1
# A connection is replaced after this long without a reply. The time then doubles, so that a slow server is still heard.
SILENCE_S = 2
# A connection that has lasted this long passes the shortest time on to the next one.
HEALTHY_S = 60
CALLBACK_FAILED = "The callback for the end of a login failed."

Callback = Callable[[], object]
Stop = Callable[[], None]


@dataclass(eq=False)
class _Watch:
    keys: frozenset[str]
    callback: Callback


class _Polling:
    """The stand-in reports no changes, so all its watched keys are read again and again."""

    def __init__(self, records: MemoryRecords) -> None:
        self._records = records

    def open(self, prefixes: Sequence[str]) -> None: ...

    def changes(self) -> set[str] | None:
        return None

    def missing(self, keys: Sequence[str]) -> list[str]:
        return [key for key in keys if not self._records.exist([key])]

    def close(self) -> None: ...


class Watcher:
    def __init__(self, records: ServerRecords | MemoryRecords, prefixes: Sequence[str]) -> None:
        self._records = records
        self._prefixes = prefixes
        self._watches: dict[str, set[_Watch]] = {}
        self._unread: set[str] = set()
        self._thread: Thread | None = None
        self._lock = Lock()

    def watch(self, records: Iterable[Caller], callback: Callback) -> Stop:
        """Calls back once, in the watcher's thread, when any of the records is found missing."""
        watch = _Watch(frozenset(one.key for one in records), callback)
        with self._lock:
            for key in watch.keys:
                self._watches.setdefault(key, set()).add(watch)
            self._unread |= watch.keys
            # No thread survives a fork.
            if not (self._thread and self._thread.is_alive()):
                self._thread = Thread(target=self._run, name="holdfast-logins-watcher", daemon=True)
                self._thread.start()

        def stop() -> None:
            self._remove(watch)

        return stop

    def watch_in_loop(self, records: Iterable[Caller], callback: Callback) -> Stop:
        """Like `watch`, but calls back in the running event loop, and awaits the result if it can."""
        loop, is_stopped = asyncio.get_running_loop(), False

        async def call() -> None:
            try:
                if not is_stopped and isawaitable(result := callback()):
                    await result
            except Exception:
                logger.exception(CALLBACK_FAILED)

        stop_watch = self.watch(records, lambda: asyncio.run_coroutine_threadsafe(call(), loop))

        def stop() -> None:
            nonlocal is_stopped
            is_stopped = True
            stop_watch()

        return stop

    def close(self) -> None:
        """Stops all watches without calling back, and closes the package's connections."""
        with self._lock:
            self._watches.clear()
            self._unread.clear()
        # A cluster client is the application's own.
        if isinstance(self._records, ServerRecords) and isinstance(self._records.client, Redis):
            self._records.client.connection_pool.disconnect()

    def _remove(self, watch: _Watch) -> bool:
        with self._lock:
            keys = [key for key in watch.keys if watch in self._watches.get(key, ())]
            for key in keys:
                self._watches[key].remove(watch)
                if not self._watches[key]:
                    del self._watches[key]
                    self._unread.discard(key)
            return bool(keys)

    def _goes_on(self) -> bool:
        with self._lock:
            if not self._watches:
                self._thread = None
            return self._thread is not None

    def _run(self) -> None:
        has_warned, silence_s = False, SILENCE_S
        while self._goes_on():
            began = time.monotonic()
            try:
                with closing(self._connect(silence_s)) as source:
                    source.open(self._prefixes)
                    while self._watches:
                        self._poll(source)
                        has_warned = False
                        time.sleep(POLL_S)
            # Whatever fails, the watches must outlast it.
            except Exception as error:
                if not has_warned:
                    logger.warning("Cannot watch for ended logins, and will keep trying: %s", error)
                has_warned = True
                if time.monotonic() - began > HEALTHY_S:
                    silence_s = SILENCE_S
                elif isinstance(error.__cause__, exceptions.TimeoutError):
                    silence_s = min(2 * silence_s, TIMEOUT_S)
                time.sleep(POLL_S)

    def _connect(self, silence_s: float) -> Subscription | _Polling:
        records = self._records
        return Subscription(records.client, silence_s) if isinstance(records, ServerRecords) else _Polling(records)

    def _poll(self, source: Subscription | _Polling) -> None:
        changed = source.changes()
        with self._lock:
            keys = (
                [*self._watches] if changed is None else [*filter(self._watches.__contains__, changed | self._unread)]
            )
            self._unread.clear()
        for key in source.missing(keys):
            with self._lock:
                watches = [*self._watches.get(key, ())]
            for watch in filter(self._remove, watches):
                try:
                    watch.callback()
                except Exception:
                    logger.exception(CALLBACK_FAILED)
