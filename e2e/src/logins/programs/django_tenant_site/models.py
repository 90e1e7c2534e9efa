from django.core.management import call_command
from django.db import connection
from django_tenants.models import DomainMixin, TenantMixin


class Tenant(TenantMixin):
    pass


class Domain(DomainMixin):
    pass


def create_tenants(*names):
    with connection.schema_editor() as editor:
        editor.create_model(Tenant)
        editor.create_model(Domain)
    call_command("migrate_schemas", shared=True, verbosity=0)
    for name in names:
        Domain.objects.create(domain=f"{name}.example", tenant=Tenant.objects.create(schema_name=name))
