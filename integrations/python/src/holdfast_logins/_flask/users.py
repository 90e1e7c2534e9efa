"""Finds the application's login records, and the ID that a user has in them."""

from __future__ import annotations

import sys
from contextlib import nullcontext
from typing import Any

from flask import current_app, g, has_request_context, session
from werkzeug.local import LocalProxy

from .._errors import ConfigurationError, LoginsError
from .._login import user_id
from .._logins import Logins

EXTENSION = "holdfast_logins"


def get_logins() -> Logins:
    if EXTENSION not in current_app.extensions:
        raise ConfigurationError("Call HoldfastLogins.init_app(app) first.")
    logins: Logins = current_app.extensions[EXTENSION]()
    return logins


def login_manager() -> Any:
    if not hasattr(current_app, "login_manager"):
        raise ConfigurationError("HoldfastLogins sees only Flask-Login's logins, but the app has no LoginManager.")
    return current_app.login_manager


def load_account(framework_id: object) -> Any:
    """Calls the application's `user_loader`."""
    loader = login_manager()._user_callback
    return loader(user_id(framework_id)) if loader else None


def flush_new_account(account: object) -> None:
    """A registration can log its user in before SQLAlchemy has inserted the row, and so before the user has an ID."""
    sqlalchemy = sys.modules.get("sqlalchemy")
    state = sqlalchemy and sqlalchemy.inspect(account, raiseerr=False)
    if state and getattr(state, "pending", False):
        state.session.flush()


def find_user(framework_id: object) -> str | None:
    """The ID in records, for a result of `get_id()`. It is None if HOLDFAST_USER needs an account that is gone."""
    logins = get_logins()
    if not logins.has_user_function:
        return user_id(framework_id)
    # In a job or command, the user_loader may still expect a request. That of Flask-Security reads the session.
    with nullcontext() if has_request_context() else current_app.test_request_context():
        account = load_account(framework_id)
        return None if account is None else logins.user_of(account, framework_id)


def _framework_id(user: Any) -> object:
    """The current user's records carry the session's ID, even if `get_id()` now returns another."""
    account = user._get_current_object() if isinstance(user, LocalProxy) else user
    is_current = has_request_context() and account is g.get("_login_user")
    return (is_current and session.get("_user_id")) or user.get_id()


def require_user(user: Any) -> str:
    """The ID in records, for Flask-Login's user or the result of its `get_id()`."""
    if hasattr(user, "get_id"):
        return get_logins().user_of(user, _framework_id(user))
    found = find_user(user)
    if found is None:
        raise LoginsError(f"HOLDFAST_USER needs the account with the ID {user!r}, but the user_loader finds none.")
    return found
