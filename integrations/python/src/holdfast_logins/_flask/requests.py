"""Follows Flask-Login through a request: the check, logins and logouts."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import flask_login
from flask import (
    Flask,
    Response,
    current_app,
    g,
    has_request_context,
    request,
    request_finished,
    request_started,
    request_tearing_down,
    session,
)
from werkzeug.local import LocalProxy

from .._errors import NotLoggedInError
from .._login import SESSION_FIELD, Login, User, user_id
from .._logins import logger
from .binds import chooses_binds
from .cookies import remembered_id, remembered_login, set_cookie, withhold_remember_cookie
from .expiry import RENEWED_FIELD, follow_session, idle_s, is_renewed_by_every_request
from .state import (
    LOGIN_FIELDS,
    change_session_id,
    empty_session,
    failing_safely,
    forget_user,
    has_user,
    login_fields,
    note_session,
    note_session_after_login,
    note_session_for_next_event,
    refuse,
    refusing,
    request_state,
    store,
)
from .users import (
    find_user,
    flush_new_account,
    get_logins,
    load_account,
    load_for_flask_login,
    login_manager,
    needs_accounts,
    require_user,
    user_of,
)


def connect(app: Flask) -> None:
    request_started.connect(_on_request, app)
    dispatch = app.dispatch_request

    def admit_and_dispatch(*arguments: Any) -> Any:
        _before_view()
        return dispatch(*arguments)

    # Flask has no hook that follows all `before_request` functions, including those of blueprints.
    vars(app)["dispatch_request"] = admit_and_dispatch
    # This signal precedes every loading of the user, also where no request is dispatched, as in Flask-SocketIO.
    flask_login.user_accessed.connect(_on_user_accessed, app)
    flask_login.user_loaded_from_cookie.connect(_on_remembered, app)
    flask_login.user_logged_in.connect(_on_login, app)
    flask_login.user_login_confirmed.connect(_on_confirmed, app)
    flask_login.user_logged_out.connect(_on_logout, app)
    app.after_request(_end_cleared_login)
    # Flask calls these functions in reverse order, so no other one changes the session after this one.
    app.after_request_funcs[None].insert(0, _before_saving)
    request_finished.connect(_after_saving, app)
    request_tearing_down.connect(note_session_for_next_event, app)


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
        state.is_checking = True
        with _anonymously():
            is_admitted = get_logins().admit(login, keeps_expiry=state.has_kept_expiry, address=request.remote_addr)
        state.is_checking = False
        if not is_admitted:
            refuse()
            return False
    state.login, state.ends_if_cleared = login, has_session
    return True


def _presented_login() -> Login | None:
    """The records that the session named when the request began."""
    return Login.parse(request_state().session_before.get(SESSION_FIELD))


def _is_static_file(app: Flask) -> bool:
    # Without a static folder, this name would belong to one of the application's own views.
    owner = app.blueprints.get(request.blueprint or "", app)
    return owner.has_static_folder and (request.endpoint or "").rpartition(".")[2] == "static"


def _on_request(app: Flask) -> None:
    """Checks before the view, because a page that never asks for the user still keeps the session alive."""
    state = request_state()
    state.is_dispatched = True
    if _is_static_file(app):
        return
    note_session()
    presented = _presented_login()
    if presented and presented.is_impersonation and not has_user():
        # Flask-Login's "strong" session protection removes the user without any logout.
        empty_session()
    # The user_loader may need the application's `before_request` functions, as to find the tenant. So this checks
    # the records that the cookies name, and `_admit` later finds out whether they are the account's.
    if get_logins().has_user_function or chooses_binds():
        with failing_safely():
            if presented and has_user():
                _check(presented, True)
    else:
        _admit(_named_user)
        state.is_checked = state.is_refused or not needs_accounts()


def _named_user(framework_id: object) -> User:
    """The user with this ID, in the tenant that the request's cookies name."""
    claims = [claim for login in (remembered_login(), _presented_login()) if login for claim in login.claims]
    default = User(user_id(framework_id))
    return next((claim.user for claim in reversed(claims) if claim.user.id == default.id), default)


def _before_view() -> None:
    """Checks a session without a secret, whose record only its account tells."""
    state = request_state()
    if state.is_noted and not state.is_checked and not state.login and state.session_before.get("_user_id"):
        _admit()
        # The view may still choose a tenant, in which the user_loader finds somebody else.
        state.is_checked = state.is_refused


def _on_user_accessed(app: Flask) -> None:
    _admit(lambda framework_id: find_user(framework_id, load_for_flask_login))


def _admit(find: Callable[[object], User | None] = find_user) -> None:
    state = request_state()
    if state.is_checked and not state.failure:
        return
    logins = get_logins()
    state.is_checked = True
    note_session()
    with failing_safely():
        session_id, cookie_id = state.session_before.get("_user_id"), remembered_id()
        session_user = None if session_id is None else find(session_id)
        remembered = session_user if cookie_id is None or cookie_id == session_id else find(cookie_id)
        user = session_user or remembered
        if not user:
            # If the session's account is gone, the next login in this browser is no impersonation.
            state.login, state.ends_if_cleared = None, False
            return
        presented = [one for one in (_presented_login() if session_user else None, remembered_login()) if one]
        login = next(filter(None, (one.up_to(user) for one in presented)), None)
        if not login and any(claim.user.id == user.id for one in presented for claim in one.claims):
            state.login = None
            refuse()
            with _anonymously():
                logger.warning(
                    "Refused a login of user %r: it was made in another database. If that is a replica and no "
                    "tenant's, set HOLDFAST_USER to `lambda user: user.get_id()`.",
                    user.id,
                )
            return
        login = login or Login.without_secret(user)
        if not _check(login, session_user is not None):
            return
        if remembered and not login.up_to(remembered):
            # If the session's user has vanished, Flask-Login would fall back to this cookie, which was not checked.
            session["_remember"] = "clear"
        if session_user and session.get("_user_id") == session_id:
            store(logins.extend(login, idle_s()))


