"""Importing this makes the modules of tests/cluster and tests/etcd importable."""
import pathlib
import sys

TREE = pathlib.Path(__file__).resolve().parents[2]

sys.path += [str(TREE / "tests/cluster"), str(TREE / "tests/etcd")]
