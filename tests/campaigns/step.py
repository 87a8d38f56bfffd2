"""One command of a campaign, in its own process group."""
import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

POLL_S = 0.02
GRACE_S = 20.0  # for a test to stop its nodes and remove its mounts
# Ends the process group $0 once standard input closes, which happens only if the runner is killed.
GUARD = 'read -r; kill -TERM -- "-$0" && sleep "$1" && kill -KILL -- "-$0"'
# Runs the command $0 after a line on standard input, or not at all if the runner is killed first.
GATE = 'read -r && exec bash -euo pipefail -c "$0" </dev/null'


class Step:
    def __init__(self, command: str, tree: Path, output: Path) -> None:
        """Each step writes its own file, so that concurrent steps do not mix their output."""
        self.command = command
        self.output = output
        self.started = time.monotonic()
        gate, opener = os.pipe()
        with output.open("ab") as file:  # a killed runner leaves the previous attempt's output
            self.process = subprocess.Popen(
                ["bash", "-c", GATE, command], cwd=tree, env=os.environ | {"PYTHONUNBUFFERED": "1"},
                stdin=gate, stdout=file, stderr=file, start_new_session=True)
        self.guard = subprocess.Popen(["bash", "-c", GUARD, str(self.process.pid), str(GRACE_S)], stdin=subprocess.PIPE,
                                      stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)
        os.write(opener, b"\n")
        os.close(opener)
        os.close(gate)

    def signal_group(self, number: int) -> bool:
        """Returns whether the group still has a process."""
        self.process.poll()
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self.process.pid, number)
            return True
        return False

    def take_output(self) -> str:
        text = self.output.read_text(errors="replace")
        self.output.unlink()
        return text


def stop(steps: Sequence[Step]) -> None:
    """Ends the steps' process groups, including what a finished step has left running."""
    deadline = time.monotonic() + GRACE_S
    alive = [step for step in steps if step.signal_group(signal.SIGTERM)]
    while alive and time.monotonic() < deadline:
        time.sleep(POLL_S)
        alive = [step for step in alive if step.signal_group(0)]
    for step in alive:
        step.signal_group(signal.SIGKILL)
        step.process.wait()
    for step in steps:
        step.guard.kill()
        step.guard.communicate()
