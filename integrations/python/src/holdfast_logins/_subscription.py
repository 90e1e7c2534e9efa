"""One connection on which Holdfast reports the changes of login records."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any

from redis import Redis
from redis.backoff import NoBackoff
from redis.connection import _RESP3Parser  # type: ignore[attr-defined]
from redis.retry import Retry

from ._server import Words, connect_like, decoded, explained

# After this silence, the connection is replaced.
SILENCE_S = 2
BATCH = 1000


class Subscription:
    """
    Keys are read on the tracking connection, because a proxy that may miss changes invalidates what that connection
    reads. It never reconnects, because it would lose its tracking.
    """

    def __init__(self, client: Any) -> None:
        with explained():
            node = client if isinstance(client, Redis) else client.get_redis_connection(client.get_random_node())
        options = {
            "protocol": 3,
            # Some releases of hiredis cannot read pushes, and a cluster client's hook would select it.
            "parser_class": _RESP3Parser,
            "redis_connect_func": None,
            "socket_timeout": SILENCE_S,
            "socket_connect_timeout": SILENCE_S,
            "retry": Retry(NoBackoff(), 0),
            "health_check_interval": 0,
        }
        self._connection: Any = connect_like(node, **options).connection_pool.make_connection()
        self._changed: set[str] | None = None

    def open(self, prefixes: Sequence[str]) -> None:
        # Without a handler, redis-py drops invalidations.
        self._connection._parser.set_invalidation_push_handler(lambda push: push)
        self._send([("CLIENT", "TRACKING", "ON", "BCAST", *(word for one in prefixes for word in ("PREFIX", one)))])

    def changes(self) -> set[str] | None:
        """The keys that have changed since the last call. None, as at the first call, means any key."""
        self._send([("PING",)])
        changed, self._changed = self._changed, set()
        return changed

    def missing(self, keys: Collection[str]) -> list[str]:
        commands: list[Words] = [("EXISTS", key) for key in keys]
        found = [reply for at in range(0, len(commands), BATCH) for reply in self._send(commands[at : at + BATCH])]
        return [key for key, count in zip(keys, found, strict=True) if count == 0]

    def close(self) -> None:
        self._connection.disconnect()

    def _send(self, commands: Sequence[Words]) -> list[Any]:
        replies: list[Any] = []
        with explained():
            self._connection.send_packed_command(self._connection.pack_commands(commands))
            while len(replies) < len(commands):
                match decoded(self._connection.read_response(push_request=True)):
                    case ["invalidate", None]:
                        self._changed = None
                    case ["invalidate", keys]:
                        if self._changed is not None:
                            self._changed.update(keys)
                    case int() | str() as reply:
                        replies.append(reply)
        return replies
