from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from django.apps import apps
from django.conf import settings
from django.contrib.auth import get_user_model
from django.core.management.base import BaseCommand, CommandError, CommandParser
from django.db import DatabaseError, connections, router

from holdfast_logins import LoginsError
from holdfast_logins._login import User
from holdfast_logins.django._settings import get_logins
from holdfast_logins.django._tenants import current_schema, public_schema, tenant_database
from holdfast_logins.django._users import record_user


def _accounts(database: str) -> Any:
    return get_user_model()._base_manager.using(database)


def _has_accounts(database: str) -> bool:
    connection = connections[database]
    if connection.settings_dict["ENGINE"] == "django.db.backends.dummy":
        return False
    return get_user_model()._meta.db_table in connection.introspection.table_names(include_views=True)


def _rows(database: str) -> set[str]:
    # A replica of a site in use may lag behind the latest logins.
    fields = [field.attname for field in get_user_model()._meta.concrete_fields if field.name != "last_login"]
    return set(map(repr, _accounts(database).values_list(*fields).iterator()))


def _is_replica(database: str) -> bool:
    """No setting tells a replica from a tenant's database, but a replica has only the accounts of its primary."""
    primary = database
    # A tenant's router may fail outside a request.
    with suppress(Exception):
        primary = router.db_for_write(get_user_model())
    return primary != database and _has_accounts(primary) and _rows(database) <= _rows(primary)


def _users_in(database: str) -> Iterator[User]:
    if _has_accounts(database):
        yield from (record_user(account, database) for account in _accounts(database).only("pk").iterator())


def _users_in_schemas(database: str) -> Iterator[User]:
    connection: Any = connections[database]
    earlier = connection.tenant
    try:
        connection.set_schema_to_public()
        yield from _users_in(database)
        tenants = apps.get_model(getattr(settings, "TENANT_MODEL"))._base_manager  # noqa: B009
        for tenant in tenants.exclude(schema_name=public_schema()):
            connection.set_tenant(tenant)
            yield from _users_in(database)
    finally:
        connection.set_tenant(earlier)


def _all_users() -> Iterator[User]:
    for database in connections:
        try:
            if current_schema(database) is not None:
                yield from _users_in_schemas(database)
            elif _has_accounts(database) and not _is_replica(database):
                yield from _users_in(database)
        except DatabaseError as error:
            raise LoginsError(
                f"The accounts in the database {database!r} cannot be read, so the transition has not run. "
                f"Repair that connection, and run the command again. ({error})"
            ) from error


class Command(BaseCommand):
    help = "Keeps the logins from before this package valid, for all tenants. Run it once, before the deployment."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--days", type=float, required=True, help="How long the earlier logins stay valid.")
        parser.add_argument("--tenant", help="With the setting USER, the tenant whose users these are.")

    def handle(self, *args: Any, **options: Any) -> None:
        lifetime_s, tenant = options["days"] * 86_400, options["tenant"]
        try:
            logins = get_logins()
            if logins.has_user_function:
                users = map(record_user, get_user_model()._base_manager.iterator())
                tenant = current_schema(tenant_database()) if tenant is None else tenant
                count = logins.create_transition(users, lifetime_s, tenant)
            else:
                count = logins.create_transition(_all_users(), lifetime_s, tenant, has_all_places=True)
        except LoginsError as error:
            raise CommandError(error) from error
        self.stdout.write(f"Created {count} transition records.")
