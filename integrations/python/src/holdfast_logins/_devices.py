"""Turns a user's records into the list of devices."""

from __future__ import annotations

import json
from dataclasses import dataclass
from datetime import datetime, timezone

from ._records import Row


@dataclass(frozen=True)
class Device:
    """One of a user's logins. Browsers supply `name` and `agent`, so escape them in a page."""

    id: str
    """Identifies the device to `end_device`. It is no credential."""
    name: str
    """Such as "Firefox on Windows". It can be empty."""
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


def record_value(agent: str = "", address: str = "") -> str:
    return json.dumps({"agent": agent, "address": address}, ensure_ascii=False, separators=(",", ":"))


def _field(row: Row, name: str) -> str:
    try:
        return str(json.loads(row.value)[name])
    except (ValueError, TypeError, KeyError):
        return ""


def _time(ms: int) -> datetime:
    return datetime.fromtimestamp(ms / 1000, timezone.utc)


def fold(rows: list[Row], current_key: str | None) -> list[list[Row]]:
    """Groups the records that the list shows as one device. The rows, the groups and their members are oldest first."""
    groups: dict[object, list[Row]] = {}
    for row in rows:
        is_folded = row.state and row.key != current_key
        name = (row.state, _field(row, "agent"), _field(row, "address")) if is_folded else row.key
        groups[name] = [*groups.pop(name, ()), row]
    return list(groups.values())


def list_devices(rows: list[Row], prefix: str, current_key: str | None) -> list[Device]:
    def is_unused_transition(row: Row) -> bool:
        return row.key.startswith(f"{prefix}t") and row.accessed_ms <= row.created_ms and row.key != current_key

    return [
        Device(
            id=row.key.removeprefix(prefix),
            name=row.label,
            agent=_field(row, "agent"),
            address=_field(row, "address"),
            created_at=_time(row.created_ms),
            last_used_at=_time(row.accessed_ms),
            is_current=row.key == current_key,
            is_pending=row.state == "pending",
            is_machine=row.state == "machine",
            count=len(older) + 1,
            addresses=row.addresses or tuple(filter(None, [_field(row, "address")])),
        )
        for *older, row in fold(rows, current_key)
        if not is_unused_transition(row)
    ]
