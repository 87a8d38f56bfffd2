"""The campaigns, in the order in which --all runs them. README.md explains how to add one."""
import shlex
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path

from campaign import CORES, Campaign

TESTS = Path(__file__).resolve().parents[1]
sys.path.append(str(TESTS / "sanitizers"))
from groups import GROUPS  # noqa: E402

ENGINES = ("rocksdb", "lmdb")
CRASH_SWEEPS = [f"{engine}.test_{case}" for engine in ("EncryptedRocksDb", "Lmdb")
                for case in ("split", "restore", "first_start_after_a_restore")]
FUZZ_TARGETS = sorted(path.name.removesuffix("_fuzz.cc") for path in TESTS.glob("fuzz/*_fuzz.cc"))
# The commit of each release, and the directory in which its preset "package" builds.
RELEASES = {"0.1.0": ("c485336", "package"), "0.2.0": ("bde5898d", "package"),
            "0.3.0": ("b81b5d11", "release"), "0.4.0": ("21d1052c", "release")}
TSAN_OPTIONS = r'suppressions=\"$PWD/tests/sanitizers/tsan.supp\" history_size=7'
GREYSIM = "build/release/bin/greysim"
DIST = 'GREY_DIST="$PWD/build/dist"'


def parts(name: str, steps: Sequence[str], size: int, minutes: float, needs: Sequence[str] = ("build-product",),
          jobs: int = 1, group: str = "") -> Iterator[Campaign]:
    """NAME-1, NAME-2 and so on, with `size` steps each. `minutes` is the time of one part."""
    for number, first in enumerate(range(0, len(steps), size), 1):
        yield Campaign(f"{name}-{number}", minutes, steps[first:first + size], needs, jobs, group)


def seeds(first: int, count: int, size: int, flags: str) -> list[str]:
    return [f"{GREYSIM} --seeds {start}..{min(start + size, first + count) - 1} --nodes both {flags}"
            for start in range(first, first + count, size)]


def ctest(slices: int, *filters: str, preset: str = "release") -> list[str]:
    return [f"tests/campaigns/ctest_slice.sh {preset} {number}/{slices} {shlex.join(filters)}"
            for number in range(1, slices + 1)]


def lint(slices: int) -> list[str]:
    """An odd number of slices spreads the sources, which alternate with their headers."""
    files, check = "git ls-files --cached --others --exclude-standard", "xargs -d '\\n' tests/lint/lint.py --each"
    return [f"{files} ':!*.cc' ':!*.h' | {check}",
            *(f"{files} '*.cc' '*.h' | sed -n {number}~{slices}p | {check}" for number in range(1, slices + 1))]


def python(script: str, *variants: str) -> list[str]:
    """One process for each variant, so that each has the harness's whole time limit."""
    return [f"python3 tests/{script} {variant}".rstrip() for variant in variants or [""]]


def with_release(version: str, steps: Sequence[str]) -> list[str]:
    commit, directory = RELEASES[version]
    return [f'GREY_RELEASED_GREYD="$PWD/build/{commit}/build/{directory}/bin/greyd" {step}' for step in steps]


def build(name: str, minutes: float, command: str, needs: Sequence[str] = ()) -> Campaign:
    return Campaign(f"build-{name}", minutes, [command], needs)


def release_build(arch: str) -> str:
    """Fails on a compiler warning. Grey's objects are removed first, so that the compiler cache repeats theirs."""
    log = f"build/dist-{arch}.log"
    return (f"rm -rf build/dist-{arch}/grey && mkdir -p build && "
            f"packaging/build-release.sh --arch {arch} --output build/dist 2>&1 | tee {log} && "
            f"! grep ': warning: ' {log}")


BUILDS = [
    build("product", 11, "packaging/build.sh --preset release installable greyd_next grey_bench grey_judge "
                         "stepped_clock"),
    build("tests", 20, "packaging/build.sh --preset release all", ["build-product"]),
    *(build(version, 10, f"tests/campaigns/build_released.sh {commit}") for version, (commit, _) in RELEASES.items()),
    build("asan", 15, "packaging/build.sh --preset asan product"),
    build("tsan-product", 12, "packaging/build.sh --preset tsan product"),
    build("tsan-tests", 25, "packaging/build.sh --preset tsan gtests", ["build-tsan-product"]),
    build("fuzz", 25, "packaging/build.sh --preset fuzz fuzz_targets"),
    build("amd64", 35, "rm -rf build/dist && " + release_build("amd64")),
    build("arm64", 35, release_build("arm64"), ["build-amd64"]),
]

