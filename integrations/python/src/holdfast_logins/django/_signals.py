"""Follows Django's and Channels' `login()` and `logout()`."""

from __future__ import annotations

from typing import Any

from django.contrib import auth
from django.dispatch import receiver
from django.http import HttpRequest

from ._context import current_context
from ._session import checked_session, is_unchecked_test


@receiver(auth.user_logged_in)
def _on_login(request: HttpRequest | None, user: Any = None, **_: object) -> None:
    context = current_context()
    key = None if user is None else user._meta.pk.value_to_string(user)
    is_verified = user is not None and user is context.verified_user
    if request is None:
        # Channels' login gets its record when the session is saved.
        context.authenticated_id = key if is_verified else None
    # Libraries for API tokens send this signal without a login in the session.
    elif hasattr(request, "session") and request.session.get(auth.SESSION_KEY) is not None:
        # Their user need not be the session's.
        is_own = key == request.session[auth.SESSION_KEY]
        if not is_unchecked_test(request):
            session = checked_session(request)
            session.start_login(request, user if is_own else None, is_authenticated=is_verified and is_own)
    if not context.is_request:
        context.verified_user = None


@receiver(auth.user_logged_out)
def _on_logout(**_: object) -> None:
    # Libraries for API tokens send this signal too, but flush no session afterwards.
    current_context().is_logging_out = True
