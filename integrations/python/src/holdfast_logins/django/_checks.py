"""System checks. None of them contacts the server."""

from __future__ import annotations

from django.conf import settings
from django.contrib.sessions.backends import cache, cached_db
from django.core import checks

from .._errors import ConfigurationError
from ._session import WRONG_ENGINE
from ._settings import OWN_ENGINE, get_logins, is_test_with_stand_in, wrapped_store


def check_settings(**_: object) -> list[checks.CheckMessage]:
    messages: list[checks.CheckMessage] = []
    if settings.SESSION_ENGINE != OWN_ENGINE and not is_test_with_stand_in():
        messages.append(checks.Error(WRONG_ENGINE, id="holdfast_logins.E001"))
    try:
        wrapped_store()
        get_logins()
    except ConfigurationError as error:
        messages.append(checks.Error(str(error), id="holdfast_logins.E002"))
    return messages


def check_cache(**_: object) -> list[checks.CheckMessage]:
    try:
        if not issubclass(wrapped_store(), (cache.SessionStore, cached_db.SessionStore)):
            return []
    except ConfigurationError:
        return []
    config = settings.CACHES.get(settings.SESSION_CACHE_ALIAS, {})
    default = "django_redis" in config.get("BACKEND", "") and getattr(settings, "DJANGO_REDIS_IGNORE_EXCEPTIONS", False)
    if not config.get("OPTIONS", {}).get("IGNORE_EXCEPTIONS", default):
        return []
    warning = checks.Warning(
        f"The cache {settings.SESSION_CACHE_ALIAS!r} holds the sessions and has IGNORE_EXCEPTIONS, "
        "so an outage logs users out, or loses their logins.",
        hint="Give the sessions a cache with IGNORE_EXCEPTIONS set to False, and name it in SESSION_CACHE_ALIAS.",
        id="holdfast_logins.W001",
    )
    return [warning]
