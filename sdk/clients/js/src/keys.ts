// Requests for single keys and ranges.
import type { Api, CallOptions, Limits } from "./api.js";
import {
  type Data,
  decodeItem,
  type Fields,
  Item,
  keyText,
  percentEncode,
  toBytes,
} from "./data.js";
import { GreyError, ignore, NotFound, Unavailable, UnknownOutcome } from "./errors.js";
import { now, sleep } from "./timing.js";
import type { Request, Response } from "./transport.js";

export interface ReadOptions extends Limits {
  /** Any replica may respond, even without a quorum. The items have `ageMs`. */
  stale?: boolean;
}

export interface ScanOptions extends ReadOptions {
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

export async function get(
  api: Api,
  key: Data,
  limits: Limits,
  stale = false,
): Promise<Item | undefined> {
  const query = stale ? { consistency: "stale" } : undefined;
  const request = { method: "GET", path: keyPath(key), query };
  const response = await api.call(request, limits).catch(ignore(NotFound));
  if (!response) return undefined;
  const item = new Item(keyText(key), response.body, response.revision());
  return stale ? Object.assign(item, { ageMs: response.ageMs() }) : item;
}

interface DeleteStep {
  deleted: number;
  more: boolean;
  next?: string;
}

async function deleteStep(
  api: Api,
  prefix: Data,
  cursor: string,
  limits: Limits,
): Promise<Response> {
  const request: Request = {
    method: "DELETE",
    path: "/v1/kv",
    query: cursor ? { prefix, cursor } : { prefix },
    isWrite: true,
    resend: "freely",
  };
  try {
    return await api.call(request, limits);
  } catch (error) {
    if (!(error instanceof GreyError) || error.status !== 400 || !cursor) throw error;
    return deleteStep(api, prefix, "", limits); // nodes before version 0.5.0 reject a cursor
  }
}

export async function deletePrefix(api: Api, prefix: Data, limits: Limits): Promise<number> {
  if (toBytes(prefix).length === 0) {
    throw new TypeError("the prefix must not be empty: that would delete every key");
  }
  let [deleted, progressAt, cursor] = [0, now(), ""];
  let mayHaveDeleted = false;
  try {
    do {
      const response = await deleteStep(api, prefix, cursor, limits);
      const step = response.json<DeleteStep>();
      cursor = step.next ?? cursor;
      deleted += step.deleted;
      // A cursor counts too: an old node's rejection of it hides the step's earlier attempts.
      mayHaveDeleted ||= deleted > 0 || response.mayBeRepeat || cursor !== "";
      if (!step.more) return deleted;
      if (step.deleted > 0) progressAt = now();
      else await sleep(100, limits.signal);
    } while (now() - progressAt < (limits.timeoutMs ?? api.timeoutMs));
    throw new Unavailable("the prefix delete made no progress");
  } catch (error) {
    if (!(error instanceof Unavailable) || !mayHaveDeleted) throw error;
    const progress = deleted > 0 ? `${deleted} keys were deleted` : "keys may have been deleted";
    throw new UnknownOutcome(`${progress}, and more may remain: ${error.message}`, error.code);
  }
}

export async function* scan(
  api: Api,
  prefix: Data,
  { start = "", end = "", reverse, stale }: ScanOptions,
  limits?: CallOptions,
): AsyncGenerator<Item, void> {
  const parameters = Object.entries({ prefix, start, end, reverse: reverse ? "true" : "" });
  const query = Object.fromEntries(parameters.filter(([, value]) => toBytes(value).length > 0));
  if (stale) query.consistency = "stale";
  for (;;) {
    const response = await api.call({ method: "GET", path: "/v1/kv", query }, limits);
    const page = response.json<{ items: Fields[]; next?: string }>();
    const age = stale ? { ageMs: response.ageMs() } : {};
    yield* page.items.map((fields) => Object.assign(decodeItem(fields), age));
    if (page.next === undefined) return;
    query.cursor = page.next;
  }
}
