#!/usr/bin/env bash
# Lists, runs and resumes the long test campaigns; see --help and tests/campaigns/README.md.
exec python3 "$(dirname "${BASH_SOURCE[0]}")/campaigns/long.py" "$@"
