#!/usr/bin/env python3
"""Sealed gossip: what goes over the wire tells a stranger nothing, and what a stranger sends changes nothing,
while keys are replaced and nodes come back."""
import itertools
import os
import re
import shutil
import socket
import struct
import subprocess
import sys
import threading

from certificates import Authority
from harness import Client, ClusterTest, Settings, main, make_directory, wait_until
from tls_test import TlsCluster

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../faults"))
from strangers import crc32c  # noqa: E402

ETH_P_IP = 0x0800
UDP = 17
TCP = 6
SEAL = struct.Struct("<4sIQQ")  # docs/formats/swim-messages.md, "Seals": mark, key, boot nonce, counter


class Sniffer:
    """Everything that the nodes of a cluster say to their gossip ports, from now on."""

    def __init__(self, cluster):
        self.by_port = {node.gossip_port: node for node in cluster.nodes}
        self.datagrams = []  # (from node, to node, bytes)
        self.streams = b""
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_IP))
        self._socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 << 20)
        self._socket.bind(("lo", ETH_P_IP))
        self._socket.settimeout(0.1)
        self._ending = False
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def close(self):
        self._ending = True
        self._thread.join()
        self._socket.close()

    def _run(self):
        while not self._ending:
            try:
                packet, address = self._socket.recvfrom(65536)
            except TimeoutError:
                continue
            if address[2] == socket.PACKET_HOST:  # each is seen going out, too
                self._take(packet)

    def _take(self, packet):
        protocol = packet[9]
        body = packet[(packet[0] & 15) * 4:]
        source, target = struct.unpack_from("!HH", body)
        if protocol == UDP and source in self.by_port and target in self.by_port:
            self.datagrams.append((self.by_port[source], self.by_port[target], body[8:]))
        elif protocol == TCP and (source in self.by_port or target in self.by_port):
            self.streams += body[(body[12] >> 4) * 4:]


