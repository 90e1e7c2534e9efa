"""Django with its own authentication or allauth's, and the manual's settings. With arguments, it is `manage.py`."""
import os
import sys
import time
from importlib import import_module
from dataclasses import replace
from pathlib import Path
from urllib.request import urlopen

import django
from asgiref.sync import async_to_sync, sync_to_async
from django.conf import settings
from django.contrib import auth, messages
from django.core.cache import cache
from django.core.management import execute_from_command_line
from django.http import JsonResponse, QueryDict, StreamingHttpResponse
from django.urls import include, path, re_path

env = os.environ.get
shared, has_allauth, is_asgi = env("SHARED"), bool(env("ALLAUTH")), bool(env("ASGI"))
BACKEND = "django.contrib.auth.backends.ModelBackend" if shared else f"{__name__}.UnsavedAccounts"

options = {
    "ROOT_URLCONF": __name__,
    "SECRET_KEY": "keyboard cat",
    "ALLOWED_HOSTS": ["*"],
    "INSTALLED_APPS": [f"django.contrib.{name}" for name in ("contenttypes", "auth", "sessions")],
    "AUTHENTICATION_BACKENDS": [BACKEND],
    "PASSWORD_HASHERS": ["django.contrib.auth.hashers.MD5PasswordHasher"],
    "MESSAGE_STORAGE": "django.contrib.messages.storage.session.SessionStorage",
    "MIDDLEWARE": [
        "django.contrib.sessions.middleware.SessionMiddleware",
        "django.middleware.csrf.CsrfViewMiddleware",
        "django.contrib.auth.middleware.AuthenticationMiddleware",
        "django.contrib.messages.middleware.MessageMiddleware",
    ],
    "TEMPLATES": [{"BACKEND": "django.template.backends.django.DjangoTemplates", "DIRS": ["."]}],
    "LOGGING": {
        "version": 1,
        "disable_existing_loggers": False,
        "handlers": {"console": {"class": "logging.StreamHandler"}},
        "root": {"handlers": ["console"], "level": "INFO"},
    },
}
if shared:
    sqlite = {"timeout": 30, "transaction_mode": "IMMEDIATE", "init_command": "PRAGMA synchronous=OFF"}
    options["DATABASES"] = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": f"{shared}/db", "OPTIONS": sqlite}}
else:
    options["INSTALLED_APPS"].append("django_accounts")
    options.update(AUTH_USER_MODEL="django_accounts.Account", SESSION_COOKIE_AGE=int(env("LIFETIME_S")))
if not is_asgi:
    options["MIDDLEWARE"].insert(0, f"{__name__}.forwarded")
if has_allauth:
    options["INSTALLED_APPS"] += ["allauth", "allauth.account", "allauth.mfa", "allauth.usersessions", "allauth.headless"]
    options["MIDDLEWARE"].append("allauth.account.middleware.AccountMiddleware")
    options["TEMPLATES"][0]["OPTIONS"] = {"context_processors": ["django.template.context_processors.request"]}
    options.update(ACCOUNT_RATE_LIMITS=False, ACCOUNT_EMAIL_VERIFICATION="none", MFA_TOTP_TOLERANCE=1)
if postgres := env("POSTGRES"):
    options.update(import_module("django_tenant_site").tenant_settings(options, postgres, bool(env("SHARED_USERS"))))
if env("TENANT_DATABASES"):
    options.update(import_module("django_tenant_site.databases").database_settings(options))
options["INSTALLED_APPS"] = tuple(options["INSTALLED_APPS"])  # The manual's settings must also extend a tuple.
for file in ["recipe.py", "logins.py"] if env("LOGINS_URL") else ["recipe.py"]:
    exec(Path(file).read_text(), options)
if (alias := env("CACHE_ALIAS")) and "CACHES" in options:
    unused = {"BACKEND": "django.core.cache.backends.dummy.DummyCache"}
    options.update(SESSION_CACHE_ALIAS=alias, CACHES={"default": unused, alias: options["CACHES"]["default"]})
