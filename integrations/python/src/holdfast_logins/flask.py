"""The extension for Flask with Flask-Login."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, TextIO

import click
import flask_login
from flask import Flask, Response, current_app, request, request_finished, request_started, session
from flask.cli import AppGroup
from flask_login.config import SESSION_KEYS
from itsdangerous import BadData, URLSafeSerializer

from ._devices import Device
from ._errors import ConfigurationError, LoginsError, NotLoggedInError
from ._login import SESSION_FIELD, Login, user_id
from ._logins import Logins, seconds

__all__ = ["HoldfastLogins"]

EXTENSION = "holdfast_logins"
SETTINGS = ("URL", "CLIENT", "PREFIX", "LIMIT", "LIFETIME")
LOGIN_FIELDS = (*SESSION_KEYS, SESSION_FIELD)
# The longest that browsers keep a cookie.
COOKIE_AGE_MAX = timedelta(days=400)


class HoldfastLogins:
    """Keeps a login record for each of Flask-Login's logins. The settings are `HOLDFAST_URL` and `HOLDFAST_PREFIX`."""

    def __init__(self, app: Flask | None = None) -> None:
        if app is not None:
            self.init_app(app)

    def init_app(self, app: Flask) -> None:
        _configure(app)
        app.extensions[EXTENSION] = None
        request_started.connect(_on_request, app)
        # This signal precedes every loading of the user, also where no request is dispatched, as in Flask-SocketIO.
        flask_login.user_accessed.connect(_admit, app)
        flask_login.user_loaded_from_cookie.connect(_on_remembered, app)
        flask_login.user_logged_in.connect(_on_login, app)
        flask_login.user_login_confirmed.connect(_on_confirmed, app)
        flask_login.user_logged_out.connect(_on_logout, app)
        app.after_request(_end_cleared_login)
        request_finished.connect(_set_cookie, app)
        app.cli.add_command(_commands)

    def start(self) -> None:
        """Records a login that the application has written into the session without `login_user()`."""
        if "_user_id" not in session:
            raise NotLoggedInError("Put the user's ID into the session before calling start().")
        _on_login(current_app)

    def devices(self) -> list[Device]:
        """Lists the current user's devices, oldest first."""
        login = _current_login()
        return _logins().devices(login.user, login)

    def end_device(self, device_id: str) -> bool:
        """Logs out one of the current user's devices. Returns False if the user has none with this ID."""
        login = _current_login()
        _logins().require_recent(login)
        with _refusing():
            return _logins().end_device(login, device_id)

    def end_other_devices(self) -> int:
        """Logs out the user's other devices, and returns their number. Copies of this one's cookies end too."""
        login = _current_login()
        _logins().require_recent(login)
        with _refusing():
            renewed = _logins().renew(login)
        _state().is_renewed = True
        _store(renewed)
        return _logins().end_others(renewed)

    def end_all_devices(self, user: str | int) -> int:
        """Logs out every device of the user with this ID, and returns their number. It needs no request."""
        return _logins().end_all(user)


@dataclass
class _RequestState:
    login: Login | None = None
    is_checked: bool = False
    is_renewed: bool = False
    ends_if_cleared: bool = False
    failure: Exception | None = None
    fields_before: dict[str, Any] = field(default_factory=dict)
    """The session's login, which a failure restores."""


def _state() -> _RequestState:
    # `g` would not do, because it outlives the request if a test has pushed an application context.
    state: _RequestState = vars(request).setdefault(EXTENSION, _RequestState())
    return state


def _configure(app: Flask) -> Logins:
    try:
        return Logins(*(app.config.get(f"HOLDFAST_{name}") for name in SETTINGS))
    except ConfigurationError as error:
        raise ConfigurationError(f"{error} In app.config, the names of its settings begin with HOLDFAST_.") from None


