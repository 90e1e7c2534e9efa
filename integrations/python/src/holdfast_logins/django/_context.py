"""What the running request has done so far. Django's hooks on users and sessions get no request to keep that in."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from functools import cache, wraps
from typing import Any
from weakref import WeakValueDictionary

from asgiref.sync import sync_to_async
from django.contrib.sessions.backends.base import SessionBase
from django.core.handlers.base import BaseHandler
from django.http import HttpRequest

from .._errors import LoginsError
from .._login import User
from .._logins import logger


@dataclass
class Context:
    request: HttpRequest | None = None
    """None in a job, a test or a WebSocket."""
    verified_user: Any = None
    """The object whose `check_password` has last succeeded."""
    authenticated_id: str | None = None
    """The primary key of a verified user whom Channels has logged in. The record follows when the session is saved."""
    is_logging_out: bool = False
    """Whether `user_logged_out` has announced the next flush of a session."""
    has_used_login: bool = False
    auth_hashes: dict[User, str] = field(default_factory=dict)
    """For each user whose password the request has changed, the session hash of the last change."""
    last_steps: list[Callable[[], None]] = field(default_factory=list)
    logouts: list[Callable[[], None]] = field(default_factory=list)
    """These follow the last steps. Their error fails the request, so that no logout only seems to have worked."""
    _sessions: WeakValueDictionary[int, SessionBase] = field(default_factory=WeakValueDictionary)

    @property
    def is_request(self) -> bool:
        return self.request is not None

    def add_session(self, session: SessionBase) -> None:
        self._sessions[id(session)] = session

    def sessions(self) -> list[SessionBase]:
        """The sessions that are still in use, oldest first."""
        return [session for reference in self._sessions.valuerefs() if (session := reference()) is not None]

    def _presents(self, session: SessionBase) -> bool:
        """Whether the session is the request's own, or the request has its key in a cookie or as a token."""
        if self.request is None:
            return False
        if getattr(self.request, "session", None) is session:
            return True
        tokens = [str(value).rpartition(" ")[2] for name, value in self.request.META.items() if name[:5] == "HTTP_"]
        return session.session_key in (*self.request.COOKIES.values(), *tokens)

    def uses(self, session: SessionBase) -> bool:
        """Whether the request acts with the session's login, and does not only read somebody's session."""
        # A token can hide its session's key, as allauth's JWTs do. That session is the first to be loaded.
        has_token = self.request is not None and "HTTP_AUTHORIZATION" in self.request.META
        return self._presents(session) or (has_token and not self.has_used_login)

    def address_of(self, session: SessionBase) -> str | None:
        return self.request.META.get("REMOTE_ADDR") if self.request and self._presents(session) else None

    def at_end(self, step: Callable[[], None]) -> None:
        """Runs the step when the view and all middleware have finished, and at once outside a request."""
        if self.is_request:
            self.last_steps.append(step)
        else:
            step()

    def finish(self) -> None:
        for step in self.last_steps:
            try:
                step()
            except LoginsError:
                logger.exception("A login that Django has ended stays in the list of devices until it expires.")
        for logout in self.logouts:
            logout()


_context: ContextVar[Context | None] = ContextVar("holdfast_logins", default=None)


def current_context() -> Context:
    context = _context.get()
    if context is None:
        _context.set(context := Context())
    return context


@contextmanager
def _serving(request: HttpRequest) -> Iterator[Context]:
    token = _context.set(context := Context(request))
    try:
        yield context
    finally:
        context.request = None  # A task that the request has started keeps this context.
        _context.reset(token)


@cache
def follow_requests() -> None:
    """Wraps the handlers, because Django gives the request neither to a session nor to `request_started`."""
    get_response, get_response_async = BaseHandler.get_response, BaseHandler.get_response_async

    @wraps(get_response)
    def respond(self: BaseHandler, request: HttpRequest) -> Any:
        with _serving(request) as context:
            try:
                return get_response(self, request)
            finally:
                context.finish()

    @wraps(get_response_async)
    async def arespond(self: BaseHandler, request: HttpRequest) -> Any:
        with _serving(request) as context:
            try:
                return await get_response_async(self, request)
            finally:
                if context.last_steps or context.logouts:
                    await sync_to_async(context.finish)()

    BaseHandler.get_response = respond  # type: ignore[method-assign]
    BaseHandler.get_response_async = arespond  # type: ignore[method-assign]
