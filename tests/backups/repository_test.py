#!/usr/bin/env python3
"""Single backups in a directory: corruption, encryption, and the choice of a restore point."""
import hmac
import json
import os
import resource
import signal
import stat
import subprocess

from backup_fixture import NO_WAIT, ONE_NODE, BackupTest, files_below, flip_bit, rfc3339
from harness import Settings, main


def key_check(secret, repository_id):
    extracted = hmac.digest(repository_id.encode(), secret, "sha256")
    return hmac.digest(extracted, b"grey backup key check\1", "sha256").hex()


class RepositoryTest(BackupTest):
    def setUp(self):
        super().setUp()
        self.put("first", "a secret value")

    def key_flags(self, name):
        path = self.directory / name
        if not path.exists():
            path.write_text(os.urandom(32).hex() + "\n")
        return "--encryption-key-file", path

    def fetched(self, *flags):
        return json.loads(self.fetch("-o", "json", *flags).stdout)

    def test_fetches_the_last_backup_at_or_before_a_time(self):
        self.back_up()
        self.put("second")
        self.back_up()
        first, second = (each["taken_at_ms"] for each in self.backups())
        self.assertEqual(self.fetched()["keys"], 2)
        self.assertEqual(self.fetched("--at", rfc3339(second))["keys"], 2)
        self.assertEqual(self.fetched("--at", rfc3339(second - 1))["taken_at_ms"], first)
        self.assertIn("the oldest is", self.fetch("--at", rfc3339(first - 1), status=1).stderr)
        self.assertIn("no restore point", self.fetch("--at", "1h", status=1).stderr)
        self.assertIn("1 key", self.greyctl("snapshot", "inspect", self.output).stdout)
        self.assertIn("is in the future", self.fetch("--at", rfc3339(second + 3_600_000), status=2).stderr)
        self.assertEqual(self.fetched("--at", rfc3339(second + 60_000))["keys"], 2)
        for source, status in ((self.repository, 1), ("s3://backups/grey", 2)):
            self.assertIn(f"backup fetch --from {source}", self.greyctl("kv", "import", source, status=status).stderr)
        self.assertEqual(self.reports()[0]["newest_ms"], second)
        for path in [self.repository, self.output, *self.repository.rglob("*")]:
            self.assertEqual(stat.S_IMODE(path.stat().st_mode), 0o700 if path.is_dir() else 0o600, path)

    def test_corruption_is_named_and_replaces_no_file(self):
        for flags in ((), self.key_flags("key")):
            self.repository = self.directory / f"repository-{len(flags)}"
            self.back_up(*flags)
            self.output.write_text("older")
            (piece,), (manifest,) = files_below(self.repository / "data"), files_below(self.repository / "full")
            for path, corrupt, word in ((piece, flip_bit, "corrupt"), (manifest, flip_bit, "corrupt"),
                                        (piece, os.remove, "missing")):
                intact = path.read_bytes()
                corrupt(path)
                expected = f"{path.relative_to(self.repository)} is {word}"
                self.assertIn(expected, self.read("verify", *flags, status=1).stdout)
                self.assertIn(expected, self.fetch(*flags, status=1).stderr)
                self.assertEqual([each.read_text() for each in self.directory.glob("fetched*")], ["older"])
                path.write_bytes(intact)
            self.read("verify", *flags)

    def test_backups_outlive_their_descriptor(self):
        self.back_up()
        descriptor = self.repository / "grey-repository.json"
        descriptor.unlink()
        self.assertIn("grey-repository.json is missing", self.fetch().stderr)
        self.assertEqual((self.differences(), descriptor.exists()), (0, False))
        self.assertIn("grey-repository.json is missing", self.read("verify", status=1).stdout)
        self.back_up()
        self.read("verify")

    def test_a_backup_from_the_future_hides_no_other(self):
        self.back_up()
        (manifest,) = files_below(self.repository / "full")
        manifest.rename(manifest.with_name("20990101" + manifest.name[8:]))
        self.start_agent("--every", "1h").wait_for("backup")
        warning = self.fetch().stderr
        self.assertIn("dated in the future", warning)
        self.assertEqual(self.differences(), 0)
        self.assertIn("full/", self.fetch("--at", warning.split()[-1], status=1).stderr, "it reads the renamed one")

    def test_encrypted_and_plain_backups_never_mix(self):
        self.back_up(*self.key_flags("key"))
        before = files_below(self.repository)
        self.assertFalse(any(b"secret value" in path.read_bytes() for path in before))
        for command in (self.back_up, self.fetch):
            self.assertIn("wrong encryption key", command(*self.key_flags("other"), status=1).stderr)
            self.assertIn("is encrypted", command(status=1).stderr)
        self.assertEqual(files_below(self.repository), before)
        self.fetch(*self.key_flags("key"))
        self.assertEqual(self.differences(), 0)
        self.repository = self.directory / "plain"
        self.back_up()
        self.assertIn("is not encrypted", self.back_up(*self.key_flags("key"), status=1).stderr)

    def test_a_full_disk_leaves_the_repository_as_it_was(self):
        def limit_file_size():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (100_000, 100_000))

        self.back_up()
        before = files_below(self.repository)
        self.put_large(1)
        done = subprocess.run([Settings.greyctl(), "backup", "run", "--to", self.repository, "--keep", "1"],
                              env=self.environment, preexec_fn=limit_file_size, capture_output=True, text=True,
                              check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("cannot write", done.stderr)
        self.assertEqual(files_below(self.repository), before)

    def test_another_cluster_neither_prunes_nor_hides_backups(self):
        other = self.make_cluster(1, replace=ONE_NODE, more=NO_WAIT).start()
        other.wait_healthy()
        self.back_up()
        elsewhere = "--endpoint", f"http://127.0.0.1:{other.nodes[0].api_port}"
        self.greyctl("kv", "put", "app/only-there", "x", *elsewhere)
        refused = self.read("restore", "--prefix", "app/", "--replace", "--yes", *elsewhere, status=1)
        self.assertIn("pass --cluster-id", refused.stderr)
        self.back_up("--keep", 1, *elsewhere)
        own, foreign = (each["cluster_id"] for each in self.backups())
        self.assertEqual(own, self.node.document("/v1/cluster/status")["cluster_id"])
        self.assertIn("backups of 2 clusters", self.fetch().stderr)
        self.assertEqual(self.fetched()["cluster_id"], own, "although the other's is newer")
        self.assertEqual(self.restore()["cluster_id"], own)
        self.assertIn("no restore point", self.fetch("--cluster-id", foreign, "--at", "1h", status=1).stderr)
        self.assertRegex(self.greyctl("kv", "import", self.output, *elsewhere).stderr, f"{own}.*{foreign}")
        self.assertRegex(self.restore("--cluster-id", own, *elsewhere)["warnings"][0], f"{own}.*{foreign}")
        self.assertEqual(self.restore("--cluster-id", own, "--replace", *elsewhere)["deleted"], 1)
        other.nodes[0].kill()
        self.assertRegex(self.fetch(*elsewhere, status=1).stderr, f"(?s)select one with --cluster-id.*{own}.*{foreign}")
        self.assertEqual(self.fetched("--cluster-id", own, *elsewhere)["keys"], 1)

    def test_restore_previews_asks_and_can_be_repeated(self):
        def counts(*flags):
            result = self.restore(*flags)
            return [result[name] for name in ("changed", "added", "updated", "deleted")]

        self.put("lost")
        self.back_up()
        self.client.delete("app/lost")
        self.put("first", "wrong")
        self.put("extra")
        self.assertEqual(counts("--replace", "--dry-run"), [False, 1, 1, 1])
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"n\n")
        command = [Settings.greyctl(), "backup", "restore", "--from", self.repository, "--prefix", "app/"]
        options = {"env": self.environment, "stdin": terminal, "capture_output": True, "text": True, "timeout": 300}
        self.assertRegex(subprocess.run(command, check=False, **options).stderr, "Restore 2 keys.*cancelled")
        self.assertIn("Added 1 key, changed 1", subprocess.run([*command, "--yes"], check=True, **options).stdout)
        self.assertEqual(self.client.get("app/first").body, b"a secret value")
        self.assertEqual(counts("--replace"), [True, 0, 0, 1])
        self.assertEqual(counts("--replace"), [False, 0, 0, 0])
        self.assertEqual(counts("--into", "copy/"), [True, 2, 0, 0])
        for flags in (("--prefix", ""), ("--all",)):
            done = self.read("restore", *flags)
            self.assertIn("left 2 unchanged", done.stdout)
            self.assertEqual("pass --all" in done.stderr, "--all" not in flags)
        self.assertEqual(self.greyctl("access", "audit").stdout.count("all keys from the restore point"), 2)
        self.read("restore", "--all", "--prefix", "app/", status=2)
        self.assertIn("--prefix", self.read("restore", status=2).stderr)
        self.assertIn("has no keys", self.read("restore", "--prefix", "typo/", status=1).stderr)
        self.assertIn("no restore point", self.restore("--at", "1h", "--dry-run", status=1)["error"]["message"])

    def test_a_damaged_backup_names_the_previous_one(self):
        self.back_up()
        self.put("second")
        self.back_up()
        flip_bit(files_below(self.repository / "data")[-1])
        self.assertEqual(self.fetched("--at", self.fetch(status=1).stderr.split()[-1])["keys"], 1)

    def test_invisible_characters_are_not_part_of_a_key(self):
        digits, flags = os.urandom(32).hex(), self.key_flags("key")
        forms = [f"\ufeff{digits} \r\n".encode(), f"{digits}\r\n".encode("utf-16"), digits.encode()]
        for form in forms:
            flags[1].write_bytes(form)
            self.back_up(*flags)
        descriptor = json.loads((self.repository / "grey-repository.json").read_text())
        self.assertEqual(descriptor["key_check"], key_check(digits.encode(), descriptor["id"]))

        for number, form in enumerate(forms[:2]):  # Release 0.3.0 dropped only final line breaks.
            self.repository = self.directory / f"released-{number}"
            self.repository.mkdir()
            descriptor["key_check"] = key_check(form.rstrip(b"\r\n"), descriptor["id"])
            (self.repository / "grey-repository.json").write_text(json.dumps(descriptor))
            flags[1].write_bytes(form)
            self.back_up(*flags)
            flags[1].write_text(digits)
            self.read("verify", *flags)
            (self.repository / "grey-repository.json").unlink()
            self.fetch(*flags)
            self.back_up(*flags)
            self.read("verify", *flags)

    def test_no_url_becomes_a_local_path(self):
        for command in ("snapshot create --output", "kv export --output", "doctor --bundle", "snapshot inspect",
                        "backup fetch --from x --output", "backup run --to", "certs create a --output"):
            for path in ("gs://bucket/x", "me@nas:/x", "s3//bucket/x"):
                self.assertIn("put ./ before it", self.greyctl(*command.split(), path, status=2).stderr)
        self.assertEqual(list(self.directory.glob("*:*")), [])
        for path in ("./s3://x", "grey-2026-03-01T14:05:00.snap"):
            self.greyctl("snapshot", "create", "--output", path)
            self.greyctl("kv", "import", path)

    def test_bad_flags_create_nothing(self):
        (self.directory / "short").write_text("password\n")
        for flags, message in ((["--keep", "0"], "--keep must be"), (["--every", "daily"], "--every must be"),
                               (["--new-chain", "--retire"], "cannot be combined"),
                               (["--interval", "1s"], "requires --continuous"),
                               (["--continuous", "--max-pause", "1m"], "10ms to 5s"),
                               (["--sse", "AES256"], "needs an S3 repository"), (["--sse", "yes"], "--sse must be"),
                               (self.key_flags("short"), "at least 32")):
            self.assertIn(message, self.back_up(*flags, status=2).stderr)
        self.assertIn("with a zone", self.fetch("--at", "2026-03-01T14:05:00", status=2).stderr)
        self.assertIn("is not a backup repository", self.read("verify", status=1).stderr)
        self.assertFalse(self.repository.exists())
        self.assertIn("s3://BUCKET", self.greyctl("backup", "run", "--to", "gs://bucket", status=2).stderr)


if __name__ == "__main__":
    main()
