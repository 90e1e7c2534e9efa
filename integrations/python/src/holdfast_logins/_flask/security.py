"""Follows the signals of Flask-Security, which tell of verified credentials and of new passwords."""

from __future__ import annotations

import sys
from typing import Any

from flask import Flask, appcontext_pushed, request

from . import passwords
from .requests import start_login
from .users import user_of


def connect(app: Flask) -> None:
    # The application may import Flask-Security later.
    appcontext_pushed.connect(_connect_if_imported, app)
    _connect_if_imported(app)


def _connect_if_imported(app: Flask) -> None:
    """Does nothing more the second time."""
    if signals := sys.modules.get("flask_security.signals"):
        signals.user_authenticated.connect(_on_authenticated, app)
        signals.password_changed.connect(_on_new_password, app)
        signals.password_reset.connect(_on_new_password, app)
        if "sqlalchemy.orm" in sys.modules:
            passwords.follow_commits()


def _on_authenticated(app: Flask, user: Any, **_: object) -> None:
    # Flask-Security's own views verify credentials first. A `login_user` elsewhere may be an impersonation.
    if request.blueprint == app.config.get("SECURITY_BLUEPRINT_NAME", "security"):
        start_login(user, is_authenticated=True)


def _on_new_password(app: Flask, user: Any, **_: object) -> None:
    """Serves the datastores other than SQLAlchemy's, which have saved the password by now."""
    if not passwords.is_model(user):
        passwords.clear_list(user_of(user, user.get_id()), user.get_id())
