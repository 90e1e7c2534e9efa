"""The manual's Flask application, with Flask-Login. With arguments, it is the command `flask`."""
import os
import sys
import time
from logging import INFO, basicConfig
from pathlib import Path
from types import SimpleNamespace
from urllib.request import urlopen

from flask import Flask, flash, get_flashed_messages, jsonify, redirect, request, session
from flask.cli import FlaskGroup
from flask.globals import request_ctx
from flask_login import AnonymousUserMixin, LoginManager, UserMixin, confirm_login, current_user, login_user, logout_user
from redis import RedisCluster
from redis_lock import Lock
from werkzeug.exceptions import HTTPException

env = os.environ.get
basicConfig(level=INFO)
manual = {"__name__": __name__}
if env("COOKIE_SESSIONS"):
    manual["app"] = Flask(__name__)
else:
    exec(Path("recipe.py").read_text(), manual)
app = manual["app"]
app.secret_key, app.template_folder = "keyboard cat", os.getcwd()
if env("SHARED"):
    exec(Path("reverse_proxy.py").read_text(), manual)
else:
    app.config["PERMANENT_SESSION_LIFETIME"] = int(env("LIFETIME_S"))
refusals = ()
if env("LOGINS_URL"):
    from holdfast_logins import NotLoggedInError, ReauthenticationRequiredError

    app.config.update(HOLDFAST_LIMIT=int(env("LIMIT") or 0) or None, HOLDFAST_LIFETIME=int(env("MAX_AGE_S") or 0) or None)
    app.config["HOLDFAST_ADDRESSES"] = env("ADDRESSES") != "0"
    if env("TENANT"):
        exec(Path("tenants.py").read_text(), manual)
    app.debug = env("LOGINS_URL") == "memory://" and not env("PRODUCTION")
    if env("CLUSTER_CLIENT") and env("LOGINS_URL") != "memory://":
        app.config["HOLDFAST_CLIENT"] = RedisCluster.from_url(env("LOGINS_URL"))
    exec(Path("logins.py").read_text(), manual)
    logins, refusals = manual["logins"], (NotLoggedInError, ReauthenticationRequiredError)


class Account(UserMixin):
    tenant, plan = env("TENANT"), SimpleNamespace(devices=int(env("LIMIT") or 0) or None)

    def __init__(self, name):
        self.id = name

    @property
    def is_active(self):
        return self.id != "inactive"

    @property
    def has_password(self):
        return self.password_file.exists()

    @property
    def password_file(self):
        return Path(env("SHARED"), f"password-{self.id}")

    def check_password(self, password):
        return self.password_file.read_text() == password


class OddAccount(Account):
    def get_id(self):
        return {"name": self.id}


login_manager = LoginManager(app)


@login_manager.user_loader
def load_account(name):
    return None if env("SHARED") and Path(env("SHARED"), f"removed-{name}").exists() else Account(name)


@login_manager.request_loader
def load_from_token(request):
    return request.authorization and Account(request.authorization.token)


def serve_outside(environ, start_response, dispatch=app.wsgi_app):
    """Loads the user without dispatching the request, as Flask-SocketIO does."""
    if environ["PATH_INFO"] != "/outside":
        return dispatch(environ, start_response)
    with app.request_context(environ):
        return jsonify(user=current_user.get_id())(environ, start_response)


app.wsgi_app = serve_outside


def log_in_authenticated(name, remember=False):
    if env("LOGINS_URL"):
        names = {"logins": logins, "login_user": login_user, "user": Account(name), "remember": remember}
        exec(Path("authenticated.py").read_text(), names)
    else:
        login_user(Account(name), remember=remember)


def describe(device):
    return {
        "id": device.id,
        "label": device.name,
        "agent": device.agent,
        "address": device.address,
        "addresses": device.addresses,
        "createdMs": round(device.created_at.timestamp() * 1000),
        "lastUsedMs": round(device.last_used_at.timestamp() * 1000),
        "isCurrent": device.is_current,
        "isPending": device.is_pending,
        "isMachine": device.is_machine,
        "count": device.count,
    }


def stream():
    yield "{"
    time.sleep(0.2)
    yield "}"


@app.errorhandler(Exception)
def fail(error):
    if isinstance(error, HTTPException):
        return error
    if isinstance(error, refusals):
        return {}, 403
    app.logger.error("The request failed", exc_info=error)
    # Flask has no session if it could not be read.
    user = None if request_ctx._session is None else current_user.get_id()
    return {"user": user, "error": str(error)}, 500


