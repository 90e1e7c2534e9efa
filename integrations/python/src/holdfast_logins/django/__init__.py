"""The Django app, and the calls for a page of devices. `sessions` is its session engine."""

from __future__ import annotations

from typing import TYPE_CHECKING

from asgiref.sync import sync_to_async

from .._devices import Device
from .._errors import NotLoggedInError
from . import _signals  # noqa: F401 (It connects its receivers.)
from ._session import checked_session, is_unchecked_test
from ._settings import get_logins
from ._sockets import aon_end
from ._users import record_user

if TYPE_CHECKING:
    from django.contrib.auth.base_user import AbstractBaseUser
    from django.http import HttpRequest

__all__ = [
    "aconfirm_login",
    "adevices",
    "adevices_of",
    "aend_all_devices",
    "aend_device",
    "aend_other_devices",
    "aon_end",
    "astart",
    "confirm_login",
    "devices",
    "devices_of",
    "end_all_devices",
    "end_device",
    "end_other_devices",
    "mark_as_machine",
    "start",
]


def start(request: HttpRequest, *, is_authenticated: bool = False) -> None:
    """
    Records a login that the application has written into the session without `login()`, with its browser. After any
    login, `is_authenticated` says that the request has presented this user's credentials, as in single sign-on.
    """
    if not is_unchecked_test(request):
        checked_session(request).start_login(request, None, is_authenticated=is_authenticated)


def mark_as_machine(request: HttpRequest) -> None:
    """Keeps the login that follows in this request outside the limit of devices. Call it before `login()`."""
    if not is_unchecked_test(request):
        checked_session(request).is_machine = True


def confirm_login(request: HttpRequest) -> None:
    """Allows ending devices for the next ten minutes. Call it after checking the user's password."""
    if not is_unchecked_test(request):
        session = checked_session(request)
        session.store_login(session.current_login().confirmed())


def devices(request: HttpRequest) -> list[Device]:
    """Lists the current user's devices, oldest first."""
    login = checked_session(request).current_login()
    return get_logins().devices(login.user, login)


def devices_of(user: AbstractBaseUser) -> list[Device]:
    """Lists any user's devices, oldest first, as for an administrator's page."""
    return get_logins().devices(record_user(user))


def end_device(request: HttpRequest, device_id: str) -> bool:
    """Logs out one of the current user's devices. Returns False if the user has none with this ID."""
    session = checked_session(request)
    login = session.current_login()
    get_logins().require_recent(login)
    try:
        existed = get_logins().end_device(login.user, device_id, login)
    except NotLoggedInError:
        session.refuse(request)
        raise
    if get_logins().is_current(login, device_id):
        session.refuse(request)
    return existed


def end_other_devices(request: HttpRequest, *, reason: str = "other-device") -> int:
    """Logs out the user's other devices, and returns their number. Copies of this one's cookies end too."""
    session = checked_session(request)
    get_logins().require_recent(session.current_login())
    try:
        return session.end_other_logins(reason)
    except NotLoggedInError:
        session.refuse(request)
        raise


def end_all_devices(user: AbstractBaseUser, *, reason: str = "application") -> int:
    """Logs out every device of the user, and returns their number."""
    return get_logins().end_all(record_user(user), reason)


astart = sync_to_async(start)
aconfirm_login = sync_to_async(confirm_login)
adevices = sync_to_async(devices)
adevices_of = sync_to_async(devices_of)
aend_device = sync_to_async(end_device)
aend_other_devices = sync_to_async(end_other_devices)
aend_all_devices = sync_to_async(end_all_devices)
