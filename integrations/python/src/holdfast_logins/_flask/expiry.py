"""Makes a record expire with its session."""

from __future__ import annotations

import time

from flask import current_app, session
from flask.sessions import SecureCookieSessionInterface

from .._errors import ServerError
from .._login import Login
from .._logins import logger, seconds
from .cookies import remember_setting
from .users import get_logins

# When the records' expiry last followed the session's.
RENEWED_FIELD = "_holdfast_renewed"
# A record may lag behind by this share of the session's lifetime, which the margin of its TTL covers.
LAG_MAX = 0.005


def idle_s() -> float:
    """How long Flask and Flask-Login would keep this login without a request."""
    session_s = current_app.permanent_session_lifetime.total_seconds()
    if session.get("_remember") == "set" or remember_setting("REFRESH_EACH_REQUEST"):
        return max(session_s, seconds(session.get("_remember_seconds", remember_setting("DURATION"))))
    return session_s


def is_renewed_by_every_request() -> bool:
    """Otherwise, only a change renews the session. An unknown kind of session counts as renewed."""
    interface, is_refreshed = current_app.session_interface, current_app.config["SESSION_REFRESH_EACH_REQUEST"]
    if remember_setting("REFRESH_EACH_REQUEST"):
        return True
    if isinstance(interface, SecureCookieSessionInterface):
        return bool(is_refreshed and session.permanent)
    # Flask-Session has this method.
    return bool(is_refreshed) or not hasattr(interface, "should_set_storage")


def follow_session(login: Login, has_kept_expiry: bool) -> None:
    """Runs before the session is saved. `has_kept_expiry` says that the request's check did not renew the records."""
    lag_s = time.time() - session.get(RENEWED_FIELD, 0)
    if not session.modified or lag_s < current_app.permanent_session_lifetime.total_seconds() * LAG_MAX:
        return
    if has_kept_expiry:
        try:
            get_logins().check(login, keeps_expiry=False)
        except ServerError as error:
            # The view has already done its work, and the session's next change tries again.
            logger.warning("Could not renew a login of user %r: %s", login.user.id, error)
            return
    if not is_renewed_by_every_request():
        session[RENEWED_FIELD] = time.time()