@app.get("/provider")
def single_sign_on():
    """Stands for the round trip through a provider, which verifies the same user again."""
    log_in_authenticated(current_user.id)
    return redirect(request.args["next"])


@app.post("/api")
def api():
    return {}


@app.get("/lock")
def lock():
    # In cluster mode, the lock's two keys need a hash tag, and the library must not check the client's class.
    shared = Lock(manual["client"], "{" + env("HELD_URL") + "}", expire=10, strict=False)
    # Each wait must be shorter than the client's timeout.
    while not shared.acquire(timeout=2):
        pass
    urlopen(env("HELD_URL")).close()
    shared.release()
    return {}


NEED_USER = {"again", "relogin", "password", "impersonate", "return", "token", "list", "end", "others", "age", "confirm"}


@app.get("/")
@app.get("/<action>")
@app.get("/<action>/")
@app.get("/<action>/<path:word>")
def serve(action="", word=""):
    if action in NEED_USER and not current_user.is_authenticated:
        return {}, 401
    if "gate" in request.args:
        current_user.get_id()  # Loads the user.
        urlopen(request.args["gate"]).close()
    match action:
        case "":
            user, cart = current_user.get_id(), session.get("cart")
            return jsonify(user=user, cart=cart, values=[cart], message="".join(get_flashed_messages()))
        case "register":
            Account(word).password_file.write_text("secret")
            return {"id": word}
        case "login":
            if env("SHARED") and not Account(word).check_password(request.args.get("password")):
                return {}, 401
            log_in_authenticated(word, remember="remember" in request.args)
        case "sso":
            log_in_authenticated(word)
        case "machine":
            logins.mark_as_machine()
            login_user(Account(word))
        case "streamed":
            login_user(Account(word))
            return stream()
        case "anonymous":
            login_user(AnonymousUserMixin(), force=True)
        case "relogin":
            name = current_user.id
            logout_user()
            login_user(Account(name))
        case "reset":
            Account(word).password_file.write_text("a new secret")
            logins.end_all_devices(Account(word), reason="password-change")
        case "remove":
            logins.end_all_devices(Account(word), reason="account-deleted")
            Path(env("SHARED"), f"removed-{word}").touch()
        case "clear-and-logout":
            session.clear()
            logout_user()
        case "rename-and-end-all":
            current_user.id = "renamed"
            logins.end_all_devices(current_user)
        case "return-unchecked":
            if "cart" in session:
                login_user(Account(session["cart"]))
        case "logout":
            logout_user()
            if word:
                flash(word)
        case "keep":
            session["cart"] = word
        case "renew":
            if not env("COOKIE_SESSIONS"):
                app.session_interface.regenerate(session)
        case "again":
            login_user(Account(current_user.id), remember="remember" in request.args)
        case "start":
            session["_user_id"] = word
            logins.start()
        case "first-factor":
            session["pending"] = word
        case "second-factor":
            login_user(Account(session.pop("pending")))
        case "password":
            current_user.password_file.write_text(word)
            confirm_login()
            logins.end_other_devices(reason="password-change")
        case "impersonate":
            if "password" in request.args and not current_user.check_password(request.args["password"]):
                return {}, 401
            session["administrator"] = current_user.id
            login_user(Account(word))
        case "return":
            login_user(Account(session.pop("administrator")))
        case "token":
            return {"user": current_user.id}
        case "odd-user":
            login_user(OddAccount("odd"))
        case "list":
            return [describe(one) for one in logins.devices()]
        case "list-of":
            return [describe(one) for one in logins.devices_of(word)]
        case "end":
            logins.end_device(word)
        case "others":
            logins.end_other_devices()
        case "end-all":
            logins.end_all_devices(word)
        case "age":
            session["_holdfast_login"] = [[*claim[:-1], claim[-1] - 660] for claim in session["_holdfast_login"]]
        case "lag":
            session["_holdfast_renewed"] -= 86_400
        case "confirm":
            confirm_login()
        case "count":
            return jsonify(manual["client"].incr(word))
        case "reuse":
            return jsonify(all(manual["client"].set(word, 1, nx=True) and manual["client"].delete(word) for _ in "12"))
        case _:
            return {}, 404
    return {}


if len(sys.argv) > 1:
    FlaskGroup(create_app=lambda: app).main()
else:
    app.run(port=int(env("PORT")), threaded=True, use_reloader=False, use_debugger=False)