def _logins() -> Logins:
    """Reads the settings at their first use, because tests change them after `init_app`."""
    app = current_app
    if EXTENSION not in app.extensions:
        raise ConfigurationError("Call HoldfastLogins.init_app(app) first.")
    logins: Logins | None = app.extensions[EXTENSION]
    if logins is None:
        if not hasattr(app, "login_manager"):
            raise ConfigurationError("HoldfastLogins sees only Flask-Login's logins, but the app has no LoginManager.")
        logins = _configure(app)
        logins.guard_stand_in(is_testing=app.testing, is_debug=app.debug)
        app.extensions[EXTENSION] = logins
    return logins


def _remember_setting(name: str) -> Any:
    return current_app.config.get(f"REMEMBER_COOKIE_{name}", getattr(flask_login.config, f"COOKIE_{name}", None))


def _cookie_name() -> str:
    return f"{_remember_setting('NAME')}_holdfast"


def _signer() -> URLSafeSerializer:
    """The cookie is signed, so that nobody can replace the administrator in an impersonation."""
    return URLSafeSerializer(current_app.config["SECRET_KEY"], salt=EXTENSION)


def _remembered_user() -> str | None:
    cookie = request.cookies.get(_remember_setting("NAME"))
    # Flask-Login's comparison fails on a signature that is not ASCII.
    if not cookie or session.get("_remember") == "clear" or not cookie.rpartition("|")[2].isascii():
        return None
    return flask_login.decode_cookie(cookie) or None


def _remembered_login(user: str) -> Login | None:
    cookie = request.cookies.get(_cookie_name())
    try:
        return Login.load(_signer().loads(cookie), user) if cookie else None
    except BadData:
        return None


def _idle_s() -> float:
    """How long Flask and Flask-Login would keep this login without a request."""
    idle_s = current_app.permanent_session_lifetime.total_seconds()
    if session.get("_remember") == "set" or _remember_setting("REFRESH_EACH_REQUEST"):
        return max(idle_s, seconds(session.get("_remember_seconds", _remember_setting("DURATION"))))
    return idle_s


def _change_session_id() -> None:
    # Flask's own sessions are cookies, which have no ID.
    if regenerate := getattr(current_app.session_interface, "regenerate", None):
        regenerate(session)


def _forget_user() -> None:
    current_app.login_manager._update_request_context_with_user()  # type: ignore[attr-defined]


def _store(login: Login) -> None:
    _state().login = login
    stored = Login.load(session.get(SESSION_FIELD), login.user)
    if login.secrets - (stored.secrets if stored else set()):
        _change_session_id()
    if session.get(SESSION_FIELD, Login.without_secret(login.user).dump()) != login.dump():
        session[SESSION_FIELD] = login.dump()


def _refuse() -> None:
    _change_session_id()
    session.clear()
    if _remember_setting("NAME") in request.cookies:
        session["_remember"] = "clear"


@contextmanager
def _refusing() -> Iterator[None]:
    try:
        yield
    except NotLoggedInError:
        _forget_user()
        _state().ends_if_cleared = False
        _refuse()
        raise


@contextmanager
def _failing_safely() -> Iterator[None]:
    """Flask saves the session of a failed request too, so this undoes what Flask-Login has written into it."""
    state = _state()
    try:
        if state.failure:
            raise state.failure
        yield
    except Exception as error:
        state.failure, state.login = error, None
        for name in LOGIN_FIELDS:
            if name not in state.fields_before:
                session.pop(name, None)
            elif session.get(name) != state.fields_before[name]:
                session[name] = state.fields_before[name]
        _forget_user()
        raise


def _on_request(app: Flask) -> None:
    # A page that never asks for the user still keeps the session alive.
    if (request.endpoint or "").rpartition(".")[2] != "static":
        _admit(app)


def _admit(app: Flask) -> None:
    state = _state()
    if state.is_checked and not state.failure:
        return
    logins = _logins()
    if not state.is_checked:
        state.is_checked = True
        state.fields_before = {name: session[name] for name in LOGIN_FIELDS if name in session}
    with _failing_safely():
        has_session = session.get("_user_id") is not None
        remembered = _remembered_user()
        user = user_id(session["_user_id"]) if has_session else remembered
        if user is None:
            return
        stored = Login.load(session.get(SESSION_FIELD), user) if has_session else None
        login = stored or _remembered_login(user) or Login.without_secret(user)
        if not logins.admit(login):
            _refuse()
            return
        state.login, state.ends_if_cleared = login, has_session
        if remembered and not login.up_to(remembered):
            # If the session's user has vanished, Flask-Login would fall back to this cookie, which was not checked.
            session["_remember"] = "clear"
        if has_session:
            _store(logins.extend(login, _idle_s()))


