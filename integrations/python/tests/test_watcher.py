"""The watcher, against a server on loopback whose reads are slow."""

import time
from contextlib import suppress
from socketserver import StreamRequestHandler, ThreadingTCPServer
from threading import Event, Thread
from unittest import TestCase
from unittest.mock import patch

from holdfast_logins import Login, Logins

SILENCE_S = 0.1
REPLIES = {b"HELLO": b"%1\r\n+proto\r\n:3\r\n", b"EXISTS": b":0\r\n"}


class SlowReads(StreamRequestHandler):
    def handle(self):
        with suppress(OSError):
            while header := self.rfile.readline():
                _, name, *_ = [self.rfile.readline().strip() for _ in range(2 * int(header[1:]))]
                if name == b"EXISTS":
                    time.sleep(3 * SILENCE_S)
                self.wfile.write(REPLIES.get(name, b"+OK\r\n"))


class WatcherTest(TestCase):
    @patch("holdfast_logins._watcher.SILENCE_S", SILENCE_S)
    def test_a_slow_server_is_still_heard(self):
        with ThreadingTCPServer(("127.0.0.1", 0), SlowReads) as server, self.assertLogs("holdfast_logins"):
            Thread(target=server.serve_forever).start()
            logins, ended = Logins(f"redis://127.0.0.1:{server.server_address[1]}", prefix="shop:"), Event()
            try:
                logins.on_end(Login("ann", "x" * 32), ended.set)
                self.assertTrue(ended.wait(20))
            finally:
                logins.close()
                server.shutdown()
