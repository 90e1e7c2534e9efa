"""Follows Flask-Login through a request: the check, logins and logouts."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

import flask_login
from flask import Flask, Response, current_app, g, request, request_finished, request_started, session
from flask_login.config import SESSION_KEYS
from werkzeug.local import LocalProxy

from .._errors import NotLoggedInError
from .._login import SESSION_FIELD, Login, user_id
from .cookies import remember_setting, remembered_id, remembered_login, set_cookie
from .expiry import RENEWED_FIELD, follow_session, idle_s, is_renewed_by_every_request
from .users import EXTENSION, find_user, flush_new_account, get_logins, load_account, login_manager, require_user

LOGIN_FIELDS = (*SESSION_KEYS, SESSION_FIELD)


def connect(app: Flask) -> None:
    request_started.connect(_on_request, app)
    dispatch = app.dispatch_request

    def admit_and_dispatch(*arguments: Any) -> Any:
        _before_view(app)
        return dispatch(*arguments)

    # Flask has no hook that follows all `before_request` functions, including those of blueprints.
    vars(app)["dispatch_request"] = admit_and_dispatch
    # This signal precedes every loading of the user, also where no request is dispatched, as in Flask-SocketIO.
    flask_login.user_accessed.connect(_admit, app)
    flask_login.user_loaded_from_cookie.connect(_on_remembered, app)
    flask_login.user_logged_in.connect(_on_login, app)
    flask_login.user_login_confirmed.connect(_on_confirmed, app)
    flask_login.user_logged_out.connect(_on_logout, app)
    app.after_request(_end_cleared_login)
    # Flask calls these functions in reverse order, so no other one changes the session after this one.
    app.after_request_funcs[None].insert(0, _before_saving)
    request_finished.connect(_after_saving, app)


@dataclass
class RequestState:
    login: Login | None = None
    is_noted: bool = False
    is_checked: bool = False
    is_refused: bool = False
    is_machine: bool = False
    has_new_secret: bool = False
    has_kept_expiry: bool = False
    ends_if_cleared: bool = False
    failure: Exception | None = None
    fields_before: dict[str, Any] = field(default_factory=dict)
    """The session's login as the request presented it, which a failure restores."""
    accounts: dict[str, Any] = field(default_factory=dict)
    """The users that this request has logged in, by `get_id()`. The user_loader may not know their tenant yet."""


def request_state() -> RequestState:
    # `g` would not do, because it outlives the request if a test has pushed an application context.
    state: RequestState = vars(request).setdefault(EXTENSION, RequestState())
    return state


def _has_user() -> bool:
    # Logging an anonymous user in stores None.
    return session.get("_user_id") is not None


def _change_session_id() -> None:
    # Flask's own sessions are cookies, which have no ID. Nor has the copy that Flask-SocketIO gives to its handlers.
    is_copy = hasattr(request, "sid") and not hasattr(session, "sid")
    if not is_copy and (regenerate := getattr(current_app.session_interface, "regenerate", None)):
        regenerate(session)


def _forget_user() -> None:
    login_manager()._update_request_context_with_user()


def _store(login: Login) -> None:
    request_state().login = login
    stored = Login.load(session.get(SESSION_FIELD), login.user)
    if login.secrets - (stored.secrets if stored else set()):
        _change_session_id()
    if session.get(SESSION_FIELD, Login.without_secret(login.user).dump()) != login.dump():
        session[SESSION_FIELD] = login.dump()


def _refuse() -> None:
    state = request_state()
    state.is_checked, state.is_refused, state.ends_if_cleared = True, True, False
    _change_session_id()
    session.clear()
    if remember_setting("NAME") in request.cookies:
        session["_remember"] = "clear"


def drop_login() -> None:
    """Makes the rest of a request anonymous, after its record has ended."""
    _forget_user()
    _refuse()


@contextmanager
def refusing() -> Iterator[None]:
    try:
        yield
    except NotLoggedInError:
        drop_login()
        raise


@contextmanager
def _failing_safely() -> Iterator[None]:
    """Flask saves the session of a failed request too, so this undoes what Flask-Login has written into it."""
    state = request_state()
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


def _note_session() -> None:
    state = request_state()
    if not state.is_noted:
        state.is_noted, state.fields_before = True, {name: session[name] for name in LOGIN_FIELDS if name in session}


@contextmanager
def _anonymously() -> Iterator[None]:
    """A log's filter may ask for `current_user` during the check, and Flask-Login would load and keep that user."""
    loaded = g.get("_login_user")
    g._login_user = LocalProxy(lambda: login_manager().anonymous_user())
    try:
        yield
    finally:
        del g._login_user
        if loaded is not None:
            g._login_user = loaded


def _check(login: Login, has_session: bool) -> bool:
    state = request_state()
    if login != state.login:
        state.login, state.has_kept_expiry = None, has_session and not is_renewed_by_every_request()
        with _anonymously():
            is_admitted = get_logins().admit(login, keeps_expiry=state.has_kept_expiry, address=request.remote_addr)
        if not is_admitted:
            _refuse()
            return False
    state.login, state.ends_if_cleared = login, has_session
    return True


