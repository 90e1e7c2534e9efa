"""Checks and records logins inside the session, which also covers Channels and allauth's app tokens."""

from __future__ import annotations

import sys
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from asgiref.sync import sync_to_async
from django.conf import settings
from django.contrib import auth
from django.contrib.auth import BACKEND_SESSION_KEY, HASH_SESSION_KEY, SESSION_KEY
from django.contrib.sessions.backends.base import SessionBase
from django.dispatch import receiver

from .._errors import ConfigurationError, NotLoggedInError
from .._login import SESSION_FIELD, Login, user_id
from ._settings import OWN_ENGINE, get_logins

if TYPE_CHECKING:
    from django.http import HttpRequest

WRONG_ENGINE = f'Holdfast cannot see the logins of this session engine. Set SESSION_ENGINE to "{OWN_ENGINE}".'


def _is_logout() -> bool:
    """
    Whether the caller of `flush` logs out. No signal tells: Channels sends them without a request, and `login` and
    `get_user` flush before any. An impersonation and a concurrent password change still need the record after those.
    """
    caller = sys._getframe(2)
    is_auth = caller.f_globals.get("__name__") in ("django.contrib.auth", "channels.auth")
    return not is_auth or caller.f_code.co_name.endswith("logout")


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
        self._login: Login | None = None
        self._auth_hash: str | None = None
        self._ends_if_cleared = False
        self._failure: Exception | None = None

    def load(self) -> dict[str, Any]:
        # The request has already failed, and its error page gets no user.
        if self._failure:
            return {}
        try:
            data: dict[str, Any] = super().load()
            if data.get(SESSION_KEY) is None:
                data.pop(SESSION_FIELD, None)
                return data
            user = user_id(data[SESSION_KEY])
            login = Login.load(data.get(SESSION_FIELD), user) or Login.without_secret(user)
            if not get_logins().admit(login):
                super().flush()
                return {}
        except Exception as error:
            self._failure = error
            raise
        self._login, self._auth_hash, self._ends_if_cleared = login, data.get(HASH_SESSION_KEY), True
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

    def flush(self) -> None:
        self._flush(_is_logout())

    async def aflush(self) -> None:
        await sync_to_async(self._flush)(_is_logout())

    async def aload(self) -> dict[str, Any]:
        return await sync_to_async(self.load)()

    async def asave(self, must_create: bool = False) -> None:
        await sync_to_async(self.save)(must_create)

    async def acycle_key(self) -> None:
        await sync_to_async(self.cycle_key)()

    def _flush(self, is_logout: bool) -> None:
        self.get(SESSION_KEY)  # Loads the login.
        if self._failure:
            raise self._failure
        if is_logout:
            self._end_login()
        self._ends_if_cleared = False
        super().flush()

    def _end_login(self) -> None:
        if self._login:
            self._login = get_logins().end(self._login)
        self._ends_if_cleared = False

    def _update_records(self) -> None:
        user = user_id(self[SESSION_KEY])
        if self._login is None and Login.load(self.get(SESSION_FIELD), user):
            return  # The data is a copy of another session's, and shares its record.
        if self._login is None or self._login.user != user:
            self.start_login(None)
        elif self._has_new_password():
            # If the record is gone, the next request is refused.
            with suppress(NotLoggedInError):
                self.end_other_logins()
        self.store_login(get_logins().extend(self.current_login(), self.get_expiry_age()))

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

    def current_login(self) -> Login:
        user = self.get(SESSION_KEY)
        if user is None or self._login is None:
            raise NotLoggedInError("The request has no login. Guard the view with @login_required.")
        return self._login

    def store_login(self, login: Login) -> None:
        earlier, self._login = self._login, login
        if self.get(SESSION_FIELD, Login.without_secret(login.user).dump()) != login.dump():
            self[SESSION_FIELD] = login.dump()
        has_new_secret = login.secrets - (earlier.secrets if earlier else set())
        if has_new_secret and self.session_key and self.session_key == self._key_in_cookie:
            self.cycle_key()

    def start_login(self, request: HttpRequest | None) -> None:
        if self.get(SESSION_KEY) is None:
            raise NotLoggedInError("Put the user's ID into the session before calling start().")
        meta = request.META if request else {}
        try:
            user, agent, address = user_id(self[SESSION_KEY]), meta.get("HTTP_USER_AGENT"), meta.get("REMOTE_ADDR")
            # A login into a session from before a password reset is no password change.
            self._auth_hash = self.get(HASH_SESSION_KEY)
            self.store_login(get_logins().start(self._login, user, self.get_expiry_age(), agent, address))
        except Exception as error:
            self._failure = error
            self.pop(SESSION_KEY, None)
            if request:
                _forget_user(request)
            raise

    def end_other_logins(self) -> int:
        self.store_login(get_logins().renew(self.current_login()))
        return get_logins().end_others(self.current_login())

    def refuse(self, request: HttpRequest) -> None:
        _forget_user(request)
        self._flush(is_logout=False)


def checked_session(request: HttpRequest) -> CheckedSession:
    if not isinstance(request.session, CheckedSession):
        raise ConfigurationError(WRONG_ENGINE)
    return request.session


@receiver(auth.user_logged_in)
def _on_login(request: HttpRequest | None, **_: object) -> None:
    # Libraries for API tokens send this signal without a login in the session. Channels sends it without a request,
    # so its login gets a record when the session is saved.
    if request is not None and hasattr(request, "session") and request.session.get(SESSION_KEY) is not None:
        checked_session(request).start_login(request)
