// Serves remote.py's requests with the installed TypeScript client.
import dns from "node:dns";
import { once } from "node:events";
import { createInterface } from "node:readline";

import * as grey from "grey-client";

const objects = [undefined];
const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

const notices = {};
const hosts = new Map();
const systemLookup = dns.lookup;
dns.lookup = (host, options, done) => {
  const found = hosts.get(host)?.map((address) => ({ address, family: 4 }));
  if (found) done(found.length > 0 ? null : new Error("no name server"), found);
  else systemLookup(host, options, done);
};

function translate(options) {
  const entries = Object.entries(options).map(([name, value]) =>
    ["ttl", "wait", "timeout", "max_age"].includes(name)
      ? [`${camelCase(name)}Ms`, 1000 * value]
      : [camelCase(name), value],
  );
  return entries.length > 0 ? [Object.fromEntries(entries)] : [];
}

function decode(_, value) {
  if (value?.build) {
    const [builder, method, args, options] = value.build;
    return grey[builder][camelCase(method)](...args, ...translate(options));
  }
  if (value?.hex !== undefined) return Buffer.from(value.hex, "hex");
  return value?.handle ? objects[value.handle] : value;
}

function encode(value) {
  if (value == null || typeof value !== "object") return value ?? null;
  if (Buffer.isBuffer(value)) return { hex: value.toString("hex") };
  if (Array.isArray(value) || value instanceof Map) return [...value].map(encode);
  if ("revision" in value) return { ...value, value: encode(value.value), age: value.ageMs / 1000 };
  return { handle: objects.push(value) - 1 };
}

async function waitLost({ signal }) {
  if (!signal.aborted) await once(signal, "abort");
  return true;
}

// The members that have another shape than in Python.
const adapters = {
  connect: (_, ...args) => new grey.Client(...args),
  next: async (watch) => (await watch.next()).value,
  wait_lost: waitLost,
  append_by_update: (client, key, suffix, options) =>
    client.update(key, (old) => `${old ?? ""}${suffix}`, options),
  set_addresses: (_, name, addresses) => void hosts.set(name, addresses),
  age: (mirror) => mirror.ageMs / 1000,
  error_code: (mirror) => mirror.error?.code,
  failed_batch: (client, ops) =>
    client.batch(ops).catch((error) => error.results.map((each) => each?.name ?? each)),
  log_changes: (client, prefix, log) =>
    client.mirror(prefix, {
      onChange: (event) => client.txn([], [grey.Op.append(log, event.type + event.text)]),
    }),
  with_notices(client, log, member, ...args) {
    const onOutage = (error) => (notices[log] ??= []).push(error !== undefined);
    return client[member](...args.slice(0, -1), { ...args.at(-1), onOutage });
  },
  notices: (_, log) => notices[log] ?? [],
  outage_code: (resource) => resource.outage?.code,
  hold_until_lost: (client, name, options) => client.withLock(name, waitLost, options),
  async scan(client, ...args) {
    const items = [];
    for await (const item of client.scan(...args)) items.push(item);
    return items;
  },
};

function invoke(request) {
  const target = objects[request.target];
  const args = [...request.arguments, ...translate(request.options)];
  if (request.member in adapters) return adapters[request.member](target, ...args);
  const member = target[camelCase(request.member)];
  if (member === undefined) throw new Error(`there is no member ${request.member}`);
  return typeof member === "function" ? member.apply(target, args) : member;
}

async function serve(request) {
  try {
    const results = [];
    while (results.length < (request.repeat ?? 1)) results.push(await invoke(request));
    return { result: encode(request.repeat ? results : results[0]) };
  } catch (error) {
    return { error: [error.name, error.code ?? "", error.message] };
  }
}

createInterface({ input: process.stdin })
  .on("line", async (line) => {
    const request = JSON.parse(line, decode);
    console.log(JSON.stringify({ id: request.id, ...(await serve(request)) }));
  })
  .on("close", () => process.exit());
