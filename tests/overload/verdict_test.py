#!/usr/bin/env python3
"""The overload test fails when nothing is served, or when an error is not named. These tests need no node."""
import argparse
import collections
import contextlib
import dataclasses
import re
import socketserver
import threading
import unittest

from entry import Entry, command, http
from etcd_entries import grpc
from flood import CLOSED, EVENT_MARKER, GATEWAY, HTTP, REDIS, Error, Flood, MarkerCount, Outcomes
from http_entries import HEAD
from overload_test import all_entries, parse_part, part_of
from trial import Testbed
from verdict import drive, outcome_problems

GET = Entry("GET", "test", REDIS, lambda _: command("GET", "k"), depth=5, read_delay_s=0)
BUSY = Error("TRYAGAIN response buffers are full", True)
TOO_LARGE = Error("ERR too large", False)
NO_SUCCESS = ["no request succeeded"]


def problems(connections, *errors, served=0, unfinished=0, **fields):
    outcomes = Outcomes(served=served, unfinished=unfinished, received_bytes=1, errors=collections.Counter(errors))
    return outcome_problems(dataclasses.replace(GET, **fields), connections, outcomes)


class Verdicts(unittest.TestCase):
    def test_only_a_flood_of_unfinished_requests_needs_no_success(self):
        self.assertEqual(problems(200, BUSY, never_completes=True), [])
        self.assertEqual(problems(1, BUSY, never_completes=True), NO_SUCCESS)

    def test_refusals_and_disconnects_need_a_success_beside_them(self):
        self.assertEqual(problems(200, BUSY, CLOSED, served=1, unfinished=9), [])
        self.assertEqual(problems(200, BUSY, CLOSED), NO_SUCCESS)
        self.assertEqual(problems(200, unfinished=200), NO_SUCCESS)

    def test_a_tolerated_error_is_not_progress(self):
        for connections in 1, 200:
            self.assertEqual(problems(connections, TOO_LARGE, tolerated="too large"), NO_SUCCESS)
            self.assertEqual(problems(connections, TOO_LARGE, served=1, tolerated="too large"), [])

    def test_a_request_that_can_never_fit_must_get_its_error(self):
        for connections in 1, 200:
            self.assertEqual(problems(connections, TOO_LARGE, BUSY, error="too large"), [])
            self.assertEqual(problems(connections, BUSY, error="full"), ["no non-retryable error matches 'full'"])
            self.assertIn("succeeded instead", problems(connections, TOO_LARGE, served=1, error="too large")[0])

    def test_every_error_must_be_named(self):
        self.assertEqual(problems(200, TOO_LARGE, served=1), ["unexpected error: ERR too large"])
        self.assertEqual(problems(200, Error("14 etcdserver: server stopped", True), served=1, protocol=GATEWAY),
                         ["unexpected error: 14 etcdserver: server stopped"])

    def test_a_single_connection_gets_all_responses(self):
        for found in problems(1, CLOSED, served=1), problems(1, served=1, unfinished=1):
            self.assertEqual(found, ["the connection did not get all responses"])

    def test_disconnecting_all_watchers_fails(self):
        self.assertEqual(problems(2, CLOSED, CLOSED, events=1), ["no watcher got all its events"])


class Entries(unittest.TestCase):
    entries = all_entries(Testbed(1, 0))

    def test_no_pattern_accepts_an_unrelated_error(self):
        for code in "ERR", "EXECABORT", "3", "8", "13", "bad_request", "too_large", "not_found", "busy":
            text = f"{code} unrelated: too many names exceed the memory limit"
            self.assertEqual([entry.name for entry in self.entries for pattern in (entry.error, entry.tolerated)
                              if pattern and re.search(pattern, text)], [], text)

    def test_each_entry_is_in_one_part_whatever_the_others(self):
        parts = [part_of(self.entries, part, 4) for part in range(1, 5)]
        self.assertCountEqual([entry.name for part in parts for entry in part], [entry.name for entry in self.entries])
        self.assertGreater(min(map(len, parts)), len(self.entries) / 8)
        self.assertEqual(part_of(self.entries[1:], 2, 4), [entry for entry in parts[1] if entry is not self.entries[0]])

    def test_parts_are_numbered_from_one(self):
        self.assertEqual(parse_part("4/4"), (4, 4))
        for text in "0/4", "5/4", "1/0", "1", "a/b":
            self.assertRaises(argparse.ArgumentTypeError, parse_part, text)


