"""The stand-in for tests and development."""

from __future__ import annotations

import json
import math
import time
from collections.abc import Sequence
from dataclasses import dataclass
from ipaddress import ip_address
from itertools import filterfalse
from threading import RLock
from typing import Any

from ._errors import NotLoggedInError
from ._records import Caller, Check, Limit, NewRecord, State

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
    name: str = ""
    addresses: tuple[str, ...] = ()
    address_added_ms: float = 0

    def add_address(self, text: str) -> None:
        added = [one for one in _addresses(text) if one not in self.addresses]
        if added and _now_ms() - self.address_added_ms >= ADDRESS_INTERVAL_MS:
            self.addresses, self.address_added_ms = (*added, *self.addresses)[:ADDRESSES_MAX], _now_ms()


class MemoryRecords:
    def __init__(self, admits_unknown: bool) -> None:
        """`admits_unknown` admits every login that it has not ended itself, as a framework's test helpers need."""
        self._admits_unknown = admits_unknown
        self._records: dict[str, _Record] = {}
        self._ended: set[str] = set()
        self._markers: set[str] = set()
        self._lock = RLock()

    def clear(self) -> None:
        with self._lock:
            self._records.clear()
            self._ended.clear()
            self._markers.clear()

    def _exists(self, key: str) -> bool:
        if (record := self._records.get(key)) and not _is_transition(key):
            return record.ends_ms > _now_ms()
        return self._admits_unknown and (key not in self._ended or _is_transition(key))

    def _keys(self, user: str, prefix: str) -> list[str]:
        keys = [key for key, record in self._records.items() if record.user == user and key.startswith(prefix)]
        return sorted(filter(self._exists, keys), key=lambda key: self._records[key].created_ms)

    def _admit(self, key: str, user: str) -> bool:
        if not self._exists(key) or _is_transition(key):
            return self._exists(key)
        record = self._records.setdefault(key, _Record(user, "{}", _now_ms(), _now_ms()))
        record.accessed_ms = _now_ms()
        return record.user == user

    def _require(self, callers: Sequence[Caller]) -> None:
        if not all(self._admit(*caller) for caller in callers):
            raise NotLoggedInError("This login has ended.")

    def _promote(self, key: str) -> None:
        """Makes a pending login a device. The limit counts the devices and the older pending logins."""
        record = self._records.get(key)
        if record is None or record.state != "pending":
            return
        record.state = ""
        if record.limit:
            keys = self._keys(record.user, record.limit.prefix)
            older = [one for one in keys[: keys.index(key)] if self._records[one].state == "pending"]
            devices = [one for one in keys if not self._records[one].state]
            devices.sort(key=lambda one: (one == key, self._records[one].accessed_ms))
            self.delete_all([*older, *devices][: -record.limit.devices])

    def create(self, records: Sequence[NewRecord]) -> None:
        with self._lock:
            for new in records:
                self._require(new.callers)
                now = _now_ms()
                ends_ms = now + (new.lifetime_ms or math.inf)
                self._records[new.key] = _Record(
                    new.user, new.value, now, now, ends_ms, new.state, new.limit, new.name, _addresses(new.address)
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
            return all(map(self._exists, keys))

    def rename(self, key: str, new_key: str, user: str) -> bool:
        with self._lock:
            if not self._admit(key, user):
                return False
            self._records[new_key] = self._records.get(key) or _Record(user, "{}", _now_ms(), _now_ms())
            self.delete(key)
            return True

    def delete(self, key: str, reason: str = "") -> bool:
        with self._lock:
            existed = self._exists(key)
            self._records.pop(key, None)
            self._ended.add(key)
            return existed

    def delete_all(self, keys: Sequence[str], reason: str = "") -> None:
        for key in keys:
            self.delete(key)

    def delete_user(self, user: str, prefix: str, reason: str, except_key: str | None = None) -> int:
        with self._lock:
            return sum(self.delete(key) for key in self._keys(user, prefix) if key != except_key)

    def _rows(self, user: str, prefix: str, callers: Sequence[Caller]) -> list[list[str]]:
        rows: dict[object, list[str]] = {}
        for key in filterfalse(_is_transition, self._keys(user, prefix)):
            record = self._records[key]
            name = (record.state, record.value) if record.state and (key, user) not in callers else key
            rows[name] = [*rows.pop(name, ()), key]
        return list(rows.values())

    def devices(self, user: str, prefix: str, callers: Sequence[Caller]) -> list[list[Any]]:
        def reply(keys: list[str]) -> list[Any]:
            key, one = keys[-1], self._records[keys[-1]]
            agent, address = (json.loads(one.value).get(name, "") for name in ("agent", "address"))
            head = [key[-ID_LENGTH:], "", one.state, (key, user) in callers, len(keys)]
            return [*head, one.created_ms, one.accessed_ms, one.name, agent, address, one.addresses]

        with self._lock:
            return list(map(reply, self._rows(user, prefix, callers)))

    def end_device(self, user: str, device_id: str, prefix: str, callers: Sequence[Caller], reason: str) -> int:
        with self._lock:
            self._require(callers)
            rows = self._rows(user, prefix, callers)
            return sum(self.delete(key) for keys in rows if f"{prefix}{device_id}" in keys for key in keys)

    def end_others(self, user: str, prefix: str, callers: Sequence[Caller], new_key: str, reason: str) -> int:
        with self._lock:
            self._require(callers)
            self.rename(callers[-1].key, new_key, user)
            return self.delete_user(user, prefix, reason, new_key)

    def has_marker(self, key: str) -> bool:
        return key in self._markers

    def set_marker(self, key: str) -> None:
        self._markers.add(key)
