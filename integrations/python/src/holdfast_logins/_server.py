"""Login records on Holdfast, through redis-py."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from redis import ConnectionPool, Redis, RedisCluster, exceptions
from redis.backoff import ExponentialBackoff
from redis.retry import Retry

from ._errors import ConfigurationError, NotLoggedInError, ServerError
from ._records import Caller, Check, NewRecord

# Longer than a proxy waits for a leader, so that a failover is a delay and no error.
TIMEOUT_S = 10
POOL_POLL_S = 0.02
# redis-py raises its ConnectionError for these too, although the network works.
NO_FREE_CONNECTION = re.compile("too many connections|no connection available|max number of clients", re.IGNORECASE)
# After these replies, a record may have its new key, whose secret an error would lose.
MAY_BE_RENAMED = re.compile("outcome unknown|repeat the command")

Words = tuple[str | int, ...]


def _connection_options() -> dict[str, Any]:
    return {
        "socket_timeout": TIMEOUT_S,
        "socket_connect_timeout": TIMEOUT_S,
        # Every command may be sent twice, so it is repeated if a restarting proxy closes the connection.
        "retry": Retry(ExponentialBackoff(cap=1, base=0.05), 3, (exceptions.ConnectionError,)),
        "retry_on_error": [exceptions.ConnectionError],
    }


def connect_like(client: Redis, **changes: Any) -> Redis:
    """Has the address and credentials of the application's client, but the package's own timeout and retries."""
    pool = client.connection_pool
    options = pool.connection_kwargs | _connection_options() | changes
    # redis-py restores these after a server's maintenance, and derives them again if they are missing.
    options = {name: value for name, value in options.items() if not name.startswith("orig_")}
    return Redis(connection_pool=ConnectionPool(connection_class=pool.connection_class, **options))


def connect(url: str) -> Redis:
    """Opens no connection yet. Options in the URL override the package's."""
    try:
        client: Redis = Redis.from_url(url, **_connection_options())
    except ValueError:
        # The parser's message can quote the token.
        raise ConfigurationError(
            "Holdfast's URL must have the form redis://:TOKEN@HOST:PORT, or be memory:// in tests and development."
        ) from None
    return client


@contextmanager
def explained() -> Iterator[None]:
    try:
        yield
    except (exceptions.RedisError, exceptions.RedisClusterException) as error:
        text = str(error)
        if text.startswith("NOLOGIN"):
            raise NotLoggedInError("This login has ended.") from None
        if isinstance(error, exceptions.AuthenticationError) or text.startswith(("WRONGPASS", "NOAUTH")):
            raise ConfigurationError(
                "Holdfast refused the token. Create one with `holdfast token create NAME --role app`, "
                "and put it into the URL: redis://:TOKEN@HOST:PORT."
            ) from None
        if isinstance(error, exceptions.NoPermissionError):
            raise ConfigurationError(
                "Holdfast's token may not use the login records. It needs the role `app`, "
                "and a scope that includes the URL's database and the configured prefix."
            ) from None
        if re.search("unknown command|command doesn't exist|syntax error", text, re.IGNORECASE):
            # The server's message quotes the command's arguments.
            raise ConfigurationError(
                "The server does not know this package's commands, such as SESSION.DEVICES. Point the URL at "
                "Holdfast, and upgrade its nodes and proxies to 0.12.0 or later before you upgrade this package."
            ) from None
        if NO_FREE_CONNECTION.search(text):
            raise ServerError(
                f"No connection to Holdfast is free. Raise the client's or the proxy's limit on connections. ({text})"
            ) from error
        # The subclasses of ConnectionError stand for a server's replies.
        if type(error) in (exceptions.ConnectionError, exceptions.TimeoutError):
            raise ServerError(
                f"Holdfast cannot be reached. Check the URL, and that its proxy is running. ({text})"
            ) from error
        raise ServerError(f"Holdfast failed a command on a login record: {text}") from error


def decoded(reply: Any) -> Any:
    if isinstance(reply, list):
        return list(map(decoded, reply))
    return reply.decode(errors="replace") if isinstance(reply, bytes) else reply


def _word(text: object) -> str:
    """A reason, a name or a device's ID that is no valid text must not fail its command."""
    return str(text).encode(errors="replace").decode()


def _caller_words(callers: Sequence[Caller]) -> Words:
    return tuple(word for caller in callers for word in ("CALLER", *caller))


def _address_words(address: str) -> Words:
    return ("ADDRESS", address) if address else ()


