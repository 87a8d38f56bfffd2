"""The most expensive forms of the commands of the `api` plugin template, which relies on the SDK's protections."""
import re
from collections.abc import Callable
from typing import Any

from entry import (LARGE, LONG, PIPELINE, SCRATCH, SCRATCH_KEYS, SHARDS, SMALL, Entry, join, large_key, long_key,
                   scratch_key, small_key, text)
from flood import Parts, Protocol
from import_paths import TREE

LINE_BYTES = 1 << 20
ARGUMENT_BYTES = LINE_BYTES - 64  # leaves space for the rest of a line
UNRESERVED_BYTES = 16_000  # the SDK reserves no memory for a request of this size

# The protocol has no error codes, so these are the messages of the retryable ones.
TEMPLATE_REFUSALS = ("^(too many requests are waiting|too many large values are being written|"
                     "no memory for the request|the timeout expired while|the shard has no leader with a quorum|"
                     "the write was not acknowledged in time|other clients hold the memory that the response needs)")


def protocol_ending_with(request: bytes, error: bytes) -> Protocol:
    """The protocol has no ping, so a request that the plugin itself rejects takes its place."""
    return Protocol("template", request, b"ERROR " + error, b"\nERROR ",
                    re.compile(rb"\nERROR (?!%b)([^\n]+)\n" % error),
                    re.compile(TEMPLATE_REFUSALS.replace("^", "^\nERROR ", 1).encode()))


TEMPLATE = protocol_ending_with(b"LAST\n", b"expected ")
ENDING_WITH_AUTH = protocol_ending_with(b"AUTH last\n", b"the token is not valid")


def template_commands() -> set[str]:
    source = (TREE / "sdk/template/api/plugin.cc").read_text(encoding="utf-8")
    return {f"template {verb}" for verb in re.findall(r'verb == "(\w+)"', source)}


def line(verb: str, *words: str | bytes) -> Parts:
    encoded = (word if isinstance(word, bytes) else word.encode() for word in words)
    return join([verb.encode(), *(piece for word in encoded for piece in (b" ", word)), b"\n"])


def template(verb: str, form: str, words: Callable[[int], list[str | bytes]], **fields: Any) -> Entry:
    return Entry(f"template {verb}", form, TEMPLATE, lambda number: line(verb, *words(number)), **fields)


def template_entries() -> list[Entry]:
    def write(form: str, size: int, **fields: Any) -> Entry:
        return template("SET", form, lambda number: [f"written/{number}", text(size)], variants=SHARDS, **fields)

    return [
        template("GET", "large values", lambda number: [large_key(number)], depth=PIPELINE, variants=SHARDS,
                 needs=(LARGE,)),
        template("GET", "long keys", lambda number: [long_key(number)], depth=PIPELINE, variants=SHARDS, needs=(LONG,)),
        template("GET", "small values", lambda number: [small_key(number)], depth=1000, variants=SHARDS,
                 needs=(SMALL,)),
        template("GET", "too long a key", lambda _: [text(ARGUMENT_BYTES)], depth=16,
                 error="^the key exceeds limits.key"),
        # Each byte causes a response.
        Entry("template GET", "empty lines instead", ENDING_WITH_AUTH, lambda _: [b"\n" * 100_000],
              error="^expected GET key"),
        write("longest lines", ARGUMENT_BYTES, depth=16),
        write("small values", UNRESERVED_BYTES, depth=1024),
        write("too long a line", 8 * LINE_BYTES, error="^line exceeds 1 MiB"),
        template("DELETE", "large values", lambda number: [scratch_key(number)], depth=8, variants=SCRATCH_KEYS,
                 needs=(SCRATCH,), destroys=True),
        template("AUTH", "large token", lambda _: [text(ARGUMENT_BYTES)], depth=16, error="^the token is not valid"),
        template("AUTH", "wrong tokens", lambda _: ["wrong"], depth=1000, error="^the token is not valid"),
    ]
