def tenant_settings(options, host, has_shared_users):
    """What django-tenants needs on the PostgreSQL whose socket is in `host`."""
    shared, own = ["django_tenants", __name__], options["INSTALLED_APPS"]
    if has_shared_users:
        shared, own = shared + own, ["django.contrib.contenttypes"]
    return {
        "SHARED_APPS": shared,
        "TENANT_APPS": own,
        "INSTALLED_APPS": list(dict.fromkeys(shared + own)),
        "TENANT_MODEL": f"{__name__}.Tenant",
        "TENANT_DOMAIN_MODEL": f"{__name__}.Domain",
        "DATABASES": {"default": {"ENGINE": "django_tenants.postgresql_backend", "HOST": host, "NAME": "template1" if has_shared_users else "postgres", "USER": "shop"}},
        "DATABASE_ROUTERS": ["django_tenants.routers.TenantSyncRouter"],
        "MIDDLEWARE": ["django_tenants.middleware.main.TenantMainMiddleware", *options["MIDDLEWARE"]],
    }
