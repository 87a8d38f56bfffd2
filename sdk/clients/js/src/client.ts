import { hostname } from "node:os";

import { Api } from "./api.js";
import {
  checkOptions,
  type Data,
  type Expiry,
  expiry,
  type Item,
  keyText,
  toBytes,
} from "./data.js";
import { ConditionFailed, ignore, NotFound, ResultUnavailable } from "./errors.js";
import { get, scan, type ScanOptions, writeRequest } from "./keys.js";
import { type Lease, LeaseKeeper } from "./lease.js";
import { Lock, type LockOptions, readQueue } from "./lock.js";
import { Mirror } from "./mirror.js";
import { type Credentials, type Endpoints, Settings } from "./settings.js";
import { backoff, now, sleep } from "./timing.js";
import { If, Op, runTxn, type TxnResult } from "./txn.js";
import { Watch, type WatchOptions } from "./watch.js";

export interface Options extends Credentials {
  /** How long each call fails over and retries. Default: 30 s. */
  timeoutMs?: number;
}

export interface PutOptions extends Expiry {
  /** Throw ConditionFailed unless the key has this revision; 0 means that it must not exist. */
  ifRevision?: number;
}

/**
 * A client of one cluster. It applies each write at most once. Up to 64 calls run at a time.
 *
 * Missing arguments come from GREY_ENDPOINTS, GREY_TOKEN, GREY_TOKEN_FILE, GREY_CACERT, GREY_CERT
 * and GREY_KEY.
 */
export class Client {
  readonly #api: Api;

  /** @param endpoints a list, or a comma-separated string, of [http[s]://]HOST[:PORT] */
  constructor(endpoints?: Endpoints, options: Options = {}) {
    checkOptions(options, "timeoutMs", "token", "tokenFile", "caFile", "certFile", "keyFile");
    this.#api = new Api(new Settings(endpoints, options), options.timeoutMs ?? 30_000);
  }

  get(key: Data): Promise<Item | undefined> {
    return get(this.#api, key);
  }

  /** Returns the new revision, except with a lease, where a retry could not recover it. */
  put(key: Data, value: Data, options?: PutOptions & { lease?: undefined }): Promise<number>;
  put(key: Data, value: Data, options: PutOptions): Promise<void>;
  async put(key: Data, value: Data, options: PutOptions = {}): Promise<number | void> {
    checkOptions(options, "ttlMs", "lease", "ifRevision");
    const request = writeRequest("PUT", key, options.ifRevision);
    const response = await this.#api.call({
      ...request,
      query: expiry(options),
      body: toBytes(value),
    });
    return options.lease ? undefined : response.revision();
  }

  /** Returns whether the key existed. */
  async delete(key: Data, options: { ifRevision?: number } = {}): Promise<boolean> {
    checkOptions(options, "ifRevision");
    const request = writeRequest("DELETE", key, options.ifRevision);
    return Boolean(await this.#api.call(request).catch(ignore(NotFound)));
  }

  /** Iterates in key order, fetching pages as needed. */
  scan(prefix: Data = "", options: ScanOptions = {}): AsyncGenerator<Item, void> {
    checkOptions(options, "start", "end", "reverse");
    return scan(this.#api, prefix, options);
  }

  /** Returns the new value. A missing key counts as 0, and gets `ttlMs`. */
  async incr(key: Data, by = 1, options: { ttlMs?: number } = {}): Promise<number> {
    const sum = (await this.txn([], [Op.add(key, by, options)])).result(0)?.value?.toString();
    if (Number.isSafeInteger(Number(sum))) return Number(sum);
    throw new ResultUnavailable(`the increment was applied, but ${sum} is not a safe integer`);
  }

  /**
   * Atomically runs `then` if all conditions hold, and `otherwise` if not.
   * If an operation fails, nothing is written and TxnAborted is thrown.
   */
  txn(when: If[], then: Op[], otherwise: Op[] = []): Promise<TxnResult> {
    return runTxn(this.#api, when, then, otherwise);
  }

  /** Stores and returns change(current value), keeping the TTL. After a conflict, calls it again. */
  async update(key: Data, change: (value?: Buffer) => Data | Promise<Data>): Promise<Buffer> {
    const [deadline, nextPause] = [now() + this.#api.timeoutMs, backoff(250)];
    for (;;) {
      const item = await this.get(key);
      const value = toBytes(await change(item?.value));
      const isUnchanged = If.revision(key, item?.revision ?? 0);
      const { succeeded } = await this.txn([isUnchanged], [Op.put(key, value, { keepTtl: true })]);
      if (succeeded) return value;
      if (now() >= deadline) {
        const message = `other clients kept changing '${keyText(key)}'; nothing was written`;
        throw new ConditionFailed(message);
      }
      await sleep(nextPause());
    }
  }

  /**
   * Reports every change after the promise resolves. If missed events are no longer stored, the
   * watch throws Compacted. With `initial`, it lists the keys again and reports the differences.
   */
  watch(options: WatchOptions): Promise<Watch> {
    return Watch.open(this.#api, options);
  }

  /** Loads the keys under `prefix`, and keeps the copy current. */
  mirror(prefix: Data): Promise<Mirror> {
    return Mirror.open(this.#api, prefix);
  }

  /** Grants a lease, and renews it until it is closed. */
  async lease(options: { ttlMs?: number } = {}): Promise<Lease> {
    checkOptions(options, "ttlMs");
    return LeaseKeeper.grant(this.#api, options.ttlMs ?? 15_000);
  }

  /** Waits for the lock, which is not reentrant. */
  lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return this.elect(name, `${hostname()}:${process.pid}`, options);
  }

  /** Runs `work` under the lock and releases it. Throws LockLost if it was lost meanwhile. */
  async withLock<T>(
    name: string,
    work: (held: Lock) => T | Promise<T>,
    options: LockOptions = {},
  ): Promise<T> {
    return (await this.lock(name, options)).run(work);
  }

  /** Waits to become the leader. An election is a lock whose holder publishes `value`. */
  elect(name: string, value: Data, options: LockOptions = {}): Promise<Lock> {
    return Lock.acquire(this.#api, name, value, options);
  }

  /** The key, value and fencing token (as the revision) of the current leader or lock holder. */
  async leader(name: string): Promise<Item | undefined> {
    return (await readQueue(this.#api, name)).at(0);
  }

  /** Ends the watches and mirrors, revokes the leases and releases the locks. */
  close(): Promise<void> {
    return this.#api.close();
  }
}
