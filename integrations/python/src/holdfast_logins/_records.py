"""The operations on login records, which the server and its stand-in implement."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple, Protocol


@dataclass(frozen=True)
class Device:
    """One of a user's logins. Browsers supply `name` and `agent`, so escape them in a page."""

    id: str
    """Identifies the device to `end_device`. It is no credential."""
    name: str
    """Such as "Firefox on Windows". It can be empty."""
    agent: str
    address: str
    created_at: datetime
    last_used_at: datetime
    is_current: bool

    @property
    def is_impersonation(self) -> bool:
        return self.id.startswith("i")

    @property
    def is_transition(self) -> bool:
        """Whether this entry stands for all of the user's logins from before the package."""
        return self.id.startswith("t")


class Check(NamedTuple):
    key: str
    user: str
    ttl_ms: int | None
    """None keeps the record's TTL."""


class Limit(NamedTuple):
    devices: int
    prefix: str


class NewRecord(NamedTuple):
    key: str
    user: str
    value: str
    ttl_ms: int
    lifetime_ms: int | None = None
    limit: Limit | None = None
    agent: str = ""


class Row(NamedTuple):
    key: str
    created_ms: int
    accessed_ms: int
    value: str
    label: str


class Records(Protocol):
    def create(self, records: Sequence[NewRecord]) -> None: ...

    def check(self, checks: Sequence[Check]) -> bool:
        """Whether all the records exist."""

    def rename(self, key: str, new_key: str, user: str) -> bool: ...

    def delete(self, key: str) -> bool: ...

    def delete_user(self, user: str, prefix: str, except_key: str | None = None) -> int: ...

    def rows(self, user: str, prefix: str) -> list[Row]: ...

    def has_marker(self, key: str) -> bool: ...

    def set_marker(self, key: str) -> None: ...
