// Whether a watch, mirror, lease or lock is cut off from the cluster.
import type { GreyError } from "./errors.js";

export interface OutageOptions {
  /** Called with the reason when an outage begins, and with `undefined` when it ends. */
  onOutage?: (error: GreyError | undefined) => unknown;
}

export class Outage {
  error?: GreyError;
  #reported: Promise<unknown> = Promise.resolve();

  constructor(private readonly report?: OutageOptions["onOutage"]) {
    if (report !== undefined && typeof report !== "function") {
      throw new TypeError("the option 'onOutage' must be a function");
    }
  }

  /** Begins the outage, updates its reason, or ends it. It does not wait for the callback. */
  readonly set = (error?: GreyError): void => {
    const { report } = this;
    const hasChanged = !error !== !this.error;
    this.error = error;
    if (!hasChanged || !report) return;
    this.#reported = this.#reported
      .then(() => report(error))
      .catch((failure) => process.emitWarning(`an onOutage callback failed: ${failure}`));
  };
}
