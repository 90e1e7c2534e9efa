"""Follows the signals of Flask-Security, which tell of verified credentials and of new passwords."""

from __future__ import annotations

import sys
from contextlib import suppress
from typing import Any

from flask import Flask, has_request_context, request, session

from .._errors import NotLoggedInError, ServerError
from .._logins import Logins, logger
from .requests import end_other_logins, request_state, start_login
from .users import get_logins, require_user


def connect(app: Flask) -> None:
    """Does nothing unless the application has imported Flask-Security, and nothing more the second time."""
    if signals := sys.modules.get("flask_security.signals"):
        signals.user_authenticated.connect(_on_authenticated, app)
        signals.password_changed.connect(_on_new_password, app)
        signals.password_reset.connect(_on_new_password, app)


def report_missing_user_function(app: Flask, logins: Logins) -> None:
    if "security" in app.extensions and "flask_security" in sys.modules and not logins.has_user_function:
        logger.warning(
            "Flask-Security gives a user a new ID with each password, so Holdfast cannot follow an account. "
            "Set HOLDFAST_USER to a function that returns a lasting ID, such as `lambda user: user.id`."
        )


def _on_authenticated(app: Flask, user: Any, **_: object) -> None:
    # Flask-Security's own views verify credentials first. A `login_user` elsewhere may be an impersonation.
    if request.blueprint == app.config.get("SECURITY_BLUEPRINT_NAME", "security"):
        start_login(user, is_authenticated=True)


def _on_new_password(app: Flask, user: Any, **_: object) -> None:
    """Flask-Security has ended the other logins itself, so this only clears the list, and a failure is logged."""
    if not get_logins().has_user_function:
        return
    lasting_id = require_user(user)
    login = request_state().login if has_request_context() else None
    try:
        if login and login.user == lasting_id and session.get("_user_id") == user.get_id():
            with suppress(NotLoggedInError):
                end_other_logins(login, "password-change")
                return
        get_logins().end_all(lasting_id, "password-change")
    except ServerError as error:
        logger.warning("Could not end the records of user %r after a new password: %s", lasting_id, error)
