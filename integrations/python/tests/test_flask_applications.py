"""What larger applications change in Flask and Flask-Login."""

from unittest import TestCase

from flask import Response, request
from flask_login import LoginManager, current_user, login_user
from test_flask import Account, create_app, logins
from werkzeug.datastructures import ImmutableMultiDict

from holdfast_logins import ConfigurationError

SUFFIX = "_P5000"


class RenamingResponse(Response):
    def set_cookie(self, key, *arguments, **options):
        super().set_cookie(key + SUFFIX, *arguments, **options)


class ApplicationTest(TestCase):
    def test_a_login_is_remembered_if_the_response_renames_cookies(self):
        app = create_app()
        LoginManager(app).user_loader(Account)

        class RenamingRequest(app.request_class):
            @property
            def cookies(self):
                return ImmutableMultiDict({name.removesuffix(SUFFIX): one for name, one in super().cookies.items()})

        app.request_class, app.response_class = RenamingRequest, RenamingResponse

        @app.get("/")
        def page():
            if request.args:
                login_user(Account("ann"), remember=True)
            return current_user.get_id() or ""

        client = app.test_client()

        def user_after_restart():
            client.delete_cookie("session" + SUFFIX)
            return client.get("/").text

        client.get("/?login")
        self.assertEqual(user_after_restart(), "ann")
        with app.app_context():
            logins.end_all_devices("ann")
        self.assertEqual(user_after_restart(), "")

    def test_a_copy_of_flask_login_is_refused_because_it_has_signals_of_its_own(self):
        app = create_app()
        app.login_manager = type("LoginManager", (), {})()
        with self.assertRaisesRegex(ConfigurationError, "copy of Flask-Login"):
            app.test_client().get("/")