CTEST = [
    Campaign("system-tests", 30, ["tests/run.sh --system --no-skips --no-asan --no-machines"], ["build-tests"]),
    Campaign("system-packages", 15, ctest(1, "-L", "packages|guide", "-LE", "extended|rotating"), ["build-tests"],
             group="machines"),
    Campaign("extended-mutants", 12, ctest(2, "-L", "extended", "-R", "^sim_finds_")),
    *parts("extended-others", ctest(9, "-L", "extended", "-LE", "packages|guide", "-E", "^sim_finds_"), 3, minutes=20),
    Campaign("extended-packages", 30, ctest(1, "-L", "extended|rotating", "-L", "packages|guide"), group="machines"),
    *parts("rotation", ctest(6, "-L", "rotating", "-LE", "extended|packages|guide"), 2, minutes=12),
    *parts("lint", lint(23), 3, minutes=15, needs=[]),
]

CLUSTERS = [
    Campaign("aged-members", 20, python("aged/aged_test.py", "Members", "Returns")),
    Campaign("aged-backups", 20, python("aged/aged_test.py", "Backups", "LostHistory")),
    Campaign("aged-repair", 15, python("aged/aged_test.py", "Repair", "EngineChange", "Levels")),
    Campaign("aged-coordination", 8, python("aged/coordination_test.py")),
    *(Campaign(f"aged-upgrade-{version}", 25,
               with_release(version, [*python("encryption/downgrade_test.py"),
                                      *python("aged/aged_test.py", *(f"ReleaseUpgrade.test_{e}" for e in ENGINES))]),
               ["build-product", f"build-{version}"]) for version in RELEASES),
    Campaign("ageing", 8, python("ageing/ageing_test.py", "Churn", "Quiet")),
    Campaign("administration", 20, with_release("0.4.0", python("compat/mixed_versions_test.py")),
             ["build-product", "build-0.4.0"]),
    Campaign("applications", 15, python("applications/run.py")),
    Campaign("etcd-applications", 12, python("etcd/applications_test.py")),
    Campaign("etcd-kubernetes", 15, python("etcd/kubernetes_test.py", "Migration", "Snapshots", "Restore", "Faults")),
    *(Campaign(f"corruption-{engine}", 15, python("damage/live_corruption_test.py", f"--engine {engine} --rounds 200"))
      for engine in ENGINES),
    *parts("rocksdb", python("rocksdb_versions/run.py", "8.5", "9.1", "debian13", "11.8"), 2, minutes=15),
    Campaign("disks-clusters", 20, python("faults/disk_reclaim_test.py", "LongStop", "LongCluster", "LongClusterLmdb")),
    Campaign("disks-btrfs", 10, python("faults/disk_reclaim_test.py", "LongBtrfs", "LongBtrfsLmdb")),
    Campaign("combined-processes", 5, python("combined/combined_test.py")),
    *(Campaign(f"splits-{engine}-{name}", 27,
               with_release("0.2.0", python("splits/growth_test.py", f"--long --engine {engine} Growth.test_{case}")),
               ["build-product", "build-0.2.0"])
      for engine in ENGINES for name, case in (("healthy", "without_faults"), ("kills", "with_kills"))),
    Campaign("splits-upgrade", 3, with_release("0.4.0", python("splits/upgrade_test.py")),
             ["build-product", "build-0.4.0"]),
    # These mostly wait: a split that lost its only copy is retried after 30 seconds.
    Campaign("splits-and-restores-kills", 25, python("encryption/bulk_crashes_test.py", *CRASH_SWEEPS),
             ["build-tests"], jobs=3),
    Campaign("splits-and-restores-power-cuts", 30,
             python("faults/power_cuts_test.py", *CRASH_SWEEPS, "MixedEngines.test_steps_of_encrypted_rocksdb",
                    "MixedEngines.test_steps_of_lmdb"), ["build-tests"], jobs=3),
    *parts("overload", python("overload/overload_test.py", *(f"--long --part {k}/4" for k in range(1, 5))), 1,
           minutes=20, needs=["build-tests"]),
    # Both engines at once, however many cores there are: each takes 50 minutes.
    Campaign("soak", 52, python("combined/soak.py", *(f"--engine {engine}" for engine in ENGINES)), jobs=2),
]

