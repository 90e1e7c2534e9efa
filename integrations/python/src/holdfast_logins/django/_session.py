"""Checks and records logins inside the session, which also covers Channels and allauth's app tokens."""

from __future__ import annotations

import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from types import FrameType
from typing import Any

from asgiref.sync import sync_to_async
from django.conf import settings
from django.contrib import auth
from django.contrib.auth import BACKEND_SESSION_KEY, HASH_SESSION_KEY, SESSION_KEY
from django.contrib.sessions.backends.base import SessionBase
from django.core.exceptions import ObjectDoesNotExist
from django.dispatch import receiver
from django.http import HttpRequest

from .._errors import ConfigurationError, NotLoggedInError
from .._login import SESSION_FIELD, Login, User, user_id
from .._logins import has_ttl_for
from ._context import current_context
from ._settings import OWN_ENGINE, get_logins, is_test_with_stand_in, option
from ._users import lazy_user

WRONG_ENGINE = f'Holdfast cannot see the logins of this session engine. Set SESSION_ENGINE to "{OWN_ENGINE}".'
KNOWN_ENGINES = ("django.contrib.sessions.", OWN_ENGINE)
# Until when the records are known to last. It is no part of the login's field, whose format is fixed.
EXPIRY_FIELD = "_holdfast_expiry"
# That time exceeds the session's expiry by this share of its age, so that most saves of a session send no command.
EXPIRY_SLACK = 0.005


def _is_logout() -> bool:
    """
    Whether the caller of `flush` logs out. No signal tells: Channels sends them without a request, and `login` and
    `get_user` flush before any. An impersonation and a concurrent password change still need the record after those.
    """
    caller = sys._getframe(2)
    is_auth = caller.f_globals.get("__name__") in ("django.contrib.auth", "channels.auth")
    return not is_auth or caller.f_code.co_name.endswith("logout")


def _creating_request() -> HttpRequest | None:
    """
    The request of the middleware that is creating a store. Django gives a store none. The scope that `request_started`
    has under ASGI is no substitute, because it lacks a middleware's correction of the address.
    """
    caller: FrameType | None = sys._getframe(1)
    while caller and caller.f_code.co_name == "__init__":
        caller = caller.f_back
    request = caller and caller.f_locals.get("request")
    return request if isinstance(request, HttpRequest) else None


def _forget_user(request: HttpRequest) -> None:
    from django.contrib.auth.models import AnonymousUser  # Models cannot be imported while apps are loading.

    user = AnonymousUser()

    async def auser() -> AnonymousUser:
        return user

    request.user, request.auser = user, auser