def _check_command(check: Check) -> Words:
    expiry: Words = ("PX", check.ttl_ms) if check.ttl_ms else ("KEEPTTL",) if check.keeps_expiry else ()
    return ("SESSION.CHECK", check.key, check.user, *_address_words(check.address), *expiry)


def _create_command(record: NewRecord) -> Words:
    command: Words = ("SESSION.CREATE", record.key, record.user, record.value, "PX", record.ttl_ms)
    if record.lifetime_ms:
        command += ("LIFETIME", record.lifetime_ms)
    if record.limit:
        command += ("LIMIT", record.limit.devices, "PREFIX", record.limit.prefix)
    if record.name:
        command += ("DEVICE", _word(record.name))
    elif record.agent:
        command += ("AGENT", record.agent)
    command += (*_address_words(record.address), *filter(None, [record.state.upper()]))
    return command + _caller_words(record.callers)


class ServerRecords:
    def __init__(self, client: Redis | RedisCluster) -> None:
        self.client: Any = client
        # Any node serves any key, but a cluster client refuses a command without a key, or with keys in two slots.
        self._routing = {"target_nodes": RedisCluster.RANDOM} if isinstance(client, RedisCluster) else {}

    def _send(self, *command: str | int) -> Any:
        return self._send_all([command])[0]

    def _send_all(self, commands: Sequence[Words]) -> list[Any]:
        """Waits for a free connection, because redis-py's pool fails at once while a pause keeps all of them busy."""
        deadline = time.monotonic() + TIMEOUT_S
        with explained():
            while True:
                try:
                    return self._execute(commands)
                except exceptions.ConnectionError as error:
                    if not NO_FREE_CONNECTION.search(str(error)) or time.monotonic() > deadline:
                        raise
                time.sleep(POOL_POLL_S)

    def _execute(self, commands: Sequence[Words]) -> list[Any]:
        """Takes one round trip."""
        if len(commands) == 1:
            return [self.client.execute_command(*commands[0], **self._routing)]
        with self.client.pipeline(transaction=False) as pipeline:
            for command in commands:
                pipeline.execute_command(*command, **self._routing)
            # redis-py would add the command's arguments to the message of an error that it raises.
            replies: list[Any] = pipeline.execute(raise_on_error=False)
            for reply in replies:
                if isinstance(reply, Exception):
                    raise reply
            return replies

    def create(self, records: Sequence[NewRecord]) -> None:
        self._send_all([_create_command(record) for record in records])

    def check(self, checks: Sequence[Check]) -> list[bool]:
        """Whether each record exists. This counts as its use."""
        return [reply == 1 for reply in self._send_all([_check_command(check) for check in checks])]

    def exist(self, keys: Sequence[str]) -> bool:
        return all(self._send_all([("EXISTS", key) for key in keys]))

    def rename(self, key: str, new_key: str, user: str) -> bool:
        return bool(self._send("SESSION.RENAME", key, new_key, user))

    def delete(self, key: str, reason: str) -> bool:
        return bool(self._send("SESSION.END", key, "REASON", _word(reason)))

    def abandon(self, chain: Sequence[Caller]) -> None:
        self._send("SESSION.ABANDON", *(word for record in chain for word in record))

    def delete_user(self, user: str, prefix: str, reason: str, except_key: str | None = None) -> int:
        words = ("SESSION.DELUSER", user, "PREFIX", prefix, *(("EXCEPT", except_key) if except_key else ()))
        return int(self._send(*words, "REASON", _word(reason)))

    def devices(self, user: str, prefix: str, callers: Sequence[Caller]) -> list[list[Any]]:
        return list(decoded(self._send("SESSION.DEVICES", user, "PREFIX", prefix, *_caller_words(callers))))

    def end_device(self, user: str, device_id: str, prefix: str, callers: Sequence[Caller], reason: str) -> int:
        words = ("SESSION.ENDDEVICE", user, _word(device_id), "PREFIX", prefix, *_caller_words(callers))
        return int(self._send(*words, "REASON", _word(reason)))

    def end_others(self, user: str, prefix: str, callers: Sequence[Caller], new_key: str, reason: str) -> int:
        words = ("SESSION.ENDOTHERS", user, "PREFIX", prefix, *_caller_words(callers))
        command = (*words, "RENAME", callers[-1].key, new_key, "REASON", _word(reason))
        try:
            return int(self._send(*command))
        except ServerError as error:
            if not MAY_BE_RENAMED.search(str(error)):
                raise
        return int(self._send(*command))

    def has_marker(self, key: str) -> bool:
        return self.exist([key])

    def set_marker(self, key: str) -> None:
        self._send("SET", key, time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))
