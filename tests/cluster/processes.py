"""Child processes of a test program. Each one records the exits that its test asked for."""
import contextlib
import re
import shutil
import signal
import subprocess
from collections.abc import Mapping, Sequence
from typing import IO, Any

SANITIZER_EXIT = 86  # set in tests/sanitizers/default_options.cc
SANITIZER_REPORT = re.compile(r"^.*(?:(?:ERROR|WARNING|SUMMARY): \w+Sanitizer|:\d+: runtime error: ).*$", re.M)
CRASHES = {SANITIZER_EXIT, -signal.SIGABRT, -signal.SIGBUS, -signal.SIGFPE, -signal.SIGILL, -signal.SIGSEGV}
# SIGTERM itself ends a process that has not installed its handler yet.
_EXITS_BY_SIGNAL: dict[int, set[int]] = {signal.SIGKILL: {-signal.SIGKILL}, signal.SIGTERM: {0, -signal.SIGTERM}}


class Process(subprocess.Popen[bytes]):
    """kill() and terminate() add their normal outcome to `expected_exits`, unless the process has already ended."""

    def __init__(self, command: Sequence[str], **options: Any) -> None:
        self.expected_exits: set[int] = set()
        super().__init__(command, **options)

    def send_signal(self, sig: int) -> None:
        if self.poll() is None:
            self.expected_exits |= _EXITS_BY_SIGNAL.get(sig, set())
        super().send_signal(sig)

    def wait_exit(self, limit_s: float) -> int:
        """Waits for an exit that the test expects, and returns its status. A crash or a kill remains unexpected."""
        status = self.wait(limit_s)
        if status >= 0 and status not in CRASHES:
            self.expected_exits.add(status)
        return status

    def unexpected_exit(self) -> str | None:
        """Describes the exit if the test did not ask for it."""
        status = self.poll()
        if status is None or status in self.expected_exits:
            return None
        return f"exited with status {status}" if status >= 0 else f"was ended by {signal.Signals(-status).name}"


_started: list[Process] = []


def start_process(command: Sequence[str], log: IO[Any] | int, env: Mapping[str, str] | None = None) -> Process:
    """The process is killed when the calling thread ends, so start it in a thread that outlives it."""
    if guard := shutil.which("setpriv"):
        command = [guard, "--pdeathsig", "KILL", *command]
    process = Process(command, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT, env=env)
    _started.append(process)
    return process


def take_crashes() -> list[str]:
    """Describes each process that has crashed since the last call."""
    ended = [process for process in list(_started) if process.poll() is not None]
    for process in ended:
        _started.remove(process)
    return [f"{process.args!r} {description}" for process in ended
            if process.returncode in CRASHES and (description := process.unexpected_exit())]


def kill_all() -> None:
    for process in list(_started):
        process.kill()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(10)
