"""More scenarios for every client: batches and prefix deletes, which have no session."""
from fault_proxy import DROP_RESPONSE, refuse, respond
from fixture import ClientTest, scenario
from remote import Op
from scenarios_test import STARTING


def failed(code, retryable):
    return {"error": {"code": code, "message": "injected", "retryable": retryable}}


class Bulk(ClientTest):
    @scenario
    def test_a_batch(self, run):
        client, key = run.connect(), run.name
        put, got, _, missing = client.batch([Op.put(key, b"\xff", ttl=600), Op.get(key), Op.delete(key), Op.get(key)])
        self.assertEqual((got.revision, got.value, missing, client.batch([])), (put.revision, b"\xff", None, []))
        with self.raises("ValueError"):
            client.batch([Op.add(key, 1)])
        lease = client.lease()
        client.batch([Op.put(key, "", lease=lease)])
        lease.close()
        with self.raises("BatchFailed", "condition_failed"):
            client.batch([Op.put(key, "kept"), Op.put(key + "2", "", lease=lease)])
        run.proxy.script("POST", DROP_RESPONSE)
        self.assertEqual(client.batch([Op.get(key)])[0].value, b"kept")
        run.proxy.script("POST", STARTING, DROP_RESPONSE)
        with self.raises("UnknownOutcome"):
            client.batch([Op.delete(key)])

    @scenario
    def test_a_batch_retries_only_what_is_safe(self, run):
        client, busy = run.connect([run.proxy.endpoint, run.direct]), failed("busy", True)
        results = [busy, {"revision": "7"}, failed("unknown_outcome", False), busy, busy]
        run.proxy.script("", then=respond(200, {"results": results}))
        outcomes = client.failed_batch([Op.put(run.name + key, value) for key, value in zip("aabcc", "12345")])
        self.assertEqual((outcomes[0], outcomes[1].revision, outcomes[2]), ("Unavailable", 7, "UnknownOutcome"))
        self.assertEqual([(item.value, item.revision) for item in client.scan(run.name)],
                         [(b"5", outcomes[4].revision)])

    @scenario
    def test_a_prefix_delete(self, run):
        client, prefix = run.connect(), f"{run.name}/a "
        client.batch([Op.put(key, "") for key in (prefix, prefix + "b", prefix[:-1] + "+")])
        with self.raises("ValueError"):
            client.delete_prefix("")
        step = respond(200, {"deleted": 10, "more": True})
        run.proxy.script("DELETE", step, respond(502, "from a proxy"))
        self.assertEqual((client.delete_prefix(prefix), len(client.scan(run.name))), (12, 1))
        # Each call has its own prefix, so that a late retry of the previous call cannot consume its first step.
        for suffix, later in (("refused", STARTING), ("stalled", respond(200, {"deleted": 0, "more": True}))):
            run.proxy.script(rf"DELETE \S*{suffix}", step, then=later)
            with self.raises("UnknownOutcome"):
                client.delete_prefix(prefix + suffix, timeout=1)

    @scenario
    def test_a_prefix_delete_that_lost_a_response(self, run):
        """The lost response counted the only deleted key, so later steps report none."""
        client, stalled = run.connect(), respond(200, {"deleted": 0, "more": True})
        busy = refuse(429, "busy", "Retry-After: 600")  # ends the call at once
        for suffix, later in (("refused", busy), ("stalled", stalled)):
            client.put(f"{run.name}/{suffix}", "")
            run.proxy.script(rf"DELETE \S*{suffix}", DROP_RESPONSE, stalled, then=later)
            with self.raises("UnknownOutcome"):
                client.delete_prefix(f"{run.name}/{suffix}", timeout=3)
            self.assertIsNone(client.get(f"{run.name}/{suffix}"))
        continued = respond(200, {"deleted": 0, "more": True, "next": "cursor"})
        run.proxy.script(r"DELETE \S*mixed", continued, DROP_RESPONSE, refuse(400, "bad_request"), then=busy)
        with self.raises("UnknownOutcome"):
            client.delete_prefix(f"{run.name}/mixed")
        run.proxy.script(r"DELETE \S*untouched", stalled, then=busy)
        with self.raises("Unavailable"):
            client.delete_prefix(f"{run.name}/untouched")
