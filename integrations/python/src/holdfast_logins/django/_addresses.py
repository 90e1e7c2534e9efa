"""Finds the address of the request whose cookie names a session. Django gives a session's store no request."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from types import FrameType
from typing import Any
from weakref import WeakKeyDictionary

# An attribute would keep a session from being copied or pickled.
_metas: WeakKeyDictionary[object, Mapping[str, Any]] = WeakKeyDictionary()


def note_request(session: object) -> None:
    """Call it from the store's constructor. Only a store that a middleware creates is the request's own."""
    caller: FrameType | None = sys._getframe(1)
    while caller and caller.f_code.co_name == "__init__":
        caller = caller.f_back
    request = caller.f_locals.get("request") if caller and caller.f_code.co_name == "process_request" else None
    if request is not None and not hasattr(request, "session"):
        _metas[session] = getattr(request, "META", {})


def address_of(session: object) -> str | None:
    """It is read when the session is loaded, because another middleware may correct it first."""
    return _metas.get(session, {}).get("REMOTE_ADDR")