SIMULATIONS = [
    *parts("simulation", seeds(10000, 10000, 250, "--target both"), 10, minutes=20, jobs=CORES),
    Campaign("simulation-rolling", 5, seeds(1, 1000, 100, "--target kv --scenario rolling"), jobs=CORES),
    Campaign("traffic", 5, [f"{GREYSIM} traffic --nodes {nodes} --shards 1024 --loops 4 --rate 100000 --requests 30000"
                            for nodes in (7, 25, 64)]),
    *parts("combined", seeds(0, 10000, 100, "--target kv --clients combined"), 10, minutes=21, jobs=CORES),
    # One process must reach every required mark, so these ranges must not become shorter.
    Campaign("encryption-marks", 25,
             [step for first in range(0, 10000, 1000)
              for step in seeds(first, 300, 300, "--target both --encryption --require-mark encryption:")], jobs=CORES),
    *parts("encryption-combined", [step for first in range(0, 10000, 1000) for step in
                                   seeds(first, 200, 100, "--target kv --clients combined --encryption")],
           10, minutes=25, jobs=CORES),
]

SANITIZERS = [
    *(Campaign(f"sanitizers-asan-{name}", 20, python("sanitizers/run.py", name), [], group="asan") for name in GROUPS),
    Campaign("sanitizers-combined-asan", 10, python("combined/combined_test.py", "--build-dir build/asan"),
             ["build-asan"], group="asan"),
    *parts("sanitizers-tsan-units", [f'TSAN_OPTIONS="{TSAN_OPTIONS} die_after_fork=0" {step}'
                                     for step in ctest(6, "-L", "gtest", preset="tsan")],
           2, minutes=15, needs=["build-tsan-tests"], group="asan"),
    Campaign("sanitizers-tsan-cluster", 10, python("sanitizers/cluster_test.py", "--build-dir build/tsan"),
             ["build-tsan-product"], group="asan"),
    Campaign("sanitizers-tsan-combined", 12,
             [f'TSAN_OPTIONS="{TSAN_OPTIONS}" python3 tests/combined/combined_test.py --build-dir build/tsan'],
             ["build-tsan-product"], group="asan"),
    *parts("fuzzing", python("fuzz/campaign.py", *FUZZ_TARGETS), 4, minutes=21, needs=["build-fuzz"], jobs=CORES,
           group="asan"),
]

MACHINES = [
    # One step, because other tests replace these packages with ones from the compiler cache.
    Campaign("reproducible", 25, ["python3 tests/packages/built.py --recompile && "
                                  "python3 tests/packages/rules_test.py Rules.test_two_builds_are_equal"],
             group="machines"),
    Campaign("guide", 15, python("guide/run.py", "--preload-mib 1024 docs/deployment.md docs/upgrade-notes.md"),
             group="machines"),
    Campaign("release-packages", 20, python("release/packages_test.py", '--dist "$PWD/build/dist"'),
             ["build-product", "build-arm64"], group="machines"),
    Campaign("release-archives", 20,
             [f"{DIST} {step}" for step in python("release/archive_test.py", "Binaries", "Systems", "MixedBuilds")],
             ["build-product", "build-arm64"], group="machines"),
    Campaign("release-arm64-units", 25, ["tests/release/arm64_units.sh"], ["build-arm64"], group="machines"),
    Campaign("containers", 30, [f"packaging/install-deps.sh --containers && {step}"
                                for step in python("containers/run.py", "", "--deb image_test")],
             ["build-product", "build-amd64"], group="machines"),
    Campaign("debian13-quickstart", 15, ["tests/portable/clean_root.sh trixie --stage 1"], [], group="machines"),
    Campaign("debian13-tests", 10, ["tests/portable/clean_root.sh trixie --stage 2"], ["debian13-quickstart"],
             group="machines"),
    Campaign("debian13-full", 45, ["tests/portable/clean_root.sh trixie --stage 3"], ["debian13-tests"],
             group="machines"),
]

CAMPAIGNS = [*BUILDS, *CTEST, *CLUSTERS, *SIMULATIONS, *SANITIZERS, *MACHINES]
