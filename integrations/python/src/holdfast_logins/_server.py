"""Login records on Holdfast, through redis-py."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from redis import Redis, RedisCluster, exceptions
from redis.backoff import ExponentialBackoff
from redis.retry import Retry

from ._errors import ConfigurationError, ServerError
from ._records import Check, NewRecord, Row

Command = tuple[str | int, ...]

# Longer than a proxy waits for a leader, so that a failover is a delay and no error.
TIMEOUT_S = 10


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
            raise ConfigurationError(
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


def _create_command(record: NewRecord) -> Command:
    command: Command = ("SESSION.CREATE", record.key, record.user, record.value, "PX", record.ttl_ms)
    if record.lifetime_ms:
        command += ("LIFETIME", record.lifetime_ms)
    if record.limit:
        command += ("LIMIT", record.limit.devices, "PREFIX", record.limit.prefix)
    if record.agent:
        command += ("AGENT", record.agent)
    return command


class ServerRecords:
    def __init__(self, client: Redis | RedisCluster) -> None:
        self._client: Any = client
        # Any node serves any key, but a cluster client refuses a command without a key, or with keys in two slots.
        self._routing = {"target_nodes": RedisCluster.RANDOM} if isinstance(client, RedisCluster) else {}

    def _send(self, *command: str | int) -> Any:
        with _explained():
            return self._client.execute_command(*command, **self._routing)

    def _send_all(self, commands: Sequence[Command]) -> list[Any]:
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
        self._send_all([_create_command(record) for record in records])

    def check(self, checks: Sequence[Check]) -> bool:
        commands = [("SESSION.CHECK", key, user, *(("PX", ttl_ms) if ttl_ms else ())) for key, user, ttl_ms in checks]
        return all(reply == 1 for reply in self._send_all(commands))

    def rename(self, key: str, new_key: str, user: str) -> bool:
        return bool(self._send("SESSION.RENAME", key, new_key, user))

    def delete(self, key: str) -> bool:
        with _explained():
            return bool(self._client.delete(key))

    def delete_user(self, user: str, prefix: str, except_key: str | None = None) -> int:
        return int(
            self._send("SESSION.DELUSER", user, "PREFIX", prefix, *(("EXCEPT", except_key) if except_key else ()))
        )

    def rows(self, user: str, prefix: str) -> list[Row]:
        rows = self._send("SESSION.LIST", user, "PREFIX", prefix, "WITHVALUES")
        return [Row(_text(row[0]), int(row[1]), int(row[2]), _text(row[3]), _text(row[4])) for row in rows]

    def has_marker(self, key: str) -> bool:
        with _explained():
            return bool(self._client.exists(key))

    def set_marker(self, key: str) -> None:
        with _explained():
            self._client.set(key, "1")
