"""The ways in which an application with Flask-SQLAlchemy can choose a database, with the stand-in."""

from pathlib import Path
from tempfile import TemporaryDirectory
from unittest import TestCase

import sqlalchemy as sa
from flask import Flask, g, request, session
from flask_login import LoginManager, UserMixin, current_user, login_user
from flask_sqlalchemy import SQLAlchemy
from flask_sqlalchemy.session import Session

from holdfast_logins import ConfigurationError
from holdfast_logins._flask.requests import user_for
from holdfast_logins.flask import HoldfastLogins

logins = HoldfastLogins()


class TenantTest(TestCase):
    """Every database and schema has a user 1. A request names its tenant in the query."""

    def build(self, choose=None, bind_key=None, extension=SQLAlchemy, **settings):
        class Router(Session):
            def get_bind(self, mapper=None, clause=None, **options):
                return choose(self) or super().get_bind(mapper, clause, **options)

        folder = TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.url = url = lambda name: f"sqlite:///{Path(folder.name, name)}"
        self.app = app = Flask(__name__)
        app.config.update(TESTING=True, SECRET_KEY="key", HOLDFAST_URL="memory://", HOLDFAST_PREFIX="shop:", **settings)
        app.config["SQLALCHEMY_DATABASE_URI"] = url("main")
        app.config["SQLALCHEMY_BINDS"] = {"north": url("north"), "south": url("south"), "primary": url("main")}
        self.db = db = extension(app, session_options={"class_": Router} if choose else {})
        self.model = self.user_model("User", bind_key)
        logins.init_app(app)
        self.loads = []
        LoginManager(app).user_loader(lambda one: self.loads.append(one) or db.session.get(self.model, int(one)))
        app.before_request(lambda: self.enter(request.args.get("tenant")))
        app.add_url_rule("/", "act", lambda: (self.action(), current_user.get_id() or "")[1])
        with app.app_context():
            for key, engine in SQLAlchemy.engines.fget(db).items():
                self.addCleanup(engine.dispose)
                if key != "primary":
                    with engine.begin() as connection:
                        connection.exec_driver_sql("create table user as select 1 as id")
                engine.dispose()
                sa.event.listen(engine, "connect", lambda connection, _: self.attach_schemas(connection, folder.name))

    def attach_schemas(self, connection, folder):
        for name in ("north", "south"):
            connection.execute(f"attach ? as {name}", [str(Path(folder, name))])

    def user_model(self, name, bind_key):
        fields = {"__tablename__": "user", "__bind_key__": bind_key, "id": sa.Column(sa.Integer, primary_key=True)}
        return type(name, (UserMixin, self.db.Model), fields)

    def enter(self, tenant):
        g.tenant = tenant

    def visit(self, client, tenant, action=lambda: None):
        self.action = action
        return client.get("/", query_string={"tenant": tenant}).text

    def logged_in(self, tenant):
        client = self.app.test_client()
        self.visit(client, tenant, lambda: login_user(self.db.session.get(self.model, 1), remember=True))
        return client

    def in_job(self, tenant, action):
        with self.app.app_context():
            self.enter(tenant)
            return action()

    def place(self, tenant=None):
        return self.in_job(tenant, lambda: user_for(self.db.session.get(self.model, 1)).place)

    def assert_apart(self, *places):
        self.assertEqual((self.place("north"), self.place("south"), self.place()), (*places, ""))
        north, south = self.logged_in("north"), self.logged_in("south")
        self.visit(north, "north", lambda: self.assertEqual(len(logins.devices()), 1))
        self.assertEqual(self.in_job("north", lambda: logins.end_all_devices("1")), 1)
        self.assertEqual((self.visit(north, "north"), self.visit(south, "south")), ("", "1"))
        south.delete_cookie("session")
        self.assertEqual(self.visit(south, "south"), "1")
        self.visit(south, "south", lambda: (current_user.id, self.db.session.commit(), self.end_own_logins()))
        for tenant in ("north", None):
            with_session, remembered = self.logged_in("south"), self.logged_in("south")
            remembered.delete_cookie("session")
            self.assertEqual([self.visit(one, tenant) for one in (with_session, remembered)], ["", ""])

    def end_own_logins(self):
        self.assertEqual(logins.end_all_devices(current_user), 1)

    def assert_keys_kept(self):
        client = self.logged_in("north")
        self.assertEqual((self.place("north"), self.visit(client, "south")), ("", "1"))
        self.assertEqual(self.in_job(None, lambda: logins.end_all_devices("1")), 1)
        self.assertEqual(self.visit(client, "north"), "")

    def by_tenant(self, _):
        return g.get("tenant") and self.db.engines[g.tenant]

    def test_a_session_that_chooses_the_bind(self):
        self.build(self.by_tenant)
        self.assert_apart("north", "south")

    def test_the_check_creates_no_database_session_before_the_tenant_is_known(self):
        def enter(tenant):
            self.assertFalse(self.db.session.registry.has())
            g.tenant = tenant

        self.build(self.by_tenant)
        client = self.logged_in("north")
        self.enter = enter
        self.assertEqual(self.visit(client, "north"), "1")

    def test_a_remembered_login_survives_a_view_that_chooses_the_tenant_itself(self):
        self.build(self.by_tenant)
        client = self.logged_in("north")
        client.delete_cookie("session")
        self.assertEqual(self.visit(client, None, lambda: self.enter("north")), "1")

    def test_an_extension_that_chooses_the_engines(self):
        class Choosing(SQLAlchemy):
            @property
            def engines(self):
                return {None: super().engines[g.get("tenant")]}

        self.build(extension=Choosing)
        self.assert_apart("north", "south")

    def test_a_schema_on_the_engine(self):
        self.build(lambda _: self.db.engine.execution_options(schema_translate_map={None: g.get("tenant")}))
        self.assert_apart("default/north", "default/south")

    def test_a_schema_on_the_connection(self):
        def enter(tenant):
            self.db.session.connection(execution_options={"schema_translate_map": {None: tenant}})

        self.enter = enter
        self.build()
        self.assert_apart("default/north", "default/south")
        self.assertIn("HOLDFAST_USER", self.in_job("north", self.transition))

    def test_a_schema_for_each_transaction(self):
        def choose(_, __, connection):
            connection.execution_options(schema_translate_map={None: g.get("tenant")})

        self.build()
        sa.event.listen(self.db.session, "after_begin", choose)
        self.assert_apart("default/north", "default/south")

    def test_a_model_for_each_bind(self):
        self.build()
        other = self.user_model("NorthUser", "north")
        self.assertEqual(self.place(), "")
        self.assertEqual(self.in_job(None, lambda: user_for(self.db.session.get(other, 1)).place), "north")

    def test_the_token_of_a_shard(self):
        self.build()
        user = self.in_job(None, lambda: user_for(self.db.session.get(self.model, 1, identity_token="eu")))
        self.assertEqual(user.place, "eu")

    def test_one_database_keeps_its_keys(self):
        for bind_key in (None, "north"):
            with self.subTest(bind_key):
                self.build(bind_key=bind_key)
                self.assert_keys_kept()

    def test_a_schema_for_the_whole_site_keeps_the_keys(self):
        self.build(SQLALCHEMY_ENGINE_OPTIONS={"execution_options": {"schema_translate_map": {None: "north"}}})
        self.assert_keys_kept()

    def test_read_replicas_keep_the_keys(self):
        for primary in (None, "primary"):
            with self.subTest(primary):
                self.build(lambda one, primary=primary: self.db.engines[primary if one._flushing else "north"])
                self.assert_keys_kept()

    def test_the_user_function_keeps_the_keys(self):
        self.build(self.by_tenant, HOLDFAST_USER=lambda user: user.id)
        self.assert_keys_kept()

    def test_another_engine_for_the_configured_url_keeps_the_keys(self):
        self.build(lambda _: own)
        own = sa.create_engine(self.url("main"), poolclass=sa.NullPool)
        with self.app.app_context():
            # Flask-SQLAlchemy completes a URL, as with MySQL's charset.
            self.db.engine.url = own.url.update_query_dict({"charset": "utf8mb4"})
        self.assert_keys_kept()

    def test_a_replica_for_whole_requests_is_refused_with_the_remedy(self):
        self.build(self.by_tenant)
        with self.assertLogs("holdfast_logins", "WARNING") as logs:
            self.assertEqual(self.visit(self.logged_in(None), "north"), "")
        self.assertRegex(logs.output[0], "replica.*HOLDFAST_USER")

    def test_an_unknown_database_is_refused_with_the_remedy(self):
        self.build(lambda _: g.get("tenant") and sa.create_engine(self.url(g.tenant), poolclass=sa.NullPool))
        self.assertRaisesRegex(ConfigurationError, "SQLALCHEMY_BINDS.*HOLDFAST_USER", self.logged_in, "north")

    def test_a_page_loads_its_user_once(self):
        for choose in (None, self.by_tenant):
            self.build(choose)
            self.visit(self.logged_in("north"), "north")
            self.assertEqual(self.loads, ["1"])

    def test_with_one_database_an_ended_session_is_empty_before_any_function_of_the_application(self):
        self.build()
        seen = []
        self.app.before_request(lambda: seen.append(session.get("_user_id")))
        client = self.logged_in(None)
        self.in_job(None, lambda: logins.end_all_devices("1"))
        self.visit(client, None)
        self.assertEqual(seen, [None, None])

    def transition(self):
        return self.app.test_cli_runner().invoke(args="holdfast transition --days 1 -", input="1").output

    def test_each_tenant_has_its_own_transition(self):
        self.build(self.by_tenant)
        outputs = [self.in_job(tenant, self.transition) for tenant in ("north", "south", "north")]
        self.assertEqual(["Created 1" in one for one in outputs], [True, True, False])
        counts = [self.in_job(tenant, lambda: logins.end_all_devices("1")) for tenant in (None, "north", "south")]
        self.assertEqual(counts, [0, 1, 1])
