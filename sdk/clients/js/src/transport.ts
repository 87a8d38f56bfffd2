// Requests, responses and failed attempts.
import type * as http from "node:http";

import type { Data } from "./data.js";
import { GreyError } from "./errors.js";
import type { Pool, Route } from "./pool.js";
import type { Endpoint } from "./settings.js";
import { ioTimeout } from "./timing.js";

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
  /** The call stopped waiting before the silence counted against the endpoint. */
  wasAbandoned = false;
  /** The attempt took most of its time. */
  wasSlow = false;
  pool?: Pool;
}

export class Response {
  body = Buffer.alloc(0);
  /** An earlier attempt of this write may have been applied. */
  mayBeRepeat = false;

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

export function refusal(response: Response): Failure {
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
  if (status < 400 && headers.location) {
    failure.message +=
      `, a redirect to ${headers.location}; ` +
      "the client does not follow redirects, so correct the endpoint";
  }
  // A proxy can fail after it has forwarded the request.
  failure.mayHaveApplied ||= failure.code
    ? ["unknown_outcome", "internal"].includes(failure.code)
    : status >= 500;
  failure.retryAfterMs = 1000 * Number(headers["retry-after"]) || 0;
  return failure;
}