def _on_request(app: Flask) -> None:
    """Checks before the view, because a page that never asks for the user still keeps the session alive."""
    if (request.endpoint or "").rpartition(".")[2] == "static":
        return
    if not get_logins().has_user_function:
        _admit(app)
        return
    # The user_loader may need the application's `before_request` functions, as to find the tenant. So this checks
    # the records that the session names, and `_admit` later finds out whether they are its user's.
    _note_session()
    with _failing_safely():
        if _has_user() and (claims := session.get(SESSION_FIELD)) and (login := Login.load(claims, claims[-1][0])):
            _check(login, True)


def _before_view(app: Flask) -> None:
    """With HOLDFAST_USER, checks a login whose session names no record: a remembered one, or one without a secret."""
    state = request_state()
    if state.is_noted and not state.is_checked and not state.login:
        _admit(app)
        # If the user_loader found nobody, it may still do so once the view has chosen a tenant.
        state.is_checked = state.is_refused or state.login is not None


def _admit(app: Flask) -> None:
    state = request_state()
    if state.is_checked and not state.failure:
        return
    logins = get_logins()
    state.is_checked = True
    _note_session()
    with _failing_safely():
        session_id, cookie_id = state.fields_before.get("_user_id"), remembered_id()
        session_user = None if session_id is None else find_user(session_id)
        remembered = session_user if cookie_id == session_id else cookie_id and find_user(cookie_id)
        user = session_user or remembered
        if not user:
            # If the session's account is gone, the next login in this browser is no impersonation.
            state.login, state.ends_if_cleared = None, False
            return
        stored = Login.load(state.fields_before.get(SESSION_FIELD), user) if session_user else None
        login = stored or remembered_login(user) or Login.without_secret(user)
        if not _check(login, session_user is not None):
            return
        if remembered and not login.up_to(remembered):
            # If the session's user has vanished, Flask-Login would fall back to this cookie, which was not checked.
            session["_remember"] = "clear"
        if session_user and session.get("_user_id") == session_id:
            _store(logins.extend(login, idle_s()))


def _on_remembered(app: Flask, user: Any) -> None:
    admitted = request_state().login
    with _failing_safely():
        logins = get_logins()
        login = admitted and admitted.up_to(logins.user_of(user, session["_user_id"]))
        if not login:
            raise NotLoggedInError("The remembered login was not checked.")
        _store(logins.extend(login, idle_s()))


def _on_login(app: Flask, user: Any = None, **_: object) -> None:
    if _has_user():
        start_login(user)
    else:
        # An anonymous user has replaced any earlier one, whose login now ends like that of a cleared session.
        session.pop(SESSION_FIELD, None)


def start_login(account: Any = None, *, is_authenticated: bool = False) -> None:
    """Records the login of the session's user. Without `account`, it loads that user if a setting needs it."""
    state, logins = request_state(), get_logins()
    state.is_checked = True
    with _failing_safely():
        framework_id = session["_user_id"]
        if logins.has_user_function or callable(current_app.config.get("HOLDFAST_LIMIT")):
            if account is None:
                account = state.accounts.get(user_id(framework_id)) or load_account(framework_id)
            state.accounts[user_id(framework_id)] = account
            flush_new_account(account)
        user = require_user(framework_id) if account is None else logins.user_of(account, framework_id)
        login = logins.start(
            state.login,
            user,
            idle_s(),
            request.headers.get("User-Agent"),
            request.remote_addr,
            account=account,
            is_authenticated=is_authenticated,
            is_machine=state.is_machine,
        )
        _store(login if is_authenticated or state.login or session.get("_fresh", True) else login.unconfirmed())


def _on_confirmed(app: Flask) -> None:
    _admit(app)
    if (login := request_state().login) and _has_user():
        _store(login.confirmed())


def _on_logout(app: Flask, **_: object) -> None:
    state = request_state()
    with _failing_safely():
        if state.login:
            state.login, state.ends_if_cleared = get_logins().end(state.login), False
            # Flask-Session would keep the ID of an empty session.
            session[SESSION_FIELD] = None
            _change_session_id()
            del session[SESSION_FIELD]
        session.pop(RENEWED_FIELD, None)


def _end_cleared_login(response: Response) -> Response:
    """`session.clear()` is a logout too, unless the device is remembered."""
    state = request_state()
    is_cleared = state.ends_if_cleared and not _has_user() and SESSION_FIELD not in session
    if is_cleared and not state.failure and not remembered_id():
        _on_logout(current_app)
    return response


def _before_saving(response: Response) -> Response:
    state = request_state()
    if state.login and _has_user():
        follow_session(state.login, state.has_kept_expiry)
    elif state.is_refused:
        # Flask-Login writes this into a session that is not empty, which would give a refusal a new cookie.
        session.pop("_fresh", None)
    return response


def _after_saving(app: Flask, response: Response) -> None:
    state = request_state()
    set_cookie(response, state.login, state.has_new_secret)


def current_login() -> Login:
    is_authenticated = getattr(flask_login.current_user, "is_authenticated", False)
    login = request_state().login
    if not is_authenticated or login is None or not _has_user():
        raise NotLoggedInError("The request has no login. Guard the view with @login_required.")
    return login


def end_other_logins(login: Login, reason: str) -> int:
    """Ends the user's other devices, and the copies of this one's cookies."""
    with refusing():
        renewed = get_logins().renew(login)
    request_state().has_new_secret = True
    _store(renewed)
    return get_logins().end_others(renewed, reason)
