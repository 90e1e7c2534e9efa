"""The recipe's Flask application, with Flask-Login."""
import os
from urllib.request import urlopen

import recipe
from flask import flash, get_flashed_messages, jsonify, request, session
from flask_login import LoginManager, UserMixin, current_user, login_user, logout_user
from recipe import app, client

app.secret_key = "keyboard cat"


class Account(UserMixin):
    def __init__(self, name):
        self.id = name


LoginManager(app).user_loader(Account)


@app.get("/")
@app.get("/<action>")
@app.get("/<action>/<word>")
def serve(action="", word=""):
    user = current_user.get_id()
    if "gate" in request.args:
        urlopen(request.args["gate"]).close()
    match action:
        case "login":
            login_user(Account(word))
        case "logout":
            logout_user()
            if word:
                flash(word)
        case "keep":
            session["cart"] = word
        case "renew":
            app.session_interface.regenerate(session)
        case "others":
            recipe.log_out_other_devices()
        case "reuse":
            return jsonify(all(client.set(word, 1, nx=True) and client.delete(word) for _ in "12"))
        case "":
            return jsonify(user=user, cart=session.get("cart"), message="".join(get_flashed_messages()))
    return jsonify({})


app.run(port=int(os.environ["PORT"]), threaded=True)
