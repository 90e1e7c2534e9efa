"""The session engine. It adds login records to the engine in HOLDFAST_LOGINS["ENGINE"], and keeps its keys."""

from __future__ import annotations

from typing import Any

from django.contrib.sessions.backends import cache
from django.core.cache.backends.base import InvalidCacheKey

from ._session import CheckedSession
from ._settings import wrapped_store

__all__ = ["SessionStore"]


class _StrictCacheStore(cache.SessionStore):
    """Django's own `load` takes any error for a missing session, which would log users out in an outage."""

    _cache: Any

    def load(self) -> dict[str, Any]:
        try:
            data: dict[str, Any] | None = self._cache.get(self.cache_key)
        except InvalidCacheKey:
            # Memcached refuses some of the keys that a cookie can name.
            data = None
        if data is None:
            self._session_key = None
        return data or {}


def _create_store() -> type[CheckedSession]:
    wrapped = wrapped_store()
    bases: tuple[type, ...] = (wrapped,)
    if wrapped is cache.SessionStore:
        bases = (_StrictCacheStore,)
    elif issubclass(wrapped, cache.SessionStore):
        bases = (wrapped, _StrictCacheStore)
    # Django signs stored sessions with the name of the store's class.
    names = {"__module__": __name__, "__qualname__": wrapped.__qualname__}
    return type("SessionStore", (CheckedSession, *bases), names)


SessionStore = _create_store()
