#!/usr/bin/env python3
"""greyctl backup against a real S3 server, with faults between them."""
import itertools
import subprocess
import threading
import time

from backup_fixture import PIECE_BYTES, BackupTest, files_below
from harness import PATIENCE_S, main, wait_until
from s3_server import ACCESS_KEY, SECRET_KEY, Request, S3Server, error_reply, find_rclone

PREFIX = "site a+b=c/é&"


class S3Test(BackupTest):
    def setUp(self):
        super().setUp()
        self.s3 = S3Server(RCLONE, self.directory)
        self.addCleanup(self.s3.close)
        self.environment.update(self.s3.environment)
        self.repository = f"s3://bucket/{PREFIX}"
        self.root = self.s3.bucket / PREFIX
        self.put("first")

    def kill_at_request(self, number, *flags):
        """Kills an agent after the server has executed that request. False if the agent ends before."""
        counter, reached = itertools.count(1), threading.Event()

        def handle(request):
            current = next(counter)
            reply = request.forward() if current <= number else None
            if current == number:
                reached.set()
            return reply if current < number else None

        self.s3.handle = handle
        agent = self.start_agent(*flags)
        writes = itertools.count()

        def has_ended():
            if "--continuous" in flags:
                self.put(f"{number}/{next(writes)}")
            return reached.is_set() or agent.process.poll() is not None

        wait_until(has_ended, PATIENCE_S, agent.output)
        agent.kill()
        self.s3.handle = Request.forward
        return reached.is_set()

    def test_signs_requests_pages_through_listings_and_spares_foreign_objects(self):
        self.environment["AWS_SESSION_TOKEN"] = "token+/="
        self.put_large(PIECE_BYTES)
        cluster = self.node.document("/v1/cluster/status")["cluster_id"].replace("-", "")
        foreign = [self.root / "full" / cluster / f"0 {number}%" for number in range(1010)]
        foreign += [self.s3.bucket / f"{PREFIX}2", self.root / "data" / cluster / "notes"]
        for path in foreign:  # before rclone caches the directories
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text("not Grey's")
        self.back_up()
        self.put("second")
        self.assertIn("Deleted 1 expired backup", self.back_up("--keep", 1).stdout)
        self.assertEqual(len(set(files_below(self.s3.bucket)) - set(foreign)), 4, "descriptor, manifest, two pieces")
        self.assertTrue(all(path.exists() for path in foreign))
        self.assertTrue(any("continuation-token=" in request for request in self.s3.requests))
        self.read("verify")
        self.fetch()
        self.assertEqual(self.differences(), 0)
        self.assertEqual(self.s3.problems, [])

    def test_a_backup_that_is_killed_at_any_step_leaves_a_whole_one(self):
        self.back_up()
        for number in itertools.count(1):
            was_killed = self.kill_at_request(number, "--keep", 1)
            self.read("verify")
            self.fetch()
            self.assertEqual(self.differences(), 0)
            if not was_killed:
                break
        self.assertGreater(number, 8)
        self.assertEqual(len(self.backups()), 1)

    def test_a_continuous_agent_that_is_killed_at_any_step_loses_nothing(self):
        flags = ("--continuous", "--interval", "100ms", "--every", "1s", "--keep", 2)
        for number in range(1, 25):
            self.assertTrue(self.kill_at_request(number, *flags))
            self.expire_locks()
            verified = self.read("verify", status=None)
            if verified.returncode != 0:
                self.assertRegex(verified.stderr, "has no backups|not a backup repository", verified.stdout)
            else:
                self.fetch()
        agent = self.start_agent("--continuous", "--interval", "100ms")
        self.put("last")
        self.wait_until_stored()
        self.assertEqual(agent.stop(), 0)
        self.read("verify")
        self.assertEqual([each["chain_ended"] for each in self.backups() if each["chain_ended"]], [])
        self.assertEqual(self.s3.problems, [])

    def test_backs_off_and_retries_transient_errors(self):
        faults = [error_reply(503, "SlowDown", headers={"Retry-After": "1"}), None, error_reply(500, "InternalError"),
                  error_reply(400, "RequestTimeout"), (502, {}, b"<html>Bad gateway"), error_reply(503, "SlowDown")]
        listings = [(200, {}, b"<ListBucketResult><Contents><Key>")]
        times = []

        def handle(request):
            times.append(time.monotonic())
            if "list-type" in request.path and listings:
                return listings.pop()
            return faults.pop(0) if faults and len(times) % 2 == 1 else request.forward()

        self.s3.handle = handle
        self.back_up()
        self.assertEqual((faults, listings), ([], []))
        self.assertGreaterEqual(times[1] - times[0], 1)
        self.s3.handle = lambda request: error_reply(503, "SlowDown")
        self.s3.requests.clear()
        self.assertIn("HTTP 503 SlowDown", self.read("list", status=1, AWS_MAX_ATTEMPTS="3").stderr)
        self.assertEqual(len(self.s3.requests), 3)

    def test_a_full_store_keeps_the_old_backups_and_is_reported(self):
        self.back_up()
        before = files_below(self.root)
        self.put_large(PIECE_BYTES)
        self.s3.handle = lambda request: (error_reply(507, "StorageFull")
                                          if request.command == "PUT" and request.path.endswith("000000000001")
                                          else request.forward())
        self.assertIn("HTTP 507 StorageFull", self.back_up("--keep", 1, status=1).stderr)
        self.assertEqual(files_below(self.root), before)
        self.assertIn("StorageFull", self.reports()[0]["error"])

    def test_an_agent_outlasts_a_failing_store_and_rereads_credentials(self):
        credentials = self.directory / ".aws/credentials"
        credentials.parent.mkdir()

        def rotate(secret):
            new = credentials.with_name("new")
            new.write_text(f"[grey]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {secret}\n")
            new.rename(credentials)

        del self.environment["AWS_ACCESS_KEY_ID"], self.environment["AWS_SECRET_ACCESS_KEY"]
        self.assertIn("no S3 credentials", self.read("list", status=2).stderr)
        self.environment["AWS_PROFILE"] = "grey"
        rotate(SECRET_KEY)
        agent = self.start_agent("--continuous", "--interval", "100ms")
        agent.wait_for("backup")
        wait_until(lambda: any(each["newest_ms"] for each in self.reports()), PATIENCE_S, "the end of pruning")
        rotate("revoked")
        self.put("during the outage")
        agent.wait_for_text("SignatureDoesNotMatch")
        wait_until(lambda: any("403" in (each["error"] or "") for each in self.reports()), PATIENCE_S, self.reports)
        rotate(SECRET_KEY)
        self.wait_until_stored()
        wait_until(lambda: not self.reports()[0]["error"], PATIENCE_S, self.reports)
        self.assertEqual(len(self.backups()), 1, "the chain continues")

    def test_finds_the_region_but_follows_no_permanent_redirect(self):
        for reply in (error_reply(400, "AuthorizationHeaderMalformed", "<Region>eu-west-1</Region>"),
                      error_reply(301, "PermanentRedirect", headers={"x-amz-bucket-region": "eu-west-1"})):
            self.s3.handle = lambda request, reply=reply: (
                request.forward() if "/eu-west-1/s3/" in request.headers["Authorization"] else reply)
            self.back_up()
        self.s3.handle = lambda request: error_reply(
            301, "PermanentRedirect", headers={"Location": self.environment["AWS_ENDPOINT_URL"] + "/elsewhere"})
        self.assertIn("redirects are not followed", self.read("list", status=1).stderr)
        self.assertNotIn("GET /elsewhere", self.s3.requests)

    def test_https_needs_a_trusted_certificate(self):
        certificate, key = self.directory / "s3.crt", self.directory / "s3.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=s3", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key],
                       capture_output=True, check=True)
        self.environment["AWS_ENDPOINT_URL"] = self.s3.require_tls(certificate, key)
        self.assertIn("set AWS_CA_BUNDLE", self.back_up(status=1).stderr)
        self.back_up(AWS_CA_BUNDLE=str(certificate))

    def test_increments_continue_while_a_base_uploads(self):
        uploading, done = threading.Event(), threading.Event()
        self.addCleanup(done.set)

        def handle(request):
            if request.command == "PUT" and "/data/" in request.path:
                uploading.set()
                done.wait(PATIENCE_S)
            return request.forward()

        self.s3.handle = handle
        agent = self.start_agent("--continuous", "--interval", "100ms")
        self.assertTrue(uploading.wait(PATIENCE_S))
        for key in "abc":
            points = len(agent.events("point"))
            self.put(key)
            agent.wait_for("point", points + 1)
        self.assertIn("has no backups", self.fetch(status=1).stderr)
        done.set()
        self.wait_until_stored()

    def test_an_interrupted_first_base_is_no_damage(self):
        done = threading.Event()
        self.addCleanup(done.set)

        def handle(request):
            if request.command != "PUT" or "/data/" not in request.path:
                return request.forward()
            done.wait(PATIENCE_S)
            return None

        self.s3.handle = handle
        agent = self.start_agent("--continuous", "--interval", "100ms")
        agent.wait_for("chain_started")
        self.put("second")
        agent.wait_for("point")
        self.assertEqual(agent.stop(), 0)
        self.s3.handle = Request.forward
        self.start_agent("--continuous").wait_for("backup")
        self.assertIn("no restore point was lost", self.read("verify").stderr)

    def test_names_a_missing_bucket_or_repository(self):
        self.assertIn("is not a backup repository", self.read("list", status=1).stderr)
        self.repository = "s3://other"
        self.assertIn("create the bucket first", self.back_up(status=1).stderr)

    def test_sigterm_ends_a_hanging_upload(self):
        self.back_up()
        hangs, done = threading.Event(), threading.Event()
        self.addCleanup(done.set)

        def handle(request):
            if request.command != "PUT":
                return request.forward()
            hangs.set()
            done.wait(PATIENCE_S)
            return None

        self.s3.handle = handle
        agent = self.start_agent()
        self.assertTrue(hangs.wait(PATIENCE_S))
        self.assertEqual(agent.stop(), 1)
        self.assertIn("interrupted", agent.output())


if __name__ == "__main__":
    RCLONE = find_rclone()
    main()
