// One attempt of a request, on a pooled connection.
import * as http from "node:http";
import * as https from "node:https";
import { createSecureContext } from "node:tls";

import { type Data, duration, percentEncode } from "./data.js";
import { GreyError } from "./errors.js";
import type { Endpoint, Settings } from "./settings.js";
import { now } from "./timing.js";

const TLS_REJECTION = /CERT|UNKNOWN_CA|UNABLE_TO_|WRONG_VERSION|EPROTO/;

export interface Request {
  method: string;
  path: string;
  query?: Record<string, Data>;
  headers?: Record<string, string>;
  body?: Buffer;
  /** It must be applied only once, and so needs a session. */
  isWrite?: boolean;
  isStream?: boolean;
  /** It keeps or releases a lease: it never queues, and is sent even while the client closes. */
  isUrgent?: boolean;
}

/** A failed attempt. The status is 0 if there was no complete response. */
export class Failure extends GreyError {
  mayHaveApplied = false;
}

export class Response {
  body = Buffer.alloc(0);

  constructor(
    readonly endpoint: Endpoint,
    readonly sentAt: number,
    readonly message: http.IncomingMessage,
  ) {}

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
    let timer = setTimeout(expire, silenceMs);
    try {
      for await (const chunk of this.message) {
        clearTimeout(timer);
        yield chunk;
        timer = setTimeout(expire, silenceMs);
      }
    } finally {
      clearTimeout(timer);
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

function refusal(response: Response): Failure {
  const { statusCode: status = 0, statusMessage, headers } = response.message;
  let failure: Failure;
  try {
    const { error } = response.json<{ error: { code: string; message: string } }>();
    failure = new Failure(error.message, error.code, status);
  } catch {
    const message = `${response.endpoint.name} responded with ${status} ${statusMessage}`;
    failure = new Failure(message, "", status);
  }
  // A proxy can fail after it has forwarded the request.
  failure.mayHaveApplied = failure.code
    ? ["unknown_outcome", "internal"].includes(failure.code)
    : status >= 500;
  failure.retryAfterMs = 1000 * Number(headers["retry-after"]) || 0;
  return failure;
}

export class Transport {
  readonly #agents = new Map<Endpoint, http.Agent>();

  constructor(private readonly settings: Settings) {
    const usesTls = settings.endpoints.some((endpoint) => endpoint.isTls);
    const secureContext = usesTls ? createSecureContext(settings.tls) : undefined;
    const options = { keepAlive: true, maxFreeSockets: 64, secureContext };
    for (const endpoint of settings.endpoints) {
      this.#agents.set(endpoint, new (endpoint.isTls ? https : http).Agent(options));
    }
  }

  /** Returns a 2xx response, or throws a Failure. `signal` also ends a stream. */
  async send(
    endpoint: Endpoint,
    request: Request,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<Response> {
    const sentAt = now();
    const outgoing = this.#start(endpoint, request, timeoutMs);
    const abort = () => outgoing.destroy();
    signal?.addEventListener("abort", abort);
    outgoing.once("close", () => signal?.removeEventListener("abort", abort));
    let isConnected = false;
    outgoing.once("socket", (socket) => {
      if (outgoing.reusedSocket) isConnected = true;
      else socket.once(endpoint.isTls ? "secureConnect" : "connect", () => (isConnected = true));
    });
    const timer = setTimeout(() => outgoing.destroy(new Error("timed out")), timeoutMs);
    let response: Response;
    try {
      const message = await new Promise<http.IncomingMessage>((resolve, reject) => {
        outgoing.on("response", resolve).on("error", reject).end(request.body);
      }).finally(() => clearTimeout(timer));
      response = new Response(endpoint, sentAt, message);
      if (request.isStream && message.statusCode === 200) return response;
      const chunks = [];
      for await (const chunk of response.chunks(timeoutMs)) chunks.push(chunk);
      response.body = Buffer.concat(chunks);
    } catch (error) {
      signal?.throwIfAborted();
      // The idle connections may be dead too, and each would cost an attempt.
      const idle = Object.values(this.#agents.get(endpoint)?.freeSockets ?? {}).flat();
      for (const socket of idle) socket?.destroy();
      const { code = "", message } = error as NodeJS.ErrnoException;
      const isRejected = TLS_REJECTION.test(code);
      const failure = new Failure(`${endpoint.name}: ${message || code}`, isRejected ? "tls" : "");
      failure.mayHaveApplied = isConnected && !isRejected;
      throw failure;
    }
    if (Number(response.message.statusCode) >= 300) throw refusal(response);
    return response;
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }

  #start(endpoint: Endpoint, request: Request, timeoutMs: number): http.ClientRequest {
    // The node gives up first, so that its reason arrives.
    const query = Object.entries({ ...request.query, timeout: duration(timeoutMs * 0.8) });
    const encoded = query.map(([name, value]) => `${name}=${percentEncode(value)}`);
    const token = this.settings.token();
    return (endpoint.isTls ? https : http).request({
      agent: this.#agents.get(endpoint),
      host: endpoint.host,
      port: endpoint.port,
      method: request.method,
      path: `${request.path}?${encoded.join("&")}`,
      headers: { ...request.headers, ...(token && { Authorization: `Bearer ${token}` }) },
    });
  }
}
