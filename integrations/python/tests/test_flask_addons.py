"""The extension beside Flask-SocketIO and Flask-Security, with the stand-in."""

from unittest import TestCase
from unittest.mock import patch

from cachelib import SimpleCache
from flask import Flask, session
from flask_login import LoginManager, UserMixin, current_user, login_user, logout_user
from flask_security import Security, SQLAlchemyUserDatastore, admin_change_password, hash_password
from flask_security import login_user as security_login_user
from flask_security.models import fsqla_v3
from flask_security.recoverable import generate_reset_password_token
from flask_session import Session
from flask_socketio import SocketIO
from flask_sqlalchemy import SQLAlchemy

from holdfast_logins import ServerError
from holdfast_logins._flask.users import get_logins, user_of
from holdfast_logins._memory import MemoryRecords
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


class SocketLoginTest(TestCase):
    """Handlers that call `login_user()` without reading `current_user`."""

    def setUp(self):
        self.app = self.create_app()
        LoginManager(self.app).user_loader(Account)
        self.app.add_url_rule("/login", "login", lambda: str(login_user(Account("ann"))))
        self.sockets = SocketIO(self.app, async_mode="threading")
        self.sockets.on_event("act", lambda: (self.action(), current_user.get_id() or "nobody")[1])
        self.browser = self.app.test_client()

    def create_app(self):
        return create_app()

    def connect(self):
        return self.sockets.test_client(self.app, flask_test_client=self.browser)

    def emit(self, socket, action=lambda: None):
        self.action = action
        return socket.emit("act", callback=True)

    def devices(self, name):
        with self.app.app_context():
            return logins.devices_of(name)

    def end_all(self, name):
        with self.app.app_context():
            logins.end_all_devices(name)

    def test_a_socket_from_an_impersonation_does_not_end_the_administrator_who_has_returned(self):
        self.app.add_url_rule("/become/<name>", "become", lambda name: str(login_user(Account(name))))
        for path in ("/login", "/become/bob"):
            self.browser.get(path)
        socket = self.connect()
        self.assertEqual(self.emit(socket), "bob")
        self.browser.get("/become/ann")
        self.assertEqual((self.emit(socket), self.browser.get("/").text), ("nobody", "ann"))

    def test_an_ended_login_cannot_log_in_again(self):
        for name in ("ann", "bob"):
            self.browser.get("/login")
            socket = self.connect()
            self.end_all("ann")
            self.assertEqual(self.emit(socket, lambda name=name: login_user(Account(name))), "nobody")
            self.assertEqual((self.emit(socket), self.devices(name)), ("nobody", []))

    def test_nor_can_a_login_without_a_secret(self):
        with self.browser.session_transaction() as earlier:
            earlier["_user_id"] = "ann"
        socket = self.connect()
        with patch.object(MemoryRecords, "check", return_value=[False]), self.assertLogs("holdfast_logins"):
            self.assertEqual(self.emit(socket, lambda: login_user(Account("bob"))), "nobody")
        self.assertEqual(self.devices("bob"), [])

    def test_an_authenticated_login_replaces_an_ended_one_at_once(self):
        self.browser.get("/login")
        socket = self.connect()
        self.end_all("ann")
        user = self.emit(socket, lambda: (login_user(Account("ann")), logins.start(is_authenticated=True)))
        self.assertEqual((user, self.emit(socket), len(self.devices("ann"))), ("ann", "ann", 1))

    def test_a_repeated_login_keeps_its_record_and_a_change_of_user_is_an_impersonation(self):
        self.browser.get("/login")
        socket = self.connect()
        self.assertEqual(self.emit(socket, lambda: login_user(Account("ann"))), "ann")
        self.assertEqual([one.count for one in self.devices("ann")], [1])
        self.assertEqual(self.emit(socket, lambda: login_user(Account("bob"))), "bob")
        self.end_all("ann")
        self.assertEqual((self.emit(socket), self.devices("bob")), ("nobody", []))

    def test_a_login_is_no_machine_and_is_checked_by_the_next_one(self):
        socket = self.connect()
        self.emit(socket, lambda: login_user(Account("ann")))
        self.assertEqual([one.is_machine for one in self.devices("ann")], [False])
        self.end_all("ann")
        self.assertEqual(self.emit(socket, lambda: login_user(Account("ann"))), "nobody")

    def test_a_login_can_follow_a_logout(self):
        self.browser.get("/login")
        socket = self.connect()
        self.emit(socket, logout_user)
        self.assertEqual(self.emit(socket, lambda: login_user(Account("bob"))), "bob")

    def test_an_outage_keeps_the_earlier_login(self):
        self.browser.get("/login")
        socket = self.connect()
        with patch.object(MemoryRecords, "check", side_effect=ServerError), self.assertRaises(ServerError):
            self.emit(socket, lambda: login_user(Account("bob")))
        self.assertEqual(self.emit(socket), "ann")

    def test_start_records_a_login_that_was_written_by_hand(self):
        self.assertEqual(self.emit(self.connect(), lambda: (session.update(_user_id="ann"), logins.start())), "ann")
        self.assertEqual(len(self.devices("ann")), 1)


