"""A database for each tenant, whose alias is in the header `X-Tenant`. A router chooses it, or a backend does with `using()`."""
import os
from contextvars import ContextVar
from urllib.parse import unquote

from django.contrib import auth

tenant = ContextVar("tenant", default=None)


def database_settings(options):
    aliases, folder = ["default", *os.environ["TENANT_DATABASES"].split()], os.environ["DATABASE_FOLDER"]
    plain = options["DATABASES"]["default"]
    has_router = bool(os.environ.get("ROUTER"))
    return {
        "DATABASES": {alias: {**plain, "NAME": f"{folder}/{index}"} for index, alias in enumerate(aliases)},
        "MIDDLEWARE": [f"{__name__}.choose_tenant", *options["MIDDLEWARE"]],
        **({"DATABASE_ROUTERS": [Router()]} if has_router else {"AUTHENTICATION_BACKENDS": [f"{__name__}.Backend"]}),
    }


def choose_tenant(get_response):
    def middleware(request):
        tenant.set(unquote(request.headers.get("X-Tenant", "")) or None)
        return get_response(request)

    return middleware


class Router:
    def db_for_read(self, model, **hints):
        return tenant.get()

    db_for_write = db_for_read


class Backend:
    def authenticate(self, request, username, password):
        user = auth.get_user_model().objects.using(tenant.get()).get(username=username)
        return user if user.check_password(password) else None

    def get_user(self, key):
        return auth.get_user_model().objects.using(tenant.get()).filter(pk=key).first()
