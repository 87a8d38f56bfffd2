"""What only the TypeScript client has: callers without a type checker, signals and iterators."""
from fault_proxy import FaultProxy, refuse
from fixture import ClientTest, address, installed
from packages import run

PROGRAM = """
import assert from "node:assert/strict";
import { Client, If, Op } from "grey-client";

const client = new Client();
%s
await client.close();
"""


class JavaScriptOnly(ClientTest):
    def check(self, statements, endpoint=None):
        run(installed().application, "node", "--input-type=module", "--eval", PROGRAM % statements,
            GREY_ENDPOINTS=endpoint or address(self.cluster.nodes[0]))

    def test_wrong_options(self):
        self.check("""
            for (const call of [
              () => client.put("k", "", { ttl: 10 }), () => client.put("k", "", 10), () => client.lease(60000),
              () => client.put("k", "", { lease: Promise.resolve() }), () => client.delete("k", { revision: 1 }),
              () => client.incr("k", 1, { ttl: 1 }), () => client.lock("k", { wait: 1 }), () => client.scan("", 1),
              () => client.watch({ key: "k", since: 1 }), () => Op.put("k", "", { ttl: 1 }),
              () => Op.append("k", "", 1), () => new Client(undefined, { ca: "file" }),
            ]) await assert.rejects(async () => call(), /TypeError: .*(option|lease)/, String(call));
            assert.equal(await client.get("k"), undefined);
            """)

    def test_wrong_arguments(self):
        self.check(r"""
            for (const [call, message] of [
              [() => client.put("s/\ud800", ""), /lone surrogate at index 2/],
              [() => client.put("s/", "\udfff"), /lone surrogate/], [() => Op.get("\udc00"), /lone surrogate/],
              [() => client.put("s/", "", { ifRevision: true }), /a revision/],
              [() => If.revision("s/", -1), /a revision/],
              [() => client.incr("s/", "1"), /type string/], [() => client.incr("s/", 2n), /type bigint/],
              [() => client.txn([Op.put("s/", "1")]), /'when' must be an array of If/],
              [() => client.txn([]), /'then' must be an array of Op/],
              [() => new Client({ endpoints: "a" }), /'endpoints' must be a string/],
              [() => client.put("s/", "", { ttlMs: 0 }), /at least 1,/],
              [() => client.lease({ ttlMs: "5s" }), /milliseconds/],
            ]) await assert.rejects(async () => call(), message, String(call));
            await client.put("s/\u{10000}\u{10080}", "\udcff");
            const { value: item } = await client.scan("s/").next();
            assert.deepEqual([item.key, [...item.value]], ["s/\u{10000}\u{10080}", [255]]);
            """)

    def test_only_a_loss_aborts_a_locks_signal(self):
        self.check("""
            const released = await client.withLock("signal", (held) => held);
            assert.deepEqual([released.signal.aborted, released.lost], [false, true]);
            assert.throws(() => released.check(), /LockLost/);
            const held = await client.lock("signal");
            await client.close();
            assert.equal(held.signal.reason.name, "LockLost");
            """)

    def test_a_signal_ends_a_lock_call_during_an_outage(self):
        proxy = FaultProxy(self.cluster.nodes[0].api_port)
        self.addCleanup(proxy.close)
        proxy.script("", then=refuse(503, "no_quorum"))
        self.check("""await assert.rejects(client.lock("x", { signal: AbortSignal.timeout(100) }), /TimeoutError/);""",
                   proxy.endpoint)

    def test_a_mirror_is_iterable(self):
        self.check("""
            await client.put("iterated/a", "1");
            const mirror = await client.mirror("iterated/");
            assert.deepEqual([...mirror], [["iterated/a", Buffer.from("1")]]);
            assert.deepEqual([mirror.has("iterated/a"), mirror.has("iterated/b")], [true, false]);
            """)

    def test_a_busy_event_loop_loses_no_response(self):
        self.check("""
            // The block begins after the request was sent, or before its connection is ready.
            for (const taker of [client, new Client()]) {
              await client.put("job", "payload");
              const taking = taker.txn([], [Op.get("job"), Op.delete("job")]);
              await new Promise((resolve) => setImmediate(resolve));
              Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2500);
              assert.equal(String((await taking).result(0).value), "payload");
            }
            """)

    def test_an_aborted_call_leaves_a_node_that_hangs(self):
        proxy = FaultProxy(self.cluster.nodes[0].api_port)
        self.addCleanup(proxy.close)
        proxy.is_silent = True
        self.check("""
            await assert.rejects(client.get("k", { signal: AbortSignal.timeout(1000) }), /TimeoutError/);
            await client.put("aborted", "");
            """, f"{proxy.endpoint},{address(self.cluster.nodes[0])}")
        self.assertEqual(proxy.requests("PUT"), [])

    def test_a_mirror_outlasts_a_failing_callback(self):
        self.check("""
            await client.mirror("failing", { onChange: (event) => assert.fail(event.text) });
            for (const value of ["first", "second"]) {
              const warning = new Promise((resolve) => process.once("warning", resolve));
              await client.put("failing", value);
              assert.ok((await warning).message.endsWith(value));
            }
            """)
