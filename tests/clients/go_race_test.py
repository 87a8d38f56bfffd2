#!/usr/bin/env python3
"""The Go client's unit tests, scenarios and faults under the race detector. A race ends the driver."""
import os

os.environ.update(GOFLAGS="-race", GORACE="halt_on_error=1", GREY_TEST_CLIENTS="go")

from clients_test import (Bulk, Compaction, Coordination, Deadlines, GoOnly, Keys, LostShards,  # noqa: E402, F401
                          Mirrors, Networks, Outages, Renewal, Retries, Security, SlowLinks, TokenFiles, Watches,
                          harness)
from faults_test import Faults  # noqa: E402, F401

if __name__ == "__main__":
    harness.main()
