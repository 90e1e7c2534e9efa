"""The session engine. It adds login records to the engine in HOLDFAST_LOGINS["ENGINE"], and keeps its keys."""

from __future__ import annotations

from typing import Any

from django.contrib.sessions.backends import cache, cached_db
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


class _StrictCachedDbStore(cached_db.SessionStore):
    """Django's own `save` ignores an error of the cache, whose earlier data would then hide a successful login."""

    _cache: Any
    _session: dict[str, Any]

    def save(self, must_create: bool = False) -> None:
        super(cached_db.SessionStore, self).save(must_create)
        self._cache.set(self.cache_key, self._session, self.get_expiry_age())


def _create_store() -> type[CheckedSession]:
    wrapped = wrapped_store()
    bases: tuple[type, ...] = (wrapped,)
    for plain, strict in (cache.SessionStore, _StrictCacheStore), (cached_db.SessionStore, _StrictCachedDbStore):
        if issubclass(wrapped, plain):
            bases = (strict,) if wrapped is plain else (wrapped, strict)
    # Django signs stored sessions with the name of the store's class.
    names = {"__module__": __name__, "__qualname__": wrapped.__qualname__}
    return type("SessionStore", (CheckedSession, *bases), names)


SessionStore = _create_store()
