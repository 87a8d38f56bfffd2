#!/usr/bin/env python3
"""The console's pages for locks, leases and access rules, and the overview's events and backups."""
import time

import browser
from console_fixture import ConsoleTest
from harness import quote

HOSTILE = "<img src=x onerror=alert(1)>\u202e"
ESCAPED = r"<img src=x onerror=alert(1)>\u{202e}"

# Responds to the requests for one path as a cluster below feature level 4 does.
REFUSE = """
const [path, original] = [arguments[0], fetch];
const error = {code: "not_implemented", message: "run greyctl cluster finalize"};
window.fetch = async (url, options) =>
  url.startsWith(path) ? Response.json({error}, {status: 501}) : original(url, options);
"""


class ListingPagesTest(ConsoleTest):
    def setUp(self):
        self.cluster = self.start_cluster(count=1)
        self.node = self.cluster.nodes[0]

    def grant(self, secret=None):
        return self.node.served(secret, "POST", "/v1/leases?ttl=1h").json()["lease"]

    def contend(self, name, value, lease):
        key = quote(f"lock/{{{name}}}/{lease}")
        self.cluster.put(f"{key}?lease={lease}", value.encode())
        return self.cluster.administer("GET", f"/v1/kv?prefix={key}")["items"][0]["revision"]

    def check_layout(self, name):
        self.assert_fits()
        self.capture(name)
        self.browser.resize(390, 800)
        # The charts keep their width until a later frame.
        self.browser.wait(lambda: self.browser.run("return document.documentElement.scrollWidth <= innerWidth"),
                          "a page that fits the narrow window")
        self.capture(f"{name}-narrow")
        self.browser.resize(browser.WIDTH, browser.HEIGHT)

    def test_locks_leases_and_the_overview(self):
        page = self.browser
        page.open(self.node, "#/locks")
        page.find(".empty", "No lock is held")
        page.go("#/leases")
        page.find(".empty", "No leases")

        # The holder has the lowest revision, but the last key.
        leases = sorted((self.grant() for _ in range(51)), reverse=True)
        token, *_ = (self.contend("backup", f"worker-{index}", leases[index]) for index in range(3))
        self.contend(HOSTILE, HOSTILE + "x" * 500, leases[0])
        for index in range(49):
            self.contend(f"job-{index:02}", "host", leases[0])
        page.go("#/locks")
        page.click("summary", "2 waiters")
        self.assertEqual(page.texts("tr[data-key=backup] > *"),
                         ["backup", "worker-0", token, leases[0], "2 waiters\nworker-1\nworker-2"])
        page.find("tbody th", ESCAPED)
        self.check_layout("locks")
        page.click(".pager button", "Next")
        page.find(".pager", "Page 2")
        self.assertEqual(page.texts("tbody th"), ["job-48"])

        page.click("tbody a", leases[0])
        page.find("[aria-label=Keys] th", ESCAPED)
        page.find("[aria-label=Keys] .pager")
        self.check_layout("lease")
        page.click("a", "All leases")
        page.find("[aria-label='Live leases']")
        shown = page.texts("tbody th")
        self.check_layout("leases")
        page.click(".pager button", "Next")
        page.find(".pager", "Page 2")
        self.assertEqual(sorted(shown + page.texts("tbody th"), reverse=True), leases)
        page.go(f"#/leases?lease={'f' * 32}")
        page.find(".empty", "has expired")
        page.run(REFUSE, "/v1/lease-keys/")
        page.go(f"#/leases?lease={leases[1]}")
        page.find("[aria-label=Keys]", "Run greyctl cluster finalize")

        self.cluster.administer("POST", "/v1/cluster/backups", {
            "name": "nightly", "repository": "s3://<b>bucket</b>", "newest_ms": int(time.time() - 7230) * 1000})
        page.go("#/")
        page.find("[aria-label=Backups] tr", "(2 h")
        page.find(".event time")
        page.run("scrollTo(0, document.body.scrollHeight)")
        self.check_layout("overview-events")

    def test_access_rules_and_missing_permissions(self):
        cluster, page = self.cluster, self.browser
        lease = self.grant()
        self.contend("mine", "me", lease)
        self.contend("other", "other", lease)
        app = cluster.create_identity("app", read=["lock/{mine}/", HOSTILE], write=["app/"], rate=500)
        reader = cluster.create_identity("reader", read=[f"p{index}/" for index in range(6)])
        cluster.administer("POST", "/v1/access/grants", {"identity": "cert:web.example.com", "roles": ["app"]})
        page.open(self.node, "#/access")
        page.find(".facts .badge", "off")
        cluster.enable()
        own = self.grant(app)

        def sign_in(secret):
            page.run("sessionStorage.setItem('grey.token', arguments[0])", secret)
            page.open(self.node, "#/access")
            page.find(".facts .badge", "enforced")

        sign_in(cluster.admin)
        page.find("[aria-label=Roles] [data-key=app]", ESCAPED)
        page.find("[aria-label=Tokens] [data-key=root]", "never")
        page.find("[aria-label=Grants]", "cert:web.example.com")
        self.assertNotIn("grey_", page.texts("body")[0])
        self.check_layout("access")

        denials = len(cluster.audit("denial"))
        sign_in(reader)
        page.find("#denied", "Only an admin")
        for name, lacks in (("locks", "read permission for any lock"), ("leases", "write permission for any key")):
            page.go(f"#/{name}")
            page.find("#denied", f"token:reader lacks {lacks}")
        sign_in(app)
        for name, rows in (("locks", ["mine"]), ("leases", [own])):
            page.go(f"#/{name}")
            page.wait(lambda: page.texts("tbody th") == rows, f"only {rows}")
        self.assertEqual([each for each in cluster.audit("denial")[denials:] if "token:" in str(each)], [])
        page.go(f"#/leases?lease={lease}")
        page.find("#denied", "another identity's lease")


if __name__ == "__main__":
    browser.main()
