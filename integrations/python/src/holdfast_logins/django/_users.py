"""Whose records those of Django's users and sessions are."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from django.conf import settings
from django.contrib import auth
from django.core.exceptions import ObjectDoesNotExist
from django.db import connections, router

from .._login import SESSION_FIELD, Login, User, user_id
from .._logins import logger
from ._settings import get_logins
from ._tenants import has_several_places, place_in

SessionData = Mapping[str, Any]


def lazy_user(primary_key: str) -> Any:
    """A user whose other fields are read when they are needed, so that most functions of a user cost no query."""
    model = auth.get_user_model()
    field = model._meta.pk
    return model.from_db(router.db_for_read(model), [field.attname], [field.to_python(primary_key)])


def _place_of(account: Any, database: str | None = None) -> str:
    return place_in(database or router.db_for_write(account.__class__, instance=account))


def record_user(account: Any, database: str | None = None) -> User:
    """`database` is the one to which the account is being written. By default, it is the one that `save()` chooses."""
    logins = get_logins()
    place = "" if logins.has_user_function else _place_of(account, database)
    return logins.user_of(account, account._meta.pk.value_to_string(account), place)


def _backend_of(data: SessionData) -> Any:
    path = data.get(auth.BACKEND_SESSION_KEY, "")
    return auth.load_backend(path) if path in settings.AUTHENTICATION_BACKENDS else None


def load_account(data: SessionData) -> Any:
    """The session's account, as Django would load it now, or None."""
    backend = _backend_of(data)
    return backend and backend.get_user(auth.get_user_model()._meta.pk.to_python(data[auth.SESSION_KEY]))


def accepts_hash(account: Any, auth_hash: str | None) -> bool:
    """Whether Django keeps a session that has this hash."""
    if not hasattr(account, "get_session_auth_hash"):
        return True
    return auth_hash == account.get_session_auth_hash() or auth_hash in account.get_session_auth_fallback_hash()


def _evident_user(data: SessionData) -> User | None:
    """The session's user, if the settings and routers leave only one place for the account. It costs no query."""
    from django.contrib.auth.backends import ModelBackend  # Models cannot be imported while apps are loading.

    key, model = user_id(data[auth.SESSION_KEY]), auth.get_user_model()
    if not has_several_places():
        return User(key)
    backend, places = _backend_of(data), set()
    # Any other backend may choose a database with `using()`.
    is_routed = backend is None or getattr(type(backend), "get_user", None) is ModelBackend.get_user
    # A router may need more of the account than its primary key.
    with suppress(Exception):
        blank = model(pk=model._meta.pk.to_python(key))
        blank._state.adding = False
        for database in [model._default_manager.all().db] if is_routed else connections:
            blank._state.db = database
            places.add(_place_of(blank))
        if len(places) == 1:
            return User(key, places.pop())
    return None


def _loaded_user(data: SessionData, login_place: str = "") -> User | None:
    """The session's user according to its backend, or None if that finds no account."""
    account = load_account(data)
    if account is None:
        return None
    key = user_id(data[auth.SESSION_KEY])
    try:
        return User(key, _place_of(account))
    except Exception:
        if login_place:
            raise
        # A router for replicas, such as django-replicated's, refuses to name a database for writes in a GET request.
        return User(key)


def is_stored_elsewhere(user: User, data: SessionData) -> bool:
    """Whether Django would now load the session's account from another place than that of `user`."""
    if get_logins().has_user_function or not (user.place or has_several_places()):
        return False
    return _evident_user(data) != user and _loaded_user(data, user.place) not in (None, user)


class SessionUsers:
    """Finds the users of one session. It calls the function for IDs only once for each, because that may query."""

    def __init__(self) -> None:
        self._results: dict[str, User] = {}

    def named(self, data: SessionData, login: Login | None) -> User | None:
        """The session's user, if the function for IDs or this login tells who that is."""
        key = user_id(data[auth.SESSION_KEY])
        if not get_logins().has_user_function:
            return next((one.user for one in reversed(login.claims if login else ()) if one.user.id == key), None)
        if key not in self._results:
            self._results[key] = get_logins().user_of(lazy_user(key), key)
        return self._results[key]

    def logging_in(self, data: SessionData, earlier: Login | None, account: Any) -> User:
        """`account` is the object that `login()` got, if there is one."""
        # The function for IDs gets the same kind of object as in later requests.
        if account is not None and not get_logins().has_user_function:
            return record_user(account)
        user = self.named(data, earlier) or _evident_user(data) or _loaded_user(data)
        return user or User(user_id(data[auth.SESSION_KEY]))

    def claimed_login(self, data: SessionData) -> Login | None:
        """The login whose records the stored session needs. None if its account is gone."""
        stored = Login.parse(data.get(SESSION_FIELD))
        try:
            user = self.named(data, stored) or _evident_user(data)
        except ObjectDoesNotExist:
            if auth.get_user_model()._base_manager.filter(pk=data[auth.SESSION_KEY]).exists():
                raise
            return None
        try:
            user = user or _loaded_user(data)
        except Exception:
            # If the tenant is chosen only after the session is loaded, every request with this cookie would fail.
            logger.exception("Refused a login from before this package, because its account could not be loaded.")
        return user and ((stored and stored.up_to(user)) or Login.without_secret(user))
