"""What a session holds about its login."""

from __future__ import annotations

import secrets
import time
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple
from urllib.parse import quote

SESSION_FIELD = "_holdfast_login"
# A token's secret begins with this, and no other secret contains a dot.
TOKEN_MARK = "k."  # noqa: S105


def new_secret(is_token: bool = False) -> str:
    return (TOKEN_MARK if is_token else "") + secrets.token_urlsafe(24)


def user_id(value: object) -> str:
    """Refuses other types, whose text could be the same for all users."""
    if isinstance(value, bool) or not isinstance(value, str | int) or value == "":
        raise TypeError(f"A user's ID must be a non-empty string or an integer, but this is a {type(value).__name__}.")
    return str(value)


def place_of(*parts: str) -> str:
    """Names a tenant's database or schema in keys. Each part is escaped, so that it cannot look like other parts."""
    return "/".join(quote(part, safe="").replace("~", "%7E") for part in parts)


class User(NamedTuple):
    """Whose a record is. Users with the same ID in different places are different users."""

    id: str
    place: str = ""
    """Where the account is stored, as `place_of` names it. It is empty for the default database."""


@dataclass(frozen=True, repr=False)
class Claim:
    """Refers to one login record."""

    user: User
    secret: str | None = None
    """None for a login from before the package, which relies on the user's transition record."""
    ttl_ms: int = 0
    authenticated_at: float = 0
    is_new: bool = field(default=False, compare=False)
    """Whether the running request has created the record. It is not stored."""
    is_ended: bool = field(default=False, compare=False)
    """Whether the running request has logged out, and found that somebody had ended the login. It is not stored."""

    @property
    def is_token(self) -> bool:
        return (self.secret or "").startswith(TOKEN_MARK)


@dataclass(frozen=True)
class Login:
    """The claim to a device's record, followed by one for each impersonation. The login needs all these records."""

    claims: tuple[Claim, ...]

    @classmethod
    def without_secret(cls, user: User) -> Login:
        return cls((Claim(user),))

    @classmethod
    def parse(cls, stored: Any) -> Login | None:
        """Reverses `dump`, whoever the users are."""
        return cls(tuple(Claim(User(one[0], *one[4:]), *one[1:4]) for one in stored)) if stored else None

    @classmethod
    def load(cls, stored: Any, user: User) -> Login | None:
        """Returns this user's part of what `dump` returned, if there is one."""
        login = cls.parse(stored)
        return login and login.up_to(user)

    def dump(self) -> list[list[Any]]:
        return [
            [claim.user.id, claim.secret, claim.ttl_ms, claim.authenticated_at, *filter(None, [claim.user.place])]
            for claim in self.claims
        ]

    @property
    def user(self) -> User:
        return self.claims[-1].user

    @property
    def is_impersonation(self) -> bool:
        return len(self.claims) > 1

    @property
    def secrets(self) -> set[str]:
        return {claim.secret for claim in self.claims if claim.secret}

    def up_to(self, user: User) -> Login | None:
        """Drops the impersonations that followed this user's login."""
        users = [claim.user for claim in self.claims]
        return Login(self.claims[: users.index(user) + 1]) if user in users else None

    def with_last(self, claim: Claim) -> Login:
        return Login((*self.claims[:-1], claim))

    def renewed(self) -> Login:
        return self.with_last(replace(self.claims[-1], secret=new_secret(self.claims[-1].is_token)))

    def confirmed(self) -> Login:
        return self.with_last(replace(self.claims[-1], authenticated_at=time.time()))

    def unconfirmed(self) -> Login:
        return Login(tuple(replace(claim, authenticated_at=0) for claim in self.claims))
