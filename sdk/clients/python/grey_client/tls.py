"""The TLS context, which follows its files when certificates are renewed."""
import os
import ssl
from contextlib import suppress
from pathlib import Path
from stat import S_ISREG

File = str | os.PathLike[str]


class TlsFiles:
    def __init__(self, ca_file: File | None, cert_file: File | None, key_file: File | None) -> None:
        # Symbolic links stay unresolved: Kubernetes and certbot renew by replacing them.
        self._paths = [Path(file).absolute() if file else None for file in (ca_file, cert_file, key_file)]
        self._loaded = self._version(), self._load()

    def context(self) -> ssl.SSLContext:
        """Keeps the last context while a file is missing or incomplete, or the key does not match."""
        with suppress(OSError):
            if (version := self._version()) != self._loaded[0]:
                self._loaded = version, self._load()
        return self._loaded[1]

    def _version(self) -> list[tuple[int, ...]]:
        files = [path.stat() for path in self._paths if path]
        return [(file.st_ino, file.st_size, file.st_ctime_ns, file.st_mtime_ns) for file in files
                if S_ISREG(file.st_mode)]

    def _load(self) -> ssl.SSLContext:
        ca_file, cert_file, key_file = self._paths
        context = ssl.create_default_context(cafile=ca_file)
        if cert_file:
            context.load_cert_chain(cert_file, key_file)
        return context
