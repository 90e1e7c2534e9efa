"""The rules for login records, which the API in `_api` and the packages for all frameworks share."""

from __future__ import annotations

import hashlib
import logging
import math
import re
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import timedelta
from itertools import islice

from redis import Redis, RedisCluster

from ._devices import Device, device_of, record_value
from ._errors import ConfigurationError, LoginsError, NotLoggedInError, ReauthenticationRequiredError
from ._login import Claim, Login, User, new_secret, user_id
from ._memory import MemoryRecords
from ._records import Caller, Check, Limit, NewRecord
from ._server import ServerRecords, connect, connect_like
from ._watcher import Watcher

logger = logging.getLogger("holdfast_logins")

MEMORY_URL = "memory://"
RECENT_S = 600
# A check may skip a write that would move the expiry by up to 1%.
TTL_MARGIN = 1.02
HEADER_MAX = 256
TRANSITION_BATCH = 500
CONTROL_CHARACTERS = re.compile(r"[\x00-\x1f\x7f-\x9f]")


def seconds(duration: float | timedelta) -> float:
    return duration.total_seconds() if isinstance(duration, timedelta) else duration


def checked_seconds(name: str, duration: object) -> float:
    if not (isinstance(duration, int | float | timedelta) and 1 <= seconds(duration) < math.inf):
        raise ConfigurationError(f"Holdfast's {name} must be a timedelta or a number of seconds from 1.")
    return seconds(duration)


def ttl_ms_for(idle_s: float) -> int:
    return math.ceil(max(idle_s, 1) * 1000 * TTL_MARGIN)


def has_ttl_for(login: Login, idle_s: float) -> bool:
    """Whether a check makes the records last for this long, and not much longer."""
    return all(
        ttl_ms_for(idle_s) <= claim.ttl_ms <= ttl_ms_for(idle_s * TTL_MARGIN) for claim in login.claims if claim.secret
    )


def _clean(header: str | None) -> str:
    # WSGI and ASGI servers decode a header's bytes as Latin-1.
    text = (header or "")[: 4 * HEADER_MAX].encode("latin-1", "ignore").decode("utf-8", "ignore")
    return CONTROL_CHARACTERS.sub("", text)[:HEADER_MAX]


def _checked_limit(limit: object) -> int | None:
    if limit is not None and (isinstance(limit, bool) or not isinstance(limit, int) or limit < 1):
        raise ConfigurationError(
            "Holdfast's LIMIT must be a positive number of devices, None, or a function that returns one of these."
        )
    return limit


