"""What the running request has done so far. Django's hooks on users and sessions get no request to keep that in."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any
from weakref import WeakValueDictionary

from django.core.signals import request_finished, request_started
from django.dispatch import receiver

from .._errors import LoginsError
from .._login import User
from .._logins import logger

if TYPE_CHECKING:
    from django.http import HttpRequest

    from ._session import CheckedSession


@dataclass
class Context:
    is_request: bool = False
    """False in a job, a test or a WebSocket."""
    request: HttpRequest | None = None
    """It is known once a middleware has created its session."""
    verified_user: Any = None
    """The object whose `check_password` has last succeeded."""
    authenticated_id: str | None = None
    """The primary key of a verified user whom Channels has logged in. The record follows when the session is saved."""
    auth_hashes: dict[User, str] = field(default_factory=dict)
    """For each user whose password the request has changed, the session hash of the last change."""
    _sessions: WeakValueDictionary[int, CheckedSession] = field(default_factory=WeakValueDictionary)
    _last_steps: list[Callable[[], None]] = field(default_factory=list)

    def add_session(self, session: CheckedSession) -> None:
        self._sessions[id(session)] = session

    def sessions(self) -> list[CheckedSession]:
        """The sessions that are still in use, oldest first."""
        return [session for reference in self._sessions.valuerefs() if (session := reference()) is not None]

    def address_of(self, session: CheckedSession) -> str | None:
        """None for any session but the request's own."""
        request = self.request
        return request.META.get("REMOTE_ADDR") if request and getattr(request, "session", None) is session else None

    def at_end(self, step: Callable[[], None]) -> None:
        """Runs the step after the response, and at once outside a request."""
        if self.is_request:
            self._last_steps.append(step)
        else:
            step()

    def finish(self) -> None:
        self.is_request = False
        for step in self._last_steps:
            try:
                step()
            except LoginsError:
                logger.exception("A login that Django has ended stays in the list of devices until it expires.")
        self.request = None


_context: ContextVar[Context | None] = ContextVar("holdfast_logins", default=None)
# Under ASGI, Django before 6.1 sends `request_started` in a task of its own, whose context variables are lost. The
# request's synchronous code all runs in one thread, so the session middleware takes the context over from there.
_asgi_thread = threading.local()


def current_context() -> Context:
    context = _context.get()
    if context is None or not context.is_request:
        started: Context | None = getattr(_asgi_thread, "context", None)
        context = started if started and started.is_request else context or Context()
        _context.set(context)
    return context


@receiver(request_started)
def _start(scope: object = None, **_: object) -> None:
    _context.set(context := Context(is_request=True))
    if scope is not None:
        _asgi_thread.context = context


@receiver(request_finished)
def _finish(**_: object) -> None:
    context = current_context()
    _context.set(None)
    context.finish()