def _on_remembered(app: Flask, user: Any) -> None:
    admitted = request_state().login
    with failing_safely():
        login = admitted and admitted.up_to(user_of(user, session["_user_id"]))
        if not login:
            raise NotLoggedInError("The remembered login was not checked.")
        store(get_logins().extend(login, idle_s()))


def _on_login(app: Flask, user: Any = None, **_: object) -> None:
    if has_user():
        start_login(user)
    else:
        # An anonymous user has replaced any earlier one, whose login now ends like that of a cleared session.
        replaced = Login.parse(session.pop(SESSION_FIELD, None))
        if replaced and replaced.is_impersonation:
            _empty_after_login()


def _empty_after_login() -> None:
    """Keeps what this request has written for the login that replaces an impersonation."""
    before = request_state().session_before
    written = [name for name, value in session.items() if name not in before or before[name] != value]
    empty_session(keeping=[*LOGIN_FIELDS, *written])


def _check_earlier_login() -> None:
    """
    A socket's handler can log a user in before anything has checked the session. If that was an ended login's, the
    handler may have taken the user from it, so the new login is refused too, unless it turns out to be authenticated.
    """
    state = request_state()
    if not state.failure and (state.is_checked or state.login):
        return
    written, presented = login_fields(), None
    if not state.is_noted:
        note_session_after_login()
        presented = _presented_login()
    with failing_safely():
        if not presented or _check(presented, True):
            _admit()
    if state.is_refused and (presented or state.session_before.get("_user_id") is not None):
        state.refused_fields = written
        forget_user()
    else:
        # The check judges only the earlier login, and must not change what the new one has written.
        session.update(written)


def start_login(account: Any = None, *, is_authenticated: bool = False) -> None:
    """Records the login of the session's user. Without `account`, it loads that user if its records depend on it."""
    state, logins = request_state(), get_logins()
    if has_user():
        state.refused_fields = {}
        if account is not None:
            state.accounts[str(session["_user_id"])] = account
        _check_earlier_login()
    elif not state.refused_fields:
        raise NotLoggedInError("Put the user's ID into the session before calling start().")
    state.is_checked = True
    if state.refused_fields:
        if not is_authenticated:
            return
        session.update(state.refused_fields)
        state.refused_fields = {}
        login_manager()._update_request_context_with_user(state.accounts.get(str(session["_user_id"])))
    with failing_safely():
        framework_id, earlier = session["_user_id"], state.login
        if needs_accounts() or callable(current_app.config.get("HOLDFAST_LIMIT")):
            account = state.accounts.get(user_id(framework_id)) or load_account(framework_id)
            flush_new_account(account)
        user = require_user(framework_id) if account is None else user_of(account, framework_id)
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
        store(login if is_authenticated or earlier or session.get("_fresh", True) else login.unconfirmed())
        presented = _presented_login()
        if presented and presented.is_impersonation and presented.claims[0].secret != login.claims[0].secret:
            _empty_after_login()


def _on_confirmed(app: Flask) -> None:
    _admit()
    if (login := request_state().login) and has_user():
        store(login.confirmed())


def _on_logout(app: Flask, **_: object) -> None:
    state = request_state()
    with failing_safely():
        # If the user_loader finds no account, the request has no login, but its session still names the records.
        stored = Login.parse(session.get(SESSION_FIELD))
        if login := state.login or stored:
            state.login, state.ends_if_cleared, state.is_checked = get_logins().end(login), False, True
            # Flask-Session would keep the ID of an empty session.
            session[SESSION_FIELD] = None
            change_session_id()
            del session[SESSION_FIELD]
            if login.is_impersonation:
                empty_session()
        session.pop(RENEWED_FIELD, None)


def _end_cleared_login(response: Response) -> Response:
    """`session.clear()` is a logout too, unless the device is remembered."""
    state = request_state()
    is_cleared = state.ends_if_cleared and not has_user() and SESSION_FIELD not in session
    if is_cleared and not state.failure and not remembered_id():
        _on_logout(current_app)
    return response


def _before_saving(response: Response) -> Response:
    state = request_state()
    if state.is_checking or (not state.is_checked and _is_static_file(current_app) and "_user_id" in session):
        # The check has failed or was omitted, and another request may have replaced this session. Flask saves it
        # again, unless it is empty and unmodified. An access would add `Vary: Cookie`.
        was_accessed = session.accessed
        session.clear()
        session.modified, session.accessed = False, was_accessed
        # Flask-Login may have refreshed this cookie with that session's user.
        withhold_remember_cookie(response)
    elif state.login and has_user():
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
    if not is_authenticated or login is None or not has_user():
        raise NotLoggedInError("The request has no login. Guard the view with @login_required.")
    return login


def user_for(user: Any) -> User:
    """The current user's records are those of the login, even if `get_id()` or the transaction has changed since."""
    account = user._get_current_object() if isinstance(user, LocalProxy) else user
    if has_request_context() and account is g.get("_login_user") and has_user() and (login := request_state().login):
        return login.user
    return user_of(account, account.get_id()) if hasattr(account, "get_id") else require_user(account)


def end_other_logins(login: Login, reason: str) -> int:
    """Ends the user's other devices, and the copies of this one's cookies."""
    with refusing():
        renewed, count = get_logins().end_others(login, reason)
    state = request_state()
    state.has_new_secret = state.is_checked = True
    store(renewed)
    return count
