"""Accounts in several databases. The conformance test has routers, `using()` and django-tenants on real servers."""

from django_site import OPTIONS, Case, device_count, logged_in, name_of, run_in_request

# isort: split
from contextvars import ContextVar
from io import StringIO
from unittest.mock import patch

from asgiref.sync import async_to_sync, sync_to_async
from django.apps import apps
from django.conf import settings
from django.contrib import auth
from django.contrib.auth.backends import ModelBackend
from django.contrib.auth.models import User
from django.core.management import call_command
from django.db import connections
from django.http import HttpRequest
from django.test import override_settings
from django.test.utils import CaptureQueriesContext

from holdfast_logins import ConfigurationError, NotLoggedInError
from holdfast_logins import django as logins
from holdfast_logins.django._tenants import refuse_unknown_tenants
from holdfast_logins.django._users import record_user

tenant = ContextVar("tenant", default=None)


class TenantRouter:
    def db_for_read(self, model, **hints):
        return tenant.get() if model is User else None

    db_for_write = db_for_read


class ReplicaRouter:
    def db_for_read(self, model, **hints):
        return "archive" if model is User else None

    def db_for_write(self, model, **hints):
        return "default"


class ReadOnlyRouter:
    """Like django-replicated's in a GET request."""

    def db_for_write(self, model, **hints):
        if model is User:
            raise RuntimeError("This request may only read.")


class ShardRouter:
    def db_for_write(self, model, instance=None, **hints):
        return {"ann": "default", "bob": "login"}[instance.username] if model is User and instance else None


class OwnBackend(ModelBackend):
    def get_user(self, user_id):
        return super().get_user(user_id)


class UsingBackend:
    def get_user(self, user_id):
        return User.objects.using(tenant.get()).filter(pk=user_id).first()

    async def aget_user(self, user_id):
        return await sync_to_async(self.get_user)(user_id)


def tenant_from_session(get_response):
    def middleware(request):
        token = tenant.set(request.session.get("tenant"))
        try:
            return get_response(request)
        finally:
            tenant.reset(token)

    return middleware


def place_of(account):
    return record_user(account).place


with_router = override_settings(DATABASE_ROUTERS=[TenantRouter()])
with_using = override_settings(AUTHENTICATION_BACKENDS=[f"{__name__}.UsingBackend"])


