export type { Limits } from "./api.js";
export { BatchFailed } from "./batch.js";
export { Client } from "./client.js";
export type { Options, PutOptions } from "./client.js";
export type { Data, Item, WatchEvent } from "./data.js";
export {
  AccessDenied,
  Compacted,
  ConditionFailed,
  GreyError,
  LockBusy,
  LockLost,
  ResultUnavailable,
  TxnAborted,
  Unavailable,
  UnknownOutcome,
} from "./errors.js";
export type { ReadOptions, ScanOptions } from "./keys.js";
export type { Lease } from "./lease.js";
export type { Lock, LockOptions } from "./lock.js";
export type { Mirror, MirrorOptions } from "./mirror.js";
export type { OutageOptions } from "./outage.js";
export { If, Op } from "./txn.js";
export type { OpResult, TxnResult } from "./txn.js";
export type { Watch, WatchOptions } from "./watch.js";
