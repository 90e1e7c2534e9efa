"""What the package knows about the running request, and the changes that it makes to the session."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from flask import Flask, current_app, request, session
from flask_login.config import SESSION_KEYS

from .._errors import NotLoggedInError
from .._login import SESSION_FIELD, Login
from .cookies import remember_setting
from .users import EXTENSION, login_manager

LOGIN_FIELDS = (*SESSION_KEYS, SESSION_FIELD)
# Besides the messages, these only tell Flask, Flask-Login and Flask-Security which cookies to send.
HARMLESS_FIELDS = ("_flashes", "_permanent", "_remember", "fs_cc")


@dataclass
class RequestState:
    login: Login | None = None
    is_dispatched: bool = False
    is_noted: bool = False
    is_checking: bool = False
    is_checked: bool = False
    is_refused: bool = False
    is_marked_as_machine: bool = False
    has_new_secret: bool = False
    has_kept_expiry: bool = False
    ends_if_cleared: bool = False
    failure: Exception | None = None
    session_before: dict[str, Any] = field(default_factory=dict)
    """The session as the request presented it. A failure restores its login."""
    accounts: dict[str, Any] = field(default_factory=dict)
    """The users that this request has logged in, by `get_id()`. The user_loader may not know their tenant yet."""
    refused_fields: dict[str, Any] = field(default_factory=dict)
    """What a login wrote into a session that was then refused. It counts once it is known to be authenticated."""

    @property
    def is_machine(self) -> bool:
        """A request that Flask has not dispatched was made up by a job, unless it is a socket's."""
        is_socket = _is_socket_event() or "Upgrade" in request.headers
        return self.is_marked_as_machine or not (self.is_dispatched or is_socket)


def request_state() -> RequestState:
    # `g` would not do, because it outlives the request if a test has pushed an application context.
    state: RequestState = vars(request).setdefault(EXTENSION, RequestState())
    return state


def _is_socket_event() -> bool:
    # Flask-SocketIO sets this attribute.
    return hasattr(request, "sid")


def has_user() -> bool:
    # Logging an anonymous user in stores None.
    return session.get("_user_id") is not None


def login_fields() -> dict[str, Any]:
    return {name: session[name] for name in SESSION_KEYS if name in session}


def note_session() -> None:
    state = request_state()
    if not state.is_noted:
        state.is_noted, state.session_before = True, dict(session)


def note_session_after_login() -> None:
    """Finds the session as it was before `login_user()` overwrote its user, if nothing has noted it in time."""
    state = request_state()
    earlier = getattr(session, EXTENSION, None)
    if earlier is None:
        earlier = current_app.session_interface.open_session(current_app, request)
    # `login_user()` leaves the claims alone, and the stored session may be gone by now.
    claims = {SESSION_FIELD: session[SESSION_FIELD]} if SESSION_FIELD in session else {}
    state.is_noted, state.session_before = True, {**(earlier or {}), **claims}


def note_session_for_next_event(app: Flask, **_: object) -> None:
    """Flask-SocketIO gives one session object to all events of a socket, and never stores it."""
    if _is_socket_event():
        setattr(session, EXTENSION, dict(session))


def change_session_id() -> None:
    # Flask's own sessions are cookies, which have no ID. Nor has the copy that Flask-SocketIO gives to its handlers.
    is_copy = _is_socket_event() and not hasattr(session, "sid")
    if not is_copy and (regenerate := getattr(current_app.session_interface, "regenerate", None)):
        regenerate(session)


def forget_user() -> None:
    login_manager()._update_request_context_with_user()


def store(login: Login) -> None:
    request_state().login = login
    stored = Login.load(session.get(SESSION_FIELD), login.user)
    if login.secrets - (stored.secrets if stored else set()):
        change_session_id()
    if session.get(SESSION_FIELD, Login.without_secret(login.user).dump()) != login.dump():
        session[SESSION_FIELD] = login.dump()


def empty_session(keeping: Collection[str] = ()) -> None:
    """An impersonation's session names its administrator, whom the application's way back would log in unchecked."""
    for name in set(session) - {*HARMLESS_FIELDS, *keeping}:
        del session[name]


def refuse() -> None:
    state = request_state()
    state.is_checked, state.is_refused, state.ends_if_cleared = True, True, False
    change_session_id()
    session.clear()
    if remember_setting("NAME") in request.cookies:
        session["_remember"] = "clear"


def drop_login() -> None:
    """Makes the rest of a request anonymous, after its record has ended."""
    forget_user()
    refuse()


@contextmanager
def refusing() -> Iterator[None]:
    try:
        yield
    except NotLoggedInError:
        drop_login()
        raise


@contextmanager
def failing_safely() -> Iterator[None]:
    """Flask saves the session of a failed request too, so this undoes what Flask-Login has written into it."""
    state = request_state()
    try:
        if state.failure:
            raise state.failure
        yield
    except Exception as error:
        state.failure, state.login = error, None
        for name in LOGIN_FIELDS:
            if name not in state.session_before:
                session.pop(name, None)
            elif session.get(name) != state.session_before[name]:
                session[name] = state.session_before[name]
        forget_user()
        raise
