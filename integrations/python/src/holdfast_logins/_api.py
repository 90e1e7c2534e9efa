"""Login records for any framework, or none. The application says what has happened, so nothing is guessed."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable, Coroutine, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from datetime import timedelta
from functools import partial, wraps
from typing import Any, Concatenate, ParamSpec, TypeVar

from redis import Redis, RedisCluster

from ._devices import Device
from ._errors import LoginsError
from ._login import TOKEN_MARK, Claim, User, new_secret, user_id
from ._login import Login as Claims
from ._logins import MEMORY_URL, Core, checked_seconds, logger, ttl_ms_for
from ._watcher import Callback, Stop

P = ParamSpec("P")
T = TypeVar("T")

DEFAULT_TTL = timedelta(days=30)
TOKEN_TTL = timedelta(days=365)
# The server's limit. A longer user has no login, and may come from a forged token.
USER_BYTES_MAX = 512
SECRET = re.compile(rf"({re.escape(TOKEN_MARK)})?[A-Za-z0-9_-]{{22,256}}")
# No record matches this. A claim without a secret would refer to its user's transition record.
UNKNOWN = Claim(User("-"), "-")
# As many as redis-py's pool has connections.
THREADS_MAX = 100


@dataclass(frozen=True)
class Login:
    """A user's ID, and the secret that `start` has returned."""

    user: str | int
    secret: str = field(repr=False)


Chain = Login | Sequence[Login]
"""A login, or several that are all required, such as an administrator's and that of the user whom she impersonates."""


def _is_login(user: object, secret: object) -> bool:
    has_user = 0 < len(str("" if user is None else user).encode(errors="replace")) <= USER_BYTES_MAX
    return has_user and isinstance(secret, str) and SECRET.fullmatch(secret) is not None


def _claims(user: str | int | None, secret: str | None) -> Claims:
    return Claims((Claim(User(user_id(user)), secret) if _is_login(user, secret) else UNKNOWN,))


def _chain(chain: Chain) -> list[Claims]:
    logins = [chain] if isinstance(chain, Login) else chain
    if not (isinstance(logins, Sequence) and logins and all(isinstance(one, Login) for one in logins)):
        raise TypeError("A login must be a Login(user, secret), or a list of at least one.")
    return [_claims(one.user, one.secret) for one in logins]


def _callers(caller: Chain | None) -> list[Claims]:
    return [] if caller is None else _chain(caller)


def _expiry(ttl: object, lifetime: object) -> tuple[float, float | None]:
    return checked_seconds("ttl", ttl), None if lifetime is None else checked_seconds("lifetime", lifetime)


