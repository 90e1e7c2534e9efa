"""The extension for Flask with Flask-Login."""

from __future__ import annotations

from importlib.util import find_spec
from threading import RLock
from typing import Any, TextIO

if not find_spec("flask_login"):
    raise ModuleNotFoundError(
        "Holdfast's package for Flask follows the logins of Flask-Login, which is not installed. "
        "Run `pip install flask-login`, and log your users in with it.",
        name="flask_login",
    )

import click
from flask import Flask
from flask.cli import AppGroup

from ._devices import Device
from ._errors import ConfigurationError, LoginsError
from ._flask import requests, security
from ._flask.state import drop_login, refusing, request_state
from ._flask.user_list import read_users
from ._flask.users import EXTENSION, get_logins, in_any_request, login_manager
from ._logins import Core

__all__ = ["HoldfastLogins"]

SETTINGS = ("URL", "CLIENT", "PREFIX", "LIMIT", "LIFETIME", "USER", "ADDRESSES")


class HoldfastLogins:
    """Keeps a login record for each of Flask-Login's logins. The settings are `HOLDFAST_URL` and `HOLDFAST_PREFIX`."""

    def __init__(self, app: Flask | None = None) -> None:
        if app is not None:
            self.init_app(app)

    def init_app(self, app: Flask) -> None:
        _configure(app)
        app.extensions[EXTENSION] = _LazyLogins(app)
        requests.connect(app)
        security.connect(app)
        app.cli.add_command(_commands)

    def start(self, *, is_authenticated: bool = False) -> None:
        """
        Records a login that the application has written into the session without `login_user()`. After any login,
        `is_authenticated` says that this request has presented the user's credentials, so it is no impersonation.
        """
        requests.start_login(is_authenticated=is_authenticated)

    def mark_as_machine(self) -> None:
        """Keeps this request's login outside the limit of devices. Call it before `login_user()`."""
        state = request_state()
        if state.login and state.login.claims[0].is_new and not state.is_machine:
            raise LoginsError("The login is already recorded. Call mark_as_machine() before login_user().")
        state.is_marked_as_machine = True

    def devices(self) -> list[Device]:
        """Lists the current user's devices, oldest first."""
        login = requests.current_login()
        return get_logins().devices(login.user, login)

    def devices_of(self, user: Any) -> list[Device]:
        """Lists the devices of any user, given as an object or by its `get_id()`. It needs no request."""
        return get_logins().devices(requests.user_for(user))

    def end_device(self, device_id: str) -> bool:
        """Logs out one of the current user's devices. Returns False if the user has none with this ID."""
        login, logins = requests.current_login(), get_logins()
        logins.require_recent(login)
        with refusing():
            is_ended = logins.end_device(login.user, device_id, login)
        if is_ended and logins.is_current(login, device_id):
            drop_login()
        return is_ended

    def end_other_devices(self, *, reason: str = "other-device") -> int:
        """Logs out the user's other devices, and returns their number. Copies of this one's cookies end too."""
        login = requests.current_login()
        get_logins().require_recent(login)
        return requests.end_other_logins(login, reason)

    def end_all_devices(self, user: Any, *, reason: str = "application") -> int:
        """Logs out any user, given as an object or by its `get_id()`, and counts the logins. It needs no request."""
        return get_logins().end_all(requests.user_for(user), reason)


def _configure(app: Flask) -> Core:
    try:
        return Core(*(app.config.get(f"HOLDFAST_{name}") for name in SETTINGS))
    except ConfigurationError as error:
        raise ConfigurationError(f"{error} In app.config, the names of its settings begin with HOLDFAST_.") from None


class _LazyLogins:
    """Reads the settings at their first use, because tests change them after `init_app`."""

    def __init__(self, app: Flask) -> None:
        self._app = app
        self._logins: Core | None = None
        self._lock = RLock()

    def __call__(self) -> Core:
        with self._lock:
            if self._logins is None:
                login_manager()
                # A log's filter may ask for `current_user` during the warning below, which calls this again.
                self._logins = logins = _configure(self._app)
                try:
                    logins.guard_stand_in(is_testing=self._app.testing, is_debug=self._app.debug)
                except ConfigurationError:
                    self._logins = None
                    raise
            return self._logins


_commands = AppGroup("holdfast", help="Manage login records.")


@_commands.command("transition")
@click.option("--days", type=float, required=True, help="How long the earlier logins stay valid.")
@click.option("--tenant", help="With HOLDFAST_USER, the tenant whose users these are.")
@click.argument("users", type=click.File(encoding="utf-8-sig"))
def _transition(days: float, tenant: str | None, users: TextIO) -> None:
    """Keep the logins from before this package valid.

    USERS is a CSV file with the get_id() of each account, or - for standard input. Run this once, before the
    deployment.
    """
    try:
        with in_any_request():
            count = get_logins().create_transition(read_users(users), days * 86_400, tenant)
    except LoginsError as error:
        raise click.ClickException(str(error)) from error
    click.echo(f"Created {count} transition records.")
