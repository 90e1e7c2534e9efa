"""The API without a framework. It runs on the stand-in, or on the server at LOGINS_URL."""

import asyncio
import logging
import os
from queue import SimpleQueue
from unittest import IsolatedAsyncioTestCase, TestCase, main
from unittest.mock import patch
from uuid import uuid4

from holdfast_logins import AsyncLogins, ConfigurationError, Login, Logins, LoginsError, NotLoggedInError

URL = os.environ.get("LOGINS_URL", "memory://")
TIMEOUT_S = 30


def create(kind, **options):
    with patch.object(logging.getLogger("holdfast_logins"), "warning"):
        return kind(URL, prefix=f"api{uuid4().hex[:6]}:", **options)


class LoginsTest(TestCase):
    def setUp(self):
        self.logins = create(Logins, limit=2)
        self.addCleanup(self.logins.close)
        self.ended = SimpleQueue()

    def device(self, user="ann", **options):
        login = Login(user, self.logins.start(user, **options))
        self.assertEqual(self.exist(login), [True])
        return login

    def exist(self, *logins):
        return [self.logins.check(one.user, one.secret) for one in logins]

    def watch(self, login, name):
        return self.logins.on_end(login, lambda: self.ended.put(name))

    def assert_ended(self, *names):
        """A watch of a login that never existed fires after all earlier ones that are due."""
        self.assertCountEqual([self.ended.get(timeout=TIMEOUT_S) for _ in names], names)
        self.watch(Login("ann", ""), "last")
        self.assertEqual(self.ended.get(timeout=TIMEOUT_S), "last")

    def test_only_the_secret_of_this_user_passes(self):
        login = self.device(42)
        for secret in [None, "", 7, "x" * 32, f"k.{login.secret}", "\ud800" * 32]:
            self.assertIs(self.logins.check(42, secret), False)
        self.assertEqual(self.exist(Login("bob", login.secret), Login("42", login.secret)), [False, True])
        for user in [None, "é" * 257]:
            self.assertIs(self.logins.check(user, login.secret), False)
        self.assertNotIn(login.secret, repr(login))
        self.logins.end(42, login.secret)
        self.assertEqual(self.exist(login), [False])

    def test_tokens_are_listed_and_ended_with_the_devices_but_outside_the_limit(self):
        oldest = self.device()
        token = self.device(token="Backup", caller=oldest)
        laptop, phone = self.device(agent="Script", address="192.0.2.1"), self.device()
        self.assertEqual(self.exist(oldest, token, laptop, phone), [False, True, True, True])
        first, second, _ = self.logins.devices("ann", caller=laptop)
        self.assertEqual((first.name, first.is_token, first.is_current), ("Backup", True, False))
        self.assertEqual((second.agent, second.addresses, second.is_current), ("Script", ("192.0.2.1",), True))
        self.assertEqual([self.logins.end_device(user, first.id) for user in ("bob", "ann")], [False, True])
        self.assertFalse(self.logins.end_device("ann", "\ud800"))
        token = self.device(token="Deployment")
        self.assertEqual(self.logins.end_all("ann"), 3)
        self.assertEqual(self.exist(token, laptop), [False, False])

    def test_an_impersonation_evicts_no_device(self):
        devices = self.device(), self.device(), self.device(caller=self.device("admin"))
        self.assertEqual(self.exist(*devices), [True, True, True])

    def test_ending_the_others_replaces_the_secret(self):
        for options in {}, {"token": "Backup"}:
            self.logins.end_all("ann")
            own, other = self.device(**options), self.device()
            secret, count = self.logins.end_others("ann", own.secret)
            self.assertEqual((count, self.exist(own, other, Login("ann", secret))), (1, [False, False, True]))
            self.assertEqual([one.is_token for one in self.logins.devices("ann")], [bool(options)])

    def test_an_ended_caller_changes_nothing(self):
        owner, admin = self.device(), self.device("admin")
        [device] = self.logins.devices("ann")
        self.logins.end_all("admin")
        for caller in admin, [owner, admin], Login("ann", None):
            self.assertRaises(NotLoggedInError, self.logins.start, "ann", token="Backup", caller=caller)
            self.assertRaises(NotLoggedInError, self.logins.end_device, "ann", device.id, caller=caller)
        self.assertRaises(NotLoggedInError, self.logins.end_others, "ann", admin.secret)
        self.assertEqual([one.id for one in self.logins.devices("ann")], [device.id])

    def test_wrong_arguments_are_errors(self):
        self.assertRaises(TypeError, self.logins.start, None)
        self.assertRaises(TypeError, self.logins.start, "ann", caller=[])
        self.assertRaises(TypeError, self.logins.on_end, ("ann", "secret"), print)
        self.assertRaisesRegex(LoginsError, "name", self.logins.start, "ann", token="")
        self.assertRaisesRegex(ConfigurationError, "ttl", self.logins.start, "ann", ttl=0)

    def test_a_watch_fires_once_at_a_deletion_a_new_secret_and_an_expiry(self):
        self.watch(Login("cy", self.logins.start("cy", lifetime=1)), "expired")
        admin, ann, bob = self.device("admin"), self.device(), self.device("bob")
        self.watch([admin, ann], "impersonation")
        self.watch(ann, "renewed")
        self.watch(bob, "bystander")
        self.watch(admin, "stopped")()
        self.assert_ended("expired")
        self.logins.end_all("admin")
        self.assert_ended("impersonation")
        self.logins.end_others("ann", ann.secret)
        self.assert_ended("renewed")

    def test_a_failing_callback_stops_no_other(self):
        login = self.device()
        self.logins.on_end(login, lambda: 1 / 0)
        self.watch(login, "other")
        with self.assertLogs("holdfast_logins", "ERROR"):
            self.logins.end_all("ann")
            self.assert_ended("other")


class AsyncLoginsTest(IsolatedAsyncioTestCase):
    async def test_a_callback_runs_in_the_event_loop(self):
        logins, loops = create(AsyncLogins), asyncio.Queue()
        self.addAsyncCleanup(logins.close)
        secret = await logins.start("ann")
        logins.on_end(Login("ann", secret), lambda: loops.put(asyncio.get_running_loop()))
        self.assertTrue(await logins.check("ann", secret))
        await logins.end("ann", secret)
        self.assertIs(await asyncio.wait_for(loops.get(), TIMEOUT_S), asyncio.get_running_loop())


if __name__ == "__main__":
    main()