class GossipTest(ClusterTest):
    def sniff(self, cluster):
        try:
            sniffer = Sniffer(cluster)
        except PermissionError:
            self.skipTest("to read what others send takes CAP_NET_RAW")
        self.addCleanup(sniffer.close)
        return sniffer

    def metric(self, node, name):
        with Client(node.metrics_port) as scraper:
            text = scraper.request("GET", "/metrics").body.decode()
        return sum(float(value) for value in re.findall(rf"^{re.escape(name)} (\S+)$", text, re.M))

    def wait_alive(self, cluster, count=3):
        """Each holds all for alive, and has heard them itself."""
        for node in cluster.nodes:
            wait_until(lambda node=node: self.metric(node, 'grey_gossip_members{state="alive"}') == count, 60,
                       f"{count} members alive in the eyes of {node.id}")

    def wait_sniffed(self, sniffer, cluster):
        """A member may be known as alive before it has sent a datagram, or before the sniffer has read one."""
        first, *others = cluster.nodes
        wait_until(lambda: set(others) <= {sender for sender, to, _ in list(sniffer.datagrams) if to is first}, 60,
                   f"a datagram from each other node to {first.id}")

    def accepted_datagrams(self, sniffer, sender, receiver, count=3):
        """A node drops datagrams until it has the key and knows the sender, and sending one of those again is no
        replay. Its own first datagram to the sender shows that it has both."""
        def after_first_reply():
            later = itertools.dropwhile(lambda each: each[:2] != (receiver, sender), list(sniffer.datagrams))
            packets = [packet for source, to, packet in later if (source, to) == (sender, receiver)]
            return packets[-20:] if len(packets) >= count else None

        return wait_until(after_first_reply, 60, f"{count} datagrams that {receiver.id} could decrypt")

    def forged(self, cluster, sender_nonce, victim_nonce):
        """node-2 says that node-3 is dead, as everybody could write it who knows these numbers."""
        cluster_id = bytes.fromhex(cluster.nodes[0].document("/v1/cluster/status")["cluster_id"].replace("-", ""))
        body = (bytes([2, 5]) + cluster_id + b"\x06node-2" + struct.pack("<QQ", sender_nonce, 1) +
                b"\x02\x06node-3" + struct.pack("<QQ", victim_nonce, 1 << 60))
        return struct.pack("<I", crc32c(body)) + body

    def send(self, node, *packets):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            for packet in packets:
                sender.sendto(packet, (node.host, node.gossip_port))

    def test_without_tls_a_stranger_can_read_and_lie(self):
        """What the other test shows to be impossible there is possible here."""
        cluster = self.make_cluster()
        sniffer = self.sniff(cluster)
        cluster.start().wait_healthy(60)
        self.wait_alive(cluster)
        self.wait_sniffed(sniffer, cluster)
        nonces = {}
        for sender, _, packet in list(sniffer.datagrams):
            self.assertEqual(packet[23:29].decode(), sender.id)
            nonces[sender.id], = struct.unpack_from("<Q", packet, 29)
        self.send(cluster.nodes[0], self.forged(cluster, nonces["node-2"], nonces["node-3"]))
        wait_until(lambda: re.search("member node-3 .*is dead", cluster.nodes[0].log()), 60, "the lie to be believed")

    def test_with_tls_nobody_reads_lies_or_repeats(self):
        directory = make_directory("certificates-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        cluster = TlsCluster(Authority(os.path.join(directory, "authority")))
        self.addCleanup(lambda: cluster.close(keep=self._has_failed()))
        sniffer = self.sniff(cluster)
        cluster.start().wait_healthy(60)
        self.wait_alive(cluster)
        self.wait_sniffed(sniffer, cluster)
        first, second, third = cluster.nodes
        runs = {sender.id: SEAL.unpack_from(packet)[2] for sender, _, packet in list(sniffer.datagrams)}

        with self.subTest("a lie without a seal"):
            before = self.metric(first, "grey_gossip_refused_seals_total")
            self.send(first, self.forged(cluster, runs["node-2"], runs["node-3"]))
            wait_until(lambda: self.metric(first, "grey_gossip_refused_seals_total") > before, 60, "it is refused")
        with self.subTest("repeated to whom it was for, and to another"):
            heard = self.accepted_datagrams(sniffer, second, first)
            for node in (first, third):
                before = self.metric(node, "grey_gossip_refused_seals_total")
                self.send(node, *heard)
                wait_until(lambda node=node, before=before: self.metric(
                    node, "grey_gossip_refused_seals_total") >= before + len(heard), 60, "all are refused")

        keys = self.keys_in_use(sniffer)
        self.assertEqual(len(keys), 1)
        with self.subTest("a new key"):
            self.rotate(first)
            self.assertEqual(len(self.keys_in_use(sniffer) - keys), 1)
            self.wait_alive(cluster)
        # Whoever falls silent is suspect first.
        states = re.findall(r"member node-3 .*?is (alive|suspect|dead)", first.log())
        self.assertNotIn(("alive", "dead"), list(zip(states, states[1:])), "the lie was believed")

        with self.subTest("a node that was away meanwhile"):
            third.stop()
            wait_until(lambda: first.state() == "degraded", 60, "it is missed")
            self.rotate(second)
            third.start()
            cluster.wait_healthy(60)
            self.wait_alive(cluster)

        wait_until(lambda: len(sniffer.datagrams) > 100 and len(sniffer.streams) > 100, 60, "enough to judge")
        for _, _, packet in sniffer.datagrams:
            self.assertEqual(packet[:4], b"GSS2")
        everything = sniffer.streams + b"".join(packet for _, _, packet in sniffer.datagrams)
        for name in (b"node-", b"127.0.0.1", b"grey"):
            self.assertNotIn(name, everything)

    def keys_in_use(self, sniffer):
        """Those of the last second or so."""
        seen = len(sniffer.datagrams)
        wait_until(lambda: len(sniffer.datagrams) >= seen + 10, 60, "gossip")
        return {SEAL.unpack_from(packet)[1] for _, _, packet in list(sniffer.datagrams)[seen:]}

    def rotate(self, node):
        done = subprocess.run([Settings.greyctl(), "cluster", "rotate-gossip-key"], capture_output=True, check=False,
                              text=True, timeout=60, env={**os.environ, "GREY_CONFIG": node.config_file})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("key is rotated", done.stdout)


if __name__ == "__main__":
    main()