class CheckedSession(SessionBase):
    """Precedes another engine's store among the base classes."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._key_in_cookie = self.session_key
        # The login outlasts a flush of the session's data, so that logging in again finds its record.
        self.login: Login | None = None
        self._auth_hash: str | None = None
        self._ends_if_cleared = False
        self._failure: Exception | None = None
        self._is_replacing_key = False
        self._record_users: dict[str, User] = {}
        self.is_machine = False
        context = current_context()
        context.add_session(self)
        if context.is_request and context.request is None:
            context.request = _creating_request()

    def load(self) -> dict[str, Any]:
        # The request has already failed, and its error page gets no user.
        if self._failure:
            return {}
        try:
            data: dict[str, Any] = super().load()
            if data.get(SESSION_KEY) is None:
                data.pop(SESSION_FIELD, None)
                return data
            login = self._admitted_login(data)
            if login is None:
                self._flush_data()
                return {}
        except Exception as error:
            self._failure = error
            raise
        self.login, self._auth_hash, self._ends_if_cleared = login, data.get(HASH_SESSION_KEY), True
        return data

    def save(self, must_create: bool = False) -> None:
        if self._failure:
            raise self._failure
        if must_create:
            super().save(must_create)
            return
        if self.get(SESSION_KEY) is not None:
            self._update_records()
        elif self._ends_if_cleared:
            self._end_login()
        super().save()
        self._key_in_cookie = self.session_key

    def delete(self, session_key: str | None = None) -> None:
        """An application that deletes a session ends its login, unless that goes on under another key."""
        context, key = current_context(), session_key or self.session_key
        login = self._stored_login(key) if key and not self._is_replacing_key else None
        super().delete(session_key)

        def end() -> None:
            others = [one for one in (self, *context.sessions()) if one.session_key not in (None, key)]
            if login and not any(one.login and one.login.secrets & login.secrets for one in others):
                get_logins().drop(login, "application")

        if login and self.login and key == self.session_key:
            context.at_end(end)  # The view may still save this session under a new key.
        else:
            end()

    def cycle_key(self) -> None:
        with self._replacing_key():
            super().cycle_key()

    def flush(self) -> None:
        self._flush(_is_logout())

    async def aflush(self) -> None:
        await sync_to_async(self._flush)(_is_logout())

    async def aload(self) -> dict[str, Any]:
        return await sync_to_async(self.load)()

    async def asave(self, must_create: bool = False) -> None:
        await sync_to_async(self.save)(must_create)

    async def adelete(self, session_key: str | None = None) -> None:
        await sync_to_async(self.delete)(session_key)

    async def acycle_key(self) -> None:
        await sync_to_async(self.cycle_key)()

    def _flush(self, is_logout: bool) -> None:
        self.get(SESSION_KEY)  # Loads the login.
        if self._failure:
            raise self._failure
        if is_logout:
            self._end_login()
        self._ends_if_cleared = False
        self._flush_data()

    def _flush_data(self) -> None:
        with self._replacing_key():
            super().flush()

    @contextmanager
    def _replacing_key(self) -> Iterator[None]:
        """The login may outlive the key, so `delete` leaves its records alone."""
        earlier, self._is_replacing_key = self._is_replacing_key, True
        try:
            yield
        finally:
            self._is_replacing_key = earlier

    def _record_user(self, value: object) -> User:
        """The ID that records carry, for the one in a session."""
        key = user_id(value)
        if key not in self._record_users:
            logins = get_logins()
            self._record_users[key] = logins.user_of(lazy_user(key), key) if logins.has_user_function else User(key)
        return self._record_users[key]

    def _stored_login(self, key: str) -> Login | None:
        stored = super(CheckedSession, type(self)(key)).load().get(SESSION_FIELD)
        return Login.load(stored, stored[-1][0]) if stored else None

    def _admitted_login(self, data: dict[str, Any]) -> Login | None:
        try:
            user = self._record_user(data[SESSION_KEY])
        except ObjectDoesNotExist:
            if auth.get_user_model()._base_manager.filter(pk=data[SESSION_KEY]).exists():
                raise
            return None
        login = Login.load(data.get(SESSION_FIELD), user) or Login.without_secret(user)
        # If this request has created the record, only its own `Login` knows that the check is no return.
        login = next((one.login for one in current_context().sessions() if one.login == login), None) or login
        keeps_expiry = not self._renews_when_loaded()
        address = current_context().address_of(self)
        is_admitted = get_logins().admit(login, keeps_expiry=keeps_expiry, address=address, forget=self.clear)
        return login if is_admitted else None

    def _renews_when_loaded(self) -> bool:
        """Django's own engines renew a session only when they save it. Others might do so when they load it."""
        return settings.SESSION_SAVE_EVERY_REQUEST or not super().load.__module__.startswith(KNOWN_ENGINES)

    def _follow_expiry(self) -> None:
        """Gives the records the expiry that the session gets by being saved."""
        login, age = self.current_login(), self.get_expiry_age()
        if self._renews_when_loaded():
            is_close = has_ttl_for(login, age)
        else:
            is_close = 0 <= self.get(EXPIRY_FIELD, 0) - (time.time() + age) <= 2 * EXPIRY_SLACK * age
        if login.secrets and not is_close:
            self._note_expiry()
            login = get_logins().restart_expiry(login, age)
        self.store_login(login)

    def _note_expiry(self) -> None:
        self[EXPIRY_FIELD] = time.time() + self.get_expiry_age() * (1 + EXPIRY_SLACK)

    def _end_login(self) -> None:
        if self.login:
            self.login = get_logins().end(self.login)
        self._ends_if_cleared = False

    def _update_records(self) -> None:
        user = self._record_user(self[SESSION_KEY])
        if self.login is None and Login.load(self.get(SESSION_FIELD), user):
            return  # The data is a copy of another session's, and shares its record.
        if self.login is None or self.login.user != user:
            context = current_context()
            authenticated_id, context.authenticated_id = context.authenticated_id, None
            self.start_login(None, is_authenticated=authenticated_id == self[SESSION_KEY])
        elif self._has_new_password():
            # If the record is gone, the next request is refused.
            with suppress(NotLoggedInError):
                self.end_other_logins("password-change")
        self._follow_expiry()

    def _has_new_password(self) -> bool:
        earlier, self._auth_hash = self._auth_hash, self.get(HASH_SESSION_KEY)
        if not earlier or earlier == self._auth_hash:
            return False
        if not settings.SECRET_KEY_FALLBACKS:
            return True
        # A new SECRET_KEY changes the hash too.
        user_key = auth.get_user_model()._meta.pk.to_python(self[SESSION_KEY])
        user = auth.load_backend(self[BACKEND_SESSION_KEY]).get_user(user_key)
        return user is None or earlier not in user.get_session_auth_fallback_hash()

    def is_outdated_by(self, auth_hash: str) -> bool:
        """Whether the session still has the hash of an earlier password, for which Django will refuse it."""
        return self.get(HASH_SESSION_KEY) != auth_hash

    def current_login(self) -> Login:
        user = self.get(SESSION_KEY)
        if user is None or self.login is None:
            raise NotLoggedInError("The request has no login. Guard the view with @login_required.")
        return self.login

    def store_login(self, login: Login) -> None:
        earlier, self.login = self.login, login
        if self.get(SESSION_FIELD, Login.without_secret(login.user).dump()) != login.dump():
            self[SESSION_FIELD] = login.dump()
        has_new_secret = login.secrets - (earlier.secrets if earlier else set())
        # A test that writes into `client.session` keeps the key in its client's cookie.
        is_test_setup = not current_context().is_request and is_test_with_stand_in()
        if has_new_secret and self.session_key and self.session_key == self._key_in_cookie and not is_test_setup:
            self.cycle_key()

    def start_login(self, request: HttpRequest | None, *, is_authenticated: bool) -> None:
        if self.get(SESSION_KEY) is None:
            raise NotLoggedInError("Put the user's ID into the session before calling start().")
        meta = request.META if request else {}
        try:
            earlier, user = self.login, self._record_user(self[SESSION_KEY])
            # A login into a session from before a password reset is no password change.
            self._auth_hash = self.get(HASH_SESSION_KEY)
            login = get_logins().start(
                earlier,
                user,
                self.get_expiry_age(),
                meta.get("HTTP_USER_AGENT"),
                meta.get("REMOTE_ADDR"),
                account=lazy_user(self[SESSION_KEY]) if callable(option("LIMIT")) else None,
                is_authenticated=is_authenticated,
                is_machine=self.is_machine,
            )
            if earlier is None or earlier.claims[0].secret != login.claims[0].secret:
                self._note_expiry()
            self.store_login(login)
        except Exception as error:
            self._failure = error
            self.pop(SESSION_KEY, None)
            if request:
                _forget_user(request)
            raise

    def end_other_logins(self, reason: str) -> int:
        self.store_login(get_logins().renew(self.current_login()))
        return get_logins().end_others(self.current_login(), reason)

    def refuse(self, request: HttpRequest) -> None:
        _forget_user(request)
        self._flush(is_logout=False)


def checked_session(request: HttpRequest) -> CheckedSession:
    if not isinstance(request.session, CheckedSession):
        raise ConfigurationError(WRONG_ENGINE)
    return request.session


def is_unchecked_test(request: HttpRequest) -> bool:
    """Tests build requests with other engines' sessions. The stand-in admits their logins without a record."""
    return not isinstance(request.session, CheckedSession) and is_test_with_stand_in()


@receiver(auth.user_logged_in)
def _on_login(request: HttpRequest | None, user: Any = None, **_: object) -> None:
    context = current_context()
    is_authenticated = user is not None and user is context.verified_user
    if request is None:
        # Channels' login gets its record when the session is saved.
        context.authenticated_id = user._meta.pk.value_to_string(user) if is_authenticated else None
    # Libraries for API tokens send this signal without a login in the session.
    elif hasattr(request, "session") and request.session.get(SESSION_KEY) is not None:
        # Their user need not be the session's.
        is_authenticated = is_authenticated and user._meta.pk.value_to_string(user) == request.session[SESSION_KEY]
        if not is_unchecked_test(request):
            checked_session(request).start_login(request, is_authenticated=is_authenticated)
    if not context.is_request:
        context.verified_user = None
