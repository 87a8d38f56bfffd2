// The types of the cluster documents, limited to the fields that the console reads. Null means
// that the node does not know.

/**
 * @typedef {object} Finding
 * @property {string} id
 * @property {string} cause
 * @property {string} remedy
 * @property {string} command
 * @property {string | null} run_on
 * @property {string[]} [nodes]
 */

/**
 * @typedef {object} ClusterEvent
 * @property {string} time
 * @property {string} severity
 * @property {string} message
 */

/** @typedef {{events: ClusterEvent[], node: string, since: string}} Events */

/**
 * @typedef {object} Backup
 * @property {string} name
 * @property {string} repository
 * @property {number} newest_ms
 * @property {number | null} age_ms Null without a restore point.
 * @property {boolean} continuous
 * @property {boolean} overdue
 * @property {string} error
 */

/**
 * @typedef {object} Status
 * @property {string | null} cluster_id
 * @property {string} state
 * @property {string | null} leader
 * @property {string} version
 * @property {number | null} members
 * @property {number | null} fault_tolerance
 * @property {{total: number, with_leader: number, under_replicated: number | null}} shards
 * @property {string[]} problems
 * @property {Finding[]} [findings]
 * @property {string[]} notices
 * @property {number | null} estimated_keys
 * @property {number | null} estimated_bytes
 */

/**
 * @typedef {object} Member
 * @property {string} id
 * @property {number} number
 * @property {string} raft_addr
 * @property {string} api_addr
 * @property {string} state
 * @property {"alive" | "suspect" | "dead"} health
 * @property {number | null} [down_since_ms]
 * @property {string | null} role
 * @property {string | null} version
 * @property {string} [zone]
 * @property {number} shards
 * @property {number | null} shards_led
 * @property {number | null} estimated_keys
 * @property {number | null} estimated_bytes
 * @property {{subject?: string}} [certificate]
 */

/**
 * @typedef {object} Job
 * @property {number} job
 * @property {string} kind
 * @property {string | null} member
 * @property {string} subject
 * @property {string} phase
 * @property {number} percent
 * @property {boolean} done
 * @property {string[]} blockers
 * @property {string[]} warnings
 * @property {number | null} eta_s
 * @property {number} begun_ms
 * @property {number | null} ended_ms
 * @property {string} [note]
 */

/**
 * @typedef {object} RemovalPlan
 * @property {boolean} allowed
 * @property {string | null} reason
 * @property {number} replicas
 * @property {number} would_stop
 * @property {number} would_tolerate_nothing
 * @property {string[]} named
 */

/**
 * @typedef {object} NodeStats
 * @property {string} id
 * @property {string | null} zone
 * @property {boolean} responded
 * @property {number | null} [started_ms]
 * @property {number | null} [requests_total]
 * @property {number | null} [errors_total]
 * @property {{bounds_ms: number[], counts: number[]} | null} [latency]
 * @property {number | null} [replica_lag] How far its own replicas are behind.
 * @property {number | null} [disk_used_bytes]
 * @property {number | null} [disk_free_bytes]
 */

/**
 * @typedef {object} Replica
 * @property {string} node
 * @property {"leader" | "follower" | "learner" | null} role
 * @property {boolean | null} healthy
 * @property {number | null} lag
 * @property {"replicate" | "probe" | "snapshot" | null} state
 * @property {number | null} received_bytes
 */

/**
 * @typedef {object} Shard
 * @property {number} shard Ascending, with gaps after a split.
 * @property {number} [first_slot]
 * @property {number} [last_slot]
 * @property {number | null} [parent]
 * @property {string | null} leader
 * @property {boolean} has_quorum
 * @property {boolean} has_write_quorum
 * @property {number | null} estimated_keys
 * @property {number | null} estimated_bytes
 * @property {number | null} reads_per_s
 * @property {number | null} writes_per_s
 * @property {number | null} lag
 * @property {string[]} target
 * @property {boolean} moving
 * @property {string | null} waits_for
 * @property {Replica[]} replicas
 */

/** @typedef {{stops: number[], stops_control: boolean | null, unknown: number[]}} Loss */

/** @typedef {{reads_per_s: number, writes_per_s: number}} Rates */
/**
 * `key` is null without read permission, and absent if `key_base64` is present.
 * @typedef {Rates & {key?: string | null, key_base64?: string, truncated?: boolean, shard: number}} BusyKey
 */

/**
 * @typedef {object} Stats
 * @property {string} node
 * @property {NodeStats[]} nodes
 * @property {Shard[]} shards
 * @property {number | null} replication_factor
 * @property {boolean} load_complete Whether the rates include the clients of every node.
 * @property {BusyKey[]} [busiest_keys]
 * @property {(Rates & {identity: string, address: string})[]} [busiest_clients]
 * @property {boolean} [busiest_complete]
 * @property {{nodes: (Loss & {id: string})[], zones: (Loss & {zone: string})[]}} loss
 */

/** @typedef {{name: string, kind: string, version: string, summary: string}} Plugin */

/**
 * @typedef {object} NodeDiagnostics
 * @property {string} id
 * @property {string | null} zone
 * @property {boolean} responded
 * @property {string | null} [version]
 * @property {number | null} [highest_feature_level]
 * @property {number | null} [started_ms]
 * @property {boolean | null} [restart_pending]
 * @property {number | null} [clock_offset_ms]
 * @property {{file: string, expires_ms: number}[] | null} [certificates]
 * @property {Plugin[] | null} [plugins]
 */

/**
 * @typedef {object} Diagnostics
 * @property {number} as_of_ms
 * @property {number | null} feature_level
 * @property {NodeDiagnostics[]} nodes
 */

export {};
