"""The most expensive permitted forms of the Redis commands."""
import dataclasses
import hashlib
import re
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from entry import (DATASETS, FILL_BYTES, LARGE, LONG, PIPELINE, SCRATCH, SCRATCH_KEYS, SHARDS, SMALL, SURPLUS,
                   TXN_OPERATIONS, VALUE_BYTES, Entry, command, commands, large_key, long_key, rewrite_scratch,
                   scratch_key, small_key, text)
from flood import REDIS, Parts

Words = Sequence[object]

LAST_BIT = 8 * VALUE_BYTES - 1
YEAR_2100 = 4_102_444_800
WORD_OVERHEAD = 64  # counts against limits.batch
SLOW_PATTERN = "long*" + "a?" * 124 + "b*"  # almost matches at every position of a long key
LARGE_RESPONSE = r"^ERR the response exceeds \d+ bytes"
LARGE_READ = "^ERR the values that the command reads exceed limits.batch"
VALUE_LEFT_OUT = "^UNCERTAIN transaction applied|^ERR value exceeds the transaction size limit"
MANY_KEYS = "^ERR result exceeds 100000 keys"
MUCH_WORK = "^ERR a script or transaction may copy or scan at most"
SCRIPT_TIMEOUT = "^ERR the script exceeded its time limit"  # any script can get it on a busy machine
ABORTED = "^EXECABORT Transaction discarded because of previous errors"  # after a TRYAGAIN for a queued command
NO_SUBSCRIPTION_MEMORY = "^ERR too many subscriptions: the node has no memory"

# In MULTI a PING would be queued. WATCH gets a reply at once, and keeps the queue.
IN_MULTI = dataclasses.replace(REDIS, last_request=b"".join(command("WATCH", "k")), last_response=b"inside MULTI",
                               error_pattern=re.compile(rb"\n-(?!ERR WATCH)([^\r]+)\r"))


