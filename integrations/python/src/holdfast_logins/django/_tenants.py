"""Finds the database and the schema in which accounts are stored."""

from __future__ import annotations

from django.apps import apps
from django.conf import settings
from django.contrib.auth import get_user_model
from django.db import DEFAULT_DB_ALIAS, connections

from .._errors import ConfigurationError
from .._login import place_of
from ._settings import SETTING, option


def public_schema() -> str:
    return getattr(settings, "PUBLIC_SCHEMA_NAME", "public")


def tenant_database() -> str:
    return getattr(settings, "TENANT_DB_ALIAS", DEFAULT_DB_ALIAS)


def _types_with_users() -> list[bool]:
    """For each type of tenant of django-tenants or django-tenant-schemas, whether it has its own table of users."""
    lists = [getattr(settings, "TENANT_APPS", ())]
    if getattr(settings, "HAS_MULTI_TYPE_TENANTS", False):
        lists = [one["APPS"] for name, one in getattr(settings, "TENANT_TYPES", {}).items() if name != public_schema()]
    app = get_user_model()._meta.app_config
    names = {app.name, f"{type(app).__module__}.{type(app).__name__}"}
    return [not names.isdisjoint(installed) for installed in lists]


def current_schema(database: str) -> str | None:
    """None unless each schema of this database has its own users."""
    return getattr(connections[database], "schema_name", None) if any(_types_with_users()) else None


def has_several_places() -> bool:
    return len(connections.settings) > 1 or any(_types_with_users())


def place_in(database: str) -> str:
    """The place of the accounts that Django writes to the database with this alias now."""
    database = connections[database].settings_dict.get("TEST", {}).get("MIRROR") or database
    schema = current_schema(database)
    if database == DEFAULT_DB_ALIAS:
        return "" if schema is None or schema == public_schema() else place_of(schema)
    # The schema is named even if it is public, or this database would look like a schema of the default one.
    return place_of(database) if schema is None else place_of(database, schema)


def refuse_unknown_tenants() -> None:
    if option("USER") is not None:
        return
    if apps.is_installed("django_pgschemas"):
        cause = "with django-pgschemas"
    elif len(set(_types_with_users())) > 1:
        cause = "if only some of the TENANT_TYPES have their own users"
    else:
        return
    raise ConfigurationError(
        f'Holdfast cannot tell which tenant a user belongs to {cause}. Set {SETTING}["USER"] to a function that '
        'returns an ID such as "acme:42" for a tenant\'s own user, and the primary key for a user whom tenants share.'
    )
