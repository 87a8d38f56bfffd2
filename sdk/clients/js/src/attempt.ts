// One attempt of a request, on a pooled connection.
import * as http from "node:http";
import * as https from "node:https";

import { duration, percentEncode } from "./data.js";
import type { Router } from "./failover.js";
import type { Route } from "./pool.js";
import type { Lane } from "./slots.js";
import { ioTimeout, now } from "./timing.js";
import { Failure, refusal, type Request, Response } from "./transport.js";
import { LARGE_BODY, Upload } from "./upload.js";

export const FIRST_ATTEMPT_MS = 2000;
const TLS_REJECTION = /CERT|UNKNOWN_CA|UNABLE_TO_|WRONG_VERSION|EPROTO/;
const ABANDONED = Symbol("abandoned");

export interface Timeouts {
  /** The silence that the call tolerates. */
  timeoutMs: number;
  /** The silence that counts against the endpoint; at least `timeoutMs`. */
  patienceMs: number;
  /** It ends even an upload that makes progress. */
  deadline: number;
}

function open({ pool, address, isFresh }: Route, request: Request, timeoutMs: number) {
  // The node gives up first, so that its reason arrives.
  const query = { ...request.query, timeout: duration(Math.max(timeoutMs * 0.8, 1)) };
  const encoded = Object.entries(query).map(([name, value]) => `${name}=${percentEncode(value)}`);
  const { isTls, host, port } = pool.endpoint;
  // The agent also takes the name that the certificate must have from this header.
  const authority = host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
  return (isTls ? https : http).request({
    agent: pool.agent(isFresh),
    host: address,
    port,
    method: request.method,
    path: `${request.path}?${encoded.join("&")}`,
    headers: { Host: authority, ...request.headers },
  });
}

/** One HTTP request, which can outlive its call. */
class Exchange {
  readonly outgoing: http.ClientRequest;
  readonly result: Promise<Response>;
  readonly isLarge: boolean;
  isConnected: boolean;
  hasHeader = false;
  hasStalled = false;
  #isReached: boolean;