class SocketLoginWithFlaskSessionTest(SocketLoginTest):
    def create_app(self):
        app = create_app(SESSION_TYPE="cachelib", SESSION_CACHELIB=SimpleCache())
        Session(app)
        return app


db = SQLAlchemy()
fsqla_v3.FsModels.set_db_info(db)


class Role(db.Model, fsqla_v3.FsRoleMixin):
    pass


class User(db.Model, fsqla_v3.FsUserMixin):
    pass


class SecurityTest(TestCase):
    user_function = staticmethod(lambda user: user.id)

    def setUp(self):
        self.app = create_app(
            HOLDFAST_USER=self.user_function,
            SQLALCHEMY_DATABASE_URI="sqlite://",
            WTF_CSRF_ENABLED=False,
            SECURITY_PASSWORD_HASH="pbkdf2_sha512",
            SECURITY_PASSWORD_HASH_PASSLIB_OPTIONS={"pbkdf2_sha512__rounds": 1},
            SECURITY_PASSWORD_SALT="salt",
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
                self.users.create_user(email=f"{name}@example.com", password=hash_password(OLD))
            db.session.commit()
            self.first_users = [user_of(user, user.get_id()) for user in User.query]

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

    def record_count(self):
        """Includes the records under an ID that an account no longer has."""
        with self.app.app_context():
            return sum(len(get_logins().devices(user)) for user in self.first_users)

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
        self.assertEqual(self.record_count(), 0)

    def test_a_change_without_a_request_leaves_no_device(self):
        self.logged_in("ann")
        with self.app.app_context():
            admin_change_password(self.user("ann"), NEW, notify=False)
            db.session.commit()
        self.assertEqual(self.record_count(), 0)

    def test_a_password_that_support_saves_ends_the_logins(self):
        thief, bob = self.logged_in("ann"), self.logged_in("bob")
        with self.app.app_context():
            self.user("ann").password = hash_password(NEW)
            db.session.commit()
        self.assertEqual((self.name(thief), self.name(bob)), ("", "bob"))

    def test_a_password_that_a_view_saves_keeps_this_device(self):
        def save():
            current_user.password = hash_password(NEW)
            db.session.commit()
            return ""

        self.app.add_url_rule("/save", "save", save)
        laptop, phone = self.logged_in("ann"), self.logged_in("ann")
        copy = self.app.test_client()
        copy.set_cookie("session", laptop.get_cookie("session").value)
        laptop.get("/save")
        self.assertEqual([self.name(one) for one in (laptop, phone, copy)], ["ann", "", ""])

    def test_a_password_that_is_never_saved_ends_nothing(self):
        laptop = self.logged_in("ann")
        with self.app.app_context():
            admin_change_password(self.user("ann"), NEW, notify=False)
            db.session.flush()
            db.session.rollback()
            savepoint = db.session.begin_nested()
            self.user("ann").password = hash_password(NEW)
            db.session.flush()
            savepoint.rollback()
            db.session.commit()
        self.assertEqual(self.name(laptop), "ann")

    def test_a_password_is_not_saved_if_its_logins_cannot_be_ended(self):
        with self.app.app_context(), patch.object(MemoryRecords, "delete_user", side_effect=ServerError):
            self.user("ann").password = hash_password(NEW)
            self.assertRaises(ServerError, db.session.commit)
        self.logged_in("ann", OLD)

    def test_rehashing_ends_nothing(self):
        with self.app.app_context():
            db.session.execute(db.update(User).values(password=OLD))
            db.session.commit()
        with patch.object(self.app.extensions["security"].pwd_context, "needs_update", return_value=False):
            laptop = self.logged_in("ann")
        self.logged_in("ann")
        with self.app.app_context():
            self.assertNotEqual(self.user("ann").password, OLD)
        self.assertEqual(self.name(laptop), "ann")

    def test_a_deleted_account_or_a_new_id_leaves_no_record(self):
        self.logged_in("ann")
        self.logged_in("bob")
        with self.app.app_context():
            self.users.delete_user(self.user("ann"))
            self.users.set_uniquifier(self.user("bob"))
            db.session.commit()
        self.assertEqual(self.record_count(), 0)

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


class SecurityWithoutUserFunctionTest(SecurityTest):
    user_function = None
