// One attempt of a request, on a pooled connection.
import * as http from "node:http";
import * as https from "node:https";

import { type Data, duration, percentEncode } from "./data.js";
import { GreyError } from "./errors.js";
import type { Route } from "./pool.js";
import type { Endpoint } from "./settings.js";
import { ioTimeout, now } from "./timing.js";

const TLS_REJECTION = /CERT|UNKNOWN_CA|UNABLE_TO_|WRONG_VERSION|EPROTO/;

export interface Request {
  method: string;
  path: string;
  query?: Record<string, Data>;
  headers?: Record<string, string>;
  body?: Buffer;
  isWrite?: boolean;
  /** For a write without a session: whether to send it again if it may have been applied. */
  resend?: "freely" | "never";
  isStream?: boolean;
  /** It keeps or releases a lease: it never queues, and is sent even while the client closes. */
  isUrgent?: boolean;
}

/** A failed attempt. The status is 0 if there was no complete response. */
export class Failure extends GreyError {
  mayHaveApplied = false;
  /** No TCP connection was made. */
  isUnreachable = false;
}

export class Response {
  body = Buffer.alloc(0);

  constructor(
    readonly route: Route,
    readonly sentAt: number,
    readonly message: http.IncomingMessage,
  ) {}

  get endpoint(): Endpoint {
    return this.route.pool.endpoint;
  }

  ageMs(): number {
    return Number(this.message.headers["grey-age-ms"] ?? Infinity);
  }

  json<T>(): T {
    try {
      return JSON.parse(this.body.toString());
    } catch {
      throw new GreyError(`the response of ${this.endpoint.name} is not JSON; is it a Grey node?`);
    }
  }

  revision(): number {
    const etag = /^(?:W\/)?"(\d+)"$/.exec(this.message.headers.etag ?? "");
    if (etag) return Number(etag[1]);
    throw new GreyError(
      `the response of ${this.endpoint.name} has no revision; is it a Grey node?`,
    );
  }

  /** The body as it arrives. The time that the consumer takes does not count as silence. */
  async *chunks(silenceMs: number): AsyncGenerator<Buffer> {
    const expire = () => this.message.destroy(new Error("timed out"));
    let cancel = ioTimeout(silenceMs, expire);
    try {
      for await (const chunk of this.message) {
        cancel();
        yield chunk;
        cancel = ioTimeout(silenceMs, expire);
      }
    } finally {
      cancel();
    }
  }

  /** The lines of a stream, until it ends, breaks, or is silent for too long. */
  async *lines(silenceMs: number): AsyncGenerator<string> {
    let start: Buffer[] = [];
    try {
      for await (let rest of this.chunks(silenceMs)) {
        for (let end; (end = rest.indexOf("\n")) >= 0; rest = rest.subarray(end + 1)) {
          yield Buffer.concat([...start, rest.subarray(0, end)]).toString();
          start = [];
        }
        start.push(rest);
      }
    } catch {
      // The caller reconnects, whatever the reason.
    }
  }
}

interface ErrorFields {
  error: { code: string; message: string };
  deleted?: number;
}

function refusal(response: Response): Failure {
  const { statusCode: status = 0, statusMessage, headers } = response.message;
  let failure: Failure;
  try {
    const { error, deleted } = response.json<ErrorFields>();
    failure = new Failure(error.message, error.code, status);
    failure.mayHaveApplied = Boolean(deleted);
  } catch {
    const message = `${response.endpoint.name} responded with ${status} ${statusMessage}`;
    failure = new Failure(message, "", status);
  }
  // A proxy can fail after it has forwarded the request.
  failure.mayHaveApplied ||= failure.code
    ? ["unknown_outcome", "internal"].includes(failure.code)
    : status >= 500;
  failure.retryAfterMs = 1000 * Number(headers["retry-after"]) || 0;
  return failure;
}

export class Transport {
  readonly #inFlight = new Set<http.ClientRequest>();
  #isClosed = false;

