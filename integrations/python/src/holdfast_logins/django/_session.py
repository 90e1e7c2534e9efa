"""Checks and records logins inside the session, which also covers Channels and allauth's app tokens."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from copy import deepcopy
from typing import Any

from asgiref.sync import sync_to_async
from django.conf import settings
from django.contrib.auth import BACKEND_SESSION_KEY, HASH_SESSION_KEY, SESSION_KEY
from django.contrib.sessions.backends.base import SessionBase
from django.http import HttpRequest

from .._errors import ConfigurationError, NotLoggedInError
from .._login import SESSION_FIELD, Login, user_id
from .._logins import has_ttl_for, logger
from ._context import current_context
from ._settings import OWN_ENGINE, get_logins, is_test_with_stand_in, option
from ._users import SessionUsers, accepts_hash, is_stored_elsewhere, lazy_user, load_account, record_user

WRONG_ENGINE = f'Holdfast cannot see the logins of this session engine. Set SESSION_ENGINE to "{OWN_ENGINE}".'
KNOWN_ENGINES = ("django.contrib.sessions.", OWN_ENGINE)
# Until when the records are known to last. It is no part of the login's field, whose format is fixed.
EXPIRY_FIELD = "_holdfast_expiry"
# That time exceeds the session's expiry by this share of its age, so that most saves of a session send no command.
EXPIRY_SLACK = 0.005
# Outside a request, how long a flushed session's records wait for a login that needs them.
SUSPENSION_S = 60
# What a login writes, and the flash messages.
LOGIN_FIELDS = (SESSION_KEY, BACKEND_SESSION_KEY, HASH_SESSION_KEY, SESSION_FIELD, "_messages")


def _is_in_event_loop() -> bool:
    try:
        return asyncio.get_running_loop() is not None
    except RuntimeError:
        return False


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
        self._users = SessionUsers()
        self._impersonation_data: dict[str, Any] = {}
        self._has_started_login = False
        self._must_renew = False
        self.is_only_read = False
        self.is_machine = False
        context = current_context()
        context.add_session(self)
        # Channels creates a connection's session in the event loop.
        self._is_in_job = not context.is_request and not _is_in_event_loop()

    def __getitem__(self, key: str) -> Any:
        # Django and Channels read this field just before they load the user, so the tenant has been chosen by now.
        if key == BACKEND_SESSION_KEY:
            self._refuse_other_place()
        return super().__getitem__(key)

    async def aget(self, key: str, default: Any = None) -> Any:
        if key == BACKEND_SESSION_KEY:
            await sync_to_async(self._refuse_other_place)()
        return await super().aget(key, default)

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
                self._empty_refused()
                return {}
        except Exception as error:
            self._failure = error
            raise
        self.login, self._auth_hash, self._ends_if_cleared = login, data.get(HASH_SESSION_KEY), True
        self._impersonation_data = deepcopy(data) if login.is_impersonation else {}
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
            self._forget_impersonation()
        super().save()
        self._key_in_cookie = self.session_key

    def delete(self, session_key: str | None = None) -> None:
        """An application that deletes a session ends its login, unless that goes on under another key."""
        context, key = current_context(), session_key or self.session_key
        login = self._stored_login(key) if key and not self._is_replacing_key else None
        super().delete(session_key)

        def end() -> None:
            others = [one for one in (self, *open_sessions()) if one.session_key not in (None, key)]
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
        """
        `login()` flushes too, and an impersonation then needs the earlier record. So unless `user_logged_out` has
        announced the flush, it only suspends the login, which ends with the request if no other login follows.
        """
        context = current_context()
        is_logout, context.is_logging_out = context.is_logging_out, False
        was_read = self.accessed  # `login()` reads the session first.
        self.get(SESSION_KEY)  # Loads the login.
        if self._failure:
            raise self._failure
        if is_logout or not was_read:
            self._end_login()
        elif self._has_outdated_hash():
            # A parallel request may be changing the password in this browser. It ends the records that must end.
            self._ends_if_cleared = False
        elif self.login and self._ends_if_cleared:
            if context.is_request:
                context.logouts.append(self._end_suspended_login)
            else:
                # Nothing tells when the caller has finished, so only this object keeps a secret that soon expires.
                with suppress(NotLoggedInError):
                    self.login = get_logins().restart_expiry(get_logins().renew(self.login), SUSPENSION_S)
        self._flush_data()

    async def aflush(self) -> None:
        await sync_to_async(self.flush)()

    async def aload(self) -> dict[str, Any]:
        return await sync_to_async(self.load)()

    async def asave(self, must_create: bool = False) -> None:
        await sync_to_async(self.save)(must_create)

    async def adelete(self, session_key: str | None = None) -> None:
        await sync_to_async(self.delete)(session_key)

    async def acycle_key(self) -> None:
        await sync_to_async(self.cycle_key)()

    def _has_outdated_hash(self) -> bool:
        """Whether Django refuses the session because of a new password. In doubt it does not, and so the login ends."""
        with suppress(Exception):
            account = load_account(dict(self.items()))
            is_own = self.login is not None and account is not None and record_user(account) == self.login.user
            return is_own and not accepts_hash(account, self.get(HASH_SESSION_KEY))
        return False

    def _end_suspended_login(self) -> None:
        if self._ends_if_cleared and self.get(SESSION_KEY) is None:
            self._end_login()

    def _forget_impersonation(self) -> None:
        """Removes what the session held during an impersonation, such as a way back to the administrator's account."""
        data, self._impersonation_data = self._impersonation_data, {}
        for name, value in data.items():
            if name not in LOGIN_FIELDS and self.get(name) == value:
                self.pop(name, None)

    def _empty_refused(self) -> None:
        """A reader deletes nothing, because the session may be valid in another tenant or application."""
        if self.is_only_read:
            self.clear()
        else:
            self._flush_data()

    def _flush_data(self) -> None:
        self._impersonation_data = {}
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

    def _stored_login(self, key: str) -> Login | None:
        return Login.parse(super(CheckedSession, type(self)(key)).load().get(SESSION_FIELD))

    def _admitted_login(self, data: dict[str, Any]) -> Login | None:
        context = current_context()
        self.is_only_read = not context.uses(self) if context.is_request else self._is_in_job
        # A backend may look for the tenant in this session, which must not load it again.
        is_loaded = vars(self).setdefault("_session_cache", data) is not data
        try:
            login = self._users.claimed_login(data)
        finally:
            if not is_loaded:
                del vars(self)["_session_cache"]
        if login is None:
            return None
        # If this request has created the record, only its own `Login` knows that the check is no return.
        login = next((one.login for one in open_sessions() if one.login == login), None) or login
        context.has_used_login |= not self.is_only_read
        if self.is_only_read:
            return login if get_logins().exists(login) else None
        keeps_expiry, address = not self._renews_when_loaded(), context.address_of(self)
        is_admitted = get_logins().admit(login, keeps_expiry=keeps_expiry, address=address, forget=self.clear)
        return login if is_admitted else None

    def _refuse_other_place(self) -> None:
        """Refuses the session if Django would load its user from another database or schema than at the login."""
        if self.get(SESSION_KEY) is None or (login := self.login) is None or self._has_started_login:
            return
        # Another ID is that of a login which gets its record when the session is saved.
        if login.user.id == user_id(self[SESSION_KEY]) and is_stored_elsewhere(login.user, dict(self.items())):
            if not self.is_only_read:
                get_logins().drop(login, "application")
            self.login, self._ends_if_cleared = None, False
            self._empty_refused()
            logger.info("Refused a login of user %r: it belongs to another database or schema.", login.user.id)

    def _renews_when_loaded(self) -> bool:
        """Django's own engines renew a session only when they save it. Others might do so when they load it."""
        return settings.SESSION_SAVE_EVERY_REQUEST or not super().load.__module__.startswith(KNOWN_ENGINES)

    def _follow_expiry(self) -> None:
        """Gives the records the expiry that the session gets by being saved."""
        login, age = self._require_login(), self.get_expiry_age()
        if self._renews_when_loaded():
            is_close = has_ttl_for(login, age)
        else:
            is_close = 0 <= self.get(EXPIRY_FIELD, 0) - (time.time() + age) <= 2 * EXPIRY_SLACK * age
        if login.secrets and not is_close:
            self._note_expiry()
            login = get_logins().restart_expiry(login, age)
        self.store_login(get_logins().extend(login, age))

    def _note_expiry(self) -> None:
        self[EXPIRY_FIELD] = time.time() + self.get_expiry_age() * (1 + EXPIRY_SLACK)

    def _end_login(self) -> None:
        if self.login:
            self.login = get_logins().end(self.login)
        self._ends_if_cleared = False

    def _update_records(self) -> None:
        if self.login is None:
            stored = Login.parse(self.get(SESSION_FIELD))
            if stored and (user := self._users.named(dict(self.items()), stored)) and stored.up_to(user):
                return  # The data is a copy of another session's, and shares its record.
        context = current_context()
        if self.login is None or self.login.user != self._users.named(dict(self.items()), self.login):
            authenticated_id, context.authenticated_id = context.authenticated_id, None
            self.start_login(None, None, is_authenticated=authenticated_id == self[SESSION_KEY])
        elif self._has_new_password():
            # If the record is gone, the next request is refused.
            with suppress(NotLoggedInError):
                self.end_other_logins("password-change")
        elif self.is_only_read and context.is_request:
            # A request that changes a session uses it, as when it redeems a refresh token of allauth.
            self.is_only_read = False
            get_logins().check(self.login)
        self._follow_expiry()

    def _has_new_password(self) -> bool:
        earlier, self._auth_hash = self._auth_hash, self.get(HASH_SESSION_KEY)
        must_renew, self._must_renew = self._must_renew, False
        if must_renew or not earlier or earlier == self._auth_hash:
            return must_renew
        if not settings.SECRET_KEY_FALLBACKS:
            return True
        # A new SECRET_KEY changes the hash too.
        account = load_account(dict(self.items()))
        return account is None or not accepts_hash(account, earlier)

    def renew_when_saved(self) -> None:
        """Ends the copies of this session's cookie, as after a password change."""
        self._must_renew = self.modified = True

    def is_outdated_by(self, auth_hash: str) -> bool:
        """Whether the session still has the hash of an earlier password, for which Django will refuse it."""
        return self.get(HASH_SESSION_KEY) != auth_hash

    def current_login(self) -> Login:
        self._refuse_other_place()
        return self._require_login()

    def _require_login(self) -> Login:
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

    def start_login(self, request: HttpRequest | None, account: Any, *, is_authenticated: bool) -> None:
        """`account` is the object that `login()` got, if there is one."""
        if self.get(SESSION_KEY) is None:
            raise NotLoggedInError("Put the user's ID into the session before calling start().")
        meta = request.META if request else {}
        try:
            earlier, user = self.login, self._users.logging_in(dict(self.items()), self.login, account)
            if account is None and callable(option("LIMIT")):
                account = load_account(dict(self.items())) if user.place else lazy_user(self[SESSION_KEY])
            if is_authenticated:
                self._forget_impersonation()
            # A login into a session from before a password reset is no password change.
            self._auth_hash = self.get(HASH_SESSION_KEY)
            login = get_logins().start(
                earlier,
                user,
                self.get_expiry_age(),
                meta.get("HTTP_USER_AGENT"),
                meta.get("REMOTE_ADDR"),
                account=account,
                is_authenticated=is_authenticated,
                is_machine=self.is_machine,
            )
            if earlier is None or earlier.claims[0].secret != login.claims[0].secret:
                self._note_expiry()
            self.store_login(login)
            self._has_started_login, self._ends_if_cleared, self.is_only_read = True, True, False
        except Exception as error:
            self._failure = error
            self.pop(SESSION_KEY, None)
            if request:
                _forget_user(request)
            raise

    def end_other_logins(self, reason: str) -> int:
        renewed, count = get_logins().end_others(self._require_login(), reason)
        self.store_login(renewed)
        return count

    def refuse(self, request: HttpRequest) -> None:
        _forget_user(request)
        self._ends_if_cleared = False
        self._flush_data()


def open_sessions() -> list[CheckedSession]:
    """The sessions that the running request or job still refers to, oldest first."""
    return [session for session in current_context().sessions() if isinstance(session, CheckedSession)]


def checked_session(request: HttpRequest) -> CheckedSession:
    if not isinstance(request.session, CheckedSession):
        raise ConfigurationError(WRONG_ENGINE)
    return request.session


def is_unchecked_test(request: HttpRequest) -> bool:
    """Tests build requests with other engines' sessions. The stand-in admits their logins without a record."""
    return not isinstance(request.session, CheckedSession) and is_test_with_stand_in()
