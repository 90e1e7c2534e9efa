"""Flask-Login's "remember me" cookie, and the package's cookie that accompanies it."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import flask_login
from flask import Response, current_app, request, session
from itsdangerous import BadData, URLSafeSerializer

from .._login import Login

SALT = "holdfast_logins"
# The longest that browsers keep a cookie.
COOKIE_AGE_MAX = timedelta(days=400)


def remember_setting(name: str) -> Any:
    return current_app.config.get(f"REMEMBER_COOKIE_{name}", getattr(flask_login.config, f"COOKIE_{name}", None))


def _cookie_name() -> str:
    return f"{remember_setting('NAME')}_holdfast"


def _signer() -> URLSafeSerializer:
    """The cookie is signed, so that nobody can replace the administrator in an impersonation."""
    return URLSafeSerializer(current_app.config["SECRET_KEY"], salt=SALT)


def remembered_id() -> str | None:
    """The result of `get_id()` in the "remember me" cookie."""
    cookie = request.cookies.get(remember_setting("NAME"))
    # Flask-Login's comparison fails on a signature that is not ASCII.
    if not cookie or session.get("_remember") == "clear" or not cookie.rpartition("|")[2].isascii():
        return None
    return flask_login.decode_cookie(cookie) or None


def remembered_login() -> Login | None:
    cookie = request.cookies.get(_cookie_name())
    try:
        return Login.parse(_signer().loads(cookie)) if cookie else None
    except BadData:
        return None


def _sent_name(name: str) -> str:
    """An application's response class may rename its cookies, as by adding the port."""
    probe = current_app.response_class()
    probe.set_cookie(name)
    return probe.headers.get("Set-Cookie", name).partition("=")[0]


def _opening() -> str:
    """The start of a header that sets or deletes the "remember me" cookie."""
    return f"{_sent_name(remember_setting('NAME'))}="


def withhold_remember_cookie(response: Response) -> None:
    """Removes the headers that would set the "remember me" cookie, but keeps those that delete it."""
    opening, headers = _opening(), response.headers.getlist("Set-Cookie")
    kept = [header for header in headers if not header.startswith(opening) or header.startswith(f"{opening};")]
    response.headers.setlist("Set-Cookie", kept)


def set_cookie(response: Response, login: Login | None, has_new_secret: bool) -> None:
    """Sets and deletes the package's cookie together with the "remember me" cookie, and with its attributes."""
    if "Set-Cookie" not in response.headers and not has_new_secret:
        return
    name = _cookie_name()
    sent_name, opening = _sent_name(name), _opening()
    headers = [header for header in response.headers.getlist("Set-Cookie") if header.startswith(opening)]
    if not headers and not (has_new_secret and remembered_id()):
        return
    value = _signer().dumps(login.unconfirmed().dump()) if login else None
    if headers:
        token, *attributes = headers[-1].removeprefix(opening).split("; ")
        if token and value is None:
            return
        attributes = [*(one for one in attributes if one != "HttpOnly"), "HttpOnly"]
        response.headers.add("Set-Cookie", "; ".join([f"{sent_name}={value if token else ''}", *attributes]))
    elif value is not None:
        # The browser does not tell when its "remember me" cookie expires.
        options = {option: remember_setting(option.upper()) for option in ("domain", "secure", "samesite")}
        path = remember_setting("PATH") or "/"
        response.set_cookie(name, value, max_age=COOKIE_AGE_MAX, path=path, httponly=True, **options)
