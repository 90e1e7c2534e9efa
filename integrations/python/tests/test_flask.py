"""What the conformance test cannot see over HTTP. These tests use the stand-in, as an application's own tests would."""

import logging
import subprocess
import sys
from datetime import timedelta
from threading import Thread
from unittest import TestCase
from unittest.mock import patch

from flask import Blueprint, Flask, flash, g, session
from flask_login import (
    AnonymousUserMixin,
    FlaskLoginClient,
    LoginManager,
    UserMixin,
    current_user,
    login_user,
    logout_user,
    user_logged_in,
)

from holdfast_logins import ConfigurationError, LoginsError, ReauthenticationRequiredError, ServerError
from holdfast_logins._memory import MemoryRecords
from holdfast_logins.flask import HoldfastLogins

logins = HoldfastLogins()
OWN_COOKIE = "remember_token_holdfast"


class Account(UserMixin):
    def __init__(self, name):
        self.id = name


def create_app():
    app = Flask(__name__)
    app.config.update(TESTING=True, SECRET_KEY="key", HOLDFAST_URL="memory://", HOLDFAST_PREFIX="shop:")
    logins.init_app(app)
    return app


class FlaskTest(TestCase):
    def setUp(self):
        self.app, self.vanished = create_app(), set()
        self.app.test_client_class = FlaskLoginClient
        LoginManager(self.app).user_loader(lambda name: None if name in self.vanished else Account(name))

        @self.app.get("/")
        def act():
            self.action()
            return current_user.get_id() or ""

    def visit(self, client, action=lambda: None):
        self.action = action
        return client.get("/").text

    def logged_in(self, name, **options):
        client = self.app.test_client()
        self.visit(client, lambda: login_user(Account(name), **options))
        return client

    def end_all(self, name):
        with self.app.app_context():
            return logins.end_all_devices(name)

    def log_users(self):
        """Adds the current user to each of the package's log entries, and returns the list of those users."""
        logger, users = logging.getLogger("holdfast_logins"), []
        handler = logging.Handler()
        handler.addFilter(lambda _: users.append(current_user.get_id()))
        logger.addHandler(handler)
        self.addCleanup(logger.removeHandler, handler)
        self.addCleanup(logger.setLevel, logger.level)
        logger.setLevel(logging.INFO)
        return users

    def test_a_device_keeps_its_last_addresses(self):
        client = self.logged_in("ann")

        def addresses_after(address):
            client.get("/", environ_base={"REMOTE_ADDR": address})
            with self.app.app_context():
                return logins.devices_of("ann")[0].addresses

        self.action = lambda: None
        self.assertEqual(addresses_after("192.0.2.1"), ("192.0.2.1", "127.0.0.1"))
        addresses_after("192.0.2.2")
        self.assertEqual(addresses_after("192.0.2.3"), ("192.0.2.3", "192.0.2.2", "192.0.2.1"))

    def test_a_log_that_names_the_user_does_not_admit_an_ended_login(self):
        with_session, remembered = self.logged_in("ann"), self.logged_in("ann", remember=True)
        remembered.delete_cookie("session")
        self.end_all("ann")
        users = self.log_users()
        self.assertEqual([self.visit(with_session), self.visit(remembered)], ["", ""])
        self.assertEqual(users, [None, None])

    def test_a_token_works_beside_an_ended_login(self):
        client = self.logged_in("ann")
        self.end_all("ann")
        self.app.login_manager.request_loader(lambda _: Account("bob"))
        self.assertEqual(self.visit(client), "bob")

    def test_a_log_that_names_the_user_does_not_block_the_first_request(self):
        self.app.config.update(TESTING=False, DEBUG=True)
        users = self.log_users()
        request = Thread(target=self.visit, args=[self.app.test_client()], daemon=True)
        request.start()
        request.join(20)
        self.assertEqual(users, [None])

    def test_an_application_may_send_the_signal_of_a_login_itself(self):
        def log_in(**details):
            session["_user_id"] = "ann"
            user_logged_in.send(self.app, **details)

        for details in ({}, {"user": Account("ann"), "method": "link"}):
            self.visit(self.app.test_client(), lambda details=details: log_in(**details))
            self.assertEqual(self.end_all("ann"), 1)

    def test_an_ended_session_without_a_secret_is_empty_in_the_view_with_the_user_function(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"north:{user.id}"
        client = self.app.test_client()
        with client.session_transaction() as earlier:
            earlier.update(_user_id="ann", administrator="bob")

        def leave():
            if "administrator" in session:
                login_user(Account(session.pop("administrator")))

        with patch.object(MemoryRecords, "check", return_value=[False]), self.assertLogs("holdfast_logins"):
            self.assertEqual(self.visit(client, leave), "")

    def test_a_login_in_a_remembered_browser_keeps_its_record_with_the_user_function(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"north:{user.id}"
        client = self.logged_in("ann", remember=True)
        client.delete_cookie("session")
        self.visit(client, lambda: login_user(Account("ann")))
        self.assertEqual(self.end_all("ann"), 1)

    def test_a_view_that_finds_the_tenant_itself_is_checked(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"north:{user.id}"
        self.app.login_manager.user_loader(lambda name: g.get("tenant") and Account(name))
        client = self.app.test_client(user=Account("ann"))
        with patch.object(MemoryRecords, "check", return_value=[False]), self.assertLogs("holdfast_logins"):
            self.assertEqual(self.visit(client, lambda: setattr(g, "tenant", "north")), "")

    def test_start_takes_the_user_that_was_logged_in(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"{getattr(user, 'tenant', 'south')}:{user.id}"
        ann = Account("ann")
        ann.tenant = "north"
        self.visit(self.app.test_client(), lambda: (login_user(ann), logins.start(is_authenticated=True)))
        self.assertEqual((self.end_all(ann), self.end_all("ann")), (1, 0))

    def test_the_test_client_of_flask_login_works(self):
        self.assertEqual(self.visit(self.app.test_client(user=Account("ann"))), "ann")

    def test_an_application_without_flask_login_fails(self):
        self.assertRaisesRegex(ConfigurationError, "LoginManager", create_app().test_client().get, "/")

    def test_a_missing_setting_fails_at_once(self):
        self.assertRaisesRegex(ConfigurationError, "PREFIX.*HOLDFAST_", HoldfastLogins, Flask(__name__))

    def test_the_cookie_has_the_attributes_of_the_remember_cookie(self):
        self.app.config.update(REMEMBER_COOKIE_HTTPONLY=False, REMEMBER_COOKIE_SAMESITE="Strict")
        client = self.logged_in("ann", remember=True, duration=timedelta(days=3))
        own, theirs = client.get_cookie(OWN_COOKIE), client.get_cookie("remember_token")
        self.assertEqual((own.expires, own.same_site, own.http_only), (theirs.expires, "Strict", True))
        self.visit(client, logout_user)
        self.assertIsNone(client.get_cookie(OWN_COOKIE))

    def test_refreshed_remember_cookies_keep_working(self):
        self.app.config["REMEMBER_COOKIE_REFRESH_EACH_REQUEST"] = True
        client = self.logged_in("ann")
        client.delete_cookie("session")
        self.assertEqual(self.visit(client), "ann")

    def test_a_vanished_user_does_not_fall_back_to_an_unchecked_cookie(self):
        ann, thief = self.logged_in("ann", remember=True), self.logged_in("thief")
        thief.set_cookie("remember_token", ann.get_cookie("remember_token").value)
        self.vanished.add("thief")
        self.assertEqual(self.visit(thief), "")

    def test_a_remembered_impersonation_needs_the_administrator(self):
        client = self.logged_in("admin")
        self.visit(client, lambda: login_user(Account("ann"), remember=True))
        client.delete_cookie("session")
        self.assertEqual(self.visit(client), "ann")
        self.end_all("admin")
        client.delete_cookie("session")
        self.assertEqual(self.visit(client), "")

    def test_clearing_the_session_ends_a_login_that_is_not_remembered(self):
        for remember in (False, True):
            self.visit(self.logged_in("ann", remember=remember), lambda: session.clear())
            self.assertEqual(self.end_all("ann"), int(remember))

    def test_only_a_fresh_login_may_end_devices(self):
        remembered = self.logged_in("ann", remember=True)
        remembered.delete_cookie("session")
        for client in (remembered, self.logged_in("ann", fresh=False)):
            self.assertRaises(ReauthenticationRequiredError, self.visit, client, logins.end_other_devices)

    def test_a_failed_logout_changes_nothing(self):
        self.app.register_error_handler(ServerError, lambda _: (f"failed {current_user.get_id()}", 500))
        client = self.logged_in("ann", remember=True)
        with patch.object(MemoryRecords, "delete", side_effect=ServerError):
            self.assertEqual(self.visit(client, logout_user), "failed None")
        self.assertIsNotNone(client.get_cookie(OWN_COOKIE))
        self.assertEqual(self.visit(client), "ann")

    def test_a_failed_check_does_not_save_the_session_again(self):
        self.app.register_error_handler(ServerError, lambda _: flash("Try again.") or ("failed", 500))
        client = self.logged_in("ann")
        with patch.object(MemoryRecords, "check", side_effect=ServerError):
            response = client.get("/")
        self.assertEqual((response.status_code, response.headers.getlist("Set-Cookie")), (500, []))
        self.assertEqual(self.visit(client), "ann")

    def test_a_failed_check_does_not_refresh_the_remember_cookie(self):
        self.app.config.update(REMEMBER_COOKIE_REFRESH_EACH_REQUEST=True)
        self.app.register_error_handler(ServerError, lambda _: ("failed", 500, {"Set-Cookie": "own=1"}))
        client = self.logged_in("ann", remember=True)
        with patch.object(MemoryRecords, "check", side_effect=ServerError):
            response = client.get("/")
        self.assertEqual((response.status_code, response.headers.getlist("Set-Cookie")), (500, ["own=1"]))
        client.delete_cookie("session")
        self.assertEqual(self.visit(client), "ann")

    def test_a_failed_check_still_lets_a_handler_delete_the_remember_cookie(self):
        self.app.register_error_handler(ServerError, lambda _: session.update(_remember="clear") or ("failed", 500))
        client = self.logged_in("ann", remember=True)
        with patch.object(MemoryRecords, "check", side_effect=ServerError):
            client.get("/")
        self.assertEqual([client.get_cookie("remember_token"), client.get_cookie(OWN_COOKIE)], [None, None])

    def test_loading_the_user_checks_without_a_dispatched_request(self):
        cookie = self.logged_in("ann").get_cookie("session").value
        for expected in ("ann", None):
            with self.app.test_request_context(headers={"Cookie": f"session={cookie}"}):
                self.assertEqual(current_user.get_id(), expected)
            self.end_all("ann")

    def test_an_anonymous_login_is_no_error(self):
        for client in (self.app.test_client(), self.logged_in("ann")):
            self.assertEqual(self.visit(client, lambda: login_user(AnonymousUserMixin(), force=True)), "")
            self.assertEqual(self.visit(client), "")
        self.assertEqual(self.end_all("ann"), 0)

    def test_a_refusal_issues_no_session_cookie(self):
        client = self.logged_in("ann", remember=True)
        self.end_all("ann")
        self.assertEqual(self.visit(client), "")
        self.assertEqual([client.get_cookie(name) for name in ("session", "remember_token", OWN_COOKIE)], [None] * 3)

    def test_a_logout_after_clearing_the_session_is_final_with_the_user_function(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"north:{user.id}"
        self.visit(self.logged_in("ann"), lambda: (session.clear(), logout_user()))
        self.assertEqual(self.end_all("ann"), 0)

    def test_the_current_user_is_found_although_its_id_has_changed(self):
        def rename_and_end():
            current_user.id = "a new token"
            self.assertEqual(len(logins.devices_of(current_user)), 1)
            self.assertEqual(logins.end_all_devices(current_user), 1)

        self.visit(self.logged_in("ann"), rename_and_end)

    def test_a_late_mark_for_a_machine_is_an_error(self):
        def log_in():
            login_user(Account("ann"))
            logins.mark_as_machine()

        self.assertRaisesRegex(LoginsError, "before login_user", self.visit, self.app.test_client(), log_in)

    def test_a_failed_renewal_does_not_fail_the_page(self):
        client = self.logged_in("ann")
        with (
            patch.object(MemoryRecords, "check", side_effect=[[True], ServerError]),
            self.assertLogs("holdfast_logins"),
        ):
            self.assertEqual(self.visit(client, lambda: session.update(_holdfast_renewed=0)), "ann")

    def test_the_user_function_runs_after_the_application_has_found_its_tenant(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"{g.tenant}:{user.id}"
        tenant = "north"
        self.app.before_request(lambda: setattr(g, "tenant", tenant))
        client = self.logged_in("ann", remember=True)
        self.assertEqual(self.visit(client), "ann")
        client.delete_cookie("session")
        self.assertEqual(self.visit(client), "ann")
        # The stand-in admits a login without a secret, so it is the list that shows whose login this is.
        tenant = "south"
        self.visit(client, lambda: self.assertEqual(logins.devices(), []))

    def test_a_page_costs_one_check_with_the_user_function(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"north:{user.id}"
        client = self.logged_in("ann", remember=True)
        with patch.object(MemoryRecords, "check", return_value=[True]) as check:
            self.assertEqual(self.visit(client), "ann")
        self.assertEqual(check.call_count, 1)

    def test_a_login_after_a_vanished_user_is_a_device(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"north:{user.id}"
        client = self.logged_in("ann")
        self.vanished.add("ann")
        self.visit(client, lambda: current_user.is_anonymous and login_user(Account("bob")))
        self.visit(client, lambda: self.assertFalse(logins.devices()[0].is_impersonation))
        self.assertRaisesRegex(LoginsError, "user_loader finds none", self.end_all, "ann")
        self.assertEqual(self.end_all(Account("ann")), 1)

    def test_a_failing_function_fails_the_login(self):
        for setting in ("HOLDFAST_LIMIT", "HOLDFAST_USER"):
            with self.subTest(setting):
                self.setUp()
                self.app.config[setting] = lambda user: 1 / 0
                self.app.register_error_handler(ZeroDivisionError, lambda _: (f"failed {current_user.get_id()}", 500))
                client = self.app.test_client()
                self.assertEqual(self.visit(client, lambda: login_user(Account("ann"))), "failed None")
                self.assertEqual(self.visit(client), "")

    def test_a_login_in_a_made_up_request_is_a_machine(self):
        self.app.config["HOLDFAST_LIMIT"] = 1
        laptop = self.logged_in("ann")
        self.visit(laptop)
        for _ in range(3):
            with self.app.test_request_context():
                login_user(Account("ann"))
                cookie = self.app.session_interface.get_signing_serializer(self.app).dumps(dict(session))
            renderer = self.app.test_client()
            renderer.set_cookie("session", cookie)
            self.assertEqual(self.visit(renderer), "ann")
        self.assertEqual(self.visit(laptop), "ann")
        with self.app.app_context():
            self.assertEqual([(one.is_machine, one.count) for one in logins.devices_of("ann")], [(False, 1), (True, 3)])

    def test_a_login_in_the_handshake_of_a_websocket_is_no_machine(self):
        with self.app.test_request_context(headers={"Upgrade": "websocket"}):
            login_user(Account("ann"))
            self.assertFalse(logins.devices()[0].is_machine)

    def test_a_static_file_refreshes_no_cookie_of_its_unchecked_login(self):
        self.app.config.update(REMEMBER_COOKIE_REFRESH_EACH_REQUEST=True)
        self.app.register_blueprint(Blueprint("files", __name__, static_folder=".", static_url_path="/files"))
        client = self.logged_in("ann", remember=True)
        self.visit(client, lambda: setattr(session, "permanent", True))
        with client.get("/files/test_flask.py") as response:
            self.assertEqual((response.status_code, response.headers.getlist("Set-Cookie")), (200, []))
        self.assertEqual(self.visit(client), "ann")

    def test_a_view_named_static_is_checked(self):
        pages = Blueprint("pages", __name__)
        pages.add_url_rule("/terms", "static", lambda: session.get("_user_id", ""))
        self.app.register_blueprint(pages)
        client = self.logged_in("ann")
        self.end_all("ann")
        self.assertEqual(client.get("/terms").text, "")

    def impersonating(self):
        desk = self.logged_in("admin")
        self.visit(desk, lambda: (session.update(administrator="admin"), login_user(Account("ann"))))
        return desk

    def fields(self, client):
        with client.session_transaction() as stored:
            return {name for name in stored if name == "_flashes" or not name.startswith("_")}

    def test_an_impersonation_that_ends_without_a_return_leaves_only_the_flash_and_the_new_login(self):
        def log_in(name):
            session["token"] = name
            login_user(Account(name))
            logins.start(is_authenticated=True)

        for name, (end, user, kept) in {
            "logout": (logout_user, "", set()),
            "anonymous": (lambda: login_user(AnonymousUserMixin(), force=True), "", set()),
            "another user": (lambda: log_in("bob"), "bob", {"token"}),
            "the target": (lambda: log_in("ann"), "ann", {"token"}),
            "a return": (lambda: login_user(Account("admin")), "admin", {"administrator"}),
        }.items():
            with self.subTest(name):
                desk = self.impersonating()
                self.visit(desk, lambda: flash("Saved"))
                self.visit(desk, end)
                self.assertEqual((self.visit(desk), self.fields(desk)), (user, {"_flashes", *kept}))

    def test_an_ordinary_logout_or_change_of_user_keeps_the_session(self):
        for end in (logout_user, lambda: (login_user(Account("bob")), logins.start(is_authenticated=True))):
            client = self.logged_in("ann")
            self.visit(client, lambda: session.update(cart="book"))
            self.visit(client, end)
            self.assertEqual(self.fields(client), {"cart"})

    def test_strong_session_protection_leaves_no_way_back_to_the_administrator(self):
        self.app.config["SESSION_PROTECTION"] = "strong"
        desk = self.impersonating()
        desk.environ_base["HTTP_USER_AGENT"] = "another browser"
        self.assertEqual(self.visit(desk), "")
        self.visit(desk, lambda: self.assertNotIn("administrator", session))

    def test_a_logout_ends_the_record_although_the_account_is_not_found(self):
        self.app.config["HOLDFAST_USER"] = lambda user: f"north:{user.id}"
        client = self.logged_in("ann")
        self.vanished.add("ann")
        self.visit(client, logout_user)
        self.assertEqual(self.end_all(Account("ann")), 0)

    def test_a_missing_flask_login_is_named(self):
        program = "import sys; sys.modules['flask_login'] = None; import holdfast_logins.flask"
        result = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)  # noqa: S603
        self.assertRegex(result.stderr, "Flask-Login.*pip install flask-login")
