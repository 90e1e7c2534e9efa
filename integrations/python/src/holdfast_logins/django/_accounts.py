"""Watches the user model for right passwords, new passwords and deletions."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import Any
from weakref import WeakValueDictionary

from django.apps import apps
from django.contrib.auth import HASH_SESSION_KEY, get_user_model
from django.contrib.auth.base_user import AbstractBaseUser
from django.db import router, transaction
from django.db.models.signals import post_save, pre_delete

from .._login import User
from ._context import current_context
from ._settings import get_logins, option
from ._users import has_users_by_tenant, record_user

Method = Callable[..., Any]
# The objects whose new password is not saved yet. An attribute would also mark their copies, as in a cache.
_with_new_password: WeakValueDictionary[tuple[int, object], Any] = WeakValueDictionary()


def _password_key(user: object) -> tuple[int, object]:
    return id(user), vars(user).get("password")


def _noting_success(check: Method) -> Method:
    @wraps(check)
    def wrapper(self: object, *args: Any, **kwargs: Any) -> Any:
        if is_right := check(self, *args, **kwargs):
            current_context().verified_user = self
        return is_right

    return wrapper


def _anoting_success(check: Method) -> Method:
    @wraps(check)
    async def wrapper(self: object, *args: Any, **kwargs: Any) -> Any:
        if is_right := await check(self, *args, **kwargs):
            current_context().verified_user = self
        return is_right

    return wrapper


def _noting_hash(setter: Method) -> Method:
    @wraps(setter)
    def wrapper(self: AbstractBaseUser, *args: Any, **kwargs: Any) -> Any:
        earlier = _password_key(self)
        result = setter(self, *args, **kwargs)
        if (key := _password_key(self)) != earlier:
            _with_new_password[key] = self
        return result

    return wrapper


def _password_ends_sessions(model: type) -> bool:
    """A model with a session hash of its own may keep its sessions when the password changes."""
    names = ("get_session_auth_hash", "_get_session_auth_hash")
    return all(getattr(model, name, None) is getattr(AbstractBaseUser, name, None) for name in names)


def _owns_its_id(user: Any, database: str) -> bool:
    """In another database, or with tenants but without USER, the records with this ID can be somebody else's."""
    return database == router.db_for_write(type(user)) and (option("USER") is not None or not has_users_by_tenant())


def _end_after_new_password(user: User, auth_hash: str) -> None:
    """Spares the running request's login until the request ends, because its view may keep it valid."""
    context = current_context()
    if context.is_request:
        # An API that authenticates by a token may not have loaded the login in the request's cookie yet.
        for session in context.sessions():
            session.get(HASH_SESSION_KEY)
    sessions = [one for one in context.sessions() if one.login and one.login.up_to(user)]
    own = min(sessions, key=lambda one: one.get(HASH_SESSION_KEY) != auth_hash, default=None)
    get_logins().end_all(user, "password-change", own.login if own is not None else None)

    def end_own() -> None:
        if own is not None and own.login and own.login.user == user and own.is_outdated_by(context.auth_hashes[user]):
            get_logins().drop(own.login, "password-change")

    # Outside a request, nothing tells when the caller has finished with its session.
    if context.is_request:
        # A password can change twice, because checking the old one upgrades an outdated hash.
        context.auth_hashes[user] = auth_hash
        context.at_end(end_own)


def _on_save(instance: Any, created: bool, using: str, update_fields: frozenset[str] | None, **_: object) -> None:
    if update_fields is not None and "password" not in update_fields:
        return
    is_new = _with_new_password.pop(_password_key(instance), None) is not None
    if created or not is_new or not _password_ends_sessions(type(instance)) or not _owns_its_id(instance, using):
        return
    user, auth_hash = record_user(instance), instance.get_session_auth_hash()
    # Django has ended these logins itself, so a failure is only logged.
    transaction.on_commit(lambda: _end_after_new_password(user, auth_hash), using, robust=True)


def _end_after_deletion(user: User) -> None:
    """A sign-up may delete its guest. The new login counts as an impersonation, so it needs the guest's record."""
    context = current_context()
    own = next(iter(context.sessions()), None) if context.is_request else None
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
    user = record_user(instance)
    transaction.on_commit(lambda: _end_after_deletion(user), using, robust=True)


def watch_accounts() -> None:
    user_model = get_user_model()
    # No signal tells of a right password. Tools for impersonation also call `authenticate`, or set `backend`.
    wrappers = {
        "check_password": _noting_success,
        "acheck_password": _anoting_success,
        "set_password": _noting_hash,
        "set_unusable_password": _noting_hash,
    }
    for name, wrap in wrappers.items():
        if hasattr(user_model, name):
            setattr(user_model, name, wrap(getattr(user_model, name)))
    # A signal's sender can be a proxy model. A receiver for all senders would slow down every bulk deletion.
    for model in apps.get_models():
        if issubclass(model, user_model):
            post_save.connect(_on_save, model)
        if model._meta.concrete_model is user_model._meta.concrete_model:
            pre_delete.connect(_on_delete, model)
