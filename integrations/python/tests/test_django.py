"""What the conformance test cannot see over HTTP. These tests use the stand-in, as an application's own tests would."""

from datetime import timedelta
from unittest.mock import patch

import django
from asgiref.sync import sync_to_async
from django.conf import settings

OPTIONS = {"URL": "memory://", "PREFIX": "shop:", "ENGINE": "django.contrib.sessions.backends.db"}
settings.configure(
    SECRET_KEY="first",
    ROOT_URLCONF=__name__,
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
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
from django.contrib.auth.models import User
from django.contrib.sessions.backends import db
from django.core import checks, mail
from django.db import connection
from django.http import HttpRequest, HttpResponse
from django.test import Client, TransactionTestCase, override_settings
from django.test.utils import setup_test_environment
from django.urls import path

from holdfast_logins import ConfigurationError, ServerError
from holdfast_logins import django as logins
from holdfast_logins._memory import MemoryRecords
from holdfast_logins.django._settings import get_logins
from holdfast_logins.django.sessions import SessionStore, _create_store

setup_test_environment()
connection.creation.create_test_db(verbosity=0)
urlpatterns = [path("", lambda request: HttpResponse(request.user.username))]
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
    return len(get_logins().devices(str(user.pk), None))


def check_ids():
    return [message.id for message in checks.run_checks()]


class Case(TransactionTestCase):
    def setUp(self):
        get_logins.cache_clear()
        self.ann = User.objects.create(username="ann")


class SessionTest(Case):
    def test_the_test_client_logs_in_and_out(self):
        client = logged_in(self.ann)
        self.assertEqual((name_of(client), device_count(self.ann)), ("ann", 1))
        client.logout()
        self.assertEqual((name_of(client), device_count(self.ann)), ("", 0))

    def test_reads_the_sessions_of_the_wrapped_engine(self):
        earlier = db.SessionStore()
        earlier["cart"] = "book"
        earlier.save()
        self.assertEqual(SessionStore(earlier.session_key)["cart"], "book")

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

    async def test_a_logout_ends_the_record(self):
        await channels_auth.logout(await self.connect(await self.log_in()))
        self.assertEqual(await sync_to_async(device_count)(self.ann), 0)


class SettingsTest(Case):
    def test_the_right_settings_pass(self):
        self.assertEqual(check_ids(), [])

    @override_settings(SESSION_ENGINE="django.contrib.sessions.backends.db")
    def test_another_engine_fails_the_check_and_the_login(self):
        self.assertEqual(check_ids(), ["holdfast_logins.E001"])
        self.assertRaisesRegex(ConfigurationError, "SESSION_ENGINE", logged_in, self.ann)

    def test_a_wrong_option_is_named_without_the_token(self):
        wrong = [("PREFIX", ""), ("LIMIT", 0), ("LIMIT", "2"), ("LIFETIME", -1), ("ENGINE", "x"), ("LIMITS", 1)]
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

    def test_the_stand_in_fails_the_check_in_production(self):
        with patch.dict(vars(mail)):
            del mail.outbox
            self.assertEqual(check_ids(), ["holdfast_logins.E002"])