class TenantTest(Case):
    databases = "__all__"

    def setUp(self):
        super().setUp()
        self.bob = User.objects.using("login").create(pk=self.ann.pk, username="bob")
        self.addCleanup(tenant.set, None)

    def queries_for_users(self, client, database):
        with CaptureQueriesContext(connections[database]) as queries:
            self.assertTrue(name_of(client))
        return sum("auth_user" in query["sql"] for query in queries)

    def test_the_default_database_keeps_the_format_of_its_sessions(self):
        self.assertEqual([len(claim) for claim in logged_in(self.ann).session["_holdfast_login"]], [4])

    def test_a_session_from_before_its_tenant_had_keys_of_its_own_is_refused(self):
        for layout in (with_router, with_using):
            with layout:
                tenant.set("login")
                with patch("holdfast_logins.django._users.place_in", return_value=""):
                    client = logged_in(self.bob)
                    self.assertEqual(name_of(client), "bob")
                self.assertEqual((name_of(client), device_count(self.bob)), ("", 0))

    @with_using
    def test_another_tenant_refuses_a_session_in_asynchronous_code_and_in_the_calls(self):
        tenant.set("login")
        request = HttpRequest()
        request.session = logged_in(self.ann).session
        self.assertTrue(async_to_sync(auth.aget_user)(request).is_anonymous)
        request.session = logged_in(self.ann).session
        self.assertRaises(NotLoggedInError, logins.devices, request)

    @with_router
    def test_the_session_can_name_the_tenant(self):
        def log_in(request):
            tenant.set("login")
            auth.login(request, self.bob)
            request.session["tenant"] = "login"

        first, *others = settings.MIDDLEWARE
        with self.settings(MIDDLEWARE=[first, f"{__name__}.tenant_from_session", *others]):
            run_in_request(self.client, log_in)
            self.assertEqual((name_of(self.client), device_count(self.ann)), ("bob", 0))
            logins.end_all_devices(self.bob)
            self.assertEqual(name_of(self.client), "")

    @with_router
    def test_a_router_costs_no_query(self):
        tenant.set("login")
        self.assertEqual(self.queries_for_users(logged_in(self.bob), "login"), 1)

    @override_settings(DATABASE_ROUTERS=[ShardRouter()])
    @with_using
    def test_a_router_can_read_any_field(self):
        tenant.set("login")
        self.assertEqual((place_of(self.bob), name_of(logged_in(self.bob))), ("login", "bob"))

    @override_settings(DATABASE_ROUTERS=[ReplicaRouter()], AUTHENTICATION_BACKENDS=[f"{__name__}.OwnBackend"])
    def test_a_replica_is_no_tenant(self):
        self.ann.save(using="archive")
        replicated = User.objects.get()
        self.assertEqual((replicated._state.db, place_of(replicated)), ("archive", ""))
        self.assertEqual(self.queries_for_users(logged_in(replicated), "archive"), 1)
        call_command("holdfast_transition", days=1, stdout=(output := StringIO()))
        self.assertIn("Created 2 ", output.getvalue())

    def test_a_request_that_may_only_read_keeps_the_logins_of_the_default_database(self):
        anns = logged_in(self.ann)
        with self.settings(DATABASE_ROUTERS=[ReadOnlyRouter()]):
            self.assertEqual(name_of(anns), "ann")

    @with_using
    def test_a_failing_router_neither_admits_nor_ends_the_login_of_a_tenant(self):
        tenant.set("login")
        bobs = logged_in(self.bob)
        with self.settings(DATABASE_ROUTERS=[ReadOnlyRouter()]), self.assertLogs("django.request"):
            self.assertRaises(RuntimeError, name_of, bobs)
        self.assertEqual(name_of(bobs), "bob")

    def test_a_function_for_ids_keeps_the_plain_keys(self):
        with self.settings(HOLDFAST_LOGINS={**OPTIONS, "USER": lambda user: user.username}):
            self.assertEqual(record_user(self.bob), ("bob", ""))

    @with_using
    def test_each_tenant_has_its_own_limit(self):
        with self.settings(HOLDFAST_LOGINS={**OPTIONS, "LIMIT": lambda user: 1}):
            anns = logged_in(self.ann)
            name_of(anns)
            tenant.set("login")
            self.assertEqual([name_of(logged_in(self.bob)) for _ in range(2)], ["bob", "bob"])
            self.assertEqual((device_count(self.ann), device_count(self.bob)), (1, 1))

    @override_settings(TENANT_APPS=["django.contrib.auth"])
    def test_a_schema_never_looks_like_a_database(self):
        places = []
        for account, schema in [(self.ann, "public"), (self.ann, "login"), (self.bob, "public"), (self.bob, "a/b")]:
            with patch.object(connections[account._state.db], "schema_name", schema, create=True):
                places.append(place_of(account))
        self.assertEqual(places, ["", "login", "login/public", "login/a%2Fb"])

    def test_unknown_tenants_need_the_function(self):
        types = {"public": {"APPS": []}, "large": {"APPS": ["django.contrib.auth"]}, "small": {"APPS": []}}
        for layout in (
            self.settings(HAS_MULTI_TYPE_TENANTS=True, TENANT_TYPES=types),
            patch.object(apps, "is_installed", "django_pgschemas".__eq__),
        ):
            with layout:
                self.assertRaisesRegex(ConfigurationError, "USER", apps.get_app_config("holdfast_logins").ready)
                with self.settings(HOLDFAST_LOGINS={**OPTIONS, "USER": lambda user: user.pk}):
                    refuse_unknown_tenants()
