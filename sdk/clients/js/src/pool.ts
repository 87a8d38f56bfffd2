// The addresses and connections of one endpoint, which may lead to several nodes.
import { lookup } from "node:dns";
import * as http from "node:http";
import * as https from "node:https";
import { isIP } from "node:net";
import type { SecureContext } from "node:tls";

import { Health } from "./health.js";
import type { Endpoint } from "./settings.js";
import { ioTimeout, now } from "./timing.js";
import type { TlsFiles } from "./tls.js";

const LOOKUP_INTERVAL_MS = 30_000;

/** Where an attempt went. The address is empty until one has been chosen. */
export interface Route {
  pool: Pool;
  address: string;
  /** On a connection of its own. */
  isFresh: boolean;
  sentAt: number;
}

export class Pool {
  readonly health = new Health();
  #agent?: http.Agent;
  #context?: SecureContext;
  #failedAt = new Map<string, number>(); // for each known address; 0 if it has not failed
  #lookup?: Promise<void>;
  #lookupError?: Error;
  #lookupDueAt = 0;

  constructor(
    readonly endpoint: Endpoint,
    private readonly tls?: TlsFiles,
  ) {}

  get addressCount(): number {
    return this.#failedAt.size || 1;
  }

  /** The shared agent, or one that opens a connection for one request. */
  agent(isFresh: boolean): http.Agent {
    const { isTls } = this.endpoint;
    const secureContext = isTls ? this.tls?.context() : undefined;
    if (secureContext !== this.#context) this.retireConnections();
    this.#context = secureContext;
    const { Agent } = isTls ? https : http;
    const options = { keepAlive: !isFresh, maxFreeSockets: 64, secureContext };
    return isFresh ? new Agent(options) : (this.#agent ??= new Agent(options));
  }

  /** The one that failed last comes last. While the name server fails, the known ones are used. */
  async addresses(timeoutMs: number, signal?: AbortSignal): Promise<string[]> {
    if (isIP(this.endpoint.host)) return [this.endpoint.host];
    if (now() >= this.#lookupDueAt || this.#failedAt.size === 0) {
      this.#lookup ??= this.#resolve().finally(() => (this.#lookup = undefined));
      await new Promise<void>((resolve) => {
        const finish = () => {
          cancel();
          signal?.removeEventListener("abort", finish);
          resolve();
        };
        const cancel = ioTimeout(this.#failedAt.size > 0 ? timeoutMs / 4 : timeoutMs, finish);
        signal?.addEventListener("abort", finish);
        this.#lookup?.then(finish, finish);
      });
      this.#lookupDueAt = now() + LOOKUP_INTERVAL_MS;
    }
    if (this.#failedAt.size === 0)
      throw this.#lookupError ?? new Error("the name lookup timed out");
    return [...this.#failedAt].sort((a, b) => a[1] - b[1]).map(([address]) => address);
  }

  /** Tries the address last. */
  avoid(address: string): void {
    if (this.#failedAt.has(address)) this.#failedAt.set(address, now());
    this.#lookupDueAt = 0;
  }

  /** Closes the idle connections. Behind a balancer, any of them may lead to a node that failed. */
  drop(unlessDoneSince: number): void {
    if (this.health.claimDrop(unlessDoneSince)) this.#closeIdle();
  }

  /** Closes the idle connections, and the others when their requests end. */
  retireConnections(): void {
    if (!this.#agent) return;
    this.#agent.maxFreeSockets = 0;
    this.#closeIdle();
    this.#agent = undefined;
  }

  #closeIdle(): void {
    for (const socket of Object.values(this.#agent?.freeSockets ?? {}).flat()) socket?.destroy();
  }

  #resolve(): Promise<void> {
    return new Promise((resolve) => {
      lookup(this.endpoint.host, { all: true }, (error, found) => {
        const known = this.#failedAt;
        if (error) this.#lookupError = error;
        else
          this.#failedAt = new Map(found.map(({ address }) => [address, known.get(address) ?? 0]));
        resolve();
      });
    });
  }
}
