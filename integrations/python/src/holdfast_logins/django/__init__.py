"""The Django app, and the calls for a page of devices. `sessions` is its session engine."""

from __future__ import annotations

from typing import TYPE_CHECKING

from asgiref.sync import sync_to_async

from .._devices import Device
from .._errors import NotLoggedInError
from ._session import checked_session
from ._settings import get_logins

if TYPE_CHECKING:
    from django.contrib.auth.base_user import AbstractBaseUser
    from django.http import HttpRequest

__all__ = [
    "aconfirm_login",
    "adevices",
    "aend_all_devices",
    "aend_device",
    "aend_other_devices",
    "astart",
    "confirm_login",
    "devices",
    "end_all_devices",
    "end_device",
    "end_other_devices",
    "start",
]


def start(request: HttpRequest) -> None:
    """Records a login that the application has written into the session without `login()`, with its browser."""
    checked_session(request).start_login(request)


def confirm_login(request: HttpRequest) -> None:
    """Allows ending devices for the next ten minutes. Call it after checking the user's password."""
    session = checked_session(request)
    session.store_login(session.current_login().confirmed())


def devices(request: HttpRequest) -> list[Device]:
    """Lists the current user's devices, oldest first."""
    login = checked_session(request).current_login()
    return get_logins().devices(login.user, login)


def end_device(request: HttpRequest, device_id: str) -> bool:
    """Logs out one of the current user's devices. Returns False if the user has none with this ID."""
    session = checked_session(request)
    get_logins().require_recent(session.current_login())
    try:
        return get_logins().end_device(session.current_login(), device_id)
    except NotLoggedInError:
        session.refuse(request)
        raise


def end_other_devices(request: HttpRequest) -> int:
    """Logs out the user's other devices, and returns their number. Copies of this one's cookies end too."""
    session = checked_session(request)
    get_logins().require_recent(session.current_login())
    try:
        return session.end_other_logins()
    except NotLoggedInError:
        session.refuse(request)
        raise


def end_all_devices(user: AbstractBaseUser) -> int:
    """Logs out every device of the user, and returns their number."""
    return get_logins().end_all(user._meta.pk.value_to_string(user))


astart = sync_to_async(start)
aconfirm_login = sync_to_async(confirm_login)
adevices = sync_to_async(devices)
aend_device = sync_to_async(end_device)
aend_other_devices = sync_to_async(end_other_devices)
aend_all_devices = sync_to_async(end_all_devices)
