"""The operations on login records, which the server and its stand-in implement."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Literal, NamedTuple, Protocol

State = Literal["pending", "machine", ""]
"""It is empty for a device, an impersonation, a token and a transition record."""


class Check(NamedTuple):
    key: str
    user: str
    ttl_ms: int | None
    """None keeps the record's TTL, and counts as the return of a pending login."""
    keeps_expiry: bool = False
    address: str = ""


class Caller(NamedTuple):
    """A record of the calling request. If a write finds one gone, it raises NotLoggedInError and changes nothing."""

    key: str
    user: str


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
    name: str = ""
    callers: Sequence[Caller] = ()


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

    def devices(self, user: str, prefix: str, callers: Sequence[Caller]) -> list[list[Any]]: ...

    def end_device(self, user: str, device_id: str, prefix: str, callers: Sequence[Caller], reason: str) -> int: ...

    def end_others(self, user: str, prefix: str, callers: Sequence[Caller], new_key: str, reason: str) -> int:
        """The last caller moves to `new_key`."""

    def has_marker(self, key: str) -> bool: ...

    def set_marker(self, key: str) -> None: ...
