"""Ends the logins of Flask-Security's users whenever SQLAlchemy commits a new password, or an account's deletion."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress
from functools import cache, wraps
from typing import Any, NamedTuple

from flask import current_app, has_app_context, has_request_context, session

from .._errors import NotLoggedInError, ServerError
from .._login import User
from .._logins import logger
from .requests import end_other_logins
from .state import request_state
from .users import EXTENSION, get_logins, user_of

# The account's attribute for the hash that Flask-Security has computed from the unchanged password.
REHASHED = "_holdfast_rehashed"


class Change(NamedTuple):
    account: Any
    user: User
    """Whose records the account had before the change."""
    attribute: str | None
    """None for a deletion."""
    value: object = None


@cache
def follow_commits() -> None:
    from sqlalchemy import event
    from sqlalchemy.orm import Session

    event.listen(Session, "before_flush", _note_changes)
    event.listen(Session, "before_commit", _end_logins)
    event.listen(Session, "after_transaction_end", _forget_changes)
    mixin = sys.modules["flask_security.core"].UserMixin
    mixin.verify_and_update_password = _noting_rehash(mixin.verify_and_update_password)


def _noting_rehash(verify: Callable[..., bool]) -> Callable[..., bool]:
    @wraps(verify)
    def verify_and_note(account: Any, *arguments: Any, **options: Any) -> bool:
        earlier = account.password
        is_verified = verify(account, *arguments, **options)
        if account.password != earlier:
            setattr(account, REHASHED, account.password)
        return is_verified

    return verify_and_note


def is_model(account: object) -> bool:
    return hasattr(account, "_sa_instance_state")


def _note_changes(db_session: Any, *_: object) -> None:
    from sqlalchemy import inspect

    if not (has_app_context() and {EXTENSION, "security"} <= current_app.extensions.keys()):
        return
    model, deleted = current_app.extensions["security"].datastore.user_model, db_session.deleted
    for account in (one for one in (*db_session.dirty, *deleted) if isinstance(one, model)):
        attributes = inspect(account).attrs
        ids = attributes.fs_uniquifier.history
        attribute: str | None
        if account in deleted:
            attribute = None
        elif ids.added:
            attribute = "fs_uniquifier"
        elif any(new != getattr(account, REHASHED, "") for new in attributes.password.history.added):
            attribute = "password"
        else:
            continue
        user = user_of(account, ids.deleted[0] if ids.deleted else account.get_id())
        value = attribute and getattr(account, attribute)
        db_session.info.setdefault(EXTENSION, []).append(Change(account, user, attribute, value))


def _end_logins(db_session: Any) -> None:
    """Runs just before the commit, so that a password whose logins cannot be ended is not saved."""
    from sqlalchemy import inspect

    if db_session.in_nested_transaction() or not (has_app_context() and "security" in current_app.extensions):
        return
    db_session.flush()
    # The rollback of a savepoint may have undone a change.
    for account, user, attribute, value in db_session.info.pop(EXTENSION, ()):
        if inspect(account).deleted:
            if attribute is None:
                get_logins().end_all(user, "account-deleted")
        elif attribute and getattr(account, attribute) == value:
            end = clear_list if attribute == "fs_uniquifier" else _end_others
            end(user, account.get_id())


def _forget_changes(db_session: Any, transaction: Any) -> None:
    if transaction.parent is None:
        db_session.info.pop(EXTENSION, None)


def _end_others(user: User, framework_id: str) -> None:
    """Spares the request's own login if that belongs to the account."""
    login = request_state().login if has_request_context() else None
    if login and session.get("_user_id") == framework_id:
        if login.user == user:
            with suppress(NotLoggedInError):
                end_other_logins(login, "password-change")
                return
    else:
        login = None
    get_logins().end_all(user, "password-change", login)


def clear_list(user: User, framework_id: str) -> None:
    """The account's new `get_id()` has ended its other logins, so a failure to delete their records is only logged."""
    try:
        _end_others(user, framework_id)
    except ServerError as error:
        logger.warning("Could not end the records of user %r after a new password: %s", user.id, error)