def redis_server(replies):
    """Replies to each GET with the next of `replies`, and then with the last."""
    def serve(handler):
        remaining = list(replies)
        for line in handler.rfile:
            if line == b"GET\r\n":
                handler.wfile.write(remaining.pop(0) if remaining[1:] else remaining[0])
            elif line == b"PING\r\n":
                handler.wfile.write(b"$8\r\n~~last~~\r\n")

    return serve


def http_server(protocol, refusal):
    def serve(handler):
        for line in handler.rfile:
            if line.endswith(b"HTTP/1.1\r\n"):
                is_last = protocol.last_request.startswith(line)
                handler.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n" + protocol.last_response if is_last else
                                    b"HTTP/1.1 429 Too Many Requests\r\n\r\n" + refusal)

    return serve


def refusing_grpc_server(handler):
    headers_type, settings_type, end_stream_and_headers = 1, 4, 5

    def send(kind, flags, stream, payload):
        handler.wfile.write(len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream + payload)

    fields = {b":status": b"200", b"grpc-status": b"8", b"grpc-message": b"etcdserver: too many requests"}
    refusal = b"".join(b"\0%c%b%c%b" % (len(name), name, len(value), value) for name, value in fields.items())
    handler.rfile.read(len(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"))
    send(settings_type, 0, bytes(4), b"")
    while head := handler.rfile.read(9):
        handler.rfile.read(int.from_bytes(head[:3], "big"))
        if head[3] == headers_type:
            send(headers_type, end_stream_and_headers, head[5:], refusal)


class MockServers(unittest.TestCase):
    def run_entry(self, entry, serve, change=lambda: None, connections=4):
        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                with contextlib.suppress(ConnectionError):
                    serve(self)

        with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
            threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
            try:
                with Flood([entry.protocol.connect(server.server_address[1], entry.request(0), entry.depth)
                            for _ in range(connections)]) as flood:
                    outcomes = drive(flood, entry, connections, 60, change)
            finally:
                server.shutdown()
        return outcomes.served, outcome_problems(entry, connections, outcomes)

    def test_a_server_that_refuses_every_request_fails(self):
        def over_http(protocol, refusal):
            return (dataclasses.replace(GET, protocol=protocol, request=lambda _: http("GET", "/k")),
                    http_server(protocol, refusal))

        for entry, serve in (
                (GET, redis_server([b"-TRYAGAIN busy\r\n"])),
                over_http(HTTP, b'{"error":{"code":"busy","message":"later","retryable":true}}'),
                over_http(HEAD, b""),
                over_http(GATEWAY, b'{"error":"","code":8,"message":"etcdserver: too many requests"}'),
                (grpc("KV/Range", "test", lambda _: {"key": "k"}, depth=5, read_delay_s=0), refusing_grpc_server)):
            with self.subTest(entry.protocol):
                self.assertEqual(self.run_entry(entry, serve), (0, NO_SUCCESS))

    def test_the_successes_among_refusals_are_counted(self):
        refusal, value = b"-TRYAGAIN busy\r\n", b"$1\r\nv\r\n"
        self.assertEqual(self.run_entry(GET, redis_server([refusal, value, refusal, value, refusal])), (8, []))

    def test_one_watcher_must_get_its_events(self):
        watch = dataclasses.replace(GET, request=lambda _: command("SUBSCRIBE", "c"), depth=1, events=2)
        for sent, expected in (1, (0, ["no watcher got all its events"])), (2, (4, [])):
            changed = threading.Event()

            def serve(handler, sent=sent, changed=changed):
                while handler.rfile.readline() not in (b"~~last~~\r\n", b""):
                    pass
                handler.wfile.write(b"$8\r\n~~last~~\r\n")
                changed.wait()
                handler.wfile.write(EVENT_MARKER * sent)

            self.assertEqual(self.run_entry(watch, serve, changed.set), expected)

    def test_an_event_counts_once_wherever_its_chunk_and_its_read_end(self):
        for chunk_end in range(len(EVENT_MARKER) + 1):
            body = EVENT_MARKER + EVENT_MARKER[:chunk_end] + b"\r\n3fa0\r\n" + EVENT_MARKER[chunk_end:]
            for read_end in range(len(body) + 1):
                count = MarkerCount(EVENT_MARKER)
                self.assertEqual(count.add(body[:read_end]) + count.add(body[read_end:]) + count.add(b"\r\n"), 2)


if __name__ == "__main__":
    unittest.main()
