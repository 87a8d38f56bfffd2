#!/usr/bin/env python3
"""The Lock and Election services: beside etcdctl's own locks, with expiring leases, and across node failures."""
import threading
import time

from etcd_fixture import PATIENCE_S, EtcdTest, Program, installed, main, retried, wait_until
from gateway import RpcError, prefix
from grpc_client import Connection
from transports import TRANSPORTS, GrpcTransport, JsonTransport


class Locks(EtcdTest):
    def client(self, index=0, transport=JsonTransport):
        node = self.cluster.nodes[index % len(self.cluster.nodes)]
        return transport(node.host, self.cluster.port(node))

    def wait_for_candidates(self, count, name="job", index=0):
        wait_until(lambda: len(retried(lambda: self.client(index).items(**prefix(f"{name}/")))) == count, PATIENCE_S,
                   f"{count} candidates")

    def wait_in_line(self, client, position, path="lock/lock", ttl_s=600, **fields):
        pending = client.start(path, name=b"job", lease=client.grant(ttl_s), **fields)
        self.addCleanup(pending.close)
        self.wait_for_candidates(position)
        return pending

    def etcdctl(self, *arguments):
        return Program(self, self.directory / f"{'-'.join(arguments)}.log", installed("etcd") / "etcdctl",
                       "--endpoints", self.cluster.urls()[0], "--dial-timeout=30s", *arguments, environment={})

    def test_they_share_locks_and_elections_with_etcdctl(self):
        self.start_cluster(1)
        client = self.client(transport=GrpcTransport)
        client.call("lease/grant", ID=-255, TTL=600)
        held = client.call("lock/lock", name=b"job", lease=-255)["key"]
        self.assertEqual(held, b"job/-ff")
        self.assertEqual(client.call("lock/lock", name=b"job", lease=-255)["key"], held)
        second = self.etcdctl("lock", "--ttl=600", "job")
        self.wait_for_candidates(2)
        third = self.wait_in_line(client, 3)
        self.assertEqual(second.output(), "")
        client.call("lock/unlock", key=held)
        second.wait_for(lambda: "job/" in second.output(), "the lock")
        before = client.revision()
        second.process.terminate()
        granted = third.next()
        self.assertGreater(granted["header"]["revision"], before)
        client.call("lock/unlock", key=granted["key"])

        listener = self.etcdctl("elect", "--listen", "job")
        with client.stream("election/observe", {"name": b"job"}) as observer:
            leader = client.call("election/campaign", name=b"job", value="first")["leader"]
            self.assertEqual(client.call("lease/timetolive", ID=leader["lease"])["grantedTTL"], 60)
            self.etcdctl("elect", "job", "third")
            self.wait_for_candidates(2)
            values = [observer.next()["kv"]["value"]]
            client.call("election/proclaim", leader=leader, value="second")
            listener.wait_for(lambda: "second" in listener.output(), "the proclamation")
            client.call("election/resign", leader=leader)
            values += [observer.next()["kv"]["value"] for _ in range(2)]
        self.assertEqual(values, [b"first", b"second", b"third"])
        self.assert_error(2, "election: not leader", client.call, "election/proclaim", leader=leader)

    def test_a_candidate_that_stops_waiting_leaves_no_key(self):
        holder = self.start_cluster(1)
        holder.call("lock/lock", name=b"job", lease=holder.grant(600))
        for transport in TRANSPORTS:
            self.wait_in_line(self.client(transport=transport), 2).close()
            self.wait_for_candidates(1)
        with Connection(holder.port) as connection:
            stream = connection.open("v3lockpb.Lock/Lock", {"name": b"job", "lease": holder.grant(600)},
                                     headers={"grpc-timeout": "300m"})
            self.assert_error(4, "deadline exceeded", stream.next)
        self.wait_for_candidates(1)
        for path, message in (("lock/lock", "session is expired"), ("election/campaign", "not leader")):
            lease = holder.grant(600)
            with self.client().start(path, name=b"job", lease=lease) as pending:
                self.wait_for_candidates(2)
                holder.call("lease/revoke", ID=lease)
                self.assert_error(2, message, pending.next)
        waiting = self.wait_in_line(self.client(transport=GrpcTransport), 2)
        node, = self.cluster.nodes
        self.assertEqual(node.stop(), 0)
        self.assert_error(14, "server stopped", waiting.next)
        node.start()
        self.assertEqual(len(retried(lambda: holder.items(**prefix("job/")))), 1)

    def test_a_rate_limit_does_not_keep_a_cancelled_candidate(self):
        self.start_cluster(1)
        self.cluster.set_role("slow", read=[""], write=[""], rate=1)
        secret = self.cluster.create_token("slow", "slow")
        self.cluster.enable()
        holder = self.cluster.gateway(token=self.cluster.admin)
        holder.call("lock/lock", name=b"job", lease=holder.grant(600))
        slow = JsonTransport(holder.host, holder.port, token=secret)

        def is_limited():
            try:
                slow.call("kv/range", key=b"other")
            except RpcError as error:
                self.assertIn("too many requests", str(error))
                return True
            return False

        with slow.start("lock/lock", name=b"job", lease=holder.grant(600)):
            wait_until(lambda: len(holder.items()) == 2, PATIENCE_S, "the candidate's key")
            # After a success, the limit holds for a whole second.
            wait_until(lambda: not is_limited() and is_limited(), PATIENCE_S, "the rate limit is reached")
            self.assertEqual(len(holder.items()), 2)
        wait_until(lambda: len(holder.items()) == 1, PATIENCE_S, "its deletion")

    def test_the_queue_survives_its_leader(self):
        self.start_cluster()
        leader = self.cluster.leader()
        clients = [self.client(leader.index + 1 + index, transport) for index, transport in enumerate(TRANSPORTS)]
        lease = clients[0].grant(600)
        keys = [clients[0].call("lock/lock", name=b"job", lease=lease)["key"]]
        queue = [self.wait_in_line(clients[number % 2], number + 2) for number in range(4)]
        with clients[1].stream("election/observe", {"name": b"job"}) as observer:
            self.assertEqual(observer.next()["kv"]["key"], keys[0])
            leader.kill()
            for pending in queue:
                retried(lambda: clients[0].call("lock/unlock", key=keys[-1]))
                released = retried(clients[0].revision)
                granted = pending.next()
                self.assertEqual(granted["header"]["revision"], released)
                keys.append(granted["key"])
                self.assertEqual(observer.next()["kv"]["key"], keys[-1])

    def test_holders_exclude_each_other_and_an_expiry_releases_the_lock(self):
        first = self.start_cluster()
        holders, seen = [], []

        def contend(client):
            lease = client.grant(600)
            for _ in range(10):
                key = client.call("lock/lock", name=b"job", lease=lease)["key"]
                holders.append(key)
                time.sleep(0.005)
                seen.append(len(holders))
                holders.remove(key)
                client.call("lock/unlock", key=key)

        first.call("lock/lock", name=b"job", lease=first.grant(3))
        threads = [threading.Thread(target=contend, args=[self.client(index, TRANSPORTS[index % 2])], daemon=True)
                   for index in range(6)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(4 * PATIENCE_S)
        self.assertEqual(seen, [1] * 60)


if __name__ == "__main__":
    main()
