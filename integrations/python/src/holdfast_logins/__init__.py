"""Login records on Holdfast. Django and Flask have the modules `holdfast_logins.django` and `.flask`."""

from ._api import AsyncLogins, Login, Logins
from ._devices import Device
from ._errors import ConfigurationError, LoginsError, NotLoggedInError, ReauthenticationRequiredError, ServerError

__all__ = [
    "AsyncLogins",
    "ConfigurationError",
    "Device",
    "Login",
    "Logins",
    "LoginsError",
    "NotLoggedInError",
    "ReauthenticationRequiredError",
    "ServerError",
]