class Logins:
    """
    One application's logins. Threads can share it. An outage raises ServerError, and a call whose `caller` has ended
    raises NotLoggedInError, and changes nothing.
    """

    def __init__(
        self,
        url: str | None = None,
        *,
        client: Redis | RedisCluster | None = None,
        prefix: str,
        ttl: float | timedelta = DEFAULT_TTL,
        lifetime: float | timedelta | None = None,
        limit: int | Callable[[str | int], int | None] | None = None,
    ) -> None:
        """A login ends when it is unchecked for `ttl`, or `lifetime` after its start. Numbers are seconds."""
        self._expiry = _expiry(ttl, lifetime)
        self._core = Core(url, client, prefix, limit, None, admits_unknown=False)
        if self._core.is_stand_in:
            logger.warning("Holdfast's URL is %s, so logins exist only in this process, until it ends.", MEMORY_URL)

    def start(
        self,
        user: str | int,
        *,
        ttl: float | timedelta | None = None,
        lifetime: float | timedelta | None = None,
        agent: str | None = None,
        address: str | None = None,
        caller: Chain | None = None,
        token: str | None = None,
    ) -> str:
        """
        Records a login, or an API token with the name `token`, and returns its secret. Unless the request has presented
        the user's credentials, pass its login as `caller`, or the new record could outlive a deletion that it races.
        By default, a token ends after a year without a check, and has no lifetime.
        """
        if token is not None and not (isinstance(token, str) and token):
            raise LoginsError('A token needs a name for the list of devices, as in token="Backup script".')
        usual = self._expiry if token is None else (TOKEN_TTL, None)
        idle_s, lifetime_s = _expiry(usual[0] if ttl is None else ttl, usual[1] if lifetime is None else lifetime)
        claim, callers = Claim(User(user_id(user)), new_secret(token is not None), ttl_ms_for(idle_s)), _callers(caller)
        record = self._core.new_record(Claims((claim,)), agent, address)._replace(
            lifetime_ms=round((lifetime_s or 0) * 1000), name=token or "", callers=self._core.callers(*callers)
        )
        if token is None:
            # An impersonation must not evict its target's devices.
            has_limit = all(one.user == claim.user for one in callers)
            record = record._replace(
                state="pending", limit=self._core.limit_of(user, claim.user) if has_limit else None
            )
        self._core.records.create([record])
        return str(claim.secret)

    def check(self, user: str | int | None, secret: str | None, *, address: str | None = None) -> bool:
        """Whether this login still exists. It counts as its use. A missing or malformed secret is False."""
        claims = _claims(user, secret)
        return _is_login(user, secret) and self._core.check(claims, keeps_expiry=False, address=address)

    def end(self, user: str | int | None, secret: str | None, *, reason: str = "logout") -> None:
        """Ends one login or token."""
        if _is_login(user, secret):
            # Nothing has verified this secret, so the user's transition record stays.
            self._core.drop(_claims(user, secret), reason)

    def end_all(self, user: str | int, *, reason: str = "application") -> int:
        """Ends all the user's logins and tokens, and returns their number."""
        return self._core.end_all(User(user_id(user)), reason)

    def end_others(self, user: str | int, secret: str, *, reason: str = "other-device") -> tuple[str, int]:
        """Ends the user's other logins and tokens. Returns a new secret, which replaces this one, and their number."""
        renewed, count = self._core.end_others(_claims(user, secret), reason)
        return str(renewed.claims[0].secret), count

    def devices(self, user: str | int, *, caller: Chain | None = None) -> list[Device]:
        """Lists the user's devices and tokens, oldest first. That of `caller` is the current one."""
        return self._core.devices(User(user_id(user)), *_callers(caller))

    def end_device(
        self, user: str | int, device_id: str, *, caller: Chain | None = None, reason: str | None = None
    ) -> bool:
        """Ends a device or token of the list. Returns False if the user has none with this ID."""
        reason = reason or ("application" if caller is None else "other-device")
        return self._core.end_device(User(user_id(user)), device_id, *_callers(caller), reason=reason)

    def on_end(self, login: Chain, callback: Callback) -> Stop:
        """
        Calls back once when the login has ended, and never because of an outage. All callbacks run in one thread, so
        they must not block. Returns a function that stops the watch.
        """
        return self._core.watcher.watch(self._core.callers(*_chain(login)), callback)

    def close(self) -> None:
        """Stops all watches, and closes the connections."""
        self._core.watcher.close()


def _in_thread(
    method: Callable[Concatenate[Logins, P], T],
) -> Callable[Concatenate[AsyncLogins, P], Coroutine[Any, Any, T]]:
    @wraps(method)
    async def call(self: AsyncLogins, /, *args: P.args, **kwargs: P.kwargs) -> T:
        work = partial(method, self._logins, *args, **kwargs)
        return await asyncio.get_running_loop().run_in_executor(self._threads, work)

    return call


class AsyncLogins:
    """`Logins` for asyncio. It takes the same options, and each call that contacts Holdfast is a coroutine."""

    def __init__(
        self,
        url: str | None = None,
        *,
        client: Redis | RedisCluster | None = None,
        prefix: str,
        ttl: float | timedelta = DEFAULT_TTL,
        lifetime: float | timedelta | None = None,
        limit: int | Callable[[str | int], int | None] | None = None,
    ) -> None:
        self._logins = Logins(url, client=client, prefix=prefix, ttl=ttl, lifetime=lifetime, limit=limit)
        # With threads of its own, an outage does not hold up the other users of the event loop's executor.
        self._threads = ThreadPoolExecutor(THREADS_MAX, "holdfast-logins")

    start = _in_thread(Logins.start)
    check = _in_thread(Logins.check)
    end = _in_thread(Logins.end)
    end_all = _in_thread(Logins.end_all)
    end_others = _in_thread(Logins.end_others)
    devices = _in_thread(Logins.devices)
    end_device = _in_thread(Logins.end_device)
    close = _in_thread(Logins.close)

    def on_end(self, login: Chain, callback: Callback) -> Stop:
        """Like `Logins.on_end`, but the callback runs in this event loop, and may be a coroutine function."""
        core = self._logins._core
        return core.watcher.watch_in_loop(core.callers(*_chain(login)), callback)
