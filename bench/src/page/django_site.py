"""The Django application of applications.ts. Arguments: the kind of store, and its URL."""
import sys

import django
from django.conf import settings
from django.contrib import auth
from django.core.servers.basehttp import ThreadedWSGIServer, WSGIRequestHandler
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path

kind, url = sys.argv[1:]
options = {
    "ROOT_URLCONF": __name__,
    "SECRET_KEY": "benchmark",
    "ALLOWED_HOSTS": ["127.0.0.1"],
    "INSTALLED_APPS": [f"django.contrib.{name}" for name in ("contenttypes", "auth", "sessions")],
    "AUTHENTICATION_BACKENDS": [f"{__name__}.UnsavedUsers"],
    "MIDDLEWARE": [
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.middleware.common.CommonMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
    ],
    "SESSION_ENGINE": "django.contrib.sessions.backends.cache",
    "CACHES": {"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": f"{url}/1"}},
    "LOGGING_CONFIG": None,
}
if kind == "holdfast":
    options["INSTALLED_APPS"].append("holdfast_logins.django")
    options["HOLDFAST_LOGINS"] = {"URL": url, "PREFIX": "django:", "ENGINE": options["SESSION_ENGINE"]}
    options["SESSION_ENGINE"] = "holdfast_logins.django.sessions"
settings.configure(**options)
django.setup()
auth.user_logged_in.disconnect(dispatch_uid="update_last_login")


class UnsavedUsers:
    """Keeps a database out of the measurement."""

    def get_user(self, user_id):
        return auth.get_user_model()(pk=user_id, username=str(user_id))


def log_in(request, user_id, ttl_ms):
    request.session.set_expiry(ttl_ms // 1000)
    request.session["filler"] = "x" * 250
    auth.login(request, UnsavedUsers().get_user(user_id))
    return page(request)


def page(request):
    # The package extends a record only when Django saves its session, so a due page saves.
    if request.session.get_expiry_age() < 3600:
        request.session.modified = True
    return HttpResponse(request.user.username or "nobody")


class Handler(WSGIRequestHandler):
    disable_nagle_algorithm = True


urlpatterns = [path("login/<int:user_id>/<int:ttl_ms>", log_in), path("page", page)]
server = ThreadedWSGIServer(("127.0.0.1", 0), Handler)
server.set_app(get_wsgi_application())
print("ports", server.server_port, flush=True)
server.serve_forever()
