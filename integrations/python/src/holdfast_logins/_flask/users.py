"""Finds the application's login records, and the ID that a user has in them."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from flask import current_app, has_request_context, request
from flask_login import LoginManager

from .._errors import ConfigurationError, LoginsError
from .._login import User, user_id
from .._logins import Core
from .binds import chooses_binds, database, place_of_account, place_of_any_account

EXTENSION = "holdfast_logins"
# The request's attribute for the accounts that the check has loaded.
LOADED = "holdfast_accounts"


def get_logins() -> Core:
    if EXTENSION not in current_app.extensions:
        raise ConfigurationError("Call HoldfastLogins.init_app(app) first.")
    logins: Core = current_app.extensions[EXTENSION]()
    return logins


def login_manager() -> Any:
    if not hasattr(current_app, "login_manager"):
        raise ConfigurationError("HoldfastLogins sees only Flask-Login's logins, but the app has no LoginManager.")
    if not isinstance(current_app.login_manager, LoginManager):
        raise ConfigurationError(
            "HoldfastLogins cannot see the logins of this app's own copy of Flask-Login. Use the package flask-login."
        )
    return current_app.login_manager


def load_account(framework_id: object) -> Any:
    """Calls the application's `user_loader`."""
    loader = login_manager()._user_callback
    return loader(user_id(framework_id)) if loader else None


class _ReusingLoader:
    """A `user_loader` that first takes what the check has just loaded, so that the check costs no query."""

    def __init__(self, loader: Callable[[Any], Any]) -> None:
        self._loader = loader

    def __call__(self, framework_id: Any) -> Any:
        loaded = getattr(request, LOADED, {}) if has_request_context() else {}
        return loaded.pop(framework_id) if framework_id in loaded else self._loader(framework_id)


def load_for_flask_login(framework_id: object) -> Any:
    """Loads the account that Flask-Login is about to ask for."""
    manager = login_manager()
    if manager._user_callback and not isinstance(manager._user_callback, _ReusingLoader):
        manager.user_loader(_ReusingLoader(manager._user_callback))
    account = vars(request).setdefault(LOADED, {})[framework_id] = load_account(framework_id)
    return account


def in_any_request() -> AbstractContextManager[Any]:
    """In a job or command, the user_loader may still expect a request. That of Flask-Security reads the session."""
    return nullcontext() if has_request_context() else current_app.test_request_context()


def flush_new_account(account: object) -> None:
    """A registration can log its user in before SQLAlchemy has inserted the row, and so before the user has an ID."""
    sqlalchemy = sys.modules.get("sqlalchemy")
    state = sqlalchemy and sqlalchemy.inspect(account, raiseerr=False)
    if state and getattr(state, "pending", False):
        state.session.flush()


def needs_accounts() -> bool:
    """Whether only the account, and not its `get_id()`, tells whose records a login has."""
    return get_logins().has_user_function or database() is not None


def user_of(account: object, framework_id: object) -> User:
    logins = get_logins()
    return logins.user_of(account, framework_id, "" if logins.has_user_function else place_of_account(account))


def find_user(framework_id: object, load: Callable[[object], Any] = load_account) -> User | None:
    """The user of the records, for a result of `get_id()`. It is None if that needs an account that is gone."""
    if not needs_accounts():
        return User(user_id(framework_id))
    with in_any_request():
        account = load(framework_id)
        return None if account is None else user_of(account, framework_id)


def require_user(framework_id: object) -> User:
    """Like `find_user`, but the account need not exist if its ID is enough."""
    has_function = get_logins().has_user_function
    if (has_function or chooses_binds()) and (found := find_user(framework_id)):
        return found
    if has_function:
        raise LoginsError(
            f"HOLDFAST_USER needs the account with the ID {framework_id!r}, but the user_loader finds none."
        )
    return User(user_id(framework_id), place_of_any_account())
