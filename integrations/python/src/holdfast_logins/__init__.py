"""Login records on Holdfast. Applications use `holdfast_logins.django` or `holdfast_logins.flask`."""

from ._devices import Device
from ._errors import ConfigurationError, LoginsError, NotLoggedInError, ReauthenticationRequiredError, ServerError

__all__ = [
    "ConfigurationError",
    "Device",
    "LoginsError",
    "NotLoggedInError",
    "ReauthenticationRequiredError",
    "ServerError",
]
