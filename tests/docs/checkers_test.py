#!/usr/bin/env python3
"""The documentation checks reject broken links, wrong examples and outdated pages."""
import contextlib
import io
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import generated_page
import links
import navigation
import transcript


class Checkers(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.page = self.root / "docs/limits.md"
        self.page.parent.mkdir()
        self.page.write_text("# GET /v1/kv\n## Twice\n## Twice\n```sh\n# comment\n```\n")

    def link_problems(self, name, text):
        (self.root / name).write_text(text.replace("PAGE", "docs/limits.md"))
        return list(links.problems(self.root))

    def example_failure(self, block):
        return transcript.first_failure(transcript.parse(f"```console\n{block}\n```\n"), self.root, dict(os.environ))

    def test_valid_links_pass(self):
        text = "# Top\n[a](PAGE#get-v1kv) [`b`](PAGE#twice-1) [c](#top) [d](docs) [e](https://x.invalid) `[f](code)`"
        self.assertEqual(self.link_problems("README.md", text), [])

    def test_broken_links_fail(self):
        for text in ("[a](gone.md)", "[`a`](#gone)", "[a](PAGE#comment)", "[a](PAGE#twice-2)", "[a]: gone.md"):
            self.assertEqual(len(self.link_problems("README.md", text)), 1, text)

    def test_headings_cited_in_sources_must_exist(self):
        self.assertEqual(self.link_problems("a.h", '// PAGE, "Twice"'), [])
        self.assertEqual(len(self.link_problems("a.h", '// PAGE,\n// "Gone"')), 1)

    def test_the_index_must_lead_to_every_page_and_task(self):
        manual = self.page.parent.resolve()
        (manual / "formats").mkdir()
        (manual / "formats/log.md").write_text("# Log")
        for text, count in (("[a](.)", 3), ("[a](limits.md)", 2), ("[a](limits.md#twice)", 1),
                            ("[a](limits.md#twice) [b](formats)", 0)):
            (manual / "README.md").write_text(text)
            problems = list(navigation.index_problems(manual, ["limits.md#twice"]))
            self.assertEqual(len(problems), count, text)

    def test_released_links_must_resolve(self):
        for link, count in (("limits.md#twice", 0), ("limits.md#gone", 1), ("gone.md", 1)):
            problems = list(navigation.released_link_problems(self.page.parent, [link]))
            self.assertEqual(len(problems), count, link)

    def test_examples_share_a_shell(self):
        self.assertIsNone(self.example_failure("$ a='one\n  two three'\n$ echo $a\none ... three"))

    def test_wrong_examples_fail(self):
        for block in ("$ echo 1\n2", "$ echo extra", "$ echo ab\na", "$ false | cat", "$ echo '", "$ exit 0"):
            self.assertIsNotNone(self.example_failure(block), block)

    def test_outdated_page_fails_until_regenerated(self):
        for flags, status in ((["--check"], 1), (["--check"], 1), ([], 0), (["--check"], 0)):
            with mock.patch("sys.argv", ["generator", "build", *flags]), contextlib.redirect_stdout(io.StringIO()):
                self.assertEqual(generated_page.main(self.page, lambda _: "new\n"), status)


if __name__ == "__main__":
    unittest.main()
