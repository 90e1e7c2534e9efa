"""The site of Django's tests. It uses the stand-in, as an application's own tests would. Import it before any model."""

import django
from django.conf import settings

OPTIONS = {"URL": "memory://", "PREFIX": "shop:", "ENGINE": "django.contrib.sessions.backends.db"}
DATABASES = ("default", "archive", "login")
settings.configure(
    SECRET_KEY="first",
    PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],
    ROOT_URLCONF=__name__,
    DATABASES={name: {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"} for name in DATABASES},
    INSTALLED_APPS=[
        "django.contrib.contenttypes",
        "django.contrib.auth",
        "django.contrib.sessions",
        "holdfast_logins.django",
    ],
    MIDDLEWARE=[
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    SESSION_ENGINE="holdfast_logins.django.sessions",
    HOLDFAST_LOGINS=OPTIONS,
)
django.setup()

from django.contrib import auth
from django.contrib.auth.models import User
from django.core import checks
from django.db import connections
from django.http import HttpRequest, HttpResponse
from django.test import Client, TransactionTestCase
from django.test.utils import setup_test_environment
from django.urls import path

from holdfast_logins import django as logins
from holdfast_logins.django.sessions import SessionStore

setup_test_environment()
for connection in connections.all():
    connection.creation.create_test_db(verbosity=0)


def view(request, action=""):
    if action == "password":
        # An API that authenticates by a token has not loaded the session.
        request.user = User.objects.get()
        request.user.check_password("old")
        request.user.set_password("new")
        request.user.save()
        auth.update_session_auth_hash(request, request.user)
        return HttpResponse()
    name = request.user.username
    if action.startswith("steps:"):
        earlier = User.objects.get(username=request.GET.get("user", name))
        steps = {"login": lambda: auth.login(request, User.objects.create(username="bob")), "delete": earlier.delete}
        for step in action.split(":")[1:]:
            steps[step]()
    elif action == "read":
        SessionStore(request.GET["key"]).load()
    elif action == "run":
        request.META["shop.steps"](request)
    elif action:
        request.session.delete()
    if action == "move":
        request.session.create()
    return HttpResponse(name)


def own_sessions(get_response):
    def middleware(request):
        request.session = SessionStore(request.COOKIES.get("sessionid"))
        return get_response(request)

    return middleware


urlpatterns = [path("", view), path("<action>", view)]
CACHE_ENGINE = {**OPTIONS, "ENGINE": "django.contrib.sessions.backends.cache"}


def logged_in(user):
    client = Client()
    client.force_login(user)
    return client


def name_of(client):
    return client.get("/").content.decode()


def run_in_request(client, steps, **headers):
    return client.get("/run", **{"shop.steps": steps}, **headers)


def request_of(client):
    request = HttpRequest()
    request.session = client.session
    request.user = auth.get_user(request)
    return request


def device_count(user):
    return sum(device.count for device in logins.devices_of(user))


def check_ids():
    return [message.id for message in checks.run_checks()]


class Case(TransactionTestCase):
    def setUp(self):
        self.ann = User.objects.create(username="ann")
