"""The recipe's Flask application, with a lock of python-redis-lock."""
import os
from urllib.request import urlopen

from flask import jsonify, session
from recipe import app
from redis_lock import Lock

app.config["PERMANENT_SESSION_LIFETIME"] = int(os.environ["LIFETIME_S"])


@app.get("/login/<user>")
def log_in(user):
    app.session_interface.regenerate(session)
    session["user"] = user
    return jsonify({})


@app.get("/keep/<value>")
def keep(value):
    session["value"] = value
    return jsonify({})


@app.get("/logout")
def log_out():
    session.clear()
    return jsonify({})


@app.get("/count/<name>")
def count(name):
    return jsonify(app.config["SESSION_REDIS"].incr(name))


@app.get("/lock")
def lock():
    # In cluster mode, the lock's two keys need a hash tag, and the library must not check the client's class.
    shared = Lock(app.config["SESSION_REDIS"], "{" + os.environ["HELD_URL"] + "}", expire=10, strict=False)
    # Each wait must be shorter than the client's timeout.
    while not shared.acquire(timeout=2):
        pass
    urlopen(os.environ["HELD_URL"]).close()
    shared.release()
    return jsonify({})


@app.get("/")
def page():
    return jsonify({"user": session.get("user"), "values": [session.get("value")]})


app.run(port=int(os.environ["PORT"]), threaded=True)
