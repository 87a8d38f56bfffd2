#!/usr/bin/env python3
"""The commit that a build records, for each kind of source tree."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ENV = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}


def run(*command):
    return subprocess.run(command, env=ENV, check=True, capture_output=True, text=True).stdout


def git(tree, *arguments):
    return run("git", "-C", tree, "-c", "user.name=Test", "-c", "user.email=test@example.invalid", *arguments)


def commit_all(tree):
    git(tree, "init")
    git(tree, "add", ".")
    git(tree, "commit", "--allow-empty", "-m", "Test")
    return git(tree, "rev-parse", "HEAD")[:12]


class CommitTest(unittest.TestCase):
    def setUp(self):
        self.top = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.top)
        self.tree = self.top / "a tree"
        shutil.copytree(Path(__file__).parent, self.tree / "commit")
        (self.tree / "commit/archived.txt").write_text("$Format:%H$\n")  # this test may run from an archive
        (self.tree / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(test CXX)\nadd_subdirectory(commit)\n")
        self.commit = commit_all(self.tree)

    def recorded(self, tree):
        output = self.top / "commit.cc"
        run("cmake", f"-DROOT={tree}", f"-DOUTPUT={output}", "-P", tree / "commit/write_commit.cmake")
        return output.read_text().split('"')[1]

    def test_only_changed_content_marks_a_checkout(self):
        (self.tree / "untracked").touch()
        os.utime(self.tree / "CMakeLists.txt", (1, 1))
        self.assertEqual(self.recorded(self.tree), self.commit)
        (self.tree / "CMakeLists.txt").write_text("")
        self.assertEqual(self.recorded(self.tree), self.commit + "-modified")

    def test_a_worktree_has_its_own_commit(self):
        git(self.tree, "worktree", "add", self.top / "other")
        commit_all(self.tree)
        self.assertEqual(self.recorded(self.top / "other"), self.commit)

    def test_an_archive_keeps_its_commit_in_a_packagers_repository(self):
        git(self.tree, "archive", "--prefix=unpacked/", "-o", self.top / "source.tar", "HEAD")
        run("tar", "-C", self.top, "-xf", self.top / "source.tar")
        self.assertEqual(self.recorded(self.top / "unpacked"), self.commit)
        commit_all(self.top / "unpacked")
        self.assertEqual(self.recorded(self.top / "unpacked"), self.commit)

    def test_an_enclosing_repository_is_ignored(self):
        shutil.rmtree(self.tree / ".git")
        commit_all(self.top)
        self.assertEqual(self.recorded(self.tree), "unknown")
        git(self.tree, "init")
        self.assertEqual(self.recorded(self.tree), "unknown")

    def test_the_next_build_notices_a_commit_and_others_compile_nothing(self):
        build = self.top / "build"
        run("cmake", "-GNinja", "-S", self.tree, "-B", build)
        run("ninja", "-C", build)
        self.assertNotIn("Building", run("ninja", "-C", build))
        commit = commit_all(self.tree)
        run("ninja", "-C", build)
        self.assertIn(commit.encode(), (build / "commit/libgrey_commit.a").read_bytes())


if __name__ == "__main__":
    unittest.main()
