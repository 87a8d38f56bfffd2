"""The chart that Grey 0.3.0 shipped."""
import subprocess
from pathlib import Path

COMMIT = "b81b5d11"
TREE = Path(__file__).resolve().parents[2]


def unpack_chart(directory: Path) -> Path:
    archive = subprocess.check_output(["git", "-C", TREE, "archive", COMMIT, "packaging/helm/grey"])
    subprocess.run(["tar", "-x", "-C", directory], input=archive, check=True)
    return directory / "packaging/helm/grey"
