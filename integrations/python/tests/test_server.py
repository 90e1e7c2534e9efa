"""What the package makes of redis-py's errors and clients. No test opens a connection."""

from unittest import TestCase
from unittest.mock import patch

from redis import Redis, exceptions

from holdfast_logins import Logins, LoginsError
from holdfast_logins._login import User
from holdfast_logins._logins import Core
from holdfast_logins._server import TIMEOUT_S, connect_like

URL = "redis://:token@127.0.0.1:1/2"


def end_all(*replies):
    with patch.object(Redis, "execute_command", side_effect=replies):
        return Core(URL, None, "shop:", None, None).end_all(User("42"), "application")


class ServerTest(TestCase):
    def test_only_an_error_of_the_network_blames_the_url(self):
        for error, message in [
            (exceptions.ConnectionError("Connection refused"), "cannot be reached"),
            (exceptions.TimeoutError("Timeout reading from socket"), "cannot be reached"),
            (exceptions.ConnectionError("Too many connections"), "No connection to Holdfast is free"),
            (exceptions.BusyLoadingError("loading"), "failed a command"),
            (exceptions.ResponseError("syntax error"), "upgrade its nodes and proxies"),
            (exceptions.ResponseError("unknown command 'SESSION.DEVICES'"), "upgrade its nodes and proxies"),
        ]:
            with self.subTest(error), patch("holdfast_logins._server.TIMEOUT_S", -1):
                self.assertRaisesRegex(LoginsError, message, end_all, error)

    def test_a_full_pool_is_only_a_delay(self):
        self.assertEqual(end_all(exceptions.ConnectionError("Too many connections"), 3), 3)

    def test_ending_the_others_is_repeated_if_the_record_may_have_its_new_key(self):
        for reply in ["outcome unknown", "only the first 2 keys were processed: repeat the command"]:
            with patch.object(Redis, "execute_command", side_effect=[exceptions.ResponseError(reply), 0]) as send:
                Logins(URL, prefix="shop:").end_others("42", "x" * 32)
            self.assertEqual(send.call_args_list, [send.call_args] * 2)

    def test_a_secret_that_anybody_can_make_up_ends_no_transition_record(self):
        with patch("holdfast_logins._server.ServerRecords._execute", return_value=[0]) as send:
            Logins(URL, prefix="shop:").end("42", "x" * 32)
        self.assertIn("shop:login:d", str(send.call_args_list))
        self.assertNotIn("shop:login:t", str(send.call_args_list))

    def test_the_client_of_the_application_gets_the_timeout_of_the_package(self):
        client = Redis.from_url(URL, socket_timeout=None)
        connection = connect_like(client).connection_pool.make_connection()
        self.assertEqual((connection.socket_timeout, connection.password, connection.db), (TIMEOUT_S, "token", 2))
        self.assertIsNone(client.connection_pool.make_connection().socket_timeout)
