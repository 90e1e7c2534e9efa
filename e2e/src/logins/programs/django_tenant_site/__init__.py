def tenant_settings(options, host):
    """What django-tenants needs to give each tenant its own users, on the PostgreSQL whose socket is in `host`."""
    shared, own = ["django_tenants", __name__], options["INSTALLED_APPS"]
    return {
        "SHARED_APPS": shared,
        "TENANT_APPS": own,
        "INSTALLED_APPS": shared + own,
        "TENANT_MODEL": f"{__name__}.Tenant",
        "TENANT_DOMAIN_MODEL": f"{__name__}.Domain",
        "DATABASES": {"default": {"ENGINE": "django_tenants.postgresql_backend", "HOST": host, "NAME": "postgres", "USER": "shop"}},
        "DATABASE_ROUTERS": ["django_tenants.routers.TenantSyncRouter"],
        "MIDDLEWARE": ["django_tenants.middleware.main.TenantMainMiddleware", *options["MIDDLEWARE"]],
    }
