"""The IDs that records carry for Django's users."""

from __future__ import annotations

from typing import Any

from django.apps import apps
from django.conf import settings
from django.contrib.auth import get_user_model
from django.db import connections, router

from .._login import User
from ._settings import get_logins

TENANT_LIBRARIES = ("django_tenants", "tenant_schemas")


def lazy_user(primary_key: str) -> Any:
    """A user whose other fields are read when they are needed, so that most functions of a user cost no query."""
    model = get_user_model()
    field = model._meta.pk
    return model.from_db(router.db_for_read(model), [field.attname], [field.to_python(primary_key)])


def record_user(user: Any) -> User:
    return get_logins().user_of(user, user._meta.pk.value_to_string(user))


def has_users_by_tenant() -> bool:
    """Whether a known library gives each tenant its own table of users."""
    app = get_user_model()._meta.app_config
    names = {app.name, f"{type(app).__module__}.{type(app).__name__}"}
    is_installed = any(map(apps.is_installed, TENANT_LIBRARIES))
    return is_installed and any(
        name in names or name.startswith(f"{app.name}.apps.") for name in getattr(settings, "TENANT_APPS", ())
    )


def current_tenant() -> str | None:
    if not has_users_by_tenant():
        return None
    return getattr(connections[getattr(settings, "TENANT_DB_ALIAS", "default")], "schema_name", None)
