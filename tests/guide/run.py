#!/usr/bin/env python3
"""Runs a deployment guide word for word on booted machines.

    tests/guide/run.py docs/deployment.md          any Markdown file with the same steps
    tests/guide/run.py --keep docs/deployment.md   leaves the machines running until Ctrl-C

Four nodes and a machine beside them are booted, and the guide's code blocks are carried out in
their order: commands are typed where they belong, files are put where they say. After each block
the cluster is looked at. What is done besides stands in differences.py.
"""
import argparse
import concurrent.futures
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.join(HERE, "..", "..")
sys.path.insert(0, os.path.join(HERE, "..", "machines"))
import blocks  # noqa: E402
import checks  # noqa: E402
import differences  # noqa: E402
import images  # noqa: E402
import machine  # noqa: E402
import next_package  # noqa: E402

# What the guide's commands and differences.ADDED install.
PACKAGES = ["build-essential", "chrony", "haproxy", "nftables", "nginx", "prometheus"]
BLOCK_LIMIT_S = 600
TLS_HEADINGS = {"TLS Configuration", "Generate Certificates"}


class Guide:
    def __init__(self, machines, repository, verbose, preload_mib):
        self._machines, self._repository, self._verbose = machines, repository, verbose
        self._checks = checks.Checks(machines)
        self._headings = set()
        self._preload_mib = preload_mib

    def carry_out(self, block):
        """Raises AssertionError when something is not as the guide says."""
        if block.heading not in self._headings:
            self._headings.add(block.heading)
            self._prepare(block.heading)
        done = []
        if block.language in ("bash", "sh"):
            done = self._type(block)
        else:
            self._install(block)
        if block.heading in TLS_HEADINGS and TLS_HEADINGS <= self._headings:
            self._encrypt()
        self._checks.after(block.heading, done)

    def finish(self):
        self._checks.at_the_end()

    def _prepare(self, heading):
        if heading == "Rolling Upgrades":
            publish_next(self._repository)
        if heading == "Adding Nodes":
            if self._preload_mib:
                self._checks.preload(self._preload_mib)
            self._checks.begin_load()
        for added in differences.ADDED:
            if added.heading == heading:
                print(f"          besides: {added.command}\n                   {added.reason}")
                self._on_each(added.machines, lambda each, added=added: each.check(added.command))

    def _type(self, block):
        """Types a block on its machines; returns what became of each command on the first."""
        def run(each):
            with tempfile.TemporaryFile() as answers:
                answers.write(differences.ANSWERS.encode())
                answers.seek(0)
                status, output = each.run(blocks.TRACE + changed(block, each.name), BLOCK_LIMIT_S, answers)
            assert status != 124, f"{each.name}: not done after {BLOCK_LIMIT_S} s:\n{output}"
            done = list(blocks.commands(output))
            for command in done:
                if self._verbose:
                    print(f"{each.name}$ {command.command}\n{command.output}")
                judge(each.name, command)
            judge_end(each.name, status, done, output)
            return done

        names = differences.SHELLS.get(block.heading, differences.NODES[:1])
        return self._on_each(names, run)[0]

    def _install(self, block):
        place = differences.FILES.get(block.heading)
        assert place, f"differences.FILES does not say where a block of '{block.heading}' goes"
        path = block.path() or ""
        if block.heading in TLS_HEADINGS or not path.startswith("/"):
            path = place.path
        assert path, "neither the block nor the line above it names a file"
        for change in differences.CHANGED:
            if change.heading == block.heading:
                print(f"          changed: {change.pattern}\n                   {change.reason}")
        for name in place.machines:
            with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
                file.write(changed(block, name))
                file.flush()
                self._machines[name].check(f"mkdir -p {os.path.dirname(path)}")
                self._machines[name].put(file.name, "/root/block")
            self._machines[name].check(
                f"cat /root/block {'>>' if place.add else '>'} {path}; {place.then}")

    def _encrypt(self):
        if self._checks.encrypted:
            return
        for names, command in differences.ENCRYPT:
            print(f"          besides: {command}")
            self._on_each(names, lambda each, command=command: each.check(command))
        self._checks.encrypted = True

    def _on_each(self, names, function):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda name: function(self._machines[name]), names))


