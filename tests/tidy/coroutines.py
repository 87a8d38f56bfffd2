"""Rules for C++ coroutines; plugins/service_kv/runtime/README.md gives the reasons."""

import re
from typing import Iterator

COMMENT_OR_LITERAL = re.compile(
    r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\])+'""", re.S)
CONTROL = re.compile(r"\b(if|while|for|switch)\s*\(")
SIGNATURE = re.compile(r"\b(?:Async<[^;(){}]*>|Detached)\s+[\w:]+\(")
LOCAL_VARIABLE = re.compile(
    r"(?:[;{}]|\bfor \()\s*(?:const )?(?!(?:co_\w+|return|else|delete|using|static|case|do)\b)"
    r"[\w:]+(?:<[^;]*>)?[*&]* (?:\w+|\[[\w, ]+\])(?: =| :|[;({])")

SERVICE = "plugins/service_kv/"
CALLBACK_FOLDERS = ("runtime/", "request/", "shard/", "watch/", "testing/")
CALLBACK_PATTERNS = {
    "self-deletion": r"\bdelete this\b|\bself[({]this[)}]",
    "enable_shared_from_this": r"\benable_shared_from_this\b",
    "make_timer": r"\bmake_timer\b",
    "OperationSink": r"\bOperationSink\b",
    "a ScanDone class": r"\b(?:class|struct)\b[^;{()]*\bScanDone\s*[,{]",
    "InternalCalls::call or after": r"\bcalls(?:\(\)|_)?\s*->(?:call|after)\(",
}
CALLBACK_EXCEPTIONS = {
    # Completions of client requests, most of them hot: a job would add allocations.
    "access/admission.h": {"self-deletion"},
    "access/key_requests.cc": {"self-deletion"},
    "access/keyspace_requests.cc": {"self-deletion"},
    # Such a completion, and a backup stream that its client can release at any time.
    "access/admin_requests.cc": {"self-deletion", "enable_shared_from_this"},
    # They implement the SDK's storage interfaces, whose callers pass no scope.
    "backup/overlay_storage.cc": {"self-deletion", "a ScanDone class"},
    "backup/overlay_view.cc": {"self-deletion", "a ScanDone class"},
    "backup/restoring/restored_storage.cc": {"self-deletion", "a ScanDone class"},
    "backup/salvage_view.h": {"a ScanDone class"},
    # It blocks a thread that is no event loop, where a job cannot run.
    "backup/restoring/partition_importer.cc": {"make_timer", "a ScanDone class"},
    # A state machine that messages drive, not a sequence of steps.
    "cluster/genesis.cc": {"make_timer"},
    # Shutdown must not wait for the resolver.
    "diagnostics/host_lookups.cc": {"self-deletion"},
    # A watcher's callback can release the watch, and with it the feed.
    "versioned/keyspace_feed.h": {"enable_shared_from_this"},
    "versioned/keyspace_watch.h": {"enable_shared_from_this"},
}


def closing(code: str, start: int) -> int:
    """The position of the bracket that closes the one at `start`."""
    depth = 0
    for position in range(start, len(code)):
        depth += (code[position] in "({") - (code[position] in ")}")
        if depth == 0:
            return position
    return len(code)


def statements(code: str, start: int, end: int) -> Iterator[tuple[int, int, bool]]:
    """The spans of a function body's statements and conditions, and whether each is a condition."""
    position = start
    while position < end:
        if control := CONTROL.match(code, position):
            position = closing(code, control.end() - 1)
            yield control.end(), position, True
            start = position + 1
        elif code[position] in ";}" or (code[position] == "{" and is_block(code[start:position])):
            yield start, position, False
            start = position + 1
        elif code[position] in "({":
            position = closing(code, position)
        position += 1


def is_block(before: str) -> bool:
    return re.fullmatch(r"\s*(else|do|(case|default)\b.*:)?\s*", before, re.S) is not None


def body_problems(code: str, start: int, end: int) -> Iterator[tuple[int, str]]:
    for first, last, is_condition in statements(code, start + 1, end):
        position = code.find("co_await", first, last)
        if position < 0:
            continue
        if any(re.search(r"[{}?]|&&|\|\|", part) for part in code[first:last].split(";") if "co_await" in part) \
                or "{" in code[first:last]:
            yield position, "braces, a lambda, ?:, && or || beside co_await; name the value first"
        if is_condition and code[last + 1] == ";":
            yield position, "co_await in the condition of do-while; use while"
        if is_condition and not LOCAL_VARIABLE.search(code, start, end):
            yield position, "co_await in a condition, in a function without local variables; name the result"


def coroutine_problems(code: str) -> Iterator[tuple[int, str]]:
    bodies = []
    for signature in SIGNATURE.finditer(code):
        end = closing(code, signature.end() - 1)
        if "{" in code[signature.end():end]:
            yield signature.start(), "a braced default argument of a coroutine; pass a named object"
        if body := re.compile(r"[\w\s]*\{").match(code, end + 1):
            bodies.append(range(body.end() - 1, closing(code, body.end() - 1)))
            yield from body_problems(code, bodies[-1].start, bodies[-1].stop)
    for use in re.finditer(r"\bco_await\b", code):
        if not any(use.start() in body for body in bodies):
            yield use.start(), "co_await outside a named function that returns Async"


def code_of(text: str) -> str:
    """Blanks comments and literals, and keeps all positions."""
    return COMMENT_OR_LITERAL.sub(lambda found: re.sub(r"[^\n]", " ", found.group()), text)


def check_callbacks(path: str, text: str) -> Iterator[str]:
    """Rejects hand-written asynchronous flows where the service uses jobs."""
    name = path.removeprefix(SERVICE)
    if name == path or name.startswith(CALLBACK_FOLDERS) or name.endswith("_test.cc"):
        return
    code = code_of(text)
    for label, pattern in CALLBACK_PATTERNS.items():
        numbers = [code.count("\n", 0, use.start()) + 1 for use in re.finditer(pattern, code)]
        if label not in CALLBACK_EXCEPTIONS.get(name, ()):
            for number in numbers:
                yield f"{path}:{number}: {label}; write a job, see {SERVICE}runtime/README.md"
        elif not numbers:
            yield f"{path}: the exception for {label} is unused; remove it from CALLBACK_EXCEPTIONS"


def check_coroutines(path: str, text: str) -> Iterator[str]:
    if "co_await" not in text and "Async<" not in text:
        return
    code = code_of(text)
    for position, problem in coroutine_problems(code):
        number = code.count("\n", 0, position) + 1
        yield f"{path}:{number}: {problem}"
