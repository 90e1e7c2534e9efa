"""An ordinary application that has only the first screen of the manual. With TENANTS, each of them has a database."""
import json
import os
from pathlib import Path

from flask import Flask, g, request
from flask_login import LoginManager, UserMixin, current_user, login_user
from flask_sqlalchemy import SQLAlchemy
from flask_sqlalchemy.session import Session

tenants = json.loads(os.environ.get("TENANTS", "[]"))


class TenantSession(Session):
    """Any other tenant shares the users of the default database."""

    def get_bind(self, *arguments, **options):
        return db.engines[g.tenant if g.tenant in tenants else None]


app = Flask(__name__, instance_path=os.getcwd())
app.config.update(SECRET_KEY="keyboard cat", SQLALCHEMY_DATABASE_URI="sqlite:///users.db")
app.config["SQLALCHEMY_BINDS"] = {name: f"sqlite:///{index}.db" for index, name in enumerate(tenants)}
db = SQLAlchemy(app, session_options={"class_": TenantSession} if tenants else {})


class User(UserMixin, db.Model):
    id = db.Column(db.Integer, primary_key=True)


LoginManager(app).user_loader(lambda user_id: db.session.get(User, int(user_id)))
exec(Path("first_screen.py").read_text())
with app.app_context():
    for engine in db.engines.values():
        db.metadata.create_all(engine)


@app.before_request
def choose_tenant():
    g.tenant = request.headers.get("Tenant", "").encode("latin-1").decode()


@app.get("/")
def home():
    return {"user": current_user.get_id()}


@app.get("/login/<int:user_id>")
def log_in(user_id):
    user = db.session.merge(User(id=user_id))
    db.session.commit()
    login_user(user, remember="remember" in request.args)
    return {}


@app.get("/list")
def list_devices():
    return [device.id for device in logins.devices()]


@app.get("/end-all/<user_id>")
def end_all(user_id):
    logins.end_all_devices(user_id)
    return {}


app.run(port=int(os.environ["PORT"]))