def changed(block, name):
    text = block.text
    for change in differences.CHANGED:
        if change.heading == block.heading:
            text = re.sub(change.pattern, change.replacement.format(name=name), text, count=1)
    return text


def judge(name, done):
    assert done.status == 0, f"{name}: {done.command}: exit status {done.status}:\n{done.output}"


def judge_end(name, status, done, output):
    """A block ends as its last command did, which has been judged. Anything else is the shell's own: a
    block that it cannot read has no commands at all, or not those behind the mistake."""
    assert status in (0, done[-1].status if done else 0), \
        f"{name}: the shell ended with exit status {status}:\n{output}"


def build_package(folder, built):
    """The package in the directory `built`, or else that of this tree as it is now."""
    with tempfile.TemporaryDirectory() as output:
        if not built:
            subprocess.run([os.path.join(ROOT, "packaging", "build-packages.sh"), "--deb", "--output", output],
                           check=True, env={**os.environ, "GREY_FAST_COMPRESSION": "1"})
        package, = glob.glob(os.path.join(built or output, "grey-distributed_*.deb"))
        shutil.copy(package, folder)


def publish_next(folder):
    """The next version, for upgrades."""
    package, = glob.glob(os.path.join(folder, "*.deb"))
    next_package.make(package, f"{folder}/next.deb", "+next")
    images.index(folder)


def run(guide, found, started):
    """(outcome, block, explanation, seconds) of each block."""
    results = []
    for block in found:
        if block.heading in differences.ELSEWHERE:
            results.append(("elsewhere", block, differences.ELSEWHERE[block.heading], 0))
            continue
        begin = time.monotonic()
        print(f"{begin - started:6.1f} s  {block.heading} ({block.language}, line {block.line})",
              flush=True)
        outcome, why = "ok", ""
        try:
            guide.carry_out(block)
        except AssertionError as error:
            outcome, why = "FAILED", str(error)
            print(why, flush=True)
        results.append((outcome, block, why, time.monotonic() - begin))
    return results


def report(results):
    print()
    for outcome, block, why, took in results:
        first = why.splitlines()[0] if why else ""
        print(f"{outcome:9}  {took:5.1f} s  line {block.line:<4} {block.heading}"
              f"{': ' if first else ''}{first}")


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keep", action="store_true", help="leave the machines running at the end")
    parser.add_argument("--verbose", action="store_true", help="show what each command wrote")
    parser.add_argument("--preload-mib", type=int, default=0, metavar="N",
                        help="write N MiB before the Operations section, and check that no key is lost")
    parser.add_argument("--packages", metavar="DIR", help="use the .deb in this directory instead of building one")
    parser.add_argument("file", nargs="+", help="one after the other, on the same machines")
    options = parser.parse_args()
    found = []
    for file in options.file:
        there = blocks.read(file)
        if not there:
            sys.exit(f"{file} has no code blocks that name their language")
        found += [block for block in there if block.language != "console"]  # tests/docs runs those
    machine.skip_unless_available()

    with tempfile.TemporaryDirectory(prefix="grey-repository-") as repository:
        os.chmod(repository, 0o755)
        build_package(repository, options.packages)
        names = differences.NODES + differences.BESIDE + differences.LATER
        with machine.Machines(names, packages=PACKAGES, folders=[repository]) as machines:
            started = time.monotonic()
            guide = Guide(machines, repository, options.verbose, options.preload_mib)
            results = run(guide, found, started)
            failed = any(outcome == "FAILED" for outcome, *_ in results)
            print(f"{time.monotonic() - started:6.1f} s  what takes longer: alerts", flush=True)
            try:
                guide.finish()
            except AssertionError as error:
                failed = True
                print(f"FAILED: {error}")
            report(results)
            print(f"{'FAILED' if failed else 'ok'} after {time.monotonic() - started:.0f} s")
            if options.keep:
                keep(machines)
    sys.exit(1 if failed else 0)


def keep(machines):
    print("\nThe machines run until Ctrl-C. A shell on one of them:")
    for each in machines:
        print(f"  {each.name}: {' '.join(each.command('bash', '-l'))}")
    try:
        while True:
            time.sleep(3600)
    except KeyboardInterrupt:
        print()


if __name__ == "__main__":
    main()
