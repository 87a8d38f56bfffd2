// A local copy of the keys under a prefix.
import type { Api } from "./api.js";
import { type Data, keyText } from "./data.js";
import { type AccessDenied, GreyError } from "./errors.js";
import { follow, type Line } from "./watch.js";

/**
 * Maps whole keys to values, and keeps the last state during an outage.
 * Once it can no longer follow the cluster, for example after close(), reading it throws.
 */
export class Mirror {
  readonly #values = new Map<string, Buffer>();
  readonly #stop = new AbortController();
  #denied: AccessDenied | null = null;

  private constructor(private readonly api: Api) {}

  /** @internal */
  static async open(api: Api, prefix: Data): Promise<Mirror> {
    const mirror = new Mirror(api);
    const onDenied = (error: AccessDenied) => (mirror.#denied = error);
    const lines = follow(api, { prefix }, true, mirror.#stop.signal, true, onDenied);
    while (!mirror.#apply((await lines.next()).value));
    mirror.#follow(lines).catch((error) => mirror.#end(error));
    api.adopt(mirror);
    return mirror;
  }

  /** The error, while the token file's token is rejected. The mirror keeps its state and retries. */
  get denied(): AccessDenied | null {
    return this.#denied;
  }

  get size(): number {
    return this.#current().size;
  }

  get(key: Data): Buffer | undefined {
    return this.#current().get(keyText(key));
  }

  has(key: Data): boolean {
    return this.#current().has(keyText(key));
  }

  /** Iterates over a snapshot. */
  [Symbol.iterator](): IterableIterator<[string, Buffer]> {
    return this.snapshot().entries();
  }

  /** A copy that does not change. */
  snapshot(): Map<string, Buffer> {
    return new Map(this.#current());
  }

  close(): void {
    this.#end(new GreyError("the mirror is closed"));
  }

  #current(): Map<string, Buffer> {
    this.#stop.signal.throwIfAborted();
    return this.#values;
  }

  #end(reason: unknown): void {
    this.#stop.abort(reason);
    this.api.disown(this);
  }

  async #follow(lines: AsyncIterable<Line>): Promise<void> {
    for await (const line of lines) this.#apply(line);
  }

  /** Returns whether the line completes the listing. */
  #apply(line: Line): boolean {
    this.#denied = null;
    for (const { type, key, value } of line.events) {
      if (type === "put") this.#values.set(key, value);
      else this.#values.delete(key);
    }
    return line.isSynced;
  }
}
