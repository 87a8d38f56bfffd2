// Keys and values, and their representation in the HTTP API.

export type Data = string | Uint8Array;

/** An item, event or result in a response. */
export interface Fields {
  key?: string;
  key_base64?: string;
  value?: string;
  value_base64?: string;
  revision: string;
}

/** A stored key. If it is not UTF-8, `key` has U+DC80 to U+DCFF for the bytes above 127. */
export class Item {
  /** After a stale read: at most how far the replica was behind; Infinity if that is unknown. */
  declare readonly ageMs?: number;

  constructor(
    readonly key: string,
    readonly value: Buffer,
    readonly revision: number,
  ) {}

  get text(): string {
    return this.value.toString();
  }
}

/** A change. Only a put has a value. A deletion that a new listing revealed has revision 0. */
export class WatchEvent extends Item {
  constructor(
    item: Item,
    readonly type: "put" | "delete" | "expired",
  ) {
    super(item.key, item.value, item.revision);
  }
}

const ESCAPED_BYTE = /([\udc80-\udcff])/u;
// The other lone surrogates have no encoding. With the u flag, a pair does not match.
const LONE_SURROGATE = /[\ud800-\udc7f\udd00-\udfff]/u;

export function toBytes(data: Data): Buffer {
  if (data instanceof Uint8Array) return Buffer.from(data);
  if (typeof data !== "string") {
    throw new TypeError(`a key or value must be a string or a Uint8Array, not ${typeof data}`);
  }
  const index = data.search(LONE_SURROGATE);
  if (index >= 0) throw new TypeError(`a key or value has a lone surrogate at index ${index}`);
  const encode = (part: string, index: number) => Buffer.from(part, index % 2 ? "latin1" : "utf8");
  return Buffer.concat(data.split(ESCAPED_BYTE).map(encode));
}

export function keyText(key: Data): string {
  const bytes = toBytes(key);
  const text = bytes.toString();
  if (Buffer.from(text).equals(bytes)) return text;
  const escape = (byte: string) => String.fromCharCode(0xdc00 + byte.charCodeAt(0));
  return bytes.toString("latin1").replace(/[\x80-\xff]/g, escape);
}

export function percentEncode(data: Data): string {
  const escape = (byte: string) => `%${byte.charCodeAt(0).toString(16).padStart(2, "0")}`;
  return toBytes(data)
    .toString("latin1")
    .replace(/[^\w.~-]/g, escape);
}

export function encodeField(name: "key" | "value", data: Data): object {
  return { [`${name}_base64`]: toBytes(data).toString("base64") };
}

export function decodeField(fields: Fields, name: "key" | "value"): Buffer | undefined {
  const [text, base64] = [fields[name], fields[`${name}_base64`]];
  if (base64 !== undefined) return Buffer.from(base64, "base64");
  return text === undefined ? undefined : Buffer.from(text);
}

export function decodeItem(fields: Fields): Item {
  const value = decodeField(fields, "value") ?? Buffer.alloc(0);
  return new Item(keyText(decodeField(fields, "key") ?? ""), value, Number(fields.revision));
}

export function duration(ms: number): string {
  return `${Math.round(ms)}ms`;
}

export function ttlText(ttlMs: number): string {
  if (typeof ttlMs !== "number") {
    throw new TypeError(`ttlMs must be a number of milliseconds, not of type ${typeof ttlMs}`);
  }
  if (ttlMs >= 1 && ttlMs < Infinity) return duration(ttlMs);
  throw new RangeError(`ttlMs must be finite and at least 1, not ${ttlMs}`);
}

/** Without a type checker, a misspelled option would be ignored: a key might never expire. */
export function checkOptions(options: object, ...names: string[]): void {
  const expected = `{ ${names.join(", ")} }`;
  if (Object.prototype.toString.call(options) !== "[object Object]") {
    throw new TypeError(`the options must be an object: ${expected}`);
  }
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown) throw new TypeError(`unknown option '${unknown}'; the options are ${expected}`);
}

export function checkPositive(name: string, ms?: number): void {
  if (ms === undefined || (typeof ms === "number" && ms > 0)) return;
  throw new RangeError(`${name} must be a positive number of milliseconds, not ${ms}`);
}

function leaseId(lease: { id: string } | string): string {
  const id = typeof lease === "string" ? lease : lease?.id;
  if (typeof id === "string" && id) return id;
  throw new TypeError(`lease must be a lease or its id, not '${lease}'`);
}

export interface Expiry {
  ttlMs?: number;
  /** A lease or its id. */
  lease?: { id: string } | string;
}

/** The parameters or fields that make a key expire. */
export function expiry({ ttlMs, lease }: Expiry): Record<string, string> {
  return {
    ...(ttlMs !== undefined && { ttl: ttlText(ttlMs) }),
    ...(lease !== undefined && { lease: leaseId(lease) }),
  };
}