  constructor(
    readonly route: Route,
    readonly request: Request,
    readonly timeouts: Timeouts,
    connectMs: number,
    probe: () => void,
  ) {
    const { body } = request;
    const outgoing = (this.outgoing = open(route, request, timeouts.timeoutMs));
    this.isConnected = this.#isReached = outgoing.reusedSocket;
    const upload = body && body.length > LARGE_BODY ? new Upload(body) : undefined;
    this.isLarge = Boolean(upload);
    const expire = () => outgoing.destroy(new Error("timed out"));
    const stall = () => {
      this.hasStalled = true;
      expire();
    };
    // The socket keeps the process alive, until the exchange is left to the background.
    const timers = [
      upload?.watch(timeouts.timeoutMs, timeouts.deadline, route.pool.health, probe, stall) ??
        ioTimeout(timeouts.patienceMs, expire, false),
    ];
    if (!outgoing.reusedSocket) {
      timers.push(ioTimeout(connectMs, () => this.#isReached || expire(), false));
      outgoing.once("socket", (socket) => {
        socket.once("connect", () => (this.#isReached = true));
        const event = route.pool.endpoint.isTls ? "secureConnect" : "connect";
        socket.once(event, () => (this.isConnected = true));
      });
    }
    const header = new Promise<http.IncomingMessage>((resolve, reject) => {
      outgoing.on("response", resolve).on("error", reject);
      if (upload) upload.send(outgoing);
      else outgoing.end(body);
    });
    this.result = this.#receive(header.finally(() => timers.forEach((cancel) => cancel())));
  }

  async #receive(header: Promise<http.IncomingMessage>): Promise<Response> {
    const [{ pool }, sentAt] = [this.route, now()];
    let response: Response;
    try {
      response = new Response(this.route, sentAt, await header);
      const { statusCode: status = 0 } = response.message;
      this.hasHeader = true;
      pool.health.responded(this.isLarge || status > 412 ? 0 : now() - sentAt);
      if (this.request.isStream && status === 200) return response;
      const chunks = [];
      for await (const chunk of response.chunks(this.timeouts.timeoutMs)) chunks.push(chunk);
      response.body = Buffer.concat(chunks);
    } catch (error) {
      const { code = "", message } = error as NodeJS.ErrnoException;
      const isRejected = TLS_REJECTION.test(code);
      const text = `${pool.endpoint.name}: ${message || code}`;
      const failure = new Failure(text, isRejected ? "tls" : "");
      failure.mayHaveApplied = this.isConnected && !isRejected;
      failure.isUnreachable = !this.#isReached;
      throw failure;
    }
    if (!this.outgoing.writableEnded) this.outgoing.destroy(); // the node refused the rest
    if (Number(response.message.statusCode) >= 300) throw refusal(response);
    return response;
  }
}

export class Transport {
  readonly #inFlight = new Set<http.ClientRequest>();
  #isClosed = false;

  constructor(
    private readonly router: Router,
    private readonly background: Lane,
  ) {}

  /**
   * Returns a 2xx response, or throws a Failure. Sets the route's address; those that have failed
   * for this call come last. `signal` also ends streams.
   */
  async send(
    route: Route,
    request: Request,
    { timeoutMs, patienceMs, deadline }: Timeouts,
    failed: Map<string, number>,
    signal?: AbortSignal,
  ): Promise<Response> {
    const { pool } = route;
    const addresses = await pool.addresses(timeoutMs, signal).catch((error: Error) => {
      signal?.throwIfAborted();
      throw new Failure(`${pool.endpoint.name}: ${error.message}`);
    });
    addresses.sort((a, b) => (failed.get(a) ?? 0) - (failed.get(b) ?? 0));
    for (let index = 0; ; index++) {
      signal?.throwIfAborted();
      if (this.#isClosed && !request.isUrgent) throw new Failure("the client is closed", "closed");
      route.address = addresses[index];
      const [began, isLast] = [now(), index === addresses.length - 1];
      const connectMs = isLast ? patienceMs : timeoutMs / 2;
      const timeouts = { timeoutMs, patienceMs, deadline };
      try {
        return await this.#await(this.#start(route, request, timeouts, connectMs), signal);
      } catch (error) {
        if (isLast || !(error instanceof Failure && error.isUnreachable)) throw error;
        pool.avoid(route.address);
        const spentMs = Math.min(now() - began, connectMs);
        [timeoutMs, patienceMs] = [timeoutMs - spentMs, patienceMs - spentMs];
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const outgoing of this.#inFlight) outgoing.destroy();
  }

  #start(route: Route, request: Request, timeouts: Timeouts, connectMs: number): Exchange {
    const exchange = new Exchange(route, request, timeouts, connectMs, () => this.#probe(route));
    const { outgoing } = exchange;
    this.#inFlight.add(outgoing);
    outgoing.once("close", () => this.#inFlight.delete(outgoing));
    return exchange;
  }

  /** Waits for as long as the call has time. */
  async #await(exchange: Exchange, signal?: AbortSignal): Promise<Response> {
    const { timeoutMs, patienceMs, deadline } = exchange.timeouts;
    const { outgoing } = exchange;
    let leave!: () => void;
    const left = new Promise<typeof ABANDONED>((resolve) => (leave = () => resolve(ABANDONED)));
    const isImpatient = timeoutMs < patienceMs;
    const expire = () => exchange.hasHeader || leave();
    const cancel = isImpatient && !exchange.isLarge ? ioTimeout(timeoutMs, expire) : undefined;
    signal?.addEventListener("abort", leave);
    try {
      const response = await Promise.race([exchange.result, left]);
      if (response !== ABANDONED && !signal?.aborted) {
        if (signal && exchange.request.isStream) {
          const abort = () => outgoing.destroy();
          signal.addEventListener("abort", abort);
          outgoing.once("close", () => signal.removeEventListener("abort", abort));
        }
        return response;
      }
    } catch (error) {
      if (!(exchange.hasStalled && (isImpatient || now() > deadline))) throw error;
    } finally {
      cancel?.();
      signal?.removeEventListener("abort", leave);
    }
    const failure = this.#abandon(exchange);
    signal?.throwIfAborted();
    throw failure;
  }

  /**
   * Lets a small request finish in the background. That saves its connection, which a short deadline
   * may leave no time to replace, and shows whether the node responds.
   */
  #abandon(exchange: Exchange): Failure {
    const { route, request, isConnected, isLarge, hasHeader } = exchange;
    // A write that is reported as not applied must never be sent.
    const mayLinger = (!request.isWrite || isConnected) && !request.isStream;
    if (mayLinger && !isLarge && !hasHeader && this.background.tryAcquire()) {
      this.#linger(exchange);
    } else {
      exchange.outgoing.destroy();
      this.#probe(route);
    }
    this.router.abandoned(route, request.body?.length ?? 0);
    const failure = new Failure(`${route.pool.endpoint.name}: timed out`);
    return Object.assign(failure, { mayHaveApplied: isConnected, wasAbandoned: true });
  }

  /** Asks in the background whether a node responds, and leaves a connection in the pool. */
  #probe({ pool, address }: Route): void {
    if (this.#isClosed || !this.background.tryAcquire()) return;
    const route = { pool, address, isFresh: false, sentAt: now() };
    const timeouts = { timeoutMs: FIRST_ATTEMPT_MS, patienceMs: FIRST_ATTEMPT_MS, deadline: 0 };
    const request = { method: "GET", path: "/healthz" };
    this.#linger(this.#start(route, request, timeouts, FIRST_ATTEMPT_MS));
  }

  /** Waits for an exchange without a caller, which holds a background slot. */
  #linger({ outgoing, result, route, timeouts }: Exchange): void {
    if (outgoing.socket) outgoing.socket.unref();
    else outgoing.once("socket", (socket) => socket.unref());
    const cancel = ioTimeout(timeouts.patienceMs, () => outgoing.destroy(), false);
    void result
      .catch((failure: Failure) => failure.status || this.router.silent(route))
      .finally(() => {
        cancel();
        this.background.release();
      });
  }
}
