"""The operations on login records, which the server and its stand-in implement."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, NamedTuple, Protocol

State = Literal["pending", "machine", ""]
"""It is empty for a device, an impersonation and a transition record."""


class Check(NamedTuple):
    key: str
    user: str
    ttl_ms: int | None
    """None keeps the record's TTL, and counts as the return of a pending login."""
    keeps_expiry: bool = False
    address: str = ""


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
    state: State = ""
    address: str = ""


class Row(NamedTuple):
    key: str
    created_ms: int
    accessed_ms: int
    value: str
    label: str
    state: str
    addresses: tuple[str, ...]
    """The newest first."""


class Records(Protocol):
    def create(self, records: Sequence[NewRecord]) -> None: ...

    def check(self, checks: Sequence[Check]) -> list[bool]:
        """Whether each record exists. This counts as its use."""

    def exist(self, keys: Sequence[str]) -> bool:
        """Whether all the records exist. This changes none of them."""

    def rename(self, key: str, new_key: str, user: str) -> bool: ...

    def delete(self, key: str, reason: str) -> bool: ...

    def delete_all(self, keys: Sequence[str], reason: str) -> None: ...

    def delete_user(self, user: str, prefix: str, reason: str, except_key: str | None = None) -> int: ...

    def rows(self, user: str, prefix: str) -> list[Row]: ...

    def has_marker(self, key: str) -> bool: ...

    def set_marker(self, key: str) -> None: ...
