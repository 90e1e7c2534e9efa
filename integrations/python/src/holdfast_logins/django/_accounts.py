"""Watches the user model for right passwords, new passwords and deletions."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from copy import copy
from functools import wraps
from typing import Any

from django.apps import apps
from django.contrib.auth import HASH_SESSION_KEY, get_user_model
from django.contrib.auth.hashers import is_password_usable
from django.db import router, transaction
from django.db.models.signals import post_init, post_save, pre_delete, pre_save

from .._login import User
from ._context import current_context
from ._session import CheckedSession, open_sessions
from ._settings import get_logins
from ._users import record_user

Method = Callable[..., Any]
# These name attributes of an account's `_state`.
LOADED_HASH = "holdfast_loaded_hash"
REPLACED_HASH = "holdfast_replaced_hash"
# The account whose `check_password` is running, which saves the same password again if its hash is outdated.
_checked_account: ContextVar[object] = ContextVar("holdfast_checked_account", default=None)


@contextmanager
def _checking(account: object) -> Iterator[None]:
    token = _checked_account.set(account)
    try:
        yield
    finally:
        _checked_account.reset(token)


def _noting_success(check: Method) -> Method:
    @wraps(check)
    def wrapper(self: object, *args: Any, **kwargs: Any) -> Any:
        with _checking(self):
            is_right = check(self, *args, **kwargs)
        if is_right:
            current_context().verified_user = self
        return is_right

    return wrapper


def _anoting_success(check: Method) -> Method:
    @wraps(check)
    async def wrapper(self: object, *args: Any, **kwargs: Any) -> Any:
        with _checking(self):
            is_right = await check(self, *args, **kwargs)
        if is_right:
            current_context().verified_user = self
        return is_right

    return wrapper


def _owns_its_id(account: Any, database: str) -> bool:
    """A function may give a copy in another database, such as an archive, the ID of the original."""
    return not get_logins().has_user_function or database == router.db_for_write(type(account))


def _used_sessions() -> list[CheckedSession]:
    is_request = current_context().is_request
    return [one for one in open_sessions() if not (is_request and one.is_only_read)]


def _end_after_new_password(user: User, auth_hash: str) -> None:
    """Spares the running request's login until the request ends, because its view may keep it valid."""
    context = current_context()
    if context.is_request:
        # An API that authenticates by a token may not have loaded the login in the request's cookie yet.
        for session in open_sessions():
            session.get(HASH_SESSION_KEY)
    sessions = [one for one in _used_sessions() if one.login and one.login.up_to(user)]
    own = min(sessions, key=lambda one: one.is_outdated_by(auth_hash), default=None)
    get_logins().end_all(user, "password-change", own.login if own is not None else None)

    def end_own() -> None:
        if own is not None and own.login and own.login.user == user and own.is_outdated_by(context.auth_hashes[user]):
            get_logins().drop(own.login, "password-change")

    # Outside a request, nothing tells when the caller has finished with its session.
    if context.is_request:
        # A password can change twice, because checking the old one upgrades an outdated hash.
        context.auth_hashes[user] = auth_hash
        context.at_end(end_own)
        # A model with a session hash of its own may give the session no sign of the change.
        if own is not None and not own.is_outdated_by(auth_hash):
            own.renew_when_saved()


def _auth_hash_of(account: Any) -> str:
    return str(account.get_session_auth_hash()) if hasattr(account, "get_session_auth_hash") else ""


def _on_init(instance: Any, **_: object) -> None:
    vars(instance._state)[LOADED_HASH] = vars(instance).get("password")


def _before_save(instance: Any, using: str, update_fields: frozenset[str] | None, **_: object) -> None:
    """Reads the stored hash, but only if this object may have another one, so that most saves cost no query."""
    notes, password = vars(instance._state), vars(instance).get("password")
    notes.pop(REPLACED_HASH, None)
    if password is None or instance.pk is None or (update_fields is not None and "password" not in update_fields):
        return
    if instance._state.adding or notes.get(LOADED_HASH) != password:
        notes.pop(LOADED_HASH, None)
        rows = type(instance)._base_manager.using(using).filter(pk=instance.pk)
        for stored in rows.values_list("password", flat=True):
            notes[REPLACED_HASH] = stored


def _on_save(instance: Any, using: str, **_: object) -> None:
    notes = vars(instance._state)
    if REPLACED_HASH not in notes:
        return
    earlier = copy(instance)
    earlier.password = notes.pop(REPLACED_HASH)
    if earlier.password == instance.password or not _owns_its_id(instance, using):
        return
    auth_hash = _auth_hash_of(instance)
    is_ended_by_django = auth_hash != _auth_hash_of(earlier)
    has_password = is_password_usable(earlier.password) or is_password_usable(instance.password)
    if is_ended_by_django or (has_password and _checked_account.get() is not instance):
        user = record_user(instance, using)
        # If Django has ended these logins itself, a failure is only logged.
        transaction.on_commit(lambda: _end_after_new_password(user, auth_hash), using, robust=is_ended_by_django)


def _end_after_deletion(user: User) -> None:
    """A sign-up may delete its guest. The new login counts as an impersonation, so it needs the guest's record."""
    context = current_context()
    own = next(iter(_used_sessions()), None) if context.is_request else None
    spared = own.login if own is not None and own.login and own.login.up_to(user) else None
    get_logins().end_all(user, "account-deleted", spared)

    def end_spared() -> None:
        login = own.login if own is not None else None
        if login and (kept := login.up_to(user)) and (kept == login or not login.claims[len(kept.claims)].is_new):
            get_logins().end_all(user, "account-deleted")
            get_logins().drop(login, "account-deleted")

    if spared:
        context.at_end(end_spared)


def _on_delete(instance: Any, using: str, **_: object) -> None:
    if not _owns_its_id(instance, using):
        return
    user = record_user(instance, using)
    transaction.on_commit(lambda: _end_after_deletion(user), using, robust=True)


def watch_accounts() -> None:
    user_model = get_user_model()
    # No signal tells of a right password. Tools for impersonation also call `authenticate`, or set `backend`.
    wrappers = {"check_password": _noting_success, "acheck_password": _anoting_success}
    for name, wrap in wrappers.items():
        if hasattr(user_model, name):
            setattr(user_model, name, wrap(getattr(user_model, name)))
    has_passwords = any(field.name == "password" for field in user_model._meta.fields)
    # A signal's sender can be a proxy model. A receiver for all senders would slow down every bulk deletion.
    for model in apps.get_models():
        if has_passwords and issubclass(model, user_model):
            post_init.connect(_on_init, model)
            pre_save.connect(_before_save, model)
            post_save.connect(_on_save, model)
        if model._meta.concrete_model is user_model._meta.concrete_model:
            pre_delete.connect(_on_delete, model)
