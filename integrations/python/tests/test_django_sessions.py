"""What the conformance test cannot see of Django's sessions over HTTP."""

from django_site import CACHE_ENGINE, OPTIONS, Case, device_count, logged_in, name_of, request_of

# isort: split
import gc
import pickle
import time
import weakref
from datetime import timedelta
from unittest.mock import patch

from asgiref.sync import sync_to_async
from channels import auth as channels_auth
from channels.auth import AuthMiddlewareStack
from django.conf import settings
from django.contrib import auth
from django.contrib.auth.models import User
from django.contrib.sessions.backends import db
from django.test import Client, override_settings

from holdfast_logins import ServerError
from holdfast_logins import django as logins
from holdfast_logins._memory import MemoryRecords
from holdfast_logins.django._session import open_sessions
from holdfast_logins.django._settings import get_logins
from holdfast_logins.django._users import record_user
from holdfast_logins.django.sessions import SessionStore, _create_store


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
            with self.settings(MIDDLEWARE=[*first, "django_site.own_sessions", settings.MIDDLEWARE[1]]):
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
        client, seen = logged_in(self.ann), []
        logins.end_all_devices(self.ann)

        def log(*_):
            seen.extend(session.get(auth.SESSION_KEY) for session in open_sessions())

        with patch("holdfast_logins._logins.logger.info", log):
            self.assertEqual((name_of(client), set(seen)), ("", {None}))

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
        with patch.object(MemoryRecords, "exist", side_effect=ServerError):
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

    def test_the_stand_in_folds_pending_logins(self):
        with override_settings(HOLDFAST_LOGINS={**OPTIONS, "LIMIT": 1}):
            laptop = logged_in(self.ann)
            name_of(laptop)
            for _ in range(3):
                get_logins().start(None, record_user(self.ann), 60, "Script", "")
            request = request_of(laptop)
            devices = logins.devices(request)
            self.assertEqual([(one.is_pending, one.count) for one in devices], [(False, 1), (True, 3)])
            self.assertTrue(logins.end_device(request, devices[1].id))
            self.assertEqual((name_of(laptop), device_count(self.ann)), ("ann", 1))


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
