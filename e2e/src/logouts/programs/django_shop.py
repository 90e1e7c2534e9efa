"""Django with its own authentication, and the recipe's settings. Accounts exist only in memory."""
import os
import sys
from urllib.request import urlopen

import recipe
from django.conf import settings
from django.contrib import auth, messages
from django.core.cache import cache
from django.core.management import execute_from_command_line
from django.http import JsonResponse
from django.urls import re_path

settings.configure(
    ROOT_URLCONF=__name__,
    SECRET_KEY="keyboard cat",
    ALLOWED_HOSTS=["*"],
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "django_accounts"],
    AUTH_USER_MODEL="django_accounts.Account",
    AUTHENTICATION_BACKENDS=[f"{__name__}.Accounts"],
    MESSAGE_STORAGE="django.contrib.messages.storage.session.SessionStorage",
    MIDDLEWARE=[
        *(["session_users.set_user"] if os.path.exists("session_users.py") else []),
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
        "django.contrib.messages.middleware.MessageMiddleware",
    ],
    **{name: value for name, value in vars(recipe).items() if name.isupper()},
)


class Accounts:
    def get_user(self, name):
        return auth.get_user_model()(name=name)


def serve(request, action, word=""):
    user = request.user.pk
    if "gate" in request.GET:
        urlopen(request.GET["gate"]).close()
    match action:
        case "login":
            auth.login(request, Accounts().get_user(word))
        case "logout":
            auth.logout(request)
            if word:
                messages.info(request, word)
        case "keep":
            request.session["cart"] = word
        case "renew":
            auth.update_session_auth_hash(request, request.user)
        case "others":
            sys.modules["session_users"].log_out_other_devices(request)
        case "reuse":
            return JsonResponse(all(cache.add(word, 1) and cache.get(word) and cache.delete(word) for _ in "12"), safe=False)
        case "":
            message = "".join(map(str, messages.get_messages(request)))
            return JsonResponse({"user": user, "cart": request.session.get("cart"), "message": message})
    return JsonResponse({})


urlpatterns = [re_path(r"^(\w*)/?(.*)$", serve)]
execute_from_command_line([sys.argv[0], "runserver", "--noreload", "--skip-checks", "127.0.0.1:" + os.environ["PORT"]])
