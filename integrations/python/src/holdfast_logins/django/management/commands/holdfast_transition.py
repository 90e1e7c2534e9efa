from typing import Any

from django.contrib.auth import get_user_model
from django.core.management.base import BaseCommand, CommandError, CommandParser

from holdfast_logins import LoginsError
from holdfast_logins.django._settings import get_logins


class Command(BaseCommand):
    help = "Keeps the logins from before this package valid. Run it once, before the deployment."

    def add_arguments(self, parser: CommandParser) -> None:
        parser.add_argument("--days", type=float, required=True, help="How long the earlier logins stay valid.")

    def handle(self, *args: Any, **options: Any) -> None:
        model = get_user_model()
        users = map(model._meta.pk.value_to_string, model._base_manager.only("pk").iterator())
        try:
            count = get_logins().create_transition(users, options["days"] * 86_400)
        except LoginsError as error:
            raise CommandError(error) from error
        self.stdout.write(f"Created {count} transition records.")
