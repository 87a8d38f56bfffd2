"""The access token, which follows its file when it is rotated."""
import re
from contextlib import suppress
from pathlib import Path

from .scope import now
from .tls import File

MAX_TOKEN_AGE = 1.0


def checked_token(text: str, subject: str) -> str:
    """The error never quotes the text, which may contain a secret."""
    if not re.fullmatch(r"[!-~]+", text.strip()):
        raise ValueError(f"{subject} must be one word of printable ASCII characters")
    return text.strip()


class TokenSource:
    """It has no lock, which a fork could inherit. If a slow read restores an old token, the next 401 corrects it."""

    def __init__(self, token: str | None, file: File | None) -> None:
        # Symbolic links stay unresolved: Kubernetes rotates by replacing them.
        self.file = Path(file).absolute() if file and not token else None
        self.problem = ""  # why the last read of the file failed
        self._token = checked_token(token, "the token") if token else None
        self._read_at = now()
        self._load()

    def current(self) -> str | None:
        return self._token if now() - self._read_at < MAX_TOKEN_AGE else self.reread()

    def reread(self) -> str | None:
        """Keeps the last token while the file is missing, empty or malformed."""
        began = now()
        with suppress(OSError, ValueError):
            self._load()
        self._read_at = began
        return self._token

    def _load(self) -> None:
        if not self.file:
            return
        try:
            text = self.file.read_text("utf-8", "replace")  # a UnicodeDecodeError would carry the content
            self._token, self.problem = checked_token(text, f"the content of {self.file}"), ""
        except (OSError, ValueError) as error:
            self.problem = str(error)
            raise