def most(word_bytes: int) -> range:
    """As many arguments of this size as a command can have."""
    return range(FILL_BYTES // (word_bytes + WORD_OVERHEAD))


def repeated(*words: object) -> Words:
    """Fills a command."""
    return [*words] * (FILL_BYTES // sum(len(str(word)) + WORD_OVERHEAD for word in words))


def redis(name: str, form: str, words: Callable[[int], Words], **fields: Any) -> Entry:
    """One command, whose arguments are `words`."""
    return Entry(name, form, REDIS, lambda number: command(name, *words(number)), **fields)


def sequence(name: str, form: str, steps: Callable[[int], Iterable[Words]], **fields: Any) -> Entry:
    """Several commands that count as one request."""
    return Entry(name, form, REDIS, lambda number: commands(command(*words) for words in steps(number)), **fields)


def series(name: str, form: str, steps: Callable[[int], Iterable[Words]], setup: Words = (), **fields: Any) -> Entry:
    """Commands that each count as a request. `setup` is sent as a part of the first."""
    def request(number: int) -> Parts:
        first, *others = (b"".join(command(*words)) for words in steps(number))
        return [b"".join(command(*setup) if setup else ()) + first, *others]

    return Entry(name, form, dataclasses.replace(REDIS, counts_parts=True), request, **fields)


def multi(name: str, form: str, steps: Callable[[int], Iterable[Words]], **fields: Any) -> Entry:
    return sequence(name, form, lambda number: [["MULTI"], *steps(number), ["EXEC"]], **fields)


def cheap(name: str, *words: object, **fields: Any) -> Entry:
    """A command whose cost depends neither on its arguments nor on the data."""
    return redis(name, "constant cost", lambda _: words, depth=1000, **fields)


def read(name: str, *words: object, depth: int = PIPELINE, **fields: Any) -> Entry:
    return redis(name, "large values", lambda number: [large_key(number), *words], depth=depth, variants=SHARDS,
                 needs=(LARGE,), **fields)


def rewrite(name: str, *words: object) -> Entry:
    """Writes the same value again, in every shard."""
    return read(name, *words, depth=8)


def change(name: str, *words: object) -> Entry:
    return redis(name, "large values", lambda number: [scratch_key(number), *words], depth=8, variants=SCRATCH_KEYS,
                 needs=(SCRATCH,), destroys=True)


def string_entries() -> list[Entry]:
    def pairs(count: int) -> Words:
        value = text(FILL_BYTES // count - 3 * WORD_OVERHEAD)
        return [word for number in range(count) for word in (f"written/{number}", value)]

    return [
        read("GET"), read("STRLEN"), read("GETRANGE", 0, -1), read("SUBSTR", 0, -1),
        rewrite("SET", text(), "GET", "EX", 86400), rewrite("SETNX", text()), rewrite("GETSET", text()),
        rewrite("SETEX", 86400, text()), rewrite("PSETEX", 86_400_000, text()), rewrite("GETEX", "EX", 86400),
        change("GETDEL"), change("DELIFEQ", text()), rewrite("APPEND", ""),
        change("SETRANGE", VALUE_BYTES - 1, "x"),
        redis("SET", "small values", lambda number: [f"written/{number}", text(16_000)], depth=1024, variants=SHARDS),
        redis("SET", "compared values", lambda number: [scratch_key(number), text(), "IFEQ", text(VALUE_BYTES - 4096)],
              depth=4, variants=SCRATCH_KEYS, needs=(SCRATCH,)),
        redis("APPEND", "too large", lambda _: [scratch_key(0), text()], needs=(SCRATCH,),
              error="^ERR string exceeds maximum allowed size"),
        *(read(name, *words, depth=16, error="^ERR value is not (an integer|a valid float)") for name, *words in
          (["INCR"], ["DECR"], ["INCRBY", "1"], ["DECRBY", "1"], ["INCRBYFLOAT", "1.5"])),
        redis("MGET", "large values", lambda number: [large_key(number)], depth=PIPELINE, variants=SHARDS,
              needs=(LARGE,)),
        redis("MGET", "too many large values", lambda _: [large_key(number) for number in range(TXN_OPERATIONS)],
              needs=(LARGE,), error=LARGE_RESPONSE),
        redis("MGET", "too many large values, key by key", lambda _: [large_key(number) for number in range(2000)],
              needs=(LARGE,), error=LARGE_RESPONSE),
        redis("MGET", "most keys in one transaction", lambda _: [small_key(number) for number in range(TXN_OPERATIONS)],
              depth=8, needs=(SMALL,)),
        redis("MGET", "most keys", lambda _: [small_key(number) for number in most(64)], needs=(SMALL,)),
        redis("MSET", "large values", lambda _: pairs(2), depth=4),
        redis("MSET", "most keys", lambda _: pairs(TXN_OPERATIONS), depth=4),
        redis("MSETNX", "most keys", lambda _: pairs(512), depth=4),
    ]


def bit_entries() -> list[Entry]:
    def in_multi(name: str, words: Callable[[int], Words], **fields: Any) -> Entry:
        return multi(name, "in MULTI", lambda _: ([name, *words(number)] for number in range(1000)),
                     needs=(SCRATCH,), tolerated=ABORTED, **fields)

    key = scratch_key(0)
    return [
        read("GETBIT", LAST_BIT), read("BITCOUNT", 1, -2, "BIT"), change("SETBIT", LAST_BIT, 1),
        series("BITPOS", "only zeros", lambda _: [["BITPOS", "zeros", 1]] * 64, ["SETBIT", "zeros", LAST_BIT, 0]),
        redis("BITOP", "large values", lambda number: ["XOR", f"written/{number}", *[large_key(number)] * 500],
              variants=SHARDS, needs=(LARGE,)),
        redis("BITOP", "too many large values", lambda _: ["OR", "written/0", *map(large_key, range(SHARDS))],
              needs=(LARGE,), error=LARGE_READ),
        redis("BITFIELD", "most fields", lambda _: [key, *repeated("INCRBY", "i64", LAST_BIT - 64, 1)],
              needs=(SCRATCH,), destroys=True),
        redis("BITFIELD_RO", "most fields", lambda _: [key, *repeated("GET", "i64", 1)], needs=(SCRATCH,)),
        in_multi("GETBIT", lambda number: [key, number]),
        in_multi("BITCOUNT", lambda _: [key], error=MUCH_WORK),
        in_multi("SETBIT", lambda number: [key, number * 997, 1], destroys=True),
        in_multi("BITOP", lambda _: ["XOR", "written/0", key, key], error=MUCH_WORK),
    ]


def key_entries() -> list[Entry]:
    def on_keys(name: str, destroys: bool) -> list[Entry]:
        dataset, key = (SCRATCH, scratch_key) if destroys else (LARGE, large_key)
        return [redis(name, "large values", lambda _: [key(number) for number in range(TXN_OPERATIONS)],
                      needs=(dataset,), destroys=destroys),
                redis(name, "most keys", lambda _: [f"m{number}" for number in most(7)])]

    def move(name: str) -> Entry:
        """Either direction counts as progress, for the reason given at PERSIST."""
        return series(name, "large values", lambda number: [[name, scratch_key(number), f"moved/{number}"],
                                                            [name, f"moved/{number}", scratch_key(number)]],
                      depth=4, variants=SCRATCH_KEYS, needs=(SCRATCH,), destroys=True, tolerated="^ERR no such key")

    return [
        *on_keys("DEL", True), *on_keys("UNLINK", True), *on_keys("EXISTS", False), *on_keys("TOUCH", False),
        *map(read, ("TYPE", "TTL", "PTTL", "EXPIRETIME", "PEXPIRETIME")),
        rewrite("EXPIRE", 86400), rewrite("PEXPIRE", 86_400_000), rewrite("EXPIREAT", YEAR_2100),
        rewrite("PEXPIREAT", 1000 * YEAR_2100),
        # The node admits each rewrite separately, and under this load rarely two of one connection in a row.
        # Either command therefore counts as progress; a single connection must still get all responses.
        series("PERSIST", "large values", lambda number: [["EXPIRE", large_key(number), 86400],
                                                          ["PERSIST", large_key(number)]],
               depth=4, variants=SHARDS, needs=(LARGE,)),
        move("RENAME"), move("RENAMENX"),
        redis("COPY", "large values", lambda number: [large_key(number), f"written/{number}", "REPLACE"], depth=8,
              variants=SHARDS, needs=(LARGE,)),
    ]


def database_entries() -> list[Entry]:
    return [
        redis("KEYS", "most keys", lambda _: ["small/*"], depth=4, needs=(SMALL,)),
        redis("KEYS", "long keys", lambda _: ["long/0[0-4]*"], needs=(LONG,)),
        redis("KEYS", "too many long keys", lambda _: ["long/*"], needs=(LONG,), error=MANY_KEYS),
        redis("KEYS", "slow pattern", lambda _: [SLOW_PATTERN], needs=(LONG,)),
        redis("KEYS", "too many keys", lambda _: ["*"], needs=(SMALL, SURPLUS), error=MANY_KEYS),
        redis("SCAN", "long keys", lambda _: [0, "MATCH", "long/*", "COUNT", 1_000_000], depth=16, needs=(LONG,)),
        redis("SCAN", "slow pattern", lambda _: [0, "MATCH", SLOW_PATTERN, "COUNT", 1_000_000],
              depth=4, needs=(LONG,)),
        redis("SCAN", "large values", lambda _: [0, "MATCH", "large/*", "COUNT", 1_000_000], depth=16, needs=(LARGE,)),
        redis("DBSIZE", "all data", lambda _: [], depth=2, needs=DATASETS),
        redis("RANDOMKEY", "all data", lambda _: [], depth=16, needs=DATASETS),
        redis("INFO", "all data", lambda _: ["everything"], depth=16, needs=DATASETS),
        redis("FLUSHDB", "all data", lambda _: [], needs=DATASETS, destroys=True),
        redis("FLUSHALL", "all data", lambda _: [], needs=DATASETS, destroys=True),
        cheap("SELECT", 1),
    ]


def transaction_entries() -> list[Entry]:
    def queued(_: int) -> list[Words]:
        return [["SET", f"written/{number}", text(16_000)] for number in range(1000)]

    def watched(_: int) -> list[Words]:
        return [["WATCH", long_key(number)] for number in range(250)]  # each counts twice against limits.batch

    return [
        dataclasses.replace(sequence("MULTI", "left open", lambda number: [["MULTI"], *queued(number)]),
                            protocol=IN_MULTI),
        sequence("DISCARD", "full queue", lambda number: [["MULTI"], *queued(number), ["DISCARD"]]),
        multi("EXEC", "most writes", queued, tolerated=ABORTED),
        multi("EXEC", "too many large reads", lambda _: (["GET", large_key(number)] for number in range(1024)),
              needs=(LARGE,), error=LARGE_RESPONSE, tolerated=ABORTED),
        multi("EXEC", "large reads and a write",
              lambda _: [*(["GET", large_key(number % 16)] for number in range(32)), ["SET", "written/0", 1]],
              needs=(LARGE,), error=f"{LARGE_RESPONSE}|{VALUE_LEFT_OUT}", tolerated=ABORTED),
        series("WATCH", "long keys", watched),
        redis("WATCH", "large values", lambda _: [large_key(number) for number in range(512)], needs=(LARGE,)),
        series("UNWATCH", "long keys", lambda number: [*watched(number), ["UNWATCH"]]),
    ]


def script_entries() -> list[Entry]:
    def script(form: str, source: str, words: Callable[[int], Words] = lambda _: [0], **fields: Any) -> Entry:
        return redis("EVAL", form, lambda number: [source, *words(number)], tolerated=SCRIPT_TIMEOUT, **fields)

    def lua_string(kilobytes: int) -> str:
        return f"string.rep(string.rep('x', 1000), {kilobytes})"

    def large(number: int) -> Words:
        return [1, large_key(number)]

    def loaded(name: str) -> Entry:
        digest = hashlib.sha1(get.encode()).hexdigest()
        return series(name, "large values", lambda number: [[name, digest, *large(number)]] * 16,
                      ["SCRIPT", "LOAD", get], variants=SHARDS, needs=(LARGE,), tolerated=SCRIPT_TIMEOUT)

    get = "return redis.call('get', KEYS[1])"
    fill = f"local s, t = {lua_string(1000)}, {{}} for i = 1, %d do t[i] = s .. i end return #t"
    reading: dict[str, Any] = {"variants": SHARDS, "needs": (LARGE,)}
    return [
        script("large values", get, large, depth=PIPELINE, **reading),
        redis("EVAL_RO", "large values", lambda number: [get, *large(number)], depth=16,
              tolerated=SCRIPT_TIMEOUT, **reading),
        loaded("EVALSHA"), loaded("EVALSHA_RO"),
        script("too many large values", "for _, key in ipairs(KEYS) do redis.call('get', key) end",
               lambda _: [SHARDS, *map(large_key, range(SHARDS))], needs=(LARGE,), error=LARGE_READ),
        script("large writes", f"for _, key in ipairs(KEYS) do redis.call('set', key, {lua_string(8000)}) end",
               lambda number: [2, f"written/{number}", f"written/{number + SHARDS}"], depth=4, variants=SHARDS),
        script("large reply", f"return {lua_string(16_000)}", depth=16),
        script("reply too large", f"local s, t = {lua_string(8000)}, {{}} for i = 1, 1000 do t[i] = s end return t",
               error="^ERR script reply exceeds the limit"),
        script("large heap", fill % 40, depth=2),
        script("heap too large", fill % 1000, error="^ERR script exceeds the memory limit"),
        script("endless", "while true do end", error=SCRIPT_TIMEOUT),
        script("most arguments", "return #ARGV", lambda _: [0, *repeated("")]),
        script("JSON", "return #cjson.encode(cjson.decode(ARGV[1]))", lambda _: [0, b"[" + b"1," * 300_000 + b"1]"]),
        script("most messages", "local s = string.rep('x', 16000) for i = 1, 1024 do redis.call('publish', 'c', s) end",
               depth=4),
        series("SCRIPT", "full cache", lambda _: (["SCRIPT", "LOAD", f"return {number} --".ljust(256 << 10, "x")]
                                                  for number in range(300))),
        redis("SCRIPT", "most digests", lambda _: ["EXISTS", *["0" * 40] * TXN_OPERATIONS], depth=PIPELINE),
    ]


def pubsub_entries() -> list[Entry]:
    def channels(number: int) -> list[Words]:
        return [["SUBSCRIBE", *(f"{number}:{first + index}:".ljust(80, "c") for index in range(1000))]
                for first in range(0, 100_000, 1000)]

    def patterns(_: int) -> list[Words]:
        return [["PSUBSCRIBE", *(f"*{'a?' * 125}{number:02}*" for number in range(60))]]

    def publish(channel: str, size: int, count: int) -> Callable[[], Parts]:
        return lambda: command("PUBLISH", channel, text(size)) * count

    state: dict[str, Any] = {"tolerated": NO_SUBSCRIPTION_MEMORY}
    return [
        redis("PUBLISH", "large messages", lambda _: ["c", text(FILL_BYTES)], depth=8),
        series("SUBSCRIBE", "most channels", channels, variants=4, **state),
        redis("SUBSCRIBE", "unread large messages", lambda _: ["c"], then=publish("c", FILL_BYTES, 4)),
        redis("SUBSCRIBE", "unread small messages", lambda _: ["c"], then=publish("c", 4000, 8000)),
        series("UNSUBSCRIBE", "most channels", lambda number: [*channels(number), ["UNSUBSCRIBE"]], **state),
        sequence("PSUBSCRIBE", "slow patterns", patterns, then=publish("a" * 1024, 1, 1000), **state),
        redis("PSUBSCRIBE", "overlapping patterns", lambda _: ["c" * length + "*" for length in range(1, 256)],
              then=publish("c" * 256, FILL_BYTES, 2), **state),
        redis("PSUBSCRIBE", "notifications of large values", lambda _: ["__keyspace@0__:scratch/*"],
              then=rewrite_scratch),
        redis("PSUBSCRIBE", "most notifications", lambda _: [f"__keyspace@0__:{number}/*" for number in range(1000)],
              **state),
        sequence("PUNSUBSCRIBE", "most patterns",
                 lambda _: [["PSUBSCRIBE", *(f"{number}:".ljust(255, "p") + "*" for number in range(4000))],
                            ["PUNSUBSCRIBE"]], **state),
        series("PUBSUB", "most channels", lambda number: [*channels(number), *[["PUBSUB", "CHANNELS", "*c*"]] * 4],
               ["HELLO", 3], **state),
        redis("PUBSUB", "most names", lambda _: ["NUMSUB", *(f"{number:01024}" for number in range(10_000))]),
    ]


def connection_entries() -> list[Entry]:
    return [
        redis("PING", "large message", lambda _: [text(FILL_BYTES)], depth=4),
        redis("ECHO", "large message", lambda _: [text(FILL_BYTES)], depth=4),
        redis("AUTH", "large password", lambda _: ["default", text(FILL_BYTES)], depth=4),
        redis("HELLO", "large name", lambda _: [3, "SETNAME", text(FILL_BYTES)], error="^ERR Client names cannot"),
        series("CLIENT", "long names", lambda _: [["CLIENT", "LIST"]] * PIPELINE, ["CLIENT", "SETNAME", text(256)]),
        redis("CLIENT", "large attribute", lambda _: ["SETINFO", "LIB-NAME", text(FILL_BYTES)],
              error="^ERR lib-name cannot exceed 256 bytes"),
        redis("COMMAND", "most names", lambda _: ["INFO", *repeated("get")]),
        redis("CONFIG", "most patterns", lambda _: ["GET", *repeated("*?*?*x")], error="^ERR CONFIG GET takes at most"),
        # The log quotes arguments, and a negative number is not an error.
        Entry("SLOWLOG", "all entries", dataclasses.replace(REDIS, error_pattern=re.compile(rb"\n-([A-Z][^\r]*)\r")),
              lambda _: command("SLOWLOG", "GET", -1), depth=1000),
        cheap("LATENCY", "LATEST"), cheap("WAIT", 1, 0), *map(cheap, ("TIME", "RESET", "READONLY", "READWRITE")),
        Entry("QUIT", "constant cost", dataclasses.replace(REDIS, last_request=b"", last_response=b"+OK"),
              lambda _: command("QUIT")),
    ]


def redis_entries() -> list[Entry]:
    return (string_entries() + bit_entries() + key_entries() + transaction_entries() + script_entries() +
            pubsub_entries() + connection_entries() + database_entries())
