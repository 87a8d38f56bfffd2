/** The base class. `code` and `status` are those of the HTTP API's response, if there was one. */
export class GreyError extends Error {
  /** The delay that the last response asked for. */
  retryAfterMs = 0;

  constructor(
    message: string,
    readonly code = "",
    readonly status = 0,
  ) {
    super(message);
    this.name = new.target.name;
  }
}

/** No node served the request in time. It had no effect. */
export class Unavailable extends GreyError {}

/** The write may have been applied, or may still be. Repeating the call could apply it twice. */
export class UnknownOutcome extends GreyError {}

/** The write was applied exactly once, but its result was lost. */
export class ResultUnavailable extends GreyError {}

/** The key has another revision, or the lease has ended. Nothing was written. */
export class ConditionFailed extends GreyError {}

/** An operation of the transaction failed. Nothing was written. */
export class TxnAborted extends GreyError {}

/** The credentials are missing or invalid, or lack a permission. */
export class AccessDenied extends GreyError {}

/** The events that a watch has missed are no longer stored. */
export class Compacted extends GreyError {}

/** Another client still held the lock after `waitMs`. */
export class LockBusy extends GreyError {}

/** Another client may hold the lock now. */
export class LockLost extends GreyError {}

/** Internal: the public methods report a missing key or lease in their result. */
export class NotFound extends GreyError {}

const BY_CODE = new Map([
  ["condition_failed", ConditionFailed],
  ["txn_aborted", TxnAborted],
  ["compacted", Compacted],
  ["unauthenticated", AccessDenied],
  ["forbidden", AccessDenied],
  ["not_found", NotFound],
]);

export function errorFor(message: string, code: string, status: number): GreyError {
  return new (BY_CODE.get(code) ?? GreyError)(message, code, status);
}

/** A handler for `catch` that turns errors of one kind into `undefined`. */
export function ignore(kind: typeof GreyError): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof kind)) throw error;
    return undefined;
  };
}
