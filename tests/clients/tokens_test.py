"""Scenarios for every client with a token file that is replaced while it runs."""
import re
import shutil
import tempfile
from pathlib import Path

from fault_proxy import FORWARD, refuse
from fixture import ClientTest, scenario
from remote import PATIENCE_S, Op, Raised
from scenarios_test import eventually, take

REJECTED = refuse(401, "unauthenticated")
ABSENT = refuse(404, "not_found")
GRACE_S = 3


class ProjectedToken:
    """A token file as the kubelet keeps it: `token` links into `..data`, a link that is swapped."""

    def __init__(self, run, token):
        self._directory = Path(run.enter_context(tempfile.TemporaryDirectory()))
        self.path = self._directory / "token"
        self.path.symlink_to("..data/token")
        self.replace(token)

    def replace(self, token):
        """With None, the file is missing."""
        version, link = Path(tempfile.mkdtemp(dir=self._directory)), self._directory / "..data"
        if token is not None:
            (version / "token").write_bytes(token.encode("latin-1"))
        previous = link.resolve() if link.exists() else None
        (self._directory / "..data_tmp").symlink_to(version.name)
        (self._directory / "..data_tmp").replace(link)
        if previous:
            shutil.rmtree(previous)


def bearer(seen):
    return re.search(r"Authorization: Bearer (\S+)", seen.head)[1]


def connect(run, token, **options):
    file = ProjectedToken(run, token)
    return file, run.connect(token_file=str(file.path), **options)


class TokenFiles(ClientTest):
    @classmethod
    def setUpClass(cls):
        cluster = cls.start_node()
        cluster.set_role("shop", read=["test_", "lock/"], write=["test_", "lock/"])
        cluster.set_role("other", read=["other/"])
        cluster.enable()

    def rotate(self, name, overlap="0s"):
        return self.cluster.administer("POST", "/v1/access/rotate-token", {"name": name, "overlap": overlap})["secret"]

    @scenario
    def test_expiry(self, run):
        """The file gets the new token only after the node has ended a watch."""
        file, client = connect(run, self.cluster.create_token(run.name, "shop"))
        held, lease = client.elect(run.name, "leader", ttl=9), client.lease(ttl=9)
        waiter = client.start("lock", run.name)
        watch, mirror = client.watch(prefix=run.name), client.mirror(run.name)
        client.put(f"{run.name}/before", "1")
        events = take(watch, 1)
        token = self.rotate(run.name, overlap="1s")
        eventually(lambda: run.proxy.requests("GET /v1/watch.*since="))
        # The watches resume only after the next write.
        run.proxy.script(f"(?s)GET /v1/watch.*{token}", then=refuse(429, "busy"))
        file.replace(token)
        eventually(lambda: run.proxy.requests(f"(?s)GET /v1/watch.*since=.*{token}"))
        client.put(f"{run.name}/during", "2")
        run.proxy.script("")
        self.assertTrue(client.txn([held.guard()], [Op.put(f"{run.name}/after", "3")]).succeeded())
        self.assertCountEqual([value for _, _, value in events + take(watch, 2)], [b"1", b"2", b"3"])
        eventually(lambda: len(mirror.snapshot()) == 3)
        eventually(lambda: token in map(bearer, run.proxy.requests(f"POST /v1/leases/{lease.id()}")))
        self.assertEqual((held.lost(), lease.lost(), waiter.done()), (False, False, False))
        held.release()
        self.assertFalse(waiter.result(PATIENCE_S).lost())

    @scenario
    def test_a_long_token_is_replaced_without_a_denial(self, run):
        old, new = (f"eyJ{letter}.{'aZ0-_' * 3275}.c2l".ljust(16 * 1024, "g") for letter in "ab")
        run.proxy.script("", then=ABSENT)
        file, client = connect(run, old + "\n")
        client.get(run.name)
        file.replace(new)
        eventually(lambda: client.get(run.name) or bearer(run.proxy.seen[-1]) == new)
        self.assertEqual(set(map(bearer, run.proxy.seen)), {old, new})

    @scenario
    def test_a_rotation_while_the_node_is_busy(self, run):
        """A node responds with 429 while it cannot verify a token. That must not use up the grace period."""
        file, client = connect(run, old := self.cluster.create_token(run.name, "shop"))

        def rotate(_):
            run.proxy.script("")
            file.replace(self.rotate(run.name))
            return FORWARD

        def busy(_):
            run.proxy.rule = rotate
            return refuse(429, "busy", f"Retry-After: {GRACE_S}")

        run.proxy.rule = busy
        self.assertEqual(client.incr(run.name), 1)
        self.assertEqual(list(map(bearer, run.proxy.seen))[:3], [old, old, file.path.read_text()])

    @scenario
    def test_a_token_with_more_permissions_applies_at_once(self, run):
        tokens = [self.cluster.create_token(f"{role}-{run.driver.name}", role) for role in ("other", "shop")]
        file, client = connect(run, tokens[0])
        with self.raises("AccessDenied", "forbidden"):
            client.incr(run.name)
        file.replace(tokens[1])
        self.assertEqual(client.incr(run.name), 1)

    @scenario
    def test_an_unusable_file(self, run):
        """The last token stays in use. Once that is rejected, the error names the file."""
        def fails(call, *kinds):
            with self.assertRaises(Raised) as caught:
                call()
            self.assertIn(caught.exception.kind, kinds)
            self.assertIn(str(file.path), str(caught.exception))
            self.assertNotIn("s3cret", str(caught.exception))

        file, client = connect(run, "s3cret")
        for content in (None, "", "s3cret\xff", "s3cret s3cret"):
            file.replace(content)
            run.proxy.script("", then=refuse(403, "forbidden"))  # it makes the client reread the file
            with self.raises("AccessDenied", "forbidden"):
                client.get(run.name)
            if content is not None:
                fails(lambda: run.connect(token_file=str(file.path)), "ValueError", "TypeError")
        run.proxy.script("", then=REJECTED)
        fails(lambda: client.get(run.name), "AccessDenied")
        # One request for each 403. After a 401, an unchanged token gets one more attempt.
        self.assertEqual(list(map(bearer, run.proxy.seen)), ["s3cret"] * 6)
