"""Remembers which checks passed, as empty files named by a hash of each check's inputs."""
import contextlib
import os
from pathlib import Path

MAX_ENTRIES = 20_000


def directory() -> Path:
    return Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")) / "grey/lint"


def contains(key: str) -> bool:
    with contextlib.suppress(OSError):
        os.utime(directory() / key)
    return os.path.isfile(directory() / key)


def add(key: str) -> None:
    with contextlib.suppress(OSError):
        directory().mkdir(parents=True, exist_ok=True)
        (directory() / key).touch()


def trim(limit: int = MAX_ENTRIES) -> None:
    """Evicts the least recently used entries."""
    with contextlib.suppress(OSError):
        for entry in sorted(directory().iterdir(), key=os.path.getmtime)[:-limit]:
            entry.unlink()
