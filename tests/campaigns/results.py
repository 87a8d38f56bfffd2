"""The records in build/long-results, and the identity of the source that they are valid for."""
import dataclasses
import hashlib
import json
import os
import subprocess
from pathlib import Path
from typing import NamedTuple

from campaign import Campaign


class Source(NamedTuple):
    commit: str  # for display; ends in "+" if there are uncommitted changes
    digest: str


def current_source(tree: Path) -> Source:
    """Covers the commit, uncommitted changes, and new files that Git does not ignore."""
    def git(*arguments: str) -> bytes:
        # In its own session, so that Ctrl-C reaches only the runner.
        return subprocess.check_output(["git", "--no-optional-locks", *arguments], cwd=tree, start_new_session=True)

    commit = git("rev-parse", "HEAD")
    changes = [git("diff-index", "--patch", "--binary", "HEAD")]
    for name in filter(None, git("ls-files", "-z", "--others", "--exclude-standard").split(b"\0")):
        path = tree / os.fsdecode(name)
        changes += [name, hashlib.sha256(path.read_bytes()).digest() if path.is_file() else b""]
    digest = hashlib.sha256(b"\0".join([commit, *changes])).hexdigest()
    return Source(commit[:8].decode() + ("+" if any(changes) else ""), digest)


@dataclasses.dataclass
class Record:
    commit: str = ""
    source: str = ""  # Source.digest
    state: str = "pending"  # or "passed" or "failed"
    reason: str = ""  # of a failure
    passed_steps: dict[str, float] = dataclasses.field(default_factory=dict)  # seconds, by command
    measured_minutes: float | None = None  # of the last pass, on any source

    def is_well_formed(self) -> bool:
        texts = (self.commit, self.source, self.state, self.reason)
        return (all(isinstance(text, str) for text in texts) and isinstance(self.passed_steps, dict)
                and all(isinstance(number, (int, float))
                        for number in (*self.passed_steps.values(), self.measured_minutes or 0)))

    def steps_left(self, campaign: Campaign) -> list[str]:
        return [step for step in campaign.steps if step not in self.passed_steps]

    def usual_minutes(self, campaign: Campaign) -> float:
        return campaign.minutes if self.measured_minutes is None else self.measured_minutes

    def minutes_left(self, campaign: Campaign) -> float:
        def rounds(steps: int) -> int:
            return -(-steps // campaign.jobs)
        return self.usual_minutes(campaign) * rounds(len(self.steps_left(campaign))) / rounds(len(campaign.steps))

    def restarted(self, source: Source) -> "Record":
        return Record(source.commit, source.digest, measured_minutes=self.measured_minutes)


class Results:
    """Anyone may read. Only the holder of the lock file may write."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.lock_path = directory / "lock"

    def log_path(self, campaign: Campaign) -> Path:
        return self.directory / f"{campaign.name}.log"

    def latest(self, campaign: Campaign) -> Record:
        """The record of any source. A missing or unreadable record means that the campaign has not run."""
        try:
            record = Record(**json.loads((self.directory / f"{campaign.name}.json").read_text()))
        except (FileNotFoundError, ValueError, TypeError):
            return Record()
        if not record.is_well_formed():
            return Record()
        if record.state == "passed" and record.steps_left(campaign):
            record.state = "pending"
        return record

    def current(self, campaign: Campaign, source: Source) -> Record:
        record = self.latest(campaign)
        return record if record.source == source.digest else record.restarted(source)

    def save(self, campaign: Campaign, record: Record) -> None:
        temporary = self.directory / f"{campaign.name}.tmp"
        temporary.write_text(json.dumps(dataclasses.asdict(record), indent=2) + "\n")
        temporary.replace(self.directory / f"{campaign.name}.json")
