// Three Express servers that share their sessions.
const assert = require("node:assert/strict");
const http = require("node:http");
const { promisify } = require("node:util");
// The package exports its name only to `import`, which ignores NODE_PATH.
const { RedisStore } = require(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`);
const express = require("express");
const session = require("express-session");
const { listen, nodeRedisClients, range, run } = require("./common");

function site(store) {
  const app = express();
  app.use(session({ store, secret: "test", resave: false, saveUninitialized: false }));
  app.get("/visit", (request, response) =>
    response.json((request.session.visits = (request.session.visits ?? 0) + 1)),
  );
  app.get("/peek", (request, response) => response.json(request.session.visits ?? 0));
  app.get("/logout", (request, response) =>
    request.session.destroy((error) => response.json(error ?? "ended")),
  );
  return listen(http.createServer(app));
}

function browser() {
  let cookie = "";
  return async (url) => {
    const response = await fetch(url, { headers: { cookie } });
    cookie = response.headers.get("set-cookie")?.split(";")[0] ?? cookie;
    return response.json();
  };
}

run(["connect-redis", "express-session", "redis"], async () => {
  const stores = (await nodeRedisClients()).map((client) => new RedisStore({ client }));
  const [a, b, c] = await Promise.all(stores.map(site));
  const ask = (node, method) => promisify(stores[node][method]).call(stores[node]);
  const get = browser();
  for (const [index, server] of [a, b, c, a].entries())
    assert.equal(await get(`${server}/visit`), index + 1);
  assert.equal(await get(`${b}/peek`), 4);
  assert.equal(await get(`${c}/logout`), "ended");
  assert.equal(await get(`${a}/peek`), 0);

  // More sessions than one SCAN returns.
  await Promise.all(range(250).map(() => browser()(`${a}/visit`)));
  assert.equal(await ask(1, "length"), 250);
  assert.deepEqual(
    (await ask(2, "all")).map(({ visits }) => visits),
    Array(250).fill(1),
  );
  await ask(1, "clear");
  assert.equal(await ask(0, "length"), 0);
  assert.equal(await get(`${c}/visit`), 1);
});
