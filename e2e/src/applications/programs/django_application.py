"""Django, with the recipe's settings."""
import os
import sys

import recipe
from django.conf import settings
from django.core.cache import cache
from django.core.management import execute_from_command_line
from django.http import JsonResponse
from django.urls import path

settings.configure(
    ROOT_URLCONF=__name__,
    SECRET_KEY="keyboard cat",
    ALLOWED_HOSTS=["*"],
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    SESSION_COOKIE_AGE=int(os.environ["LIFETIME_S"]),
    **{name: value for name, value in vars(recipe).items() if name.isupper()},
)


def log_in(request, user):
    request.session.cycle_key()
    request.session["user"] = user
    return JsonResponse({})


def keep(request, value):
    request.session["value"] = value
    return JsonResponse({})


def log_out(request):
    request.session.flush()
    return JsonResponse({})


def count(request, name):
    cache.add(name, 0, timeout=None)
    return JsonResponse(cache.incr(name), safe=False)


def page(request):
    return JsonResponse({"user": request.session.get("user"), "values": [request.session.get("value")]})


urlpatterns = [
    path("login/<user>", log_in),
    path("keep/<value>", keep),
    path("logout", log_out),
    path("count/<name>", count),
    path("", page),
]
execute_from_command_line([sys.argv[0], "runserver", "--noreload", "127.0.0.1:" + os.environ["PORT"]])
