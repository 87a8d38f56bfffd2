// Requests for single keys and ranges.
import type { Api, CallOptions } from "./api.js";
import {
  type Data,
  decodeItem,
  type Fields,
  Item,
  keyText,
  percentEncode,
  toBytes,
} from "./data.js";
import { ignore, NotFound } from "./errors.js";
import type { Request } from "./transport.js";

export interface ScanOptions {
  /** Inclusive. */
  start?: Data;
  /** Exclusive. */
  end?: Data;
  reverse?: boolean;
}

export function keyPath(key: Data): string {
  if (toBytes(key).length === 0) throw new TypeError("a key must not be empty");
  return `/v1/kv/${percentEncode(key)}`;
}

/** `null` or NaN, from a faulty caller, must not become "no condition" or "absent". */
export function checkedRevision(revision: number): number {
  if (/^\d+$/.test(String(revision))) return Number(revision);
  throw new TypeError(`a revision must be a non-negative integer, not ${revision}`);
}

export function writeRequest(method: string, key: Data, ifRevision?: number): Request {
  const headers: Record<string, string> = {};
  if (ifRevision !== undefined) {
    if (checkedRevision(ifRevision) === 0) headers["If-None-Match"] = "*";
    else headers["If-Match"] = `"${ifRevision}"`;
  }
  return { method, path: keyPath(key), headers, isWrite: true };
}

export async function get(api: Api, key: Data, signal?: AbortSignal): Promise<Item | undefined> {
  const request = { method: "GET", path: keyPath(key) };
  const response = await api.call(request, { signal }).catch(ignore(NotFound));
  return response && new Item(keyText(key), response.body, response.revision());
}

export async function* scan(
  api: Api,
  prefix: Data,
  { start = "", end = "", reverse }: ScanOptions,
  limits?: CallOptions,
): AsyncGenerator<Item, void> {
  const parameters = Object.entries({ prefix, start, end, reverse: reverse ? "true" : "" });
  const query = Object.fromEntries(parameters.filter(([, value]) => toBytes(value).length > 0));
  for (;;) {
    const response = await api.call({ method: "GET", path: "/v1/kv", query }, limits);
    const page = response.json<{ items: Fields[]; next?: string }>();
    yield* page.items.map(decodeItem);
    if (page.next === undefined) return;
    query.cursor = page.next;
  }
}
