"""Feed commands, and NATS servers as they are deployed."""

import base64
import binascii
import re
import socket
import subprocess
import unittest
from typing import Any

from harness import ClusterCase, quick
from jetstream import Server


def encode_nkey(data: bytes) -> str:
    checksum = binascii.crc_hqx(data, 0).to_bytes(2, "little")
    return base64.b32encode(data + checksum).decode().rstrip("=")


class Feeds(ClusterCase):
    def serve(self, jetstream: str = "", **stream: Any) -> Server:
        nats = Server(self, jetstream).add_stream("IN", **stream)
        self.found(1, nats=nats.url)
        return nats

    def feed(self) -> Any:
        return self.get("/v1/feeds")["feeds"][0]

    def command(self, verb: str, *more: Any) -> None:
        self.ctl("feed", verb, "actor", "IN", *more)

    def check_hot_key(self, retention: str) -> None:
        nats = self.serve(retention=retention)
        hot, cold, *_ = self.key_per_partition()
        nats.order(hot, "slow", 3000)
        nats.order(cold)
        self.eventually(lambda: self.orders(cold) == 1)
        self.assertLess(self.orders(hot), 2000)
        self.eventually(lambda: self.feed().get("lag", 0) > 500)
        self.fix_the_code()
        self.eventually(lambda: self.feed().get("lag") == 0
                        and self.orders(hot) == 3000)

    def test_a_hot_key_delays_only_its_partition(self) -> None:
        self.check_hot_key("limits")

    def test_a_hot_key_in_a_work_queue(self) -> None:
        self.check_hot_key("workqueue")

    def test_a_trace_passes_from_a_feed_through_an_actor_to_an_outlet(self) -> None:
        nats = self.serve().add_stream("OUT")
        header = f"traceparent: 00-{32 * 'a'}-{16 * 'b'}-01"
        nats.request("in.k", b"\x0a\x07receipt", header)
        nats.order("k", "receipt")
        self.eventually(lambda: nats.stored("OUT") == 2)
        traced, plain = (base64.b64decode(nats.request(
            "$JS.API.STREAM.MSG.GET.OUT", b'{"seq": %d}' % n)["message"]["hdrs"])
            for n in (1, 2))
        self.assertIn(header.encode(), traced)
        self.assertNotIn(b"traceparent", plain)

    def test_the_advised_command_skips_a_bad_batch(self) -> None:
        nats = Server(self).add_stream("IN")
        for n in range(1000):
            nats.request(f"in.k{n % 20}", b"" if n // 20 % 10 == 9 else b"{no}")
        self.launch(1, nats=nats.url)
        self.eventually(lambda: "feed skip actor IN 1-1000" in self.health())
        self.eventually(lambda: self.feed().get("lag") == 1000)
        self.command("skip", "1-1000")
        self.eventually(lambda: all(self.orders(f"k{n}") == 5 for n in range(20)))
        nats.request("in.k1", b"{no}")
        self.eventually(lambda: re.search(r"skip actor IN 1001\n", self.health()))

    @quick
    def test_pause_and_seek(self) -> None:
        nats = self.serve()
        self.refuses("pause it first", "feed", "seek", "actor", "IN", 1)
        self.command("pause")
        self.kill(1)
        self.start(1)
        self.eventually(lambda: self.feed()["state"] == "paused")
        nats.order("k", count=600)
        self.eventually(lambda: self.feed().get("lag") == 600)
        self.assertEqual(self.orders("k"), 0)
        self.assertIn("troupectl feed resume actor IN", self.health())
        self.refuses("ends with message 600", "feed", "seek", "actor", "IN", 602)
        for seek, total in (("591", 10), ("581", 10), ("596 --reprocess", 15),
                            ("end", 15)):
            self.command("seek", *seek.split())
            self.command("resume")
            self.eventually(lambda: self.feed().get("position") == 600
                            and self.feed().get("last") == 600)
            self.assertEqual(self.orders("k"), total)
            self.command("pause")

    def test_limits_of_the_server_and_the_stream(self) -> None:
        nats = Server(self, "limits {max_request_batch: 50}")
        nats.add_stream("IN", consumer_limits={"inactive_threshold": 5 * 10**9})
        nats.order("k", count=600)
        self.found(1, nats=nats.url)
        self.eventually(lambda: self.orders("k") == 600)
        self.assertNotIn("Batch Completed", self.log())

    def test_a_marker_is_no_message(self) -> None:
        nats = Server(self).add_stream("IN")
        nats.request("in.k", header="Nats-Marker-Reason: MaxAge")
        nats.order("k")
        self.found(1, nats=nats.url)
        self.eventually(lambda: self.feed().get("position") == 2)
        self.assertEqual(self.orders("k"), 1)

    def test_a_work_queue_behind_a_leaf_node(self) -> None:
        hub = Server(self, "domain: hub", f'leafnodes {{listen: "{self.host}:7422"}}')
        hub.add_stream("IN", retention="workqueue").add_stream("OUT")
        remote = f'leafnodes {{remotes: [{{url: "nats://{self.host}:7422"}}]}}'
        leaf = Server(self, "domain: leaf", remote, port=4223)
        hub.order("k", "receipt", 20)
        self.found(1, nats=leaf.url, domain="hub")
        self.eventually(lambda: hub.stored("IN") == 0)
        self.assertEqual((self.orders("k"), hub.stored("OUT")), (20, 20))

    def test_an_nkey(self) -> None:
        private = subprocess.check_output(
            "openssl genpkey -algorithm ed25519 -outform DER".split())
        public = subprocess.check_output(
            "openssl pkey -inform DER -pubout -outform DER".split(), input=private)
        user = encode_nkey(b"\xa0" + public[-32:])
        (self.folder / "seed").write_text(encode_nkey(b"\x95\0" + private[-32:]) + "\n")
        users = f"[{{nkey: {user}}}, {{user: test, password: test}}]"
        nats = Server(self, more=f"authorization {{users: {users}}}").add_stream("IN")
        nats.order("k")
        self.found(1, nats=nats.url, nkey=user, nkey_seed="seed")
        self.eventually(lambda: self.orders("k") == 1)

    def test_a_stalled_tls_handshake_is_reported_and_retried(self) -> None:
        server = self.enterContext(socket.create_server((self.host, 4222)))
        server.settimeout(60)
        self.launch(1, nats=f"tls://{self.host}:4222")
        for _ in range(3):
            self.enterContext(server.accept()[0]).sendall(
                b'INFO {"tls_required":true,"max_payload":1048576}\r\n')
        self.eventually(lambda: re.search("TLS handshake .* timed out", self.log()))
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(60), 0)


if __name__ == "__main__":
    unittest.main()