def _on_remembered(app: Flask, **_: object) -> None:
    admitted = _state().login
    with _failing_safely():
        login = admitted and admitted.up_to(user_id(session["_user_id"]))
        if not login:
            raise NotLoggedInError("The remembered login was not checked.")
        _store(_logins().extend(login, _idle_s()))


def _on_login(app: Flask, **_: object) -> None:
    state = _state()
    state.is_checked = True
    with _failing_safely():
        user, agent = user_id(session["_user_id"]), request.headers.get("User-Agent")
        login = _logins().start(state.login, user, _idle_s(), agent, request.remote_addr)
        _store(login if state.login or session.get("_fresh", True) else login.unconfirmed())


def _on_confirmed(app: Flask) -> None:
    _admit(app)
    if (login := _state().login) and "_user_id" in session:
        _store(login.confirmed())


def _on_logout(app: Flask, **_: object) -> None:
    state = _state()
    with _failing_safely():
        if state.login:
            state.login, state.ends_if_cleared = _logins().end(state.login), False
            # Flask-Session would keep the ID of an empty session.
            session[SESSION_FIELD] = None
            _change_session_id()
            del session[SESSION_FIELD]


def _end_cleared_login(response: Response) -> Response:
    """`session.clear()` is a logout too, unless the device is remembered."""
    state = _state()
    is_cleared = state.ends_if_cleared and "_user_id" not in session and SESSION_FIELD not in session
    if is_cleared and not state.failure and not _remembered_user():
        _on_logout(current_app)
    return response


def _current_login() -> Login:
    is_authenticated = flask_login.current_user.is_authenticated
    login = _state().login
    if not is_authenticated or login is None or "_user_id" not in session:
        raise NotLoggedInError("The request has no login. Guard the view with @login_required.")
    return login


def _set_cookie(app: Flask, response: Response) -> None:
    """Sets and deletes the package's cookie together with the "remember me" cookie, and with its attributes."""
    state, name = _state(), _cookie_name()
    opening = f"{_remember_setting('NAME')}="
    headers = [header for header in response.headers.getlist("Set-Cookie") if header.startswith(opening)]
    if not headers and not (state.is_renewed and _remembered_user()):
        return
    value = _signer().dumps(state.login.unconfirmed().dump()) if state.login else None
    if headers:
        token, *attributes = headers[-1].removeprefix(opening).split("; ")
        if token and value is None:
            return
        attributes = [*(one for one in attributes if one != "HttpOnly"), "HttpOnly"]
        response.headers.add("Set-Cookie", "; ".join([f"{name}={value if token else ''}", *attributes]))
    elif value is not None:
        # The browser does not tell when its "remember me" cookie expires.
        options = {option: _remember_setting(option.upper()) for option in ("domain", "secure", "samesite")}
        path = _remember_setting("PATH") or "/"
        response.set_cookie(name, value, max_age=COOKIE_AGE_MAX, path=path, httponly=True, **options)


_commands = AppGroup("holdfast", help="Manage login records.")


@_commands.command("transition")
@click.option("--days", type=float, required=True, help="How long the earlier logins stay valid.")
@click.argument("users", type=click.File(encoding="utf-8-sig"))
def _transition(days: float, users: TextIO) -> None:
    """Keep the logins from before this package valid.

    USERS is a file with one user ID on each line, or - for standard input. Run this once, before the deployment.
    """
    try:
        count = _logins().create_transition(filter(None, map(str.strip, users)), days * 86_400)
    except LoginsError as error:
        raise click.ClickException(str(error)) from error
    click.echo(f"Created {count} transition records.")
