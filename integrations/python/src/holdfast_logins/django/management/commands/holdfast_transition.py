from typing import Any

from django.contrib.auth import get_user_model
from django.core.management.base import BaseCommand, CommandError, CommandParser

from holdfast_logins import LoginsError
from holdfast_logins.django._settings import get_logins
from holdfast_logins.django._users import current_tenant, record_user


class Command(BaseCommand):
    help = "Keeps the logins from before this package valid. Run it once, before the deployment."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--days", type=float, required=True, help="How long the earlier logins stay valid.")
        parser.add_argument("--tenant", help="The tenant whose users these are. With django-tenants, it is the schema.")

    def handle(self, *args: Any, **options: Any) -> None:
        try:
            logins, tenant = get_logins(), options["tenant"]
            users = get_user_model()._base_manager.all()
            if not logins.has_user_function:
                users = users.only("pk")
            elif tenant is None:
                tenant = current_tenant()
            count = logins.create_transition(map(record_user, users.iterator()), options["days"] * 86_400, tenant)
        except LoginsError as error:
            raise CommandError(error) from error
        self.stdout.write(f"Created {count} transition records.")
