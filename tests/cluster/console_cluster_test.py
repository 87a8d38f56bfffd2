"""The console while nodes fail, join and leave. The browser reaches the nodes by host name."""
import browser
from console_fixture import ConsoleTest


class ChangingClusterTest(ConsoleTest):
    def test_losing_a_node_then_the_quorum_then_the_consoles_own_node(self):
        cluster = self.start_cluster(shards=8)
        first, second, third = cluster.nodes
        page = self.browser
        page.open(first)
        page.find("#health", "Healthy")

        third.kill()
        page.find("#health", "Degraded")
        page.find(".problem", "node-3 is down")
        page.find(".event", "node-3")
        page.click(".command button[aria-label='Copy systemctl status greyd']")
        self.assertEqual(page.run("return String(getSelection())"), "systemctl status greyd")
        page.find(".command", f"greyctl cluster replication --endpoint {page.run('return location.origin')}")
        page.go("#/shards?node=node-2")
        page.find("#verdict", "8 shards would stop")
        self.assertEqual(len(page.find_all("#shard-map [data-key=node-3] .down")), 8)
        page.find("#shard-map [data-key=node-3]", "down since")
        self.capture("shards-node-down")
        for route in ("#/inventory", "#/members"):
            page.go(route)
            page.find("h1", route[2:].capitalize())
            page.find("tr[data-key=node-3]", "down since")
        page.find("[aria-label=Jobs]", "No jobs")
        page.click("[aria-label='Force-remove node-3']")
        page.find("dialog", "Replicas to rebuild")
        self.capture("members-force-plan")
        page.fill("#member-id", "node-2")
        page.press("ENTER")
        page.find("dialog [role=alert]", "Type node-3 to confirm")
        self.assertEqual(self.count_requests("/members/node-3"), 1)
        page.click("dialog footer [type=button]")

        second.kill()
        page.find("#cluster-state", "No quorum")
        page.find("#jobs-age", "s ago")
        page.find("#age", "Updated")
        page.go("#/")
        page.find(".problem", "no leader with a quorum")
        self.visit_pages("no-quorum")

        first.kill()
        page.find("#connection", "node-1 is unreachable")
        self.assertEqual(page.find("#connection a", "node-2").get_attribute("href"),
                         f"http://node-2.grey.test:{second.api_port}/ui#/inventory")
        self.visit_pages("unreachable")
        page.go("#/")
        page.find("#health", "Unknown")
        # The age must not follow the wall clock.
        page.run("Date.now = () => 0")
        age = page.find("#age", "Outdated").text
        page.wait(lambda: page.texts("#age") != [age], "a growing age")
        self.assertRegex(page.texts("#age")[0], r"updated (\d+ (min|s) )+ago from node-1")

        cluster.start()
        page.find("#health", "Healthy")
        page.wait_gone("#connection .banner")

        # A frozen node accepts connections, so only the age reveals it.
        first.pause()
        page.find("#health", "Unknown")
        page.go("#/members")
        page.find("tr[data-key=node-2] .badge", "unknown")
        self.assertEqual(page.find_all(".ok"), [])

    def test_adding_and_removing_a_member(self):
        cluster = self.start_cluster(shards=8)
        page = self.browser
        page.open(cluster.nodes[0], "#/members")
        new = cluster.new_node()

        def add(address):
            page.fill("#address", address)
            page.click("dialog [type=submit]")

        page.click("#add-member")
        add("no/host:9080")
        page.find("dialog [role=alert]", "must be the raft address")
        self.capture("members-add")
        add(f"{browser.host_name(new)}:{new.raft_port}")
        page.find(".job", "Blocker")
        self.capture("members-job")
        page.click("[aria-label='Cancel job 1']")
        page.click("dialog button", "Keep running")
        self.assertFalse(cluster.administer("GET", "/v1/cluster/jobs")["jobs"][0]["done"])
        page.click("[aria-label='Cancel job 1']")
        page.click("dialog [type=submit]")
        page.find(".job[data-key='1'] .badge", "cancelled")

        page.click("#add-member")
        add(f"{browser.host_name(new)}:{new.raft_port}")
        page.find(".job[data-key='2'] .badge", "waiting")
        new.start()
        page.find(".job[data-key='2'] .badge", "done")
        page.find("tr[data-key=node-4] .badge", "alive")

        page.click("[aria-label='Remove node-4']")
        page.find("dialog", "Replicas to move")
        self.assertEqual(self.focused(), "Cancel")
        self.capture("members-remove-plan")
        page.press("ENTER")
        page.wait_gone("dialog")
        self.assertEqual(len(cluster.administer("GET", "/v1/cluster/jobs")["jobs"]), 2)
        self.assertEqual(self.count_requests("/members/node-4"), 1)

        page.click("[aria-label='Remove node-4']")
        page.click("dialog [type=submit]", "Remove")
        page.find(".job[data-key='3'] .badge", "done")
        page.wait_gone("tr[data-key=node-4]")


if __name__ == "__main__":
    browser.main()