  /** Returns a 2xx response, or throws a Failure. Sets the route's address. `signal` ends streams. */
  async send(
    route: Route,
    request: Request,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<Response> {
    const { pool } = route;
    const addresses = await pool.addresses(timeoutMs, signal).catch((error: Error) => {
      signal?.throwIfAborted();
      throw new Failure(`${pool.endpoint.name}: ${error.message}`);
    });
    for (let index = 0; ; index++) {
      signal?.throwIfAborted();
      if (this.#isClosed && !request.isUrgent) throw new Failure("the client is closed", "closed");
      route.address = addresses[index];
      const [began, isLast] = [now(), index === addresses.length - 1];
      const connectMs = isLast ? timeoutMs : timeoutMs / 2;
      try {
        return await this.#exchange(route, request, connectMs, timeoutMs, signal);
      } catch (error) {
        if (isLast || !(error instanceof Failure && error.isUnreachable)) throw error;
        pool.avoid(route.address);
        timeoutMs -= Math.min(now() - began, connectMs);
      }
    }
  }

  async #exchange(
    route: Route,
    request: Request,
    connectMs: number,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<Response> {
    const { endpoint } = route.pool;
    const sentAt = now();
    const outgoing = this.#start(route, request, timeoutMs);
    const abort = () => outgoing.destroy();
    signal?.addEventListener("abort", abort);
    this.#inFlight.add(outgoing);
    outgoing.once("close", () => {
      signal?.removeEventListener("abort", abort);
      this.#inFlight.delete(outgoing);
    });
    let isReached = outgoing.reusedSocket;
    let isConnected = outgoing.reusedSocket;
    const expire = () => outgoing.destroy(new Error("timed out"));
    const timeouts = [ioTimeout(timeoutMs, expire)];
    if (!outgoing.reusedSocket) {
      timeouts.push(ioTimeout(connectMs, () => isReached || expire()));
      outgoing.once("socket", (socket) => {
        socket.once("connect", () => (isReached = true));
        socket.once(endpoint.isTls ? "secureConnect" : "connect", () => (isConnected = true));
      });
    }
    let response: Response;
    try {
      const message = await new Promise<http.IncomingMessage>((resolve, reject) => {
        outgoing.on("response", resolve).on("error", reject).end(request.body);
      }).finally(() => timeouts.forEach((cancel) => cancel()));
      response = new Response(route, sentAt, message);
      if (request.isStream && message.statusCode === 200) return response;
      const chunks = [];
      for await (const chunk of response.chunks(timeoutMs)) chunks.push(chunk);
      response.body = Buffer.concat(chunks);
    } catch (error) {
      signal?.throwIfAborted();
      const { code = "", message } = error as NodeJS.ErrnoException;
      const isRejected = TLS_REJECTION.test(code);
      const failure = new Failure(`${endpoint.name}: ${message || code}`, isRejected ? "tls" : "");
      failure.mayHaveApplied = isConnected && !isRejected;
      failure.isUnreachable = !isReached;
      throw failure;
    }
    if (Number(response.message.statusCode) >= 300) throw refusal(response);
    return response;
  }

  close(): void {
    this.#isClosed = true;
    for (const outgoing of this.#inFlight) outgoing.destroy();
  }

  #start({ pool, address }: Route, request: Request, timeoutMs: number): http.ClientRequest {
    // The node gives up first, so that its reason arrives.
    const query = Object.entries({
      ...request.query,
      timeout: duration(Math.max(timeoutMs * 0.8, 1)),
    });
    const encoded = query.map(([name, value]) => `${name}=${percentEncode(value)}`);
    const { isTls, host, port } = pool.endpoint;
    // The agent also takes the name that the certificate must have from this header.
    const authority = host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
    return (isTls ? https : http).request({
      agent: pool.agent(),
      host: address,
      port,
      method: request.method,
      path: `${request.path}?${encoded.join("&")}`,
      headers: { Host: authority, ...request.headers },
    });
  }
}
