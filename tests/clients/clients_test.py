#!/usr/bin/env python3
"""Runs the tests of the client libraries, except faults_test.py, on one build of their packages."""
import fixture  # noqa: F401 (it makes the harness importable)
import harness
from batches_test import Bulk  # noqa: F401
from examples_test import Examples, Packaging  # noqa: F401
from go_test import GoOnly  # noqa: F401
from isolation_test import Deadlines, LostShards, Outages, SlowLinks  # noqa: F401
from javascript_test import JavaScriptOnly  # noqa: F401
from python_test import PythonOnly  # noqa: F401
from scenarios_test import Compaction, Coordination, Keys, Retries, Security, Watches  # noqa: F401
from surroundings_test import Mirrors, Networks, Renewal  # noqa: F401
from tokens_test import TokenFiles  # noqa: F401

if __name__ == "__main__":
    harness.main()
