"""System checks, and the helpers of applications' own tests."""

from django_site import CACHE_ENGINE, OPTIONS, Case, check_ids, device_count, logged_in, name_of

# isort: split
from unittest.mock import patch

from django.conf import settings
from django.contrib import auth
from django.contrib.sessions.backends import db
from django.core import checks, mail
from django.http import HttpRequest
from django.test import SimpleTestCase, override_settings

from holdfast_logins import ConfigurationError
from holdfast_logins import django as logins
from holdfast_logins.django._settings import get_logins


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

    def test_the_stand_in_fails_the_check_in_production(self):
        with patch.dict(vars(mail)):
            del mail.outbox
            get_logins.cache_clear()
            self.assertEqual(check_ids(), ["holdfast_logins.E002"])
