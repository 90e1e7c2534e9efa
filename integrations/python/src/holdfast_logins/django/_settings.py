"""Reads the setting HOLDFAST_LOGINS."""

from __future__ import annotations

from functools import cache
from importlib import import_module
from typing import Any

from django.conf import settings
from django.contrib.sessions.backends.base import SessionBase
from django.core import mail
from django.core.signals import setting_changed
from django.dispatch import receiver

from .._errors import ConfigurationError
from .._logins import Logins

SETTING = "HOLDFAST_LOGINS"
OWN_ENGINE = "holdfast_logins.django.sessions"
RECORD_OPTIONS = ("URL", "CLIENT", "PREFIX", "LIMIT", "LIFETIME")


def _options() -> dict[str, Any]:
    options = getattr(settings, SETTING, None)
    if not isinstance(options, dict):
        raise ConfigurationError(f"Set {SETTING} to a dictionary with URL, PREFIX and ENGINE.")
    if unknown := options.keys() - {*RECORD_OPTIONS, "ENGINE"}:
        known = ", ".join(RECORD_OPTIONS)
        raise ConfigurationError(f"{SETTING} has no option {unknown.pop()!r}. Its options are {known} and ENGINE.")
    return options


def wrapped_store() -> type[SessionBase]:
    engine = _options().get("ENGINE")
    remedy = f'Set {SETTING}["ENGINE"] to the engine that stores your sessions, which was SESSION_ENGINE so far.'
    if not isinstance(engine, str) or engine in ("", OWN_ENGINE):
        raise ConfigurationError(remedy)
    try:
        store: type[SessionBase] = import_module(engine).SessionStore
    except (ImportError, AttributeError) as error:
        raise ConfigurationError(f"{remedy} ({error})") from error
    return store


@cache
def get_logins() -> Logins:
    logins = Logins(*map(_options().get, RECORD_OPTIONS))
    # Django's test runner and pytest-django turn DEBUG off, and create this outbox.
    logins.guard_stand_in(is_testing=hasattr(mail, "outbox"), is_debug=settings.DEBUG)
    return logins


@receiver(setting_changed)
def _forget_logins(setting: str, **_: object) -> None:
    if setting == SETTING:
        get_logins.cache_clear()
