"""Flushed sessions, abandoned impersonations, and sessions that are only read."""

from django_site import Case, device_count, logged_in, name_of, request_of, run_in_request

# isort: split
from unittest.mock import patch

from asgiref.sync import sync_to_async
from channels.auth import AuthMiddlewareStack
from django.contrib import auth
from django.contrib.auth.models import User
from django.contrib.sessions.backends import db

from holdfast_logins import ServerError
from holdfast_logins import django as logins
from holdfast_logins._memory import MemoryRecords
from holdfast_logins.django.sessions import SessionStore


def wrapped_flush():
    flush = SessionStore.flush
    return patch.object(SessionStore, "flush", lambda session: flush(session))


class FlushTest(Case):
    def setUp(self):
        super().setUp()
        self.bob = User.objects.create_user("bob", password="secret")

    def test_an_impersonation_needs_its_administrator_although_flush_is_wrapped(self):
        def in_request(client):
            run_in_request(client, lambda request: auth.login(request, self.bob))

        for impersonate in (in_request, lambda client: client.force_login(self.bob)):
            client = logged_in(self.ann)
            with wrapped_flush():
                impersonate(client)
            self.assertEqual(name_of(client), "bob")
            logins.end_all_devices(self.ann)
            self.assertEqual((name_of(client), device_count(self.bob)), ("", 0))

    def test_a_flush_ends_the_login_with_its_request_even_after_an_error(self):
        def flush_and_fail(request):
            request.session.flush()
            raise ZeroDivisionError

        run_in_request(logged_in(self.ann), lambda request: request.session.flush())
        with self.assertRaises(ZeroDivisionError), self.assertLogs("django.request"):
            run_in_request(logged_in(self.ann), flush_and_fail)
        self.assertEqual(device_count(self.ann), 0)

    def test_a_flush_fails_its_request_if_the_record_cannot_be_ended(self):
        client = logged_in(self.ann)
        with patch.object(MemoryRecords, "delete", side_effect=ServerError), self.assertRaises(ServerError):
            run_in_request(client, lambda request: request.session.flush())

    def test_a_logout_ends_the_login_at_once_although_flush_is_wrapped(self):
        def log_out_and_in(request):
            auth.logout(request)
            self.assertEqual(device_count(self.ann), 0)
            auth.login(request, self.bob)

        with wrapped_flush():
            run_in_request(logged_in(self.ann), log_out_and_in)
        self.assertEqual([device.is_impersonation for device in logins.devices_of(self.bob)], [False])

    def test_the_logout_of_an_api_token_leaves_the_session(self):
        client = logged_in(self.ann)
        run_in_request(client, lambda request: auth.user_logged_out.send(User, request=request, user=self.ann))
        self.assertEqual(name_of(client), "ann")

    def test_a_flush_outside_a_request_shortens_the_record_until_a_login_follows(self):
        session = request_of(logged_in(self.ann)).session
        data = dict(session.items())
        with patch.object(MemoryRecords, "check") as check:
            session.flush()
            session.update(data)
            session.save()
        self.assertEqual([call.args[0][0].ttl_ms for call in check.call_args_list], [61_200, 1_233_792_000])

    def test_a_flush_outside_a_request_is_final_for_a_running_request(self):
        client = logged_in(self.ann)
        data, in_job = dict(client.session.items()), client.session
        self.assertIn(auth.SESSION_KEY, in_job)
        key = in_job.session_key
        in_job.flush()
        late = db.SessionStore(key)
        late._session_cache = data
        late.save(must_create=True)
        self.assertEqual(name_of(client), "")


class AbandonedImpersonationTest(Case):
    def setUp(self):
        super().setUp()
        self.bob = User.objects.create_user("bob", password="secret")
        self.client.force_login(self.ann)
        self.client.force_login(self.bob)
        run_in_request(self.client, lambda request: request.session.update({"way_back": 1, "_messages": "Hello"}))

    def own_data(self):
        return {name for name, _ in self.client.session.items() if not name.startswith(("_auth", "_holdfast"))}

    def test_the_login_of_its_target_keeps_only_the_flash_and_what_it_writes(self):
        def log_in(request):
            request.session["method"] = "password"
            auth.login(request, auth.authenticate(username="bob", password="secret"))

        run_in_request(self.client, log_in)
        self.assertEqual((name_of(self.client), self.own_data()), ("bob", {"_messages", "method"}))
        self.assertEqual(device_count(self.ann), 0)

    def test_removing_the_user_keeps_only_the_flash(self):
        run_in_request(self.client, lambda request: request.session.pop(auth.SESSION_KEY))
        self.assertEqual((name_of(self.client), self.own_data()), ("", {"_messages"}))

    def test_an_old_copy_spares_an_administrator_whose_target_was_logged_out_during_her_return(self):
        copy = db.SessionStore()
        copy.update(dict(self.client.session.items()))
        copy.save()

        def go_back(request):
            self.assertEqual(request.user, self.bob)
            logins.end_all_devices(self.bob)
            auth.login(request, self.ann)

        run_in_request(self.client, go_back)
        stale = self.client_class()
        stale.cookies["sessionid"] = copy.session_key
        self.assertEqual((name_of(stale), name_of(self.client)), ("", "ann"))

    def test_a_repeated_login_without_a_password_keeps_the_way_back(self):
        run_in_request(self.client, lambda request: auth.login(request, self.bob))
        self.assertEqual(self.own_data(), {"_messages", "way_back"})


class ReaderTest(Case):
    def setUp(self):
        super().setUp()
        self.key = logged_in(self.ann).session.session_key

    def read(self, _request=None):
        return SessionStore(self.key).get(auth.SESSION_KEY)

    def is_used(self):
        return not logins.devices_of(self.ann)[0].is_pending

    def test_jobs_and_other_requests_only_look(self):
        self.assertIsNotNone(self.read())
        run_in_request(self.client, self.read)
        run_in_request(logged_in(User.objects.create(username="bob")), self.read, HTTP_AUTHORIZATION="Basic x")
        self.assertFalse(self.is_used())
        logins.end_all_devices(self.ann)
        self.assertIsNone(self.read())
        self.assertTrue(SessionStore().exists(self.key))

    def test_a_key_in_a_header_is_a_use(self):
        run_in_request(self.client, self.read, HTTP_X_SESSION_TOKEN=self.key)
        self.assertTrue(self.is_used())

    def test_the_session_behind_a_bearer_token_is_used(self):
        run_in_request(self.client, self.read, HTTP_AUTHORIZATION="Bearer opaque")
        self.assertTrue(self.is_used())

    def test_a_request_that_changes_a_session_uses_it(self):
        run_in_request(self.client, lambda _: SessionStore(self.key).save())
        self.assertTrue(self.is_used())

    async def test_a_connection_of_channels_is_a_use(self):
        async def consumer(*_):
            pass

        scope = {"type": "websocket", "headers": [(b"cookie", f"sessionid={self.key}".encode())]}
        await AuthMiddlewareStack(consumer)(scope, None, None)
        self.assertTrue(await sync_to_async(self.is_used)())
