"""The arguments of the operations on login records, which `_server` and its stand-in `_memory` implement."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, NamedTuple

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