class Core:
    """One application's login records. The parameters are its settings, so they are checked whatever their types."""

    def __init__(
        self,
        url: object,
        client: object,
        prefix: object,
        limit: object,
        lifetime: object,
        user: object = None,
        addresses: object = None,
        *,
        admits_unknown: bool = True,
    ) -> None:
        if not isinstance(prefix, str) or not prefix:
            raise ConfigurationError('Holdfast needs a PREFIX that no other application uses, such as "shop:".')
        if user is not None and not callable(user):
            raise ConfigurationError("Holdfast's USER must be a function that returns a user's lasting ID, or None.")
        if not isinstance(addresses, bool | None):
            raise ConfigurationError("Holdfast's ADDRESSES must be True or False.")
        self._has_addresses = addresses is not False
        self._prefix = prefix
        self._limit = limit if callable(limit) else _checked_limit(limit)
        self._user = user
        self.has_user_function = user is not None
        self._lifetime_ms = None if lifetime is None else math.ceil(checked_seconds("LIFETIME", lifetime) * 1000)
        self.is_stand_in = url == MEMORY_URL
        self.records: ServerRecords | MemoryRecords
        if self.is_stand_in:
            self.records = MemoryRecords(admits_unknown)
        elif isinstance(client, Redis):
            self.records = ServerRecords(connect_like(client))
        elif isinstance(client, RedisCluster):
            self.records = ServerRecords(client)
        elif client is not None:
            raise ConfigurationError("Holdfast's CLIENT must be a redis.Redis or a redis.RedisCluster.")
        elif isinstance(url, str):
            self.records = ServerRecords(connect(url))
        else:
            raise ConfigurationError('Holdfast needs a URL, such as "redis://:TOKEN@127.0.0.1:6379".')
        self.watcher = Watcher(self.records, [f"{prefix}login:", f"{prefix}@"])

    def guard_stand_in(self, *, is_testing: bool, is_debug: bool) -> None:
        if not self.is_stand_in or is_testing:
            return
        problem = f"Holdfast's URL is {MEMORY_URL}, so a logout holds only in this process, until it restarts."
        if not is_debug:
            raise ConfigurationError(f"{problem} That is allowed only in tests and with DEBUG. Set the proxy's URL.")
        logger.warning("%s Use it only in tests and development.", problem)

    def clear_stand_in(self) -> None:
        if isinstance(self.records, MemoryRecords):
            self.records.clear()

    def user_of(self, account: object, framework_id: object, place: str = "") -> User:
        """Whose records those of `account`, the framework's user, are. A function's IDs are unique without a place."""
        return User(user_id(self._user(account))) if self._user else User(user_id(framework_id), place)

    def _prefix_at(self, place: str) -> str:
        return f"{self._prefix}@{place}:" if place else self._prefix

    def _prefix_of(self, user: User) -> str:
        return f"{self._prefix_at(user.place)}login:"

    def limit_of(self, account: object, user: User) -> Limit | None:
        devices = _checked_limit(self._limit(account)) if callable(self._limit) else self._limit
        return Limit(devices, f"{self._prefix_of(user)}d") if devices else None

    def _key(self, user: User, letter: str, source: str) -> str:
        return f"{self._prefix_of(user)}{letter}{hashlib.sha256(source.encode()).hexdigest()[:31]}"

    def _transition_key(self, user: User) -> str:
        return self._key(user, "t", user.id)

    def _keys(self, login: Login) -> list[str]:
        return [
            self._key(one.user, "k" if one.is_token else "i" if index else "d", one.secret)
            if one.secret
            else self._transition_key(one.user)
            for index, one in enumerate(login.claims)
        ]

    def callers(self, *logins: Login) -> list[Caller]:
        return [Caller(key, one.claims[at].user.id) for one in logins for at, key in enumerate(self._keys(one))]

    def _address(self, reported: str | None) -> str:
        return _clean(reported) if self._has_addresses else ""

    def check(self, login: Login, *, keeps_expiry: bool = True, address: str | None = None) -> bool:
        """Whether all records of the login exist."""
        checks = [
            # With a TTL, the check of a new record does not count as the browser's return.
            Check(key, claim.user.id, claim.ttl_ms if claim.is_new else None, keeps_expiry)
            for key, claim in zip(self._keys(login), login.claims, strict=True)
        ]
        # The earlier users must not learn where the browser goes under another user.
        if login.claims[-1].secret:
            checks[-1] = checks[-1]._replace(address=self._address(address))
        return all(self.records.check(checks))

    def _abandon(self, *logins: Login) -> None:
        """A refusal also deletes the "remember me" cookie, so no browser can present the administrator's record."""
        for login in logins:
            if login.is_impersonation:
                # A transition record stays, because it stands for other logins too.
                self.records.abandon(self.callers(login)[0 if login.claims[0].secret else 1 :])

    def exists(self, login: Login) -> bool:
        """Like `check`, for code that reads somebody else's session. It counts as no use, and changes nothing."""
        return self.records.exist(self._keys(login))

    def admit(
        self,
        login: Login,
        *,
        keeps_expiry: bool = False,
        address: str | None = None,
        forget: Callable[[], None] | None = None,
    ) -> bool:
        """
        `keeps_expiry` is for a request that does not renew its session. `forget` runs before a refusal is logged,
        because an application's log filter may ask for the user.
        """
        if self.check(login, keeps_expiry=keeps_expiry, address=address):
            return True
        self._abandon(login)
        if forget:
            forget()
        if login.secrets:
            logger.info("Refused a login of user %r: its record was ended or has expired.", login.user.id)
        else:
            logger.warning(
                "Refused a login of user %r: it has no secret, and the user has no transition record. "
                "It is older than this package, or the application logged the user in without calling start().",
                login.user.id,
            )
        return False

    def restart_expiry(self, login: Login, idle_s: float) -> Login:
        """Makes the records last for this long from now, even if that is shorter than before."""
        return self._set_ttls(login, [ttl_ms_for(idle_s)] * len(login.claims))

    def extend(self, login: Login, idle_s: float) -> Login:
        """Makes the records last for this long without a request. Sends nothing if they already do."""
        ttl_ms = ttl_ms_for(idle_s)
        return self._set_ttls(login, [ttl_ms if claim.ttl_ms < ttl_ms else None for claim in login.claims])

    def _set_ttls(self, login: Login, ttls_ms: list[int | None]) -> Login:
        claims, checks = [], []
        for key, claim, ttl_ms in zip(self._keys(login), login.claims, ttls_ms, strict=True):
            if ttl_ms and claim.secret:
                checks.append(Check(key, claim.user.id, ttl_ms))
                claim = replace(claim, ttl_ms=ttl_ms)
            claims.append(claim)
        if checks:
            self.records.check(checks)
        return Login(tuple(claims))

    def start(
        self,
        admitted: Login | None,
        user: User,
        idle_s: float,
        agent: str | None,
        address: str | None,
        *,
        account: object = None,
        is_authenticated: bool = False,
        is_machine: bool = False,
    ) -> Login:
        """
        Logs the user in, in a request that has been `admitted` with that login, or is anonymous. The function for the
        limit gets `account`. `is_authenticated` says that the request has presented this user's credentials.
        """
        if admitted and is_authenticated and (admitted.claims[0].user != user or admitted.claims[0].is_ended):
            self.end(admitted, "replaced")
            admitted = None
        if admitted and (repeated := admitted.up_to(user)):
            for key in self._keys(admitted)[len(repeated.claims) :]:
                self.records.delete(key, "impersonation-end")
            if is_authenticated:
                repeated = repeated.confirmed()
            elif repeated != admitted:
                repeated = repeated.unconfirmed()
            return self.extend(repeated, idle_s)
        # Without the new user's credentials, a change of the user is an impersonation.
        earlier = self.extend(admitted, idle_s).claims if admitted else ()
        claim = Claim(user, new_secret(), ttl_ms_for(idle_s), 0 if earlier else time.time(), is_new=True)
        login = Login((*earlier, claim))
        record = self.new_record(login, agent, address)
        if not earlier and is_machine:
            record = record._replace(state="machine")
        elif not earlier:
            record = record._replace(state="pending", limit=self.limit_of(account, user))
        self.records.create([record])
        return login

    def new_record(self, login: Login, agent: str | None, address: str | None) -> NewRecord:
        agent, address = _clean(agent), self._address(address)
        key, value, ttl_ms = self._keys(login)[-1], record_value(agent, address), login.claims[-1].ttl_ms
        return NewRecord(key, login.user.id, value, ttl_ms, self._lifetime_ms, agent=agent, address=address)

    def end(self, login: Login, reason: str = "logout") -> Login | None:
        """
        Logs out, and returns what the request still counts as admitted with. That is the dead login if somebody else
        had already ended it, so that logging out and in again does not carry a running request past a deletion.
        """
        keys = self._keys(login)
        # The target of an impersonation keeps her transition record, because none of her devices ends.
        transition = self._transition_key(login.claims[0].user)
        existed = {key: self.records.delete(key, reason) for key in dict.fromkeys([transition, *keys])}
        if all(existed[key] for key in keys):
            return None
        return Login(tuple(replace(claim, is_ended=True) for claim in login.claims))

    def drop(self, login: Login, reason: str) -> None:
        """Deletes the records of a session that the framework has ended, except for a shared transition record."""
        for key, claim in zip(self._keys(login), login.claims, strict=True):
            if claim.secret:
                self.records.delete(key, reason)

    def devices(self, user: User, *callers: Login) -> list[Device]:
        return list(map(device_of, self.records.devices(user.id, self._prefix_of(user), self.callers(*callers))))

    def is_current(self, login: Login, device_id: str) -> bool:
        return self._prefix_of(login.user) + device_id == self._keys(login)[-1]

    def require_recent(self, login: Login) -> None:
        if time.time() - login.claims[-1].authenticated_at > RECENT_S:
            raise ReauthenticationRequiredError("Confirm the user's password before ending devices.")

    def end_device(self, user: User, device_id: str, *callers: Login, reason: str = "other-device") -> bool:
        """Ends every record that the device stands for in the list."""
        with self._calling(*callers) as required:
            count = self.records.end_device(user.id, device_id, self._prefix_of(user), required, reason)
        self._abandon(*(one for one in callers if self.is_current(one, device_id)))
        return count > 0

    def end_others(self, login: Login, reason: str) -> tuple[Login, int]:
        """Also ends every copy of this device's secret. Returns the login with a new one, and the number of others."""
        renewed, prefix = login.renewed(), self._prefix_of(login.user)
        with self._calling(login) as required:
            return renewed, self.records.end_others(login.user.id, prefix, required, self._keys(renewed)[-1], reason)

    @contextmanager
    def _calling(self, *callers: Login) -> Iterator[list[Caller]]:
        try:
            yield self.callers(*callers)
        except NotLoggedInError:
            self._abandon(*callers)
            raise

    def renew(self, login: Login) -> Login:
        """Moves the record to a new secret, which ends every copy of this device's cookies."""
        renewed = login.renewed()
        if not self.records.rename(self._keys(login)[-1], self._keys(renewed)[-1], login.user.id):
            raise NotLoggedInError("This login has ended.")
        return renewed

    def end_all(self, user: User, reason: str, sparing: Login | None = None) -> int:
        spared = sparing and sparing.up_to(user)
        spared_key = self._keys(spared)[-1] if spared else None
        return self.records.delete_user(user.id, self._prefix_of(user), reason, spared_key)

    def create_transition(
        self, users: Iterable[User], lifetime_s: float, tenant: str | None = None, *, has_all_places: bool = False
    ) -> int:
        """
        Creates each user's transition record, and returns their number. It writes nothing before it has read all
        `users`. `tenant` is for sites with a function for IDs. `has_all_places` refuses later runs for any place.
        """
        if not 1 <= lifetime_s < math.inf:
            raise LoginsError("The transition must last for a positive number of days.")
        if tenant == "":
            raise LoginsError("The tenant's name is empty. Name the tenant whose users these are.")
        if tenant and not self.has_user_function:
            raise LoginsError(
                "A tenant's transition needs Holdfast's USER, a function that tells tenants' users apart."
            )
        ids_by_place: dict[str, dict[str, None]] = {}
        for user in users:
            ids_by_place.setdefault(user.place, {})[user.id] = None
        if not ids_by_place:
            raise LoginsError("There are no users, so the transition has not run.")
        name = f"transition:{tenant}" if tenant else "transition"
        # The marker of the default place is set last, because it refuses every later run.
        markers = [self._prefix_at(place) + name for place in sorted(ids_by_place, reverse=True)]
        plain_marker = f"{self._prefix}transition"
        if any(map(self.records.has_marker, {plain_marker, *markers})):
            raise LoginsError(
                "The transition has already run, or the package is already in use. Running it now would revive "
                "ended logins, so let the remaining users log in again."
            )
        ttl_ms = math.ceil(lifetime_s * 1000)
        records = (
            NewRecord(self._transition_key(User(one, place)), one, record_value(), ttl_ms, ttl_ms)
            for place, ids in ids_by_place.items()
            for one in ids
        )
        while batch := list(islice(records, TRANSITION_BATCH)):
            self.records.create(batch)
        for marker in [*markers, plain_marker] if has_all_places else markers:
            self.records.set_marker(marker)
        return sum(map(len, ids_by_place.values()))
