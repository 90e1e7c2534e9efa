from django.apps import AppConfig
from django.core import checks

from .._logins import logger
from ._checks import check_cache, check_database, check_settings, check_tenants


class HoldfastLoginsConfig(AppConfig):
    name = "holdfast_logins.django"
    label = "holdfast_logins"
    verbose_name = "Holdfast logins"

    def ready(self) -> None:
        from ._accounts import watch_accounts  # Models cannot be imported while apps are loading.

        watch_accounts()
        checks.register(check_tenants, checks.Tags.security)
        checks.register(check_database, checks.Tags.caches)
        # An application server runs no system checks.
        for warning in check_tenants():
            logger.warning("%s %s", warning.msg, warning.hint)
        checks.register(check_settings, checks.Tags.security)
        checks.register(check_cache, checks.Tags.caches)
