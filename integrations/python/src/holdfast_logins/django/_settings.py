"""Reads the setting HOLDFAST_LOGINS."""

from __future__ import annotations

from functools import cache, wraps
from importlib import import_module
from typing import Any

from django.conf import settings
from django.contrib.sessions.backends.base import SessionBase
from django.core import mail
from django.core.signals import setting_changed
from django.dispatch import receiver

from .._errors import ConfigurationError
from .._logins import MEMORY_URL, Core

SETTING = "HOLDFAST_LOGINS"
OWN_ENGINE = "holdfast_logins.django.sessions"
RECORD_OPTIONS = ("URL", "CLIENT", "PREFIX", "LIMIT", "LIFETIME", "USER", "ADDRESSES")


def _options() -> dict[str, Any]:
    values = getattr(settings, SETTING, None)
    if not isinstance(values, dict):
        raise ConfigurationError(f"Set {SETTING} to a dictionary with URL, PREFIX and ENGINE.")
    if unknown := values.keys() - {*RECORD_OPTIONS, "ENGINE"}:
        known = ", ".join(RECORD_OPTIONS)
        raise ConfigurationError(f"{SETTING} has no option {unknown.pop()!r}. Its options are {known} and ENGINE.")
    return values


def option(name: str) -> Any:
    """It is None if the setting is wrong, which another check reports."""
    values = getattr(settings, SETTING, None)
    return values.get(name) if isinstance(values, dict) else None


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


def _is_testing() -> bool:
    # Django's test runner and pytest-django turn DEBUG off, and create this outbox.
    return hasattr(mail, "outbox")


def is_test_with_stand_in() -> bool:
    return _is_testing() and option("URL") == MEMORY_URL


@cache
def _clear_stand_in_after_each_test() -> None:
    """Django has no signal for the end of a test. Its own runner and pytest-django both call this method."""
    from django.test import SimpleTestCase

    tear_down = SimpleTestCase._post_teardown  # type: ignore[attr-defined]

    @wraps(tear_down)
    def wrapper(self: SimpleTestCase) -> None:
        tear_down(self)
        if get_logins.cache_info().currsize:
            get_logins().clear_stand_in()

    SimpleTestCase._post_teardown = wrapper  # type: ignore[attr-defined]


@cache
def get_logins() -> Core:
    logins = Core(*map(_options().get, RECORD_OPTIONS))
    logins.guard_stand_in(is_testing=_is_testing(), is_debug=settings.DEBUG)
    if is_test_with_stand_in():
        _clear_stand_in_after_each_test()
    return logins


@receiver(setting_changed)
def _forget_logins(setting: str, **_: object) -> None:
    if setting == SETTING:
        get_logins.cache_clear()
