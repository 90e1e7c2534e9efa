from django.apps import AppConfig
from django.core import checks

from ._checks import check_cache, check_settings


class HoldfastLoginsConfig(AppConfig):
    name = "holdfast_logins.django"
    label = "holdfast_logins"
    verbose_name = "Holdfast logins"

    def ready(self) -> None:
        checks.register(check_settings, checks.Tags.security)
        checks.register(check_cache, checks.Tags.caches)
