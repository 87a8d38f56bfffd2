"""Loads the keys of `grey_bench --ascending` with single-shard transactions, which cost less than puts."""
import base64
import binascii
import http.client
import os
import struct
import time
from concurrent.futures import ThreadPoolExecutor

from clusters import BenchError
from scale_cluster import progress

SHARDS, SLOTS = 32, 16384
BLOCK_KEYS = 10_000
PROGRESS_KEYS = 5_000_000
VALUE_BYTES = 64
CLIENTS = 12
RETRY_LIMIT_S = 900  # a node that lacks CPU time stalls writes until a large compaction ends


def group_by_shard(count: int) -> list[list[bytes]]:
    """The last four digits of a block's keys. A CRC is linear, so the groups are the same in every block."""
    groups: dict[int, list[bytes]] = {}
    for number in range(count):
        digits = b"%04d" % number
        groups.setdefault(binascii.crc_hqx(digits, 0) % SLOTS * SHARDS // SLOTS, []).append(digits)
    return list(groups.values())


def body_templates(count: int) -> list[tuple[int, bytes]]:
    """Each transaction's number of puts and its body, with @ for the block and %b for each value."""
    return [(len(group), b'{"on_error":"abort","then":['
             + b",".join(b'{"put":{"key":"bench/k@' + digits + b'","value":"%b"}}' for digits in group) + b"]}")
            for group in group_by_shard(count)]


def commit(connection: http.client.HTTPConnection, body: bytes) -> int:
    """Returns the number of failed attempts."""
    deadline = time.monotonic() + RETRY_LIMIT_S
    failures = 0
    while True:
        connection.request("POST", "/v1/txn?timeout=30s", body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        text = response.read()
        if response.status == 200:
            return failures
        if response.status not in (429, 503, 504) or time.monotonic() > deadline:
            raise BenchError(f"the load failed with {response.status}: {text[:200]!r}")
        failures += 1
        time.sleep(0.1)


def load(endpoints: list[str], keys: int) -> dict[str, float]:
    firsts = iter(range(0, keys, BLOCK_KEYS))
    templates = {count: body_templates(count) for count in (BLOCK_KEYS, keys % BLOCK_KEYS)}

    def client(number: int) -> int:
        connection = http.client.HTTPConnection(endpoints[number % len(endpoints)], timeout=60)
        failures = 0
        for first in firsts:
            if first % PROGRESS_KEYS == 0:
                progress(f"{first:,} of {keys:,} keys")
            for puts, template in templates[min(BLOCK_KEYS, keys - first)]:
                text = base64.urlsafe_b64encode(os.urandom(puts * VALUE_BYTES * 3 // 4))
                values = struct.unpack(f"{VALUE_BYTES}s" * puts, text)
                failures += commit(connection, template.replace(b"@", b"%09d" % (first // BLOCK_KEYS)) % values)
        return failures

    began = time.monotonic()
    with ThreadPoolExecutor(CLIENTS) as pool:
        errors = sum(pool.map(client, range(CLIENTS)))
    return {"per_s": keys / (time.monotonic() - began), "errors": errors}
