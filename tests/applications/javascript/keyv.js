// Keyv with its Redis store, on three nodes.
const assert = require("node:assert/strict");
const { setTimeout: sleep } = require("node:timers/promises");
const { default: KeyvRedis } = require("@keyv/redis");
const { Keyv } = require("keyv");
const { fail, range, run, urls } = require("./common");

const open = (url, options) => new Keyv(new KeyvRedis(url), options).on("error", fail);

run(["keyv", "@keyv/redis"], async () => {
  const [a, b, c] = urls.map((url) => open(url));
  await a.set("user", { name: "Zoë" });
  assert.deepEqual(await b.get("user"), { name: "Zoë" });
  assert.deepEqual(
    [await c.has("user"), await c.delete("user"), await a.has("user")],
    [true, true, false],
  );
  await a.set("brief", 1, 50);
  while (await b.has("brief")) await sleep(20);

  const entries = range(250).map((number) => ({ key: `row:${number}`, value: number }));
  const keys = entries.map(({ key }) => key);
  await a.setMany(entries);
  assert.deepEqual(await b.getMany(keys), range(250));
  assert.deepEqual(await c.hasMany(["row:0", "missing"]), [true, false]);
  assert.deepEqual(await c.deleteMany(keys.slice(200)), Array(50).fill(true));
  const found = new Set();
  for await (const [key] of b.iterator()) found.add(key);
  assert.deepEqual(found, new Set(keys.slice(0, 200)));

  const tenant = open(urls[1], { namespace: "tenant" });
  await tenant.set("row:0", "other");
  await c.clear();
  assert.deepEqual(await a.getMany(keys), Array(250).fill(undefined));
  assert.equal(await tenant.get("row:0"), "other");
});
