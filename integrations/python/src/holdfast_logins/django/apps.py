from django.apps import AppConfig
from django.core import checks

from ._checks import check_cache, check_settings
from ._context import follow_requests
from ._tenants import refuse_unknown_tenants


class HoldfastLoginsConfig(AppConfig):
    name = "holdfast_logins.django"
    label = "holdfast_logins"
    verbose_name = "Holdfast logins"

    def ready(self) -> None:
        from ._accounts import watch_accounts  # Models cannot be imported while apps are loading.

        refuse_unknown_tenants()
        follow_requests()
        watch_accounts()
        checks.register(check_settings, checks.Tags.security)
        checks.register(check_cache, checks.Tags.caches)
