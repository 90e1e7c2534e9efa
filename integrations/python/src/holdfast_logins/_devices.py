"""A row of the list of devices."""

from __future__ import annotations

import json
from dataclasses import dataclass
from datetime import datetime, timezone
from typing import Any


@dataclass(frozen=True)
class Device:
    """One of a user's logins. Browsers supply `name` and `agent`, so escape them in a page."""

    id: str
    """Identifies the device to `end_device`. It is no credential."""
    name: str
    """Such as "Firefox on Windows", or a token's name. It can be empty."""
    agent: str
    address: str
    """The address of the login."""
    created_at: datetime
    last_used_at: datetime
    is_current: bool
    is_pending: bool = False
    """The client has made no request since its login, as is usual for a script."""
    is_machine: bool = False
    """The application has marked this login as a machine's, so the limit does not count it."""
    count: int = 1
    """The number of pending logins, or of machines, with this agent and address. The times are the newest one's."""
    addresses: tuple[str, ...] = ()
    """The last three addresses from which it was used, the newest first."""

    @property
    def is_impersonation(self) -> bool:
        return self.id.startswith("i")

    @property
    def is_transition(self) -> bool:
        """Whether this entry stands for all of the user's logins from before the package."""
        return self.id.startswith("t")

    @property
    def is_token(self) -> bool:
        return self.id.startswith("k")


def record_value(agent: str = "", address: str = "") -> str:
    return json.dumps({"agent": agent, "address": address}, ensure_ascii=False, separators=(",", ":"))


def device_of(row: list[Any]) -> Device:
    """Reads a row of SESSION.DEVICES."""
    device_id, _, state, is_current, count, created_ms, used_ms, name, agent, address, addresses, *_ = row
    created_at, used_at = (datetime.fromtimestamp(ms / 1000, timezone.utc) for ms in (created_ms, used_ms))
    flags = bool(is_current), state == "pending", state == "machine"
    return Device(device_id, name, agent, address, created_at, used_at, *flags, count, tuple(addresses))
