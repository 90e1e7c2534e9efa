"""One connection on which Holdfast reports the changes of login records."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from redis import Redis
from redis.backoff import NoBackoff
from redis.connection import _RESP3Parser  # type: ignore[attr-defined]
from redis.retry import Retry

from ._server import Words, connect_like, decoded, explained

BATCH = 100


class Subscription:
    """
    Keys are read on the tracking connection, because a proxy that may miss changes invalidates what that connection
    reads. It never reconnects, because it would lose its tracking.
    """

    def __init__(self, client: Any, silence_s: float) -> None:
        with explained():
            node = client if isinstance(client, Redis) else client.get_redis_connection(client.get_random_node())
        options = {
            "protocol": 3,
            # Some releases of hiredis cannot read pushes, and a cluster client's hook would select it.
            "parser_class": _RESP3Parser,
            "redis_connect_func": None,
            "socket_timeout": silence_s,
            "socket_connect_timeout": silence_s,
            "retry": Retry(NoBackoff(), 0),
            "health_check_interval": 0,
        }
        self._connection: Any = connect_like(node, **options).connection_pool.make_connection()
        self._changed: set[str] | None = None

    def open(self, prefixes: Sequence[str]) -> None:
        self._connection._parser.set_invalidation_push_handler(self._note)
        self._send([("CLIENT", "TRACKING", "ON", "BCAST", *(word for one in prefixes for word in ("PREFIX", one)))])

    def changes(self) -> set[str] | None:
        """The keys that have changed since the last call. None, as at the first call, means any key."""
        self._send([("PING",)])
        changed, self._changed = self._changed, set()
        return changed

    def missing(self, keys: Sequence[str]) -> Iterator[str]:
        batches = [keys[at : at + BATCH] for at in range(0, len(keys), BATCH)]
        for batch, count in zip(batches, self._send([("EXISTS", *batch) for batch in batches]), strict=True):
            if count < len(batch):
                found = self._send([("EXISTS", key) for key in batch])
                yield from (key for key, exists in zip(batch, found, strict=True) if not exists)

    def close(self) -> None:
        self._connection.disconnect()

    def _send(self, commands: Sequence[Words]) -> list[Any]:
        replies: list[Any] = []
        with explained():
            self._connection.send_packed_command(self._connection.pack_commands(commands))
            while len(replies) < len(commands):
                # A push is read as None.
                if (reply := self._connection.read_response(push_request=True)) is not None:
                    replies.append(reply)
        return replies

    def _note(self, invalidation: list[Any]) -> None:
        _, keys = decoded(invalidation)
        if keys is None:
            self._changed = None
        elif self._changed is not None:
            self._changed.update(keys)
