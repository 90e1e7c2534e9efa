"""Passwords, deletions and the functions of a user."""

from django_site import OPTIONS, Case, device_count, logged_in, name_of, request_of

# isort: split
import asyncio
import pickle
from unittest.mock import patch

from django.contrib import auth
from django.contrib.auth.hashers import make_password
from django.contrib.auth.models import User
from django.contrib.sessions.backends import db
from django.core.management import CommandError, call_command
from django.db import transaction
from django.db.models.signals import pre_save
from django.test import override_settings

from holdfast_logins import ConfigurationError, ServerError
from holdfast_logins import django as logins
from holdfast_logins._login import User as RecordUser
from holdfast_logins._memory import MemoryRecords
from holdfast_logins.django._settings import get_logins
from holdfast_logins.django._users import record_user


class AccountTest(Case):
    databases = "__all__"

    def test_an_unusable_password_ends_the_devices(self):
        logged_in(self.ann)
        self.ann.set_unusable_password()
        self.ann.save()
        self.assertEqual(device_count(self.ann), 0)

    def test_a_password_change_spares_a_session_that_is_not_loaded_yet(self):
        client = logged_in(self.ann)
        logged_in(self.ann)
        client.get("/password")
        self.assertEqual((name_of(client), device_count(self.ann)), ("ann", 1))

    def test_a_password_that_is_not_stored_ends_nothing(self):
        client = logged_in(self.ann)
        self.ann.set_password("new")
        self.ann.save(update_fields=["email"])
        self.ann.refresh_from_db()
        self.ann.save()
        with transaction.atomic():
            self.ann.set_password("new")
            self.ann.save()
            transaction.set_rollback(True)
        self.assertEqual(name_of(client), "ann")

    def test_a_password_change_that_first_upgrades_the_old_hash_keeps_its_browser(self):
        User.objects.update(password=make_password("old", salt="short"))
        client = logged_in(User.objects.get())
        client.get("/password")
        self.assertEqual((name_of(client), device_count(self.ann)), ("ann", 1))

    async def test_an_asynchronous_request_is_known_until_it_ends(self):
        await self.async_client.aforce_login(self.ann)
        for action in ("/password", "/move"):
            await asyncio.create_task(self.async_client.get(action))
            self.assertEqual((await self.async_client.get("/")).content, b"ann")
        await asyncio.create_task(self.async_client.get("/delete"))
        self.assertEqual(await logins.adevices_of(self.ann), [])

    def test_saving_a_cached_copy_of_the_user_ends_nothing(self):
        cached = []
        pre_save.connect(remember := lambda instance, **_: cached.append(pickle.dumps(instance)), User)
        self.addCleanup(pre_save.disconnect, remember, User)
        self.ann.set_password("new")
        self.ann.save()
        client = logged_in(self.ann)
        pickle.loads(cached[0]).save()  # noqa: S301
        self.assertEqual(name_of(client), "ann")

    def test_a_user_with_the_same_id_in_another_database_ends_nothing(self):
        client = logged_in(self.ann)
        other = User.objects.using("archive").create(pk=self.ann.pk, username="bob")
        other.set_password("new")
        other.save()
        other.delete()
        self.assertEqual(name_of(client), "ann")

    def test_a_new_password_ends_the_devices_of_a_model_with_its_own_hash(self):
        with patch.object(User, "get_session_auth_hash", return_value="constant"):
            laptop, phone = logged_in(self.ann), logged_in(self.ann)
            name_of(laptop)
            before = logins.devices_of(self.ann)[0]
            laptop.get("/password")
            self.assertEqual([name_of(laptop), name_of(phone)], ["ann", ""])
            self.assertNotEqual(logins.devices_of(self.ann)[0].id, before.id)
            self.ann.set_password("from support")
            self.ann.save()
            self.assertEqual(name_of(laptop), "")

    def test_an_assigned_hash_ends_the_devices(self):
        for account in (User.objects.get(), User.objects.only("pk").get(), User(pk=self.ann.pk, username="ann")):
            logged_in(User.objects.get())
            account.password = make_password("new")
            account.save()
            self.assertEqual(device_count(self.ann), 0)

    def test_a_password_that_is_saved_again_after_a_rollback_ends_the_devices(self):
        logged_in(self.ann)
        self.ann.set_password("new")
        with transaction.atomic():
            self.ann.save()
            transaction.set_rollback(True)
        self.ann.save()
        self.assertEqual(device_count(self.ann), 0)

    def test_saving_the_same_hash_costs_no_query(self):
        account = User.objects.get()
        with self.assertNumQueries(1):
            account.save()

    def test_a_new_hash_for_the_same_password_ends_only_what_django_ends(self):
        def rehash(account):
            self.assertTrue(account.check_password("old"))

        def disable_again(account):
            account.set_unusable_password()
            account.save()

        for stored, change in [(make_password("old", salt="short"), rehash), (make_password(None), disable_again)]:
            for auth_hash, expected in [(lambda _: "constant", 1), (User.get_session_auth_hash, 0)]:
                logins.end_all_devices(self.ann)
                User.objects.update(password=stored)
                with patch.object(User, "get_session_auth_hash", auth_hash):
                    logged_in(User.objects.get())
                    change(User.objects.get())
                self.assertNotEqual(User.objects.get().password, stored)
                self.assertEqual(device_count(self.ann), expected)

    def test_a_guest_who_signs_up_stays_logged_in_although_the_request_deletes_the_guest(self):
        for steps in ["login:delete", "delete:login"]:
            guest = User.objects.create(username="guest")
            client, _ = logged_in(guest), logged_in(guest)
            client.get(f"/steps:{steps}")
            self.assertEqual((name_of(client), device_count(guest)), ("bob", 1))
            User.objects.get(username="bob").delete()

    def test_deleting_the_own_account_leaves_no_device(self):
        logged_in(self.ann).get("/steps:delete")
        self.assertEqual(device_count(self.ann), 0)

    def test_deleting_the_own_account_ends_its_transition_record(self):
        get_logins().create_transition([record_user(self.ann)], 60)
        client = logged_in(self.ann)
        session = db.SessionStore(client.session.session_key)
        del session["_holdfast_login"]
        session.save()
        client.get("/steps:delete")
        self.assertEqual(logins.end_all_devices(self.ann), 0)

    def test_an_earlier_impersonation_ends_although_its_own_request_deletes_the_administrator(self):
        client = logged_in(self.ann)
        client.force_login(User.objects.create(username="cy"))
        client.get("/steps:delete:login?user=ann")
        self.assertEqual((name_of(client), device_count(self.ann)), ("", 0))

    def test_an_outage_fails_no_deletion(self):
        with patch.object(MemoryRecords, "delete_user", side_effect=ServerError), self.assertLogs("django.db"):
            self.ann.delete()
        self.assertFalse(User.objects.exists())

    def test_only_the_verified_object_is_authenticated(self):
        bob = User.objects.create_user("bob", password="secret")
        for is_same, password, expected in [(True, "secret", False), (False, "secret", True), (True, "wrong", True)]:
            request = request_of(logged_in(self.ann))
            bob.check_password(password)
            auth.login(request, bob if is_same else User.objects.get(pk=bob.pk))
            [current] = [device for device in logins.devices(request) if device.is_current]
            self.assertEqual(current.is_impersonation, expected)

    def test_a_function_of_the_primary_key_costs_no_query(self):
        with override_settings(HOLDFAST_LOGINS={**OPTIONS, "USER": lambda user: f"acme:{user.pk}"}):
            client = logged_in(self.ann)
            with self.assertNumQueries(2):
                self.assertEqual(name_of(client), "ann")
            self.assertEqual(get_logins().end_all(RecordUser(f"acme:{self.ann.pk}"), "application"), 1)

    def test_the_functions_can_read_any_field(self):
        functions = {"USER": lambda user: user.username, "LIMIT": lambda user: 2 if user.is_staff else 1}
        with override_settings(HOLDFAST_LOGINS={**OPTIONS, **functions}):
            clients = [logged_in(self.ann), logged_in(self.ann)]
            self.assertEqual([name_of(client) for client in reversed(clients)], ["ann", ""])
            self.ann.delete()
            self.assertEqual((name_of(clients[1]), get_logins().devices(RecordUser("ann"))), ("", []))

    def test_a_wrong_result_of_a_function_fails_the_login(self):
        for name, error in [("USER", TypeError), ("LIMIT", ConfigurationError)]:
            with override_settings(HOLDFAST_LOGINS={**OPTIONS, name: lambda user: user}):
                self.assertRaises(error, logged_in, self.ann)

    def test_the_transition_of_a_tenant_needs_the_function(self):
        self.assertRaisesRegex(CommandError, "USER", call_command, "holdfast_transition", days=1, tenant="acme")
