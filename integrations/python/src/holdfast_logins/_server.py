"""Login records on Holdfast, through redis-py."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any, NamedTuple

from redis import Redis, RedisCluster, exceptions
from redis.backoff import ExponentialBackoff
from redis.retry import Retry

from ._errors import ConfigurationError, ServerError
from ._records import Check, NewRecord, Row

# Longer than a proxy waits for a leader, so that a failover is a delay and no error.
TIMEOUT_S = 10
# How long checks and endings keep the form of 0.10.0 after a proxy has refused one, so that a page costs one command.
OLD_PROXY_S = 60


Words = tuple[str | int, ...]


class Command(NamedTuple):
    words: Words
    older: Words
    """Its form for proxies of 0.10.0, which refuse the newer words, and have then done nothing."""


class _UnknownCommandError(ConfigurationError):
    pass


def connect(url: str) -> Redis:
    """Opens no connection yet. Options in the URL override these."""
    # Every command of this package may be sent twice, so it is repeated if a restarting proxy closes the connection.
    retry = Retry(ExponentialBackoff(cap=1, base=0.05), 3, (exceptions.ConnectionError,))
    try:
        client: Redis = Redis.from_url(
            url, socket_timeout=TIMEOUT_S, retry=retry, retry_on_error=[exceptions.ConnectionError]
        )
    except ValueError:
        # The parser's message can quote the token.
        raise ConfigurationError(
            "Holdfast's URL must have the form redis://:TOKEN@HOST:PORT, or be memory:// in tests and development."
        ) from None
    return client


@contextmanager
def _explained() -> Iterator[None]:
    try:
        yield
    except (exceptions.RedisError, exceptions.RedisClusterException) as error:
        text = str(error)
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
        if "unknown command" in text.lower() or "command doesn't exist" in text:
            # The server's message quotes the command's arguments.
            raise _UnknownCommandError(
                "The server does not know SESSION.CREATE and SESSION.CHECK. "
                "Point the URL at Holdfast, and upgrade its nodes and proxies to 0.10.0 or later."
            ) from None
        if isinstance(error, exceptions.ConnectionError | exceptions.TimeoutError):
            raise ServerError(
                f"Holdfast cannot be reached. Check the URL, and that its proxy is running. ({text})"
            ) from error
        raise ServerError(f"Holdfast failed a command on a login record: {text}") from error


def _text(reply: bytes | str | None) -> str:
    return reply.decode(errors="replace") if isinstance(reply, bytes) else reply or ""


def _with_newer(words: Words, address: str = "", flag: str = "") -> Command:
    return Command((*words, *(("ADDRESS", address) if address else ()), *((flag,) if flag else ())), words)


def _end_command(key: str, reason: str) -> Command:
    return Command(("SESSION.END", key, "REASON", reason), ("DEL", key))


def _create_command(record: NewRecord) -> Command:
    command: Words = ("SESSION.CREATE", record.key, record.user, record.value, "PX", record.ttl_ms)
    if record.lifetime_ms:
        command += ("LIFETIME", record.lifetime_ms)
    if record.limit:
        command += ("LIMIT", record.limit.devices, "PREFIX", record.limit.prefix)
    if record.agent:
        command += ("AGENT", record.agent)
    return _with_newer(command, record.address, record.state.upper())


def _row(reply: list[Any]) -> Row:
    key, created_ms, accessed_ms, value, label = reply[:5]
    state, addresses = reply[5:] or (None, ())
    texts = _text(value), _text(label), _text(state)
    return Row(_text(key), int(created_ms), int(accessed_ms), *texts, tuple(map(_text, addresses)))


class ServerRecords:
    def __init__(self, client: Redis | RedisCluster) -> None:
        self._client: Any = client
        # Any node serves any key, but a cluster client refuses a command without a key, or with keys in two slots.
        self._routing = {"target_nodes": RedisCluster.RANDOM} if isinstance(client, RedisCluster) else {}
        self._is_old_proxy_until = 0.0

    def _send(self, *command: str | int) -> Any:
        with _explained():
            return self._client.execute_command(*command, **self._routing)

    def _send_all(self, commands: Sequence[Command], *, remembers: bool = True) -> list[Any]:
        """Without `remembers`, the newer form is always tried first, because a login would lose its state otherwise."""
        newer, older = [one.words for one in commands], [one.older for one in commands]
        if remembers and time.monotonic() < self._is_old_proxy_until:
            return self._send_together(older)
        try:
            return self._send_together(newer)
        except (ServerError, _UnknownCommandError) as error:
            if newer == older or (isinstance(error, ServerError) and "syntax error" not in str(error)):
                raise
        if remembers:
            self._is_old_proxy_until = time.monotonic() + OLD_PROXY_S
        return self._send_together(older)

    def _send_together(self, commands: Sequence[Words]) -> list[Any]:
        """Takes one round trip."""
        if len(commands) == 1:
            return [self._send(*commands[0])]
        with _explained(), self._client.pipeline(transaction=False) as pipeline:
            for command in commands:
                pipeline.execute_command(*command, **self._routing)
            # redis-py would add the command's arguments to the message of an error that it raises.
            replies: list[Any] = pipeline.execute(raise_on_error=False)
            for reply in replies:
                if isinstance(reply, Exception):
                    raise reply
            return replies

    def create(self, records: Sequence[NewRecord]) -> None:
        self._send_all([_create_command(record) for record in records], remembers=False)

    def check(self, checks: Sequence[Check]) -> bool:
        commands = [
            _with_newer(("SESSION.CHECK", key, user, "PX", ttl_ms), address)
            if ttl_ms
            else _with_newer(("SESSION.CHECK", key, user), address, "KEEPTTL" if keeps_expiry else "")
            for key, user, ttl_ms, keeps_expiry, address in checks
        ]
        return all(reply == 1 for reply in self._send_all(commands))

    def rename(self, key: str, new_key: str, user: str) -> bool:
        return bool(self._send("SESSION.RENAME", key, new_key, user))

    def delete(self, key: str, reason: str) -> bool:
        return bool(self._send_all([_end_command(key, reason)])[0])

    def delete_all(self, keys: Sequence[str], reason: str) -> None:
        self._send_all([_end_command(key, reason) for key in keys])

    def delete_user(self, user: str, prefix: str, reason: str, except_key: str | None = None) -> int:
        words = ("SESSION.DELUSER", user, "PREFIX", prefix, *(("EXCEPT", except_key) if except_key else ()))
        # A reason that is no valid text must not fail the ending.
        text = str(reason).encode(errors="replace").decode()
        return int(self._send_all([Command((*words, "REASON", text), words)])[0])

    def rows(self, user: str, prefix: str) -> list[Row]:
        words = ("SESSION.LIST", user, "PREFIX", prefix, "WITHVALUES")
        [rows] = self._send_all([Command((*words, "WITHSTATE", "WITHADDRESSES"), words)], remembers=False)
        return [_row(row) for row in rows]

    def has_marker(self, key: str) -> bool:
        with _explained():
            return bool(self._client.exists(key))

    def set_marker(self, key: str) -> None:
        with _explained():
            self._client.set(key, "1")
