"""The stand-in for tests and development."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from ipaddress import ip_address
from threading import RLock

from ._records import Check, Limit, NewRecord, Row, State

# A user's pending logins and machines together.
UNCOUNTED_MAX = 100
ADDRESSES_MAX = 3
ID_LENGTH = 32
ADDRESS_INTERVAL_MS = 60_000


def _now_ms() -> float:
    return time.time() * 1000


def _is_transition(key: str) -> bool:
    return key[-ID_LENGTH] == "t"


def _addresses(text: str) -> tuple[str, ...]:
    """Empty unless this is an IP address, which gets the server's spelling."""
    try:
        address = ip_address(text.partition("%")[0])
    except ValueError:
        return ()
    return (str(getattr(address, "ipv4_mapped", None) or address),)


@dataclass
class _Record:
    user: str
    value: str
    created_ms: float
    accessed_ms: float
    ends_ms: float = math.inf
    state: State = ""
    limit: Limit | None = None
    agent: str = ""
    addresses: tuple[str, ...] = ()
    address_added_ms: float = 0

    def add_address(self, text: str) -> None:
        added = [one for one in _addresses(text) if one not in self.addresses]
        if added and _now_ms() - self.address_added_ms >= ADDRESS_INTERVAL_MS:
            self.addresses, self.address_added_ms = (*added, *self.addresses)[:ADDRESSES_MAX], _now_ms()


class MemoryRecords:
    """Admits every login that it has not ended itself, so that test helpers work and a restart logs nobody out."""

    def __init__(self) -> None:
        self._records: dict[str, _Record] = {}
        self._ended: set[str] = set()
        self._markers: set[str] = set()
        self._lock = RLock()

    def clear(self) -> None:
        with self._lock:
            self._records.clear()
            self._ended.clear()
            self._markers.clear()

    def _keys(self, user: str, prefix: str) -> list[str]:
        return [
            key
            for key, record in self._records.items()
            if record.user == user and key.startswith(prefix) and record.ends_ms > _now_ms()
        ]

    def _admit(self, key: str, user: str) -> bool:
        if _is_transition(key):
            return True
        if key in self._ended:
            return False
        record = self._records.setdefault(key, _Record(user, "{}", _now_ms(), _now_ms()))
        record.accessed_ms = _now_ms()
        return record.user == user and record.ends_ms > _now_ms()

    def _evict(self, keys: list[str], keep: int, goes_first: Callable[[_Record], bool]) -> None:
        """Among equals, the least recently used record goes first."""
        keys.sort(key=lambda key: (not goes_first(self._records[key]), self._records[key].accessed_ms))
        self.delete_all(keys[: max(len(keys) - keep, 0)])

    def _make_room(self, new: NewRecord) -> None:
        uncounted = [key for key in self._keys(new.user, new.key[:-ID_LENGTH]) if self._records[key].state]
        self._evict(uncounted, UNCOUNTED_MAX - 1, lambda record: record.agent == new.agent)

    def _promote(self, key: str) -> None:
        """Makes a pending login a device. The limit counts the devices and the older pending logins."""
        record = self._records.get(key)
        if record is None or record.state != "pending":
            return
        record.state = ""
        if record.limit:
            keys = self._keys(record.user, record.limit.prefix)
            older = [one for one in keys[: keys.index(key)] if self._records[one].state == "pending"]
            devices = [one for one in keys if one != key and not self._records[one].state]
            self._evict([*older, *devices], record.limit.devices - 1, lambda one: one.state == "pending")

    def create(self, records: Sequence[NewRecord]) -> None:
        with self._lock:
            for new in records:
                if new.state:
                    self._make_room(new)
                now = _now_ms()
                ends_ms = now + (new.lifetime_ms or math.inf)
                self._records[new.key] = _Record(
                    new.user, new.value, now, now, ends_ms, new.state, new.limit, new.agent, _addresses(new.address)
                )

    def _check(self, check: Check) -> bool:
        if not self._admit(check.key, check.user):
            return False
        if check.ttl_ms is None:
            self._promote(check.key)
        if record := self._records.get(check.key):
            record.add_address(check.address)
        return True

    def check(self, checks: Sequence[Check]) -> list[bool]:
        with self._lock:
            return [self._check(check) for check in checks]

    def exist(self, keys: Sequence[str]) -> bool:
        with self._lock:
            is_ended = any(key in self._ended and not _is_transition(key) for key in keys)
            return not is_ended and all(self._records[key].ends_ms > _now_ms() for key in keys if key in self._records)

    def rename(self, key: str, new_key: str, user: str) -> bool:
        with self._lock:
            if not self._admit(key, user):
                return False
            self._records[new_key] = self._records.get(key) or _Record(user, "{}", _now_ms(), _now_ms())
            self.delete(key)
            return True

    def delete(self, key: str, reason: str = "") -> bool:
        with self._lock:
            self._records.pop(key, None)
            existed = key not in self._ended or _is_transition(key)
            self._ended.add(key)
            return existed

    def delete_all(self, keys: Sequence[str], reason: str = "") -> None:
        for key in keys:
            self.delete(key)

    def delete_user(self, user: str, prefix: str, reason: str, except_key: str | None = None) -> int:
        with self._lock:
            return sum(self.delete(key) for key in self._keys(user, prefix) if key != except_key)

    def rows(self, user: str, prefix: str) -> list[Row]:
        with self._lock:
            records = {key: self._records[key] for key in self._keys(user, prefix)}
        rows = [
            Row(key, int(one.created_ms), int(one.accessed_ms), one.value, "", one.state, one.addresses)
            for key, one in records.items()
        ]
        return sorted(rows, key=lambda row: row.created_ms)

    def has_marker(self, key: str) -> bool:
        return key in self._markers

    def set_marker(self, key: str) -> None:
        self._markers.add(key)
