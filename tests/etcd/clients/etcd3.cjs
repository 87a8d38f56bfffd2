// Uses npm's etcd3 with its default settings. The arguments are the endpoints.
const assert = require("node:assert/strict");
const { once } = require("node:events");
const { Etcd3, EtcdLockFailedError } = require("etcd3");

async function main() {
  const client = new Etcd3({ hosts: process.argv.slice(2) });
  const space = client.namespace("app/");

  const watcher = await space.watch().prefix("").withPreviousKV().create();
  const put = once(watcher, "put");
  await space.put("a").value("1");
  assert.equal((await put)[0].value.toString(), "1");

  const lease = space.lease(60);
  await lease.put("b").value("2");
  assert.equal((await lease.keepaliveOnce()).TTL, "60");
  assert.deepEqual(await space.getAll().strings(), { a: "1", b: "2" });
  const deleted = once(watcher, "delete");
  await lease.revoke();
  assert.equal((await deleted)[1].value.toString(), "2");
  await watcher.cancel();

  const increment = () =>
    space
      .stm({ retries: 100 })
      .transact(async (txn) => txn.put("a").value((await txn.get("a").number()) + 1));
  await Promise.all(Array.from({ length: 10 }, increment));
  assert.equal(await space.get("a").number(), 11);

  await space
    .lock("lock")
    .do(() => assert.rejects(space.lock("lock").acquire(), EtcdLockFailedError));

  const election = client.election("leader");
  const first = election.campaign("first");
  await once(first, "elected");
  const second = election.campaign("second");
  const elected = once(second, "elected");
  await first.resign();
  await elected;
  const observer = await election.observe();
  assert.equal(observer.leader(), "second");
  await observer.cancel();
  await second.resign();
  client.close();
}

main().then(() => console.log("passed"));
