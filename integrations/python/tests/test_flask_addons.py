"""The extension beside Flask-SocketIO and Flask-Security, with the stand-in."""

from unittest import TestCase

from cachelib import SimpleCache
from flask import Flask
from flask_login import LoginManager, UserMixin, current_user, login_user
from flask_security import Security, SQLAlchemyUserDatastore, admin_change_password
from flask_security import login_user as security_login_user
from flask_security.models import fsqla_v3
from flask_security.recoverable import generate_reset_password_token
from flask_session import Session
from flask_socketio import SocketIO
from flask_sqlalchemy import SQLAlchemy

from holdfast_logins.flask import HoldfastLogins

logins = HoldfastLogins()
OLD, NEW = "the old password", "the new password"


def create_app(**settings):
    app = Flask(__name__)
    app.config.update(TESTING=True, SECRET_KEY="key", HOLDFAST_URL="memory://", HOLDFAST_PREFIX="shop:", **settings)
    logins.init_app(app)
    app.add_url_rule("/", "who", lambda: getattr(current_user, "email", ""))
    return app


class Account(UserMixin):
    def __init__(self, name):
        self.id = self.email = name


class SocketTest(TestCase):
    def assert_deletion_holds(self, app, **options):
        LoginManager(app).user_loader(Account)
        app.add_url_rule("/login", "login", lambda: str(login_user(Account("ann"), remember=True)))
        sockets = SocketIO(app, async_mode="threading", **options)
        sockets.on_event("connect", lambda: current_user.is_authenticated)
        sockets.on_event("who", lambda: current_user.get_id() or "nobody")
        browser = app.test_client()
        browser.get("/login")
        socket = sockets.test_client(app, flask_test_client=browser)
        self.assertEqual(socket.emit("who", callback=True), "ann")
        with app.app_context():
            logins.end_all_devices("ann")
        self.assertFalse(sockets.test_client(app, flask_test_client=browser).is_connected())
        self.assertEqual([socket.emit("who", callback=True) for _ in "12"], ["nobody"] * 2)

    def test_with_cookie_sessions(self):
        self.assert_deletion_holds(create_app())

    def test_with_flask_session(self):
        for manage_session in (True, False):
            with self.subTest(manage_session=manage_session):
                app = create_app(SESSION_TYPE="cachelib", SESSION_CACHELIB=SimpleCache())
                Session(app)
                self.assert_deletion_holds(app, manage_session=manage_session)


db = SQLAlchemy()
fsqla_v3.FsModels.set_db_info(db)


class Role(db.Model, fsqla_v3.FsRoleMixin):
    pass


class User(db.Model, fsqla_v3.FsUserMixin):
    pass


class SecurityTest(TestCase):
    def setUp(self):
        self.app = create_app(
            HOLDFAST_USER=lambda user: user.id,
            SQLALCHEMY_DATABASE_URI="sqlite://",
            WTF_CSRF_ENABLED=False,
            SECURITY_PASSWORD_HASH="plaintext",
            SECURITY_CHANGEABLE=True,
            SECURITY_RECOVERABLE=True,
            SECURITY_REGISTERABLE=True,
            SECURITY_SEND_REGISTER_EMAIL=False,
            SECURITY_SEND_PASSWORD_CHANGE_EMAIL=False,
            SECURITY_SEND_PASSWORD_RESET_NOTICE_EMAIL=False,
            SECURITY_EMAIL_VALIDATOR_ARGS={"check_deliverability": False},
        )
        db.init_app(self.app)
        self.users = Security(self.app, SQLAlchemyUserDatastore(db, User, Role)).datastore
        self.app.add_url_rule("/become/<name>", "become", lambda name: str(security_login_user(self.user(name))))
        with self.app.app_context():
            self.addCleanup(db.engine.dispose)
            db.create_all()
            for name in ("ann", "bob"):
                self.users.create_user(email=f"{name}@example.com", password=OLD)
            db.session.commit()

    def user(self, name):
        return self.users.find_user(email=f"{name}@example.com")

    def logged_in(self, name, password=OLD, client=None):
        client = client or self.app.test_client()
        client.post("/login", data={"email": f"{name}@example.com", "password": password, "remember": "y"})
        self.assertEqual(self.name(client), name)
        return client

    def name(self, client):
        return client.get("/").text.partition("@")[0]

    def kinds(self, name):
        """The first letters of the IDs of the user's records."""
        with self.app.app_context():
            return "".join(device.id[0] for device in logins.devices_of(self.user(name)))

    def end_all(self, name):
        with self.app.app_context():
            logins.end_all_devices(self.user(name))

    def change_password(self, client):
        client.post("/change", data={"password": OLD, "new_password": NEW, "new_password_confirm": NEW})

    def test_a_password_change_keeps_this_device_and_no_other(self):
        laptop, phone = self.logged_in("ann"), self.logged_in("ann")
        self.change_password(laptop)
        self.assertEqual((self.name(laptop), self.name(phone), self.kinds("ann")), ("ann", "", "d"))
        laptop.delete_cookie("session")
        self.assertEqual(self.name(laptop), "ann")
        self.logged_in("ann", NEW, phone)
        self.assertEqual(self.kinds("ann"), "dd")
        self.end_all("ann")
        self.assertEqual((self.name(laptop), self.name(phone)), ("", ""))

    def test_a_registration_logs_in_before_its_user_is_saved(self):
        client = self.app.test_client()
        client.post("/register", data={"email": "cy@example.com", "password": NEW, "password_confirm": NEW})
        self.assertEqual((self.name(client), self.kinds("cy")), ("cy", "d"))

    def test_a_reset_leaves_no_device(self):
        self.logged_in("ann")
        with self.app.app_context():
            token = generate_reset_password_token(self.user("ann"))
        self.app.test_client().post(f"/reset/{token}", data={"password": NEW, "password_confirm": NEW})
        self.assertEqual(self.kinds("ann"), "")

    def test_a_change_without_a_request_leaves_no_device(self):
        self.logged_in("ann")
        with self.app.app_context():
            admin_change_password(self.user("ann"), NEW, notify=False)
        self.assertEqual(self.kinds("ann"), "")

    def test_commands_and_jobs_find_a_user_by_the_id(self):
        self.logged_in("ann")
        with self.app.app_context():
            ann = self.user("ann").get_id()
            self.assertEqual(logins.end_all_devices(ann), 1)
        result = self.app.test_cli_runner().invoke(args="holdfast transition --days 1 -", input=ann)
        self.assertIn("Created 1", result.output)

    def test_an_impersonation_ends_with_its_administrator(self):
        desk = self.logged_in("bob")
        desk.get("/become/ann")
        self.assertEqual((self.name(desk), self.kinds("ann")), ("ann", "i"))
        self.end_all("bob")
        self.assertEqual(self.name(desk), "")

    def test_without_the_user_function_it_warns_and_a_changed_password_is_no_impersonation(self):
        del self.app.config["HOLDFAST_USER"]
        with self.assertLogs("holdfast_logins") as logs:
            laptop = self.logged_in("ann")
        self.assertIn("HOLDFAST_USER", logs.output[0])
        self.change_password(laptop)
        self.assertEqual((self.name(laptop), self.kinds("ann")), ("ann", "d"))
