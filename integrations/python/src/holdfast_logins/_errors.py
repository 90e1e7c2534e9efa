class LoginsError(Exception):
    """The base class of this package's errors."""


class ConfigurationError(LoginsError):
    """A setting, the token or the server's version is wrong, so a retry will not help."""


class ServerError(LoginsError):
    """Holdfast was unreachable, or failed a command. The user is not logged out."""


class NotLoggedInError(LoginsError):
    """The request has no login, or its login ended while it was running."""


class ReauthenticationRequiredError(LoginsError):
    """Ending devices requires that the user has authenticated in the last ten minutes."""
