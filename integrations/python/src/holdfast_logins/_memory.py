"""The stand-in for tests and development."""

from __future__ import annotations

import math
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import filterfalse, takewhile
from threading import RLock
from typing import Any

from ._errors import NotLoggedInError
from ._records import Caller, Check, NewRecord

ADDRESSES_MAX = 3
ID_LENGTH = 32


def _now_ms() -> float:
    return time.time() * 1000


def _is_transition(key: str) -> bool:
    return key[-ID_LENGTH] == "t"


def _is_impersonation(key: str) -> bool:
    return key[-ID_LENGTH] == "i"


@dataclass
class _Record:
    spec: NewRecord
    addresses: tuple[str, ...] = ()
    created_ms: float = field(default_factory=_now_ms)
    accessed_ms: float = field(default_factory=_now_ms)


class MemoryRecords:
    def __init__(self, admits_unknown: bool) -> None:
        """`admits_unknown` admits every login that it has not ended itself, as a framework's test helpers need."""
        self._admits_unknown = admits_unknown
        self._records: dict[str, _Record] = {}
        self._ended: set[str] = set()
        self._left: set[str] = set()
        """The keys that their own browsers have ended or renamed."""
        self._markers: set[str] = set()
        self._lock = RLock()

    def clear(self) -> None:
        with self._lock:
            self._records.clear()
            self._ended.clear()
            self._left.clear()
            self._markers.clear()

    def _exists(self, key: str) -> bool:
        if (record := self._records.get(key)) and not _is_transition(key):
            return record.created_ms + (record.spec.lifetime_ms or math.inf) > _now_ms()
        return self._admits_unknown and (key not in self._ended or _is_transition(key))

    def _keys(self, user: str, prefix: str) -> list[str]:
        keys = [key for key, record in self._records.items() if record.spec.user == user and key.startswith(prefix)]
        return sorted(filter(self._exists, keys), key=lambda key: self._records[key].created_ms)

    def _admit(self, key: str, user: str) -> bool:
        if not self._exists(key) or _is_transition(key):
            return self._exists(key)
        record = self._records.setdefault(key, _Record(NewRecord(key, user, "", 0)))
        record.accessed_ms = _now_ms()
        return record.spec.user == user

    def _require(self, callers: Sequence[Caller]) -> None:
        if not all(self._admit(*caller) for caller in callers):
            raise NotLoggedInError("This login has ended.")

    def _promote(self, key: str) -> None:
        """Makes a pending login a device. The limit counts the devices and the older pending logins."""
        record = self._records.get(key)
        if record is None or record.spec.state != "pending":
            return
        record.spec = record.spec._replace(state="")
        if limit := record.spec.limit:
            keys = self._keys(record.spec.user, limit.prefix)
            older = [one for one in keys[: keys.index(key)] if self._records[one].spec.state == "pending"]
            devices = [one for one in keys if not self._records[one].spec.state]
            devices.sort(key=lambda one: (one == key, self._records[one].accessed_ms))
            for surplus in [*older, *devices][: -limit.devices]:
                self._end(surplus)

    def create(self, records: Sequence[NewRecord]) -> None:
        with self._lock:
            for new in records:
                self._require(new.callers)
                self._records[new.key] = _Record(new, (new.address,))

    def _check(self, check: Check) -> bool:
        is_admitted = self._admit(check.key, check.user)
        if is_admitted and check.ttl_ms is None:
            self._promote(check.key)
        if is_admitted and (record := self._records.get(check.key)) and check.address not in record.addresses:
            record.addresses = (check.address, *record.addresses)
        return is_admitted

    def check(self, checks: Sequence[Check]) -> list[bool]:
        with self._lock:
            return [self._check(check) for check in checks]

    def exist(self, keys: Sequence[str]) -> bool:
        with self._lock:
            return all(map(self._exists, keys))

    def rename(self, key: str, new_key: str, user: str) -> bool:
        with self._lock:
            if not self._admit(key, user):
                return False
            self._records[new_key] = self._records.get(key) or _Record(NewRecord(new_key, user, "", 0))
            self.delete(key)
            return True

    def _end(self, key: str) -> bool:
        existed = self._exists(key)
        self._records.pop(key, None)
        self._ended.add(key)
        return existed

    def delete(self, key: str, reason: str = "") -> bool:
        with self._lock:
            if (existed := self._end(key)) or _is_impersonation(key):
                self._left.add(key)
            return existed

    def abandon(self, chain: Sequence[Caller]) -> None:
        with self._lock:
            for record in takewhile(lambda one: one.key not in self._left, reversed(chain)):
                self._end(record.key)

    def delete_user(self, user: str, prefix: str, reason: str, except_key: str | None = None) -> int:
        with self._lock:
            return sum(self._end(key) for key in self._keys(user, prefix) if key != except_key)

    def _rows(self, user: str, prefix: str, callers: Sequence[Caller]) -> list[list[str]]:
        rows: dict[object, list[str]] = {}
        for key in filterfalse(_is_transition, self._keys(user, prefix)):
            spec = self._records[key].spec
            name = (spec.state, spec.value) if spec.state and (key, user) not in callers else key
            rows[name] = [*rows.pop(name, ()), key]
        return list(rows.values())

    def devices(self, user: str, prefix: str, callers: Sequence[Caller]) -> list[list[Any]]:
        def reply(keys: list[str]) -> list[Any]:
            record, is_current = self._records[keys[-1]], (keys[-1], user) in callers
            spec, times = record.spec, (record.created_ms, record.accessed_ms)
            texts = spec.name, spec.agent, spec.address, [*filter(None, record.addresses)][:ADDRESSES_MAX]
            return [keys[-1][-ID_LENGTH:], "", spec.state, is_current, len(keys), *times, *texts]

        with self._lock:
            return list(map(reply, self._rows(user, prefix, callers)))

    def end_device(self, user: str, device_id: str, prefix: str, callers: Sequence[Caller], reason: str) -> int:
        with self._lock:
            self._require(callers)
            rows = self._rows(user, prefix, callers)
            return sum(self._end(key) for keys in rows if f"{prefix}{device_id}" in keys for key in keys)

    def end_others(self, user: str, prefix: str, callers: Sequence[Caller], new_key: str, reason: str) -> int:
        with self._lock:
            self._require(callers)
            self.rename(callers[-1].key, new_key, user)
            return self.delete_user(user, prefix, reason, new_key)

    def has_marker(self, key: str) -> bool:
        return key in self._markers

    def set_marker(self, key: str) -> None:
        self._markers.add(key)