if package := options.get("HOLDFAST_LOGINS"):
    package.update(LIMIT=int(env("LIMIT") or 0) or None, LIFETIME=int(env("MAX_AGE_S") or 0) or None)
    if env("ADDRESSES") == "0":
        package.update(ADDRESSES=False)
    if tenant := env("TENANT"):
        package.update(USER=lambda user: f"{tenant}:{user.pk}", LIMIT=lambda user: int(env("LIMIT") or 0) or None)
    options["DEBUG"] = package["URL"] == "memory://" and not env("PRODUCTION")
settings.configure(**{name: value for name, value in options.items() if name.isupper()})
django.setup()

User = auth.get_user_model()
if package:
    from holdfast_logins import NotLoggedInError, ReauthenticationRequiredError
    from holdfast_logins import django as logins
refusals = (NotLoggedInError, ReauthenticationRequiredError) if package else ()


class UnsavedAccounts:
    """For instances that share no database."""

    def authenticate(self, request, username, password):
        return self.get_user(username)

    def get_user(self, username):
        return User(username=username)


def forwarded(get_response):
    def middleware(request):
        request.META["REMOTE_ADDR"] = request.headers.get("X-Forwarded-For", request.META["REMOTE_ADDR"])
        return get_response(request)

    return middleware


def reply(value=None, status=200):
    return JsonResponse({} if value is None else value, status=status, safe=False)


def handler500(request):
    return reply({"user": request.user.username or None, "error": str(sys.exception())}, 500)


def post_to(view, request, **fields):
    request.method, request.POST, request._dont_enforce_csrf_checks = "POST", QueryDict(mutable=True), True
    request.POST.update(fields)
    return view(request)


