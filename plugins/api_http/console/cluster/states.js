// The names and meanings of the cluster's states.

/** @typedef {{tone: import("../widgets.js").Tone, label: string, meaning: string}} StateInfo */

/** @type {Record<string, StateInfo>} */
const STATES = {
  healthy: { tone: "ok", label: "Healthy", meaning: "Every replica is connected and up to date." },
  degraded: {
    tone: "warn",
    label: "Degraded",
    meaning: "All shards accept writes, but there is a fault.",
  },
  read_only: { tone: "bad", label: "Read-only", meaning: "Some or all shards refuse writes." },
  unavailable: {
    tone: "bad",
    label: "Unavailable",
    meaning: "The cluster has not formed, or some shards cannot serve even stale reads.",
  },
};

/** @type {StateInfo} */
const NO_QUORUM = {
  tone: "bad",
  label: "No quorum",
  meaning: "Writes and default reads fail in some or all shards. Stale reads still work.",
};

/**
 * The state `read_only` covers both a full disk and a lost quorum, which stops default reads too.
 * @param {import("./documents.js").Status} status
 */
function readsFail({ state, shards, findings = [] }) {
  const lacksRules = findings.some(({ id }) => id === "access.unconfirmed");
  return state === "read_only" && (shards.with_leader < shards.total || lacksRules);
}

/**
 * @param {import("./documents.js").Status} status
 * @param {boolean} stale
 * @returns {StateInfo}
 */
export function describeState(status, stale) {
  const { state } = status;
  const known = readsFail(status)
    ? NO_QUORUM
    : (STATES[state] ?? { tone: "warn", label: state, meaning: "" });
  if (!stale) return known;
  const meaning = `The last known state was ${known.label.toLowerCase()}.`;
  return { tone: "neutral", label: "Unknown", meaning };
}
