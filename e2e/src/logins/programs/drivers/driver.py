"""The transcripts' driver of the Python core. transcripts/driver.ts describes its calls."""

import io
import json
import logging
import sys
from contextlib import contextmanager

from holdfast_logins import NotLoggedInError, ReauthenticationRequiredError
from holdfast_logins._login import Login
from holdfast_logins._logins import Core


def listed(devices):
    return [
        {
            "id": one.id,
            "kind": "impersonation" if one.is_impersonation else "transition" if one.is_transition else "device",
            "label": one.name,
            "agent": one.agent,
            "address": one.address,
            "addresses": one.addresses,
            "createdMs": one.created_at.timestamp() * 1000,
            "lastUsedMs": one.last_used_at.timestamp() * 1000,
            "isCurrent": one.is_current,
            "isPending": one.is_pending,
            "isMachine": one.is_machine,
            "count": one.count,
        }
        for one in devices
    ]


class Driver:
    # After a logout or a refusal, the login may be an ended one, which keeps the request from beginning another.
    account = login = None

    def configure(self, settings):
        self.tenant, limit = settings["tenant"], settings["limit"]
        user = self.tenant and (lambda account: f"{self.tenant}:{account}")
        limits = (lambda _: limit) if self.tenant else limit
        self.core = Core(
            settings["url"], None, settings["prefix"], limits, settings["lifetime"], user, settings["addresses"]
        )

    def request(self, session, agent, address, ttl):
        self.agent, self.address, self.ttl = agent, address, ttl
        self.account, self.login, self.is_machine = None, None, False
        if session["user"] is not None:
            user = self._user(session["user"])
            login = Login.load(session["state"], user) or Login.without_secret(user)
            if self.core.admit(login, address=address):
                self.account, self.login = session["user"], login

    def log_in(self, account, is_authenticated):
        self.account = None
        options = {"account": account, "is_authenticated": is_authenticated, "is_machine": self.is_machine}
        self.login = self.core.start(self.login, self._user(account), self.ttl, self.agent, self.address, **options)
        self.account = account

    def mark_as_machine(self):
        self.is_machine = True

    def log_out(self):
        self.account, self.login = None, self.core.end(self.login)

    def log_out_and_in(self):
        account = self.account
        self.log_out()
        self.log_in(account, False)

    def confirm(self):
        self.login = self._current().confirmed()

    def lengthen(self, ttl):
        self.login = self.core.extend(self.login, ttl)

    def devices(self):
        return listed(self.core.devices(self._current().user, self.login))

    def devices_of(self, account):
        return listed(self.core.devices(self._user(account)))

    def end_device(self, device_id):
        with self._ending() as login:
            is_ended = self.core.end_device(login.user, device_id, login)
        if self.core.is_current(login, device_id):
            self.account = None
        return is_ended

    def end_others(self):
        with self._ending() as login:
            self.login, count = self.core.end_others(login, "other-device")
        return count

    def end_all(self, account):
        return self.core.end_all(self._user(account), "application")

    def transition(self, accounts, days):
        return self.core.create_transition(map(self._user, accounts), days * 86_400, self.tenant)

    def aged(self, state, duration):
        return [[user, secret, ttl_ms, authenticated_at - duration] for user, secret, ttl_ms, authenticated_at in state]

    def _user(self, account):
        return self.core.user_of(account, account)

    def _current(self):
        if self.account is None:
            raise NotLoggedInError
        return self.login

    @contextmanager
    def _ending(self):
        self.core.require_recent(self._current())
        try:
            yield self.login
        except NotLoggedInError:
            self.account = None
            raise


driver, handler = Driver(), logging.StreamHandler()
logging.basicConfig(level=logging.INFO, handlers=[handler])
for line in sys.stdin:
    name, *words = json.loads(line)
    handler.setStream(log := io.StringIO())
    try:
        reply = {"result": getattr(driver, "".join(f"_{c.lower()}" if c.isupper() else c for c in name))(*words)}
    except Exception as error:
        is_refusal = isinstance(error, NotLoggedInError | ReauthenticationRequiredError)
        reply = {"error": {"isRefusal": is_refusal, "message": repr(error)}}
    session = {"user": driver.account, "state": driver.account and driver.login.dump()}
    print(json.dumps({**reply, "session": session, "log": log.getvalue()}), flush=True)