def act_with_allauth(request, action, word):
    from allauth.account.forms import LoginForm
    from allauth.account.internal.flows.password_change import change_password, finalize_password_change
    from allauth.mfa.base.views import authenticate
    from allauth.mfa.totp.internal import auth as totp

    secret = "A" * 32
    match action:
        case "login" | "first-factor":
            if action == "first-factor":
                totp.TOTP.activate(User.objects.get(username=word), secret)
            fields = {"login": word, "password": request.GET.get("password", "secret"), "remember": request.GET.get("remember")}
            form = LoginForm(fields, request=request)
            if not form.is_valid():
                return reply(status=401)
            form.login(request)
            return reply()
        case "second-factor":
            code = totp.format_hotp_value(totp.hotp_value(secret, int(time.time()) // 30))
            post_to(authenticate, request, code=code)
            return reply(status=200 if request.user.is_authenticated else 401)
        case "password":
            change_password(request.user, word)
            finalize_password_change(request, request.user)
            return reply()


def listed(devices):
    return [
        {
            "id": one.id,
            "label": one.name,
            "agent": one.agent,
            "address": one.address,
            "addresses": one.addresses,
            "createdMs": round(one.created_at.timestamp() * 1000),
            "lastUsedMs": round(one.last_used_at.timestamp() * 1000),
            "isCurrent": one.is_current,
            "isPending": one.is_pending,
            "isMachine": one.is_machine,
            "count": one.count,
        }
        for one in devices
    ]


async def user_of_handshake(cookie):
    from channels.auth import AuthMiddlewareStack

    async def consumer(scope, receive, send):
        return scope["user"].username or None

    return await AuthMiddlewareStack(consumer)({"type": "websocket", "headers": [(b"cookie", cookie.encode())]}, None, None)


def act(request, action, word):
    session = request.session
    if has_allauth and (response := act_with_allauth(request, action, word)):
        return response
    match action:
        case "":
            message, cart = "".join(map(str, messages.get_messages(request))), session.get("cart")
            return reply({"user": request.user.username or session.get("user"), "cart": cart, "values": [cart], "message": message})
        case "register":
            return reply({"id": str(User.objects.create_user(word, password=request.GET.get("password", "secret") or None).pk)})
        case "login" if package and not shared:
            # The tests of failovers need the package's session engine, but no records, because they also run on Valkey.
            session.cycle_key()
            session["user"] = word
        case "login":
            user = auth.authenticate(request, username=word, password=request.GET.get("password"))
            if user is None:
                return reply(status=401)
            auth.login(request, user)
            if "remember" in request.GET:
                session.set_expiry(30 * 86_400)
        case "logout":
            auth.logout(request)
            if word:
                messages.info(request, word)
        case "keep":
            session["cart"] = word
        case "renew":
            session.cycle_key()
        case "again":
            auth.login(request, request.user, BACKEND)
        case "start":
            user = User.objects.get(username=word)
            session.update({auth.SESSION_KEY: str(user.pk), auth.BACKEND_SESSION_KEY: BACKEND})
            session[auth.HASH_SESSION_KEY] = user.get_session_auth_hash()
            logins.start(request)
        case "sso":
            import_module("flows").log_in_verified(request, User.objects.get(username=word))
        case "library":
            import_module("flows")
            auth.login(request, User.objects.get(username=word))
        case "token-password":
            # An API that authenticates by a token has not loaded the session.
            request.user = User.objects.get(username=word)
            act(request, "password", "new")
        case "machine":
            import_module("flows").log_in_machine(request, User.objects.get(username=word))
        case "streamed":
            auth.login(request, User.objects.get(username=word))
            return StreamingHttpResponse(["{", "}"])
        case "relogin":
            user = User.objects.get(pk=request.user.pk)
            auth.logout(request)
            auth.login(request, user)
        case "outside":
            return reply({"user": async_to_sync(user_of_handshake)(request.headers.get("Cookie", ""))})
        case "reset":
            session.get("token")  # Django's own view keeps its token in the session.
            user = User.objects.get(username=word)
            user.set_password("reset")
            user.save()
        case "remove":
            User.objects.filter(username=word).delete()
        case "expire":
            session.set_expiry(int(word))
        case "destroy":
            type(session)(word).delete()
        case "first-factor":
            session["pending"] = word
        case "second-factor":
            auth.login(request, User.objects.get(username=session.pop("pending")))
        case "password":
            request.user.set_password(word)
            request.user.save()
            auth.update_session_auth_hash(request, request.user)
        case "impersonate":
            administrator = request.user.username
            if "password" in request.GET and not auth.authenticate(request, username=administrator, password=request.GET["password"]):
                return reply(status=401)
            auth.login(request, User.objects.get(username=word))
            session["administrator"] = administrator
        case "return":
            auth.login(request, User.objects.get(username=session["administrator"]))
        case "token":
            # Libraries for API tokens send this signal.
            user = User.objects.get(username=request.headers["Authorization"].removeprefix("Bearer "))
            auth.user_logged_in.send(User, request=request, user=user)
            return reply({"user": user.username})
        case "odd-user":
            session[auth.SESSION_KEY] = {"id": 1}
            logins.start(request)
        case "list":
            return reply(listed(logins.devices(request)))
        case "list-of":
            return reply(listed(logins.devices_of(User(pk=word))))
        case "end":
            logins.end_device(request, word)
        case "others":
            logins.end_other_devices(request)
        case "end-all":
            logins.end_all_devices(User(pk=word))
        case "age":
            login = session.current_login()
            session.store_login(login.with_last(replace(login.claims[-1], authenticated_at=login.claims[-1].authenticated_at - 660)))
        case "confirm":
            logins.confirm_login(request)
        case "count":
            cache.add(word, 0, timeout=None)
            return reply(cache.incr(word))
        case "reuse":
            return reply(all(cache.add(word, 1) and cache.get(word) and cache.delete(word) for _ in "12"))
        case _:
            return reply(status=404)
    return reply()


async def act_asynchronously(request, action, word):
    match action:
        case "login":
            user = await auth.aauthenticate(request, username=word, password=request.GET.get("password"))
            if user is None:
                return reply(status=401)
            await auth.alogin(request, user)
            if "remember" in request.GET:
                await request.session.aset_expiry(30 * 86_400)
        case "logout":
            await auth.alogout(request)
        case "keep":
            await request.session.aset("cart", word)
        case "renew":
            await request.session.acycle_key()
        case "again":
            await auth.alogin(request, await request.auser(), BACKEND)
        case "impersonate":
            administrator = (await request.auser()).username
            if "password" in request.GET and not await (await request.auser()).acheck_password(request.GET["password"]):
                return reply(status=401)
            await auth.alogin(request, await User.objects.aget(username=word))
            await request.session.aset("administrator", administrator)
        case "password":
            user = await request.auser()
            user.set_password(word)
            await user.asave()
            await auth.aupdate_session_auth_hash(request, user)
        case "list":
            return reply(listed(await logins.adevices(request)))
        case "others":
            await logins.aend_other_devices(request)
        case _:
            return await sync_to_async(act)(request, action, word)
    return reply()


NEED_USER = {"again", "relogin", "password", "impersonate", "return", "list", "end", "others", "age", "confirm"}


def serve(request, action, word):
    if action in NEED_USER and not request.user.is_authenticated:
        return reply(status=401)
    if "gate" in request.GET:
        bool(request.user)  # Loads the user.
        urlopen(request.GET["gate"]).close()
    try:
        return act(request, action, word)
    except refusals:
        return reply(status=403)


async def serve_asynchronously(request, action, word):
    if action in NEED_USER and not (await request.auser()).is_authenticated:
        return reply(status=401)
    if "gate" in request.GET:
        await request.auser()
        (await sync_to_async(urlopen)(request.GET["gate"])).close()
    try:
        return await act_asynchronously(request, action, word)
    except refusals:
        return reply(status=403)


urlpatterns = [
    *([path("devices", import_module("views").devices)] if package and os.path.exists("views.py") else []),
    *([path("accounts/", include("allauth.urls"))] if has_allauth else []),
    *([path("_allauth/", include("allauth.headless.urls"))] if has_allauth else []),
    re_path(r"^(library)/(.*)$", serve, name="oidc_authentication_callback"),
    re_path(r"^([\w-]*)/?(.*)$", serve_asynchronously if is_asgi else serve),
]

if len(sys.argv) > 1:
    execute_from_command_line()
elif is_asgi:
    import uvicorn
    from django.core.asgi import get_asgi_application
    from django.utils.asyncio import async_unsafe
    from redis.connection import AbstractConnection

    # A command that would block the event loop fails its request. Without the package, Django's `cached_db` sends one.
    if package:
        AbstractConnection.send_packed_command = async_unsafe(AbstractConnection.send_packed_command)
    application = get_asgi_application()
    if os.path.exists("sockets.py"):
        from channels.generic.websocket import AsyncWebsocketConsumer

        class Echo(AsyncWebsocketConsumer):
            async def receive(self, text_data):
                print("received", text_data, flush=True)
                await self.send(self.scope["user"].username)

        names = {"django_asgi_app": application, "websocket_urlpatterns": [path("socket", Echo.as_asgi())]}
        exec(Path("sockets.py").read_text(), names)
        application = names["application"]
    uvicorn.run(application, port=int(env("PORT")), forwarded_allow_ips="127.0.0.1", lifespan="off", access_log=False, timeout_keep_alive=600)
else:
    from django.core.servers.basehttp import WSGIRequestHandler, WSGIServer, run
    from django.core.wsgi import get_wsgi_application

    WSGIServer.request_queue_size, WSGIRequestHandler.disable_nagle_algorithm = 128, True
    run("127.0.0.1", int(env("PORT")), get_wsgi_application(), threading=True)
