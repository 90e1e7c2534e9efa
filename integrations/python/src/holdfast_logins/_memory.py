"""The stand-in for tests and development."""

from __future__ import annotations

import math
import time
from collections.abc import Sequence
from dataclasses import dataclass
from threading import RLock

from ._records import Check, NewRecord, Row


def _now_ms() -> float:
    return time.time() * 1000


@dataclass
class _Record:
    user: str
    value: str
    created_ms: float
    accessed_ms: float
    ends_ms: float = math.inf


class MemoryRecords:
    """Admits every login that it has not ended itself, so that test helpers work and a restart logs nobody out."""

    def __init__(self, transition_prefix: str) -> None:
        self._transition_prefix = transition_prefix
        self._records: dict[str, _Record] = {}
        self._ended: set[str] = set()
        self._markers: set[str] = set()
        self._lock = RLock()

    def _keys(self, user: str, prefix: str) -> list[str]:
        return [
            key
            for key, record in self._records.items()
            if record.user == user and key.startswith(prefix) and record.ends_ms > _now_ms()
        ]

    def _admit(self, key: str, user: str) -> bool:
        if key.startswith(self._transition_prefix):
            return True
        if key in self._ended:
            return False
        record = self._records.setdefault(key, _Record(user, "{}", _now_ms(), _now_ms()))
        record.accessed_ms = _now_ms()
        return record.user == user and record.ends_ms > _now_ms()

    def create(self, records: Sequence[NewRecord]) -> None:
        with self._lock:
            for new in records:
                if new.limit:
                    keys = self._keys(new.user, new.limit.prefix)
                    keys.sort(key=lambda key: self._records[key].accessed_ms, reverse=True)
                    for key in keys[new.limit.devices - 1 :]:
                        self.delete(key)
                now = _now_ms()
                self._records[new.key] = _Record(new.user, new.value, now, now, now + (new.lifetime_ms or math.inf))

    def check(self, checks: Sequence[Check]) -> bool:
        with self._lock:
            return all(self._admit(check.key, check.user) for check in checks)

    def rename(self, key: str, new_key: str, user: str) -> bool:
        with self._lock:
            if not self._admit(key, user):
                return False
            self._records[new_key] = self._records.get(key) or _Record(user, "{}", _now_ms(), _now_ms())
            self.delete(key)
            return True

    def delete(self, key: str) -> bool:
        with self._lock:
            self._records.pop(key, None)
            existed = key not in self._ended or key.startswith(self._transition_prefix)
            self._ended.add(key)
            return existed

    def delete_user(self, user: str, prefix: str, except_key: str | None = None) -> int:
        with self._lock:
            return sum(self.delete(key) for key in self._keys(user, prefix) if key != except_key)

    def rows(self, user: str, prefix: str) -> list[Row]:
        with self._lock:
            records = {key: self._records[key] for key in self._keys(user, prefix)}
        rows = [Row(key, int(one.created_ms), int(one.accessed_ms), one.value, "") for key, one in records.items()]
        return sorted(rows, key=lambda row: row.created_ms)

    def has_marker(self, key: str) -> bool:
        return key in self._markers

    def set_marker(self, key: str) -> None:
        self._markers.add(key)
