"""What each Redis command does."""
import dataclasses
import hashlib
import shlex

from operation import CHANGE, GET, LIST, PUT, UPDATE, Operation, Target, Trait
from redis_api import REDIS, Commands

YEAR_2100 = 4_102_444_800
READ_SCRIPT = "return redis.call('get', KEYS[1])"
WRITE_SCRIPT = "return redis.call('set', KEYS[1], ARGV[1])"

FETCH = GET | Trait.RETURNS_VALUE
SCAN = GET | Trait.SCANS
STORE = PUT | Trait.OVERWRITES
REWRITE = UPDATE | Trait.REWRITES
SET_TTL = CHANGE | Trait.REWRITES
FLUSH = Trait.ALL_KEYS | Trait.READS | Trait.WRITES | Trait.BULK


def command(text: str, traits: Trait = Trait.NO_DATA, form: str = "", subject: str = "") -> Operation:
    """`text` has commands separated by semicolons, and fields of the target in braces.

    The subject is the last command, unless it is given."""
    templates = [shlex.split(each) for each in text.split(";")]

    def build(target: Target) -> Commands:
        fields = {name: getattr(target, name) for name in ("key", "other", "prefix", "value")}
        return [[word.format(**fields) for word in words] for words in templates]

    return Operation(REDIS, subject or templates[-1][0], form, traits, build)


def commands(traits: Trait, *texts: str) -> list[Operation]:
    return [command(text, traits) for text in texts]


def string_commands() -> list[Operation]:
    return [
        *commands(FETCH, "GET {key}", "MGET {key} {other}", "GETRANGE {key} 0 -1", "SUBSTR {key} 0 -1"),
        command("READONLY; GET {key}", FETCH, "stale"),
        *commands(SCAN, "STRLEN {key}", "GETBIT {key} 1", "BITCOUNT {key}", "BITPOS {key} 1",
                  "BITFIELD_RO {key} GET u8 0"),
        *commands(STORE, "SET {key} {value}", "SETEX {key} 3600 {value}", "PSETEX {key} 3600000 {value}",
                  "MSET {key} {value} {other} 1"),
        *commands(PUT | Trait.CREATES, "SETNX {key} {value}", "MSETNX {key} {value}"),
        command("SET {key} 1 GET", UPDATE | Trait.RETURNS_VALUE | Trait.CONSUMES, "with GET"),
        command("GETSET {key} 1", UPDATE | Trait.RETURNS_VALUE | Trait.CONSUMES),
        command("GETDEL {key}", CHANGE | FETCH | Trait.CONSUMES),
        command("GETEX {key} EX 3600", SET_TTL | FETCH),
        *commands(UPDATE, "INCR {key}", "DECR {key}", "INCRBY {key} 2", "DECRBY {key} 2", "INCRBYFLOAT {key} 1.5"),
        *commands(REWRITE, "APPEND {key} 1", "SETRANGE {key} 0 2", "SETBIT {key} 6 1",
                  "BITFIELD {key} INCRBY u8 0 1", "BITOP NOT {key} {key}"),
    ]


def key_commands() -> list[Operation]:
    return [
        *commands(SCAN, *(f"{name} {{key}}" for name in "EXISTS TOUCH TYPE TTL PTTL EXPIRETIME PEXPIRETIME".split())),
        *commands(CHANGE, "DEL {key}", "UNLINK {key}"),
        command("DELIFEQ {key} 1", CHANGE | SCAN),
        *commands(SET_TTL, "EXPIRE {key} 3600", "PEXPIRE {key} 3600000", f"EXPIREAT {{key}} {YEAR_2100}",
                  f"PEXPIREAT {{key}} {YEAR_2100}000", "PERSIST {key}"),
        *commands(REWRITE, "RENAME {key} {other}", "RENAMENX {key} {other}", "COPY {key} {other} REPLACE"),
        *commands(LIST | Trait.SCANS, "KEYS {prefix}*", "SCAN 0 MATCH {prefix}*"),
        *commands(Trait.ALL_KEYS | Trait.READS, "DBSIZE", "RANDOMKEY"),
        *commands(FLUSH, "FLUSHDB", "FLUSHALL"),
    ]


def transaction_commands() -> list[Operation]:
    def script(name: str, source: str, traits: Trait, form: str) -> Operation:
        arguments = "1 {key}" + (" {value}" if "ARGV" in source else "")
        if "SHA" not in name:
            return command(f'{name} "{source}" {arguments}', traits, form)
        digest = hashlib.sha1(source.encode()).hexdigest()
        return command(f'SCRIPT LOAD "{source}"; {name} {digest} {arguments}', traits, form)

    return [
        command("MULTI; GET {key}; EXEC", FETCH, "read"),
        command("MULTI; SET {key} {value}; EXEC", STORE, "write"),
        command("MULTI; DEL {key}; EXEC", CHANGE, "delete"),
        command("MULTI; GET {key}; SET {other} 1; EXEC", UPDATE | Trait.RETURNS_VALUE, "read and write"),
        command("WATCH {key}", SCAN | Trait.HOLDS_KEY),
        *(script(name, READ_SCRIPT, FETCH, "read") for name in ("EVAL", "EVAL_RO", "EVALSHA", "EVALSHA_RO")),
        *(script(name, WRITE_SCRIPT, STORE | Trait.READS, "write") for name in ("EVAL", "EVALSHA")),
    ]


def pubsub_commands() -> list[Operation]:
    subscribes = Trait.CHANNEL | Trait.READS | Trait.HOLDS_KEY | Trait.EVENTS
    return [
        command("PUBLISH {key} {value}", Trait.CHANNEL | Trait.WRITES),
        command("PUBSUB NUMSUB {key}", Trait.CHANNEL | Trait.READS),
        dataclasses.replace(command("SUBSCRIBE {key}", subscribes), longest_key=1024),
        dataclasses.replace(command("PSUBSCRIBE {key}*", subscribes), longest_key=255),
        command("SUBSCRIBE __keyspace@0__:{key}", GET | Trait.WATCH, "notifications"),
        command("PSUBSCRIBE __keyspace@0__:{prefix}*", LIST | Trait.WATCH, "notifications"),
    ]


def other_commands() -> list[Operation]:
    return [
        *commands(Trait.NO_DATA, "PING", "ECHO text", "HELLO 2", "CLIENT ID", "COMMAND COUNT", "CONFIG GET maxmemory",
                  "INFO server", "LATENCY LATEST", "SLOWLOG LEN", "TIME", "WAIT 0 0", "SELECT 0", "READONLY",
                  "READWRITE", "RESET", "QUIT", "MULTI", "MULTI; DISCARD", "UNWATCH", "UNSUBSCRIBE", "PUNSUBSCRIBE",
                  "SCRIPT EXISTS " + "0" * 40),
        command("PING", subject="AUTH"),  # every request begins with it
    ]


def redis_operations() -> list[Operation]:
    return string_commands() + key_commands() + transaction_commands() + pubsub_commands() + other_commands()
