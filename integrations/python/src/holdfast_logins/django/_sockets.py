"""Tells a connection that outlasts its request, such as a WebSocket, when its login ends."""

from __future__ import annotations

from asgiref.sync import sync_to_async
from django.contrib.sessions.backends.base import SessionBase

from .._errors import ConfigurationError
from .._watcher import Callback, Stop
from ._session import WRONG_ENGINE, CheckedSession
from ._settings import get_logins


async def aon_end(session: SessionBase, callback: Callback) -> Stop:
    """
    Calls back once, in this event loop, when the session's login ends. An impersonation also ends with its
    administrator's login. Returns a function that stops the watch.
    """
    if not isinstance(session, CheckedSession):
        raise ConfigurationError(WRONG_ENGINE)
    login, logins = await sync_to_async(session.current_login)(), get_logins()
    return logins.watcher.watch_in_loop(logins.callers(login), callback)
