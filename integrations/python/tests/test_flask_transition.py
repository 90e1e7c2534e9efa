"""The transition's file of users, as databases and spreadsheets write it."""

from unittest import TestCase

from flask import Flask
from flask_login import LoginManager, UserMixin

from holdfast_logins.flask import HoldfastLogins

logins = HoldfastLogins()
IDS = ("1", "42", "auth0|7")

READABLE = {
    "plain": "1\n42\nauth0|7",
    "byte order mark, CRLF and empty lines": "\ufeff1\r\n\r\n 42 \r\nauth0|7\r\n\r\n",
    "quotes and a header": '"id"\n"1"\n"42"\n"auth0|7"\n',
    "two columns": '1,ann\n42,"Bob, Jr."\nauth0|7,cy\n',
    "the ID in a later column": "Tenant;ID\n1;1\n1;42\n;\n1;auth0|7\n",
    "mysql in a pipe": "id\temail\n1\ta\n42\tb\nauth0|7\tc\n",
    "mysql": "+------+----+\n| name | id |\n+------+----+\n| a |  1 |\n|   | 42 |\n| c | auth0|7 |\n+------+----+\n"
    "3 rows in set (0.00 sec)\n",
    "psql": " name | id \n------+----\n a    |  1\n      | 42\n c    | auth0|7\n(3 rows)\n\n",
    "psql with an empty last column": " id | name\n----+-----\n  1 | \n 42 | b\n auth0|7 | \n(3 rows)\n",
    "psql with one column": " id \n----\n  1\n 42\n auth0|7\n(3 rows)\n",
    "a repeated ID": "1\n42\n42\nauth0|7\n",
}
REFUSED = {
    b"": "no users",
    b"id\n": "no users",
    b"1\n\n43\n42\n": r"line 3 \('43'\).*run the command again",
    b"email\n1\n": r"line 1 \('email'\).*heading id",
    b"1\n042\n": "line 2",
    b"name,id\nann,1\nbob\n": "line 3",
    b"1\nfail\n": "fails for 'fail' on line 2: ValueError",
    b'1\n"42\n': "Line 2.*quotes",
    "1\n42\n".encode("utf-16"): "UTF-8",
    b"1\n" + b"0\n" * 12: "line 11 .* and 2 more",
}


class Account(UserMixin):
    def __init__(self, name):
        self.id = name


def load_account(name):
    if name == "fail":
        raise ValueError(name)
    return Account(name.lstrip("0")) if name.lstrip("0") in IDS else None


class TransitionTest(TestCase):
    def setUp(self):
        self.app = Flask(__name__)
        self.app.config.update(TESTING=True, SECRET_KEY="key", HOLDFAST_URL="memory://", HOLDFAST_PREFIX="shop:")
        logins.init_app(self.app)
        LoginManager(self.app).user_loader(load_account)

    def transition(self, content):
        return self.app.test_cli_runner().invoke(args="holdfast transition --days 1 -", input=content)

    def end_all(self):
        with self.app.app_context():
            return [logins.end_all_devices(one) for one in IDS]

    def test_an_export_reads_like_a_plain_list(self):
        for name, content in READABLE.items():
            with self.subTest(name):
                self.setUp()
                self.assertIn("Created 3", self.transition(content.encode()).output)
                self.assertEqual(self.end_all(), [1, 1, 1])

    def test_a_wrong_file_is_refused_by_its_cause_and_writes_nothing(self):
        for content, cause in REFUSED.items():
            with self.subTest(content):
                result = self.transition(content)
                self.assertRegex(result.output, cause)
                self.assertEqual((result.exit_code, self.end_all()), (1, [0, 0, 0]))
        self.assertIn("Created 1", self.transition(b"1").output)

    def test_it_runs_once(self):
        self.transition(b"1")
        self.assertIn("already run", self.transition(b"42").output)
