"""What the conformance test cannot see over HTTP. These tests use the stand-in, as an application's own tests would."""

import asyncio
import gc
import pickle
import time
import weakref
from datetime import timedelta
from unittest.mock import patch

import django
from asgiref.sync import sync_to_async
from django.conf import settings

OPTIONS = {"URL": "memory://", "PREFIX": "shop:", "ENGINE": "django.contrib.sessions.backends.db"}
settings.configure(
    SECRET_KEY="first",
    PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
    ROOT_URLCONF=__name__,
    DATABASES={name: {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"} for name in ("default", "archive")},
    INSTALLED_APPS=[
        "django.contrib.contenttypes",
        "django.contrib.auth",
        "django.contrib.sessions",
        "holdfast_logins.django",
    ],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    SESSION_ENGINE="holdfast_logins.django.sessions",
    HOLDFAST_LOGINS=OPTIONS,
)
django.setup()

from channels import auth as channels_auth
from channels.auth import AuthMiddlewareStack
from django.contrib import auth
from django.contrib.auth.hashers import make_password
from django.contrib.auth.models import User
from django.contrib.sessions.backends import db
from django.core import checks, mail
from django.core.management import CommandError, call_command
from django.core.signals import request_started
from django.db import connections, transaction
from django.db.models.signals import pre_save
from django.http import HttpRequest, HttpResponse
from django.test import Client, SimpleTestCase, TransactionTestCase, override_settings
from django.test.utils import setup_test_environment
from django.urls import path

from holdfast_logins import ConfigurationError, ServerError
from holdfast_logins import django as logins
from holdfast_logins._memory import MemoryRecords
from holdfast_logins.django._settings import get_logins
from holdfast_logins.django.sessions import SessionStore, _create_store

setup_test_environment()
for connection in connections.all():
    connection.creation.create_test_db(verbosity=0)


def view(request, action=""):
    if action == "password":
        # An API that authenticates by a token has not loaded the session.
        request.user = User.objects.get()
        request.user.check_password("old")
        request.user.set_password("new")
        request.user.save()
        auth.update_session_auth_hash(request, request.user)
        return HttpResponse()
    name = request.user.username
    if action.startswith("steps:"):
        earlier = User.objects.get(username=request.GET.get("user", name))
        steps = {"login": lambda: auth.login(request, User.objects.create(username="bob")), "delete": earlier.delete}
        for step in action.split(":")[1:]:
            steps[step]()
    elif action == "read":
        SessionStore(request.GET["key"]).load()
    elif action:
        request.session.delete()
    if action == "move":
        request.session.create()
    return HttpResponse(name)


def own_sessions(get_response):
    def middleware(request):
        request.session = SessionStore(request.COOKIES.get("sessionid"))
        return get_response(request)

    return middleware


urlpatterns = [path("", view), path("<action>", view)]
CACHE_ENGINE = {**OPTIONS, "ENGINE": "django.contrib.sessions.backends.cache"}


def logged_in(user):
    client = Client()
    client.force_login(user)
    return client


def name_of(client):
    return client.get("/").content.decode()


def request_of(client):
    request = HttpRequest()
    request.session = client.session
    request.user = auth.get_user(request)
    return request


def device_count(user):
    return sum(device.count for device in logins.devices_of(user))


def check_ids():
    return [message.id for message in checks.run_checks()]


class Case(TransactionTestCase):
    def setUp(self):
        self.ann = User.objects.create(username="ann")


class SessionTest(Case):
    def test_the_test_client_logs_in_and_out(self):
        client = logged_in(self.ann)
        self.assertEqual((name_of(client), device_count(self.ann)), ("ann", 1))
        client.logout()
        self.assertEqual((name_of(client), device_count(self.ann)), ("", 0))

    def test_only_the_session_in_the_cookie_gets_the_address(self):
        client, other = logged_in(self.ann), logged_in(User.objects.create(username="bob"))
        client.get("/read", {"key": other.session.session_key}, REMOTE_ADDR="192.0.2.1")
        addresses = [logins.devices_of(user)[0].addresses for user in User.objects.order_by("pk")]
        self.assertEqual(addresses, [("192.0.2.1",), ()])

    def test_a_session_from_another_middleware_gets_the_address(self):
        for at, first in enumerate(([], settings.MIDDLEWARE[:1])):
            user = User.objects.create(username=f"bob{at}")
            with self.settings(MIDDLEWARE=[*first, f"{__name__}.own_sessions", settings.MIDDLEWARE[1]]):
                logged_in(user).get("/", REMOTE_ADDR="192.0.2.1")
            self.assertEqual(logins.devices_of(user)[0].addresses, ("192.0.2.1",))

    def test_frees_a_request_to_which_its_environment_refers(self):
        request = logged_in(self.ann).get("/").wsgi_request
        request.META["shop.request"] = request
        session = weakref.ref(request.session)
        del request
        gc.collect()
        self.assertIsNone(session())

    def test_reads_the_sessions_of_the_wrapped_engine(self):
        earlier = db.SessionStore()
        earlier["cart"] = "book"
        earlier.save()
        self.assertEqual(SessionStore(earlier.session_key)["cart"], "book")

    def test_a_session_can_be_pickled(self):
        self.assertIn(b"_holdfast_login", pickle.dumps(request_of(logged_in(self.ann)).session))

    def test_flushing_or_clearing_the_session_ends_the_login(self):
        logged_in(self.ann).session.flush()
        session = request_of(logged_in(self.ann)).session
        session.clear()
        session.save()
        self.assertEqual(device_count(self.ann), 0)

    def test_logging_out_and_in_again_works_unless_the_login_had_ended(self):
        for is_ended in (False, True):
            request = request_of(logged_in(self.ann))
            if is_ended:
                logins.end_all_devices(self.ann)
            auth.logout(request)
            auth.login(request, self.ann)
            request.session.save()
            self.assertEqual(auth.SESSION_KEY in SessionStore(request.session.session_key), not is_ended)

    def test_a_password_logs_in_again_although_the_login_had_ended(self):
        bob = User.objects.create_user("bob", password="secret")
        request = request_of(logged_in(bob))
        logins.end_all_devices(bob)
        auth.logout(request)
        auth.login(request, auth.authenticate(username="bob", password="secret"))
        logins.start(request, is_authenticated=True)
        request.session.save()
        self.assertIn(auth.SESSION_KEY, SessionStore(request.session.session_key))
        self.assertEqual(device_count(bob), 1)

    def test_a_log_filter_can_read_the_session_that_is_being_refused(self):
        session, seen = logged_in(self.ann).session, []
        logins.end_all_devices(self.ann)
        with patch("holdfast_logins._logins.logger.info", lambda *_: seen.append(session.get(auth.SESSION_KEY))):
            self.assertEqual((session.get(auth.SESSION_KEY), seen), (None, [None]))

    def test_a_new_secret_key_ends_no_device(self):
        phone, laptop = logged_in(self.ann), logged_in(self.ann)
        with override_settings(SECRET_KEY="second", SECRET_KEY_FALLBACKS=["first"]):
            self.assertEqual([name_of(client) for client in (phone, laptop, phone)], ["ann"] * 3)

    def test_a_password_change_survives_a_parallel_request(self):
        client = logged_in(self.ann)
        logged_in(self.ann)
        request = request_of(client)
        request.user.set_password("new")
        request.user.save()
        self.assertEqual(name_of(client), "")
        auth.update_session_auth_hash(request, request.user)
        request.session.save()
        self.assertIn(auth.SESSION_KEY, SessionStore(request.session.session_key))
        self.assertEqual(device_count(self.ann), 1)

    def test_a_login_with_a_cookie_from_before_a_reset_ends_no_device(self):
        laptop = logged_in(self.ann)
        self.ann.set_password("new")
        self.ann.save()
        phone = logged_in(self.ann)
        laptop.force_login(self.ann)
        self.assertEqual([name_of(phone), name_of(laptop)], ["ann", "ann"])

    def test_a_later_expiry_extends_the_record(self):
        session = request_of(logged_in(self.ann)).session
        session.set_expiry(10_000_000)
        with patch.object(MemoryRecords, "check") as check:
            session.save()
            session.save()
        self.assertEqual([call.args[0][0].ttl_ms for call in check.call_args_list], [10_200_000_000])

    def test_a_failed_check_never_saves_an_empty_session(self):
        client = logged_in(self.ann)
        session = client.session
        with patch.object(MemoryRecords, "check", side_effect=ServerError):
            self.assertRaises(ServerError, session.get, "cart")
        session["cart"] = "book"
        self.assertRaises(ServerError, session.save)
        self.assertRaises(ServerError, session.flush)
        self.assertEqual(name_of(client), "ann")

    def test_an_error_of_the_cache_is_no_missing_session(self):
        with override_settings(HOLDFAST_LOGINS=CACHE_ENGINE):
            session = _create_store()("a" * 32)
        with patch.object(session._cache, "get", side_effect=TimeoutError):
            self.assertRaises(TimeoutError, session.get, "cart")
        self.assertFalse(session.is_empty())

    def test_the_stand_in_has_a_limit_and_a_lifetime(self):
        with override_settings(HOLDFAST_LOGINS={**OPTIONS, "LIMIT": 2, "LIFETIME": timedelta(hours=1)}):
            clients = [logged_in(self.ann) for _ in range(3)]
            self.assertEqual([name_of(client) for client in clients], ["ann", "ann", "ann"])
            self.assertEqual([name_of(client) for client in clients], ["", "ann", "ann"])
            with patch("holdfast_logins._memory._now_ms", return_value=1e15):
                self.assertEqual(name_of(clients[2]), "")

    def test_a_later_save_restarts_the_expiry_of_the_record(self):
        session = request_of(logged_in(self.ann)).session
        with patch.object(MemoryRecords, "check") as check:
            session.save()
            check.assert_not_called()
            with patch("time.time", return_value=time.time() + 86_400):
                session.save()
                session.save()
        self.assertEqual([call.args[0][0].ttl_ms for call in check.call_args_list], [1_233_792_000])

    @override_settings(SESSION_SAVE_EVERY_REQUEST=True)
    def test_a_session_that_every_request_saves_costs_one_check(self):
        client = logged_in(self.ann)
        later = patch("time.time", return_value=time.time() + 86_400)
        with later, patch.object(MemoryRecords, "check") as check:
            name_of(client)
        self.assertEqual([call.args[0][0][2:4] for call in check.call_args_list], [(None, False)])

    def test_loading_the_session_in_the_request_of_its_login_is_no_return(self):
        request = request_of(Client())
        auth.login(request, self.ann)
        request.session.save()
        request.session.load()
        SessionStore(request.session.session_key).load()
        logins.end_device(request, "d" + "0" * 31)
        self.assertEqual([device.is_pending for device in logins.devices(request)], [True])

    def test_a_session_that_moves_to_another_key_keeps_its_login(self):
        session = request_of(logged_in(self.ann)).session
        earlier = session.session_key
        session.create()
        session.delete(earlier)
        self.assertEqual(device_count(self.ann), 1)
        client = logged_in(self.ann)
        client.get("/move")
        self.assertEqual((name_of(client), device_count(self.ann)), ("ann", 2))
        client.get("/delete")
        self.assertEqual(device_count(self.ann), 1)

    def test_the_stand_in_folds_and_bounds_pending_logins(self):
        with override_settings(HOLDFAST_LOGINS={**OPTIONS, "LIMIT": 1}):
            laptop = logged_in(self.ann)
            name_of(laptop)
            for _ in range(101):
                get_logins().start(None, str(self.ann.pk), 60, "Script", "")
            request = request_of(laptop)
            devices = logins.devices(request)
            self.assertEqual([(one.is_pending, one.count) for one in devices], [(False, 1), (True, 100)])
            self.assertTrue(logins.end_device(request, devices[1].id))
            self.assertEqual((name_of(laptop), device_count(self.ann)), ("ann", 1))


class AccountTest(Case):
    databases = "__all__"

    def test_an_unusable_password_ends_the_devices(self):
        logged_in(self.ann)
        self.ann.set_unusable_password()
        self.ann.save()
        self.assertEqual(device_count(self.ann), 0)

    def test_a_password_change_spares_a_session_that_is_not_loaded_yet(self):
        client = logged_in(self.ann)
        logged_in(self.ann)
        client.get("/password")
        self.assertEqual((name_of(client), device_count(self.ann)), ("ann", 1))

    def test_a_password_that_is_not_stored_ends_nothing(self):
        client = logged_in(self.ann)
        self.ann.set_password("new")
        self.ann.save(update_fields=["email"])
        self.ann.refresh_from_db()
        self.ann.save()
        with transaction.atomic():
            self.ann.set_password("new")
            self.ann.save()
            transaction.set_rollback(True)
        self.assertEqual(name_of(client), "ann")

    def test_a_password_change_that_first_upgrades_the_old_hash_keeps_its_browser(self):
        User.objects.update(password=make_password("old", salt="short"))
        client = logged_in(User.objects.get())
        client.get("/password")
        self.assertEqual((name_of(client), device_count(self.ann)), ("ann", 1))

    async def test_a_request_is_known_although_its_signal_runs_in_another_task(self):
        await self.async_client.aforce_login(self.ann)
        send = request_started.asend
        # This is how Django 5.2 and 6.0 send a signal under ASGI.
        with patch.object(request_started, "asend", lambda **named: asyncio.create_task(send(**named))):
            for action in ("/password", "/move"):
                await asyncio.create_task(self.async_client.get(action))
                self.assertEqual((await self.async_client.get("/")).content, b"ann")
            await asyncio.create_task(self.async_client.get("/delete"))
        self.assertEqual(await logins.adevices_of(self.ann), [])

    def test_saving_a_cached_copy_of_the_user_ends_nothing(self):
        cached = []
        pre_save.connect(remember := lambda instance, **_: cached.append(pickle.dumps(instance)), User)
        self.addCleanup(pre_save.disconnect, remember, User)
        self.ann.set_password("new")
        self.ann.save()
        client = logged_in(self.ann)
        pickle.loads(cached[0]).save()  # noqa: S301
        self.assertEqual(name_of(client), "ann")

    def test_a_user_with_the_same_id_in_another_database_ends_nothing(self):
        client = logged_in(self.ann)
        other = User.objects.using("archive").create(pk=self.ann.pk, username="bob")
        other.set_password("new")
        other.save()
        other.delete()
        self.assertEqual(name_of(client), "ann")

    @override_settings(TENANT_APPS=["django.contrib.auth"])
    def test_a_tenant_ends_nothing_while_its_ids_are_also_those_of_other_tenants(self):
        for options, expected in [({}, 1), ({"USER": lambda user: f"acme:{user.pk}"}, 0)]:
            is_installed = patch("django.apps.apps.is_installed", return_value=True)
            with override_settings(HOLDFAST_LOGINS={**OPTIONS, **options}), is_installed:
                logged_in(self.ann)
                self.ann.set_password("new")
                self.ann.save()
                self.assertEqual(device_count(self.ann), expected)

    def test_a_model_with_its_own_hash_keeps_its_devices(self):
        with patch.object(User, "get_session_auth_hash", return_value="constant"):
            client = logged_in(self.ann)
            self.ann.set_password("new")
            self.ann.save()
            self.assertEqual(name_of(client), "ann")

    def test_a_guest_who_signs_up_stays_logged_in_although_the_request_deletes_the_guest(self):
        for steps in ["login:delete", "delete:login"]:
            guest = User.objects.create(username="guest")
            client, _ = logged_in(guest), logged_in(guest)
            client.get(f"/steps:{steps}")
            self.assertEqual((name_of(client), device_count(guest)), ("bob", 1))
            User.objects.get(username="bob").delete()

    def test_deleting_the_own_account_leaves_no_device(self):
        logged_in(self.ann).get("/steps:delete")
        self.assertEqual(device_count(self.ann), 0)

    def test_deleting_the_own_account_ends_its_transition_record(self):
        get_logins().create_transition([str(self.ann.pk)], 60)
        client = logged_in(self.ann)
        session = db.SessionStore(client.session.session_key)
        del session["_holdfast_login"]
        session.save()
        client.get("/steps:delete")
        self.assertEqual(get_logins().end_all(str(self.ann.pk), "application"), 0)

    def test_an_earlier_impersonation_ends_although_its_own_request_deletes_the_administrator(self):
        client = logged_in(self.ann)
        client.force_login(User.objects.create(username="cy"))
        client.get("/steps:delete:login?user=ann")
        self.assertEqual((name_of(client), device_count(self.ann)), ("", 0))

    def test_an_outage_fails_no_deletion(self):
        with patch.object(MemoryRecords, "delete_user", side_effect=ServerError), self.assertLogs("django.db"):
            self.ann.delete()
        self.assertFalse(User.objects.exists())

    def test_only_the_verified_object_is_authenticated(self):
        bob = User.objects.create_user("bob", password="secret")
        for is_same, password, expected in [(True, "secret", False), (False, "secret", True), (True, "wrong", True)]:
            request = request_of(logged_in(self.ann))
            bob.check_password(password)
            auth.login(request, bob if is_same else User.objects.get(pk=bob.pk))
            [current] = [device for device in logins.devices(request) if device.is_current]
            self.assertEqual(current.is_impersonation, expected)

    def test_a_function_of_the_primary_key_costs_no_query(self):
        with override_settings(HOLDFAST_LOGINS={**OPTIONS, "USER": lambda user: f"acme:{user.pk}"}):
            client = logged_in(self.ann)
            with self.assertNumQueries(2):
                self.assertEqual(name_of(client), "ann")
            self.assertEqual(get_logins().end_all(f"acme:{self.ann.pk}", "application"), 1)

    def test_the_functions_can_read_any_field(self):
        functions = {"USER": lambda user: user.username, "LIMIT": lambda user: 2 if user.is_staff else 1}
        with override_settings(HOLDFAST_LOGINS={**OPTIONS, **functions}):
            clients = [logged_in(self.ann), logged_in(self.ann)]
            self.assertEqual([name_of(client) for client in reversed(clients)], ["ann", ""])
            self.ann.delete()
            self.assertEqual((name_of(clients[1]), get_logins().devices("ann", None)), ("", []))

    def test_a_wrong_result_of_a_function_fails_the_login(self):
        for name, error in [("USER", TypeError), ("LIMIT", ConfigurationError)]:
            with override_settings(HOLDFAST_LOGINS={**OPTIONS, name: lambda user: user}):
                self.assertRaises(error, logged_in, self.ann)

    def test_the_transition_of_a_tenant_needs_the_function(self):
        self.assertRaisesRegex(CommandError, "USER", call_command, "holdfast_transition", days=1, tenant="acme")


class HelpersOfTestsTest(Case):
    def test_a_user_can_be_written_into_the_session_of_the_client(self):
        session = self.client.session
        session[auth.SESSION_KEY] = str(self.ann.pk)
        session[auth.BACKEND_SESSION_KEY] = settings.AUTHENTICATION_BACKENDS[0]
        session[auth.HASH_SESSION_KEY] = self.ann.get_session_auth_hash()
        session.save()
        self.assertEqual(name_of(self.client), "ann")

    def test_a_request_can_have_the_session_of_another_engine(self):
        request = HttpRequest()
        request.session = db.SessionStore()
        auth.login(request, self.ann)
        logins.start(request, is_authenticated=True)
        request.session.save()
        self.client.cookies["sessionid"] = request.session.session_key
        self.assertEqual(name_of(self.client), "ann")

    @override_settings(SESSION_ENGINE="django.contrib.sessions.backends.signed_cookies")
    def test_the_engine_can_be_overridden(self):
        self.assertEqual((name_of(logged_in(self.ann)), check_ids()), ("ann", []))

    def test_the_end_of_a_test_empties_the_stand_in(self):
        logged_in(self.ann)
        SimpleTestCase()._post_teardown()
        self.assertEqual(device_count(self.ann), 0)


class ChannelsTest(Case):
    async def connect(self, session_key):
        scopes = []

        async def consumer(scope, receive, send):
            scopes.append(scope)

        scope = {"type": "websocket", "headers": [(b"cookie", f"sessionid={session_key}".encode())]}
        await AuthMiddlewareStack(consumer)(scope, None, None)
        return scopes[0]

    async def log_in(self):
        scope = await self.connect("")
        await channels_auth.login(scope, self.ann)
        await scope["session"].asave()
        return scope["session"].session_key

    async def test_a_deletion_refuses_the_next_connection(self):
        key = await self.log_in()
        self.assertEqual((await self.connect(key))["user"].username, "ann")
        self.assertEqual(await logins.aend_all_devices(self.ann), 1)
        self.assertTrue((await self.connect(key))["user"].is_anonymous)

    async def test_a_login_with_a_password_over_another_is_a_device(self):
        await User.objects.acreate_user("bob", password="secret")
        scope = await self.connect(await self.log_in())
        bob = await auth.aauthenticate(username="bob", password="secret")
        await channels_auth.login(scope, bob)
        await scope["session"].asave()
        devices = [*await logins.adevices_of(self.ann), *await logins.adevices_of(bob)]
        self.assertEqual([device.is_impersonation for device in devices], [False])

    async def test_a_logout_ends_the_record(self):
        await channels_auth.logout(await self.connect(await self.log_in()))
        self.assertEqual(await sync_to_async(device_count)(self.ann), 0)


class SettingsTest(Case):
    def test_the_right_settings_pass(self):
        self.assertEqual(check_ids(), [])

    @override_settings(SESSION_ENGINE="django.contrib.sessions.backends.db")
    @override_settings(HOLDFAST_LOGINS={**OPTIONS, "URL": "redis://127.0.0.1:1"})
    def test_another_engine_fails_the_check_and_the_login(self):
        self.assertEqual(check_ids(), ["holdfast_logins.E001"])
        self.assertRaisesRegex(ConfigurationError, "SESSION_ENGINE", logged_in, self.ann)

    def test_a_wrong_option_is_named_without_the_token(self):
        wrong = [("PREFIX", ""), ("LIMIT", 0), ("LIMIT", "2"), ("LIFETIME", -1), ("ENGINE", "x"), ("LIMITS", 1)]
        wrong.append(("USER", "shop.users.lasting_id"))
        for name, value in [*wrong, ("URL", None), ("URL", "redis://host:s3cret"), ("URL", "s3cret@host")]:
            with self.subTest(name), override_settings(HOLDFAST_LOGINS={**OPTIONS, name: value}):
                [message] = checks.run_checks()
                self.assertIn(name, message.msg)
                self.assertNotIn("s3cret", message.msg)

    def test_ignored_exceptions_are_reported(self):
        cache = {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": "redis://127.0.0.1:1"}
        ignoring = {"default": cache, "sessions": {**cache, "OPTIONS": {"IGNORE_EXCEPTIONS": True}}}
        with override_settings(HOLDFAST_LOGINS=CACHE_ENGINE, CACHES=ignoring):
            self.assertEqual(check_ids(), [])
            for change in ({"SESSION_CACHE_ALIAS": "sessions"}, {"DJANGO_REDIS_IGNORE_EXCEPTIONS": True}):
                with override_settings(**change):
                    self.assertEqual(check_ids(), ["holdfast_logins.W001"])
        cached_db = {**OPTIONS, "ENGINE": "django.contrib.sessions.backends.cached_db"}
        with override_settings(HOLDFAST_LOGINS=cached_db, CACHES=ignoring, SESSION_CACHE_ALIAS="sessions"):
            self.assertEqual(check_ids(), ["holdfast_logins.W001"])

    def test_records_in_the_database_of_a_cache_are_reported(self):
        caches = {"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": "redis://host"}}
        for options, expected in [
            ({**OPTIONS, "URL": "redis://:token@host:6379/0"}, ["holdfast_logins.W003"]),
            ({**OPTIONS, "URL": "redis://host/2"}, []),
            ({**CACHE_ENGINE, "URL": "redis://host"}, []),
        ]:
            with override_settings(HOLDFAST_LOGINS=options, CACHES=caches):
                self.assertEqual(check_ids(), expected)

    def test_the_stand_in_fails_the_check_in_production(self):
        with patch.dict(vars(mail)):
            del mail.outbox
            get_logins.cache_clear()
            self.assertEqual(check_ids(), ["holdfast_logins.E002"])
