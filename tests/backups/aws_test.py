#!/usr/bin/env python3
"""Signatures, temporary credentials and server-side encryption. Every endpoint is a mock on loopback."""
import json
import subprocess
import threading
import time
from pathlib import Path

from aws_mock import AwsMock
from backup_fixture import BackupTest
from harness import PATIENCE_S, main, wait_until
from s3_server import ACCESS_KEY, SECRET_KEY, error_reply

KEYS = {"AWS_ACCESS_KEY_ID": ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": SECRET_KEY}
PREFIX = "a b+c=d&é/%2B~*'(x)?#;:@,$"
ROLE = "arn:aws:iam::123456789012:role/backup+grey"


def sts_error(code):
    return 400, {}, f"<ErrorResponse><Error><Code>{code}</Code></Error></ErrorResponse>".encode()


class AwsTest(BackupTest):
    def setUp(self):
        super().setUp()
        self.aws = self.enterContext(AwsMock())
        threading.Thread(target=self.aws.serve_forever, args=[0.05], daemon=True).start()
        self.addCleanup(self.aws.shutdown)
        self.environment.update(AWS_ENDPOINT_URL=self.aws.url, AWS_CONFIG_FILE="~/config")
        self.repository = f"s3://bucket/{PREFIX}"
        self.config, self.token = self.directory / "config", self.directory / "token"
        self.token.write_text("first+token\n")
        self.put("first")

    def fail_next(self, method, *replies):
        left = list(replies)
        self.aws.intercept = lambda request: left.pop(0) if left and request.command == method else None

    def check_signatures(self):
        self.environment.update(KEYS)
        for _ in range(3):
            self.back_up("--keep", 2)
        self.assertEqual(len(self.backups()), 2)
        self.assertIn(f"{PREFIX}/grey-repository.json", self.aws.objects)
        self.read("verify")
        self.assertIn("SignatureDoesNotMatch", self.read("list", status=1, AWS_SECRET_ACCESS_KEY="wrong").stderr)

    def test_signatures_with_the_systems_libcurl(self):
        self.check_signatures()

    def test_signatures_with_libcurl_8_14(self):
        done = subprocess.run([Path(__file__).with_name("install-libcurl.sh"), "8.14"], stdout=subprocess.PIPE,
                              text=True, check=False)
        if done.returncode == 77:
            self.skipTest("needs micromamba")
        done.check_returncode()
        directory = self.environment["LD_LIBRARY_PATH"] = done.stdout.strip()
        self.check_signatures()
        self.assertIn(f"init: {directory}/libcurl.so.4", self.read("list", LD_DEBUG="libs").stderr)

    def test_a_web_identity_is_cached_and_renewed(self):
        self.environment.update(AWS_ROLE_ARN=ROLE, AWS_WEB_IDENTITY_TOKEN_FILE=str(self.token))
        self.fail_next("POST", sts_error("InvalidIdentityToken"), sts_error("IDPCommunicationError"))
        self.assertIn(f"{ROLE}: HTTP 400 InvalidIdentityToken", self.back_up(status=1).stderr)
        self.back_up()
        self.assertEqual([(each["RoleArn"], each["WebIdentityToken"]) for each in self.aws.issued],
                         [(ROLE, "first+token")])
        agent = self.start_agent("--every", "1s")
        agent.wait_for("backup")
        issued = len(self.aws.issued)
        self.token.write_text("second")
        self.aws.lifetime_s = 1
        self.aws.keys = {}
        wait_until(lambda: len(self.aws.issued) >= issued + 2, PATIENCE_S, "renewals after a rejection and by time")
        self.assertEqual(self.aws.issued[-1]["WebIdentityToken"], "second")
        self.assertNotIn("failed", agent.output())

    def test_a_key_file_beats_a_web_identity_with_a_warning_unless_a_source_is_chosen(self):
        self.environment.update(AWS_ROLE_ARN=ROLE, AWS_WEB_IDENTITY_TOKEN_FILE=str(self.token))
        self.config.write_text("[default]\naws_access_key_id = OLD\naws_secret_access_key = old\n")
        warning, error = self.read("list", status=1).stderr.splitlines()
        self.assertRegex(warning, f"warning: .*{self.config}.*web identity.*GREY_S3_CREDENTIALS")
        self.assertIn(f"the profile 'default' in {self.config}", error)
        self.assertEqual(self.aws.issued, [])
        self.assertIn("requires AWS_CONTAINER", self.read("list", status=2, GREY_S3_CREDENTIALS="container").stderr)
        self.assertIn("must be environment", self.read("list", status=2, GREY_S3_CREDENTIALS="imds").stderr)
        self.environment.update(GREY_S3_CREDENTIALS="web-identity")
        self.assertNotIn("GREY_S3_CREDENTIALS", self.back_up().stderr)
        self.assertEqual(len(self.aws.issued), 1)

    def test_errors_quote_no_token(self):
        self.environment.update(AWS_ROLE_ARN=ROLE, AWS_WEB_IDENTITY_TOKEN_FILE=str(self.token))
        for method, token in (("POST", b"first+token"), ("GET", b"token+temporary-1=")):
            self.fail_next(method, (400, {}, b"<Error><Code>Bad</Code><Message>not %s</Message></Error>" % token))
            self.assertIn("(not [token])", self.read("list", status=1).stderr)

    def test_an_agent_outlasts_an_outage_of_the_issuer(self):
        self.environment.update(AWS_ROLE_ARN=ROLE, AWS_WEB_IDENTITY_TOKEN_FILE=str(self.token), AWS_MAX_ATTEMPTS="1")
        self.aws.lifetime_s = 1
        agent = self.start_agent("--every", "1s")
        agent.wait_for("backup")
        self.aws.intercept = lambda request: request.command == "POST" and (503, {}, b"")
        agent.wait_for_text(f"{ROLE}: HTTP 503")
        self.aws.intercept = lambda request: None
        agent.wait_for("backup", len(agent.events("backup")) + 1)

    def test_container_credentials(self):
        self.environment.update(AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{self.aws.url}/credentials",
                                AWS_CONTAINER_AUTHORIZATION_TOKEN="Basic abc")
        self.fail_next("GET", (503, {}, b""))
        self.back_up()
        self.config.write_text(f"[default]\nrole_arn = {ROLE}\ncredential_source = EcsContainer\n")
        self.read("verify", AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=str(self.token))
        self.assertEqual([each.get("Authorization") for each in self.aws.issued], ["Basic abc", "first+token", None])
        self.assertEqual(self.aws.last_s3_key, "temporary-3")

    def test_profiles_chain_roles_and_run_a_process(self):
        (self.directory / "my keys").write_text(json.dumps({"Version": 1, **self.aws.issue({})}))
        self.config.write_text(f'[profile "a b"]\nrole_arn: {ROLE}\nsource_profile: hop\nexternal_id: x=y\n'
                               "[profile hop]\nrole_arn = hop\nsource_profile = tool\n"
                               '[profile tool]\ncredential_process = "cat" "my keys"\n'
                               "[default]\nrole_arn = last\ncredential_source = Environment\n", "utf-16")
        self.back_up(AWS_PROFILE="a b")
        self.assertEqual(self.aws.last_s3_key, "temporary-3")
        self.read("verify", **KEYS)
        self.assertEqual([(each["caller"], each["RoleArn"], each.get("ExternalId")) for each in self.aws.issued[1:]],
                         [("temporary-1", "hop", None), ("temporary-2", ROLE, "x=y"), (ACCESS_KEY, "last", None)])
        self.assertIn("'typo' does not exist", self.read("list", status=2, AWS_PROFILE="typo", **KEYS).stderr)
        for settings, status, message in (
                ("credential_process = exit 3", 1, "status 3"), ("credential_process = echo s3cret", 1, "JSON"),
                ("role_arn = a", 2, "no credentials to assume"), ("sso_session = a", 2, "uses SSO"),
                ("role_arn = a\nsource_profile = b\n[profile b]\nrole_arn = b\nsource_profile = default", 2, "loop")):
            self.config.write_text(f"[default]\n{settings}\n")
            error = self.read("list", status=status).stderr
            self.assertIn(message, error)
            self.assertNotIn("s3cret", error)
        self.config.write_text("[default]\ncredential_process = echo started >&2 && exec sleep 600\n")
        agent = self.start_agent()
        agent.wait_for_text("started")
        self.assertEqual(agent.stop(), 1)
        self.assertIn("interrupted", agent.output())

    def test_outlasts_a_rewrite_of_the_profile(self):
        text = f"[default]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {SECRET_KEY}\n"
        self.config.write_text(text)

        def truncate(request):
            self.aws.intercept = lambda request: None
            self.config.write_text("")

        self.aws.intercept = truncate
        agent = self.start_agent()
        wait_until(lambda: self.aws.last_s3_key, PATIENCE_S, agent.output)
        time.sleep(0.2)
        self.config.write_text(text)
        self.assertEqual(agent.process.wait(PATIENCE_S), 0, agent.output())

    def test_server_side_encryption(self):
        def policy(request):
            sent = [request.headers[f"x-amz-server-side-encryption{rest}"] for rest in ("", "-aws-kms-key-id")]
            expected = required if request.command == "PUT" else [None, None]
            return None if sent == expected else error_reply(403, "AccessDenied")

        self.environment.update(KEYS)
        self.aws.intercept = policy
        required = ["AES256", None]
        self.assertIn("--sse", self.back_up(status=1).stderr)
        self.back_up("--sse", "AES256")
        required = ["aws:kms", "alias/grey"]
        self.back_up("--sse-kms-key-id", "alias/grey", "--keep", 1)
        self.fetch()

    def test_unusual_responses(self):
        self.environment.update(KEYS)
        self.fail_next("PUT", error_reply(400, "ThrottlingException"), error_reply(200, "InternalError"))
        self.back_up()
        self.aws.intercept = lambda request: None if request.path.startswith("/moved/") else (
            307, {"Location": self.aws.url + request.path.replace("/bucket/", "/moved/")}, b"")
        self.back_up()
        self.fail_next("DELETE", (404, {}, b""))
        self.back_up("--keep", 1)
        self.aws.intercept = lambda request: (307, {"Location": request.path}, b"")
        self.assertIn("HTTP 307", self.read("list", status=1).stderr)
        self.aws.intercept = lambda request: "/data/" in request.path and error_reply(403, "InvalidObjectState")
        self.assertIn("is archived", self.fetch(status=1).stderr)


if __name__ == "__main__":
    main()
