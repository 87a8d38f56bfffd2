/* The interfaces of Grey Distributed in C. Made by sdk/c/make_header.py; what each of them promises, on
 * which thread and who owns what stands in the C++ header of the same name, which reads like this one.
 *
 * An object is a struct with a pointer to its functions, each of which gets the object first:
 *   host->functions->log(host)
 * A plugin fills such tables itself. Every object that grey_object_functions begins with is counted;
 * one that begins with `extension`, or with neither, is borrowed.
 *
 * A table has no defaults: set every entry, also where the C++ method has a body. For
 * GREY_RELEASE_VERSION, include grey/version.h, which is valid C. */
#ifndef GREY_C_GREY_H_
#define GREY_C_GREY_H_

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif
struct grey_object;
struct grey_handler;
struct grey_byte_view;
struct grey_buffer_ref;
struct grey_status;
struct grey_error_text;
struct grey_option_descriptor;
struct grey_plugin_descriptor;
struct grey_completion;
struct grey_plugin;
struct grey_replica_placement;
struct grey_proposal;
struct grey_read_done;
struct grey_group_status;
struct grey_replica_status;
struct grey_group;
struct grey_task;
struct grey_timer;
struct grey_loop;
struct grey_workers;
struct grey_clock;
struct grey_random;
struct grey_applied_state;
struct grey_snapshot_chunk_done;
struct grey_snapshot_progress;
struct grey_snapshot_reader;
struct grey_snapshot_writer;
struct grey_committed_entry;
struct grey_state_machine;
struct grey_group_options;
struct grey_consensus;
struct grey_finding;
struct grey_examiner;
struct grey_maintenance;
struct grey_member_record;
struct grey_cluster_record;
struct grey_log_record;
struct grey_group_remains;
struct grey_remains_reader;
struct grey_log_remains;
struct grey_salvage;
struct grey_loss_acceptance;
struct grey_client_api;
struct grey_auth_result;
struct grey_auth_done;
struct grey_authenticator;
struct grey_peer_certificate;
struct grey_encrypted_stream;
struct grey_renewal_handler;
struct grey_certificate_subject;
struct grey_memory_waiter;
struct grey_memory_usage;
struct grey_memory_reservation;
struct grey_connection_memory;
struct grey_memory_budgets;
struct grey_stream_handler;
struct grey_stream;
struct grey_acceptor;
struct grey_listener;
struct grey_connect_done;
struct grey_net_address;
struct grey_datagram_handler;
struct grey_datagram;
struct grey_resolve_done;
struct grey_net;
struct grey_crowd_acceptor;
struct grey_master_key_receiver;
struct grey_key_provider;
struct grey_data_keys;
struct grey_encryption_usage;
struct grey_encrypted_files;
struct grey_storage_encryption;
struct grey_consensus_encryption;
struct grey_key_state;
struct grey_key_rotation;
struct grey_file;
struct grey_file_visitor;
struct grey_files;
struct grey_fixed_membership;
struct grey_peer_info;
struct grey_peer_observer;
struct grey_peer_handler;
struct grey_probe_done;
struct grey_peers;
struct grey_foreign_peer_observer;
struct grey_unknown_member_observer;
struct grey_foreign_peers;
struct grey_log_entries_done;
struct grey_group_log;
struct grey_group_rebuild;
struct grey_recovery_status;
struct grey_force_options;
struct grey_group_recovery;
struct grey_instrument;
struct grey_meter;
struct grey_metric_visitor;
struct grey_metric_refresher;
struct grey_metrics_hub;
struct grey_log;
struct grey_config_view;
struct grey_identity;
struct grey_host;
struct grey_stream_endpoint;
struct grey_stream_buffering;
struct grey_loop_load;
struct grey_stream_priority;
struct grey_setting_visitor;
struct grey_host_inspection;
struct grey_data_key_visitor;
struct grey_data_key_user;
struct grey_key_change_visitor;
struct grey_key_lifecycle;
struct grey_kv_request;
struct grey_kv_response;
struct grey_kv_done;
struct grey_kv_range_request;
struct grey_kv_item;
struct grey_kv_range_done;
struct grey_kv_document_done;
struct grey_kv_service;
struct grey_kv_credentials;
struct grey_kv_check;
struct grey_kv_caller;
struct grey_kv_access;
struct grey_kv_bulk_delete;
struct grey_kv_admission;
struct grey_kv_latency;
struct grey_kv_backup_sink;
struct grey_kv_backup;
struct grey_kv_backups;
struct grey_kv_chain_request;
struct grey_kv_backup_chains;
struct grey_kv_compare;
struct grey_kv_txn_operation;
struct grey_kv_txn_result;
struct grey_kv_txn_request;
struct grey_kv_txn_done;
struct grey_kv_txns;
struct grey_kv_batching;
struct grey_kv_extension_handler;
struct grey_kv_extension;
struct grey_kv_extensions;
struct grey_kv_demand;
struct grey_kv_count;
struct grey_kv_count_done;
struct grey_kv_ranges;
struct grey_kv_folder_level;
struct grey_kv_folders;
struct grey_kv_keyspace_port;
struct grey_kv_keyspace_listener;
struct grey_kv_keyspace_port_observer;
struct grey_kv_keyspace_ports;
struct grey_kv_versioned_operation;
struct grey_kv_versioned_request;
struct grey_kv_versioned_item;
struct grey_kv_versioned_result;
struct grey_kv_keyspace_status;
struct grey_kv_versioned_response;
struct grey_kv_versioned_done;
struct grey_kv_versioned_event;
struct grey_kv_versioned_watch_request;
struct grey_kv_versioned_watcher;
struct grey_kv_versioned_watch;
struct grey_kv_versioned;
struct grey_kv_probe_request;
struct grey_kv_cluster_member;
struct grey_kv_keyspace_report;
struct grey_kv_probe_done;
struct grey_kv_keyspace_probe;
struct grey_kv_lease_request;
struct grey_kv_lease_response;
struct grey_kv_lease_done;
struct grey_kv_leases;
struct grey_kv_session;
struct grey_kv_lease_sessions;
struct grey_kv_namespace_done;
struct grey_kv_namespaces;
struct grey_kv_sign_in;
struct grey_kv_stale_backups;
struct grey_memory_claim;
struct grey_connection_load;
struct grey_memory_account;
struct grey_client_memory;
struct grey_kv_accounting;
struct grey_kv_quota_code;
struct grey_kv_rights;
struct grey_kv_audit;
struct grey_kv_txn_options;
struct grey_kv_txn_response;
struct grey_kv_transaction_done;
struct grey_kv_transactions;
struct grey_kv_event;
struct grey_kv_event_batch;
struct grey_kv_watch_request;
struct grey_kv_watcher;
struct grey_kv_watch;
struct grey_kv_watches;
struct grey_member_state;
struct grey_member_visitor;
struct grey_membership;
struct grey_membership_key;
struct grey_membership_key_ring;
struct grey_membership_keys;
struct grey_metrics_exporter;
struct grey_notice_visitor;
struct grey_notices;
struct grey_offline_host;
struct grey_offline_input;
struct grey_expulsion_observer;
struct grey_peer_directory;
struct grey_peer_routes;
struct grey_peer_encryption_rule;
struct grey_plugin_list;
struct grey_restore_observer;
struct grey_restorer;
struct grey_secret_reader;
struct grey_secrets_observer;
struct grey_secrets;
struct grey_service;
struct grey_snapshot_throttle;
struct grey_state_serving;
struct grey_state_size;
struct grey_write_op;
struct grey_write_batch;
struct grey_partition_state;
struct grey_value_sink;
struct grey_value_done;
struct grey_scan_request;
struct grey_scan_item;
struct grey_scan_done;
struct grey_storage_view;
struct grey_storage_import;
struct grey_storage_limits;
struct grey_storage_statistics;
struct grey_storage;
struct grey_storage_backlog;
struct grey_storage_integrity;
struct grey_storage_key_counts;
struct grey_storage_sizes;
struct grey_storage_space;
struct grey_storage_throttle;
struct grey_storage_verify_runs;
struct grey_transient_meter;
struct grey_transport;

struct grey_object_functions {
  struct grey_object *(*query)(struct grey_object *self, const char *interface_id);
  void (*retain)(struct grey_object *self);
  void (*release)(struct grey_object *self);
};
struct grey_object {
  const struct grey_object_functions *functions;
};

struct grey_handler_functions {
  void *(*extension)(struct grey_handler *self, const char *interface_id);
};
struct grey_handler {
  const struct grey_handler_functions *functions;
};

struct grey_byte_view {
  const uint8_t *data;
  uint64_t size;
};

struct grey_buffer_ref {
  const uint8_t *data;
  uint64_t size;
  struct grey_object *owner;
};

enum {
  GREY_STATUS_CODE_OK = 0,
  GREY_STATUS_CODE_CANCELLED = 1,
  GREY_STATUS_CODE_NOT_FOUND = 2,
  GREY_STATUS_CODE_ALREADY_EXISTS = 3,
  GREY_STATUS_CODE_INVALID_ARGUMENT = 4,
  GREY_STATUS_CODE_FAILED_PRECONDITION = 5,
  GREY_STATUS_CODE_CORRUPTION = 6,
  GREY_STATUS_CODE_IO_ERROR = 7,
  GREY_STATUS_CODE_NO_SPACE = 8,
  GREY_STATUS_CODE_BUSY = 9,
  GREY_STATUS_CODE_WOULD_BLOCK = 10,
  GREY_STATUS_CODE_TIMED_OUT = 11,
  GREY_STATUS_CODE_CLOSED = 12,
  GREY_STATUS_CODE_REFUSED = 13,
  GREY_STATUS_CODE_UNREACHABLE = 14,
  GREY_STATUS_CODE_NOT_LEADER = 15,
  GREY_STATUS_CODE_NOT_PROPOSED = 16,
  GREY_STATUS_CODE_LOST = 17,
  GREY_STATUS_CODE_UNKNOWN_OUTCOME = 18,
  GREY_STATUS_CODE_NO_QUORUM = 19,
  GREY_STATUS_CODE_UNSUPPORTED = 20,
  GREY_STATUS_CODE_INCOMPATIBLE = 21,
  GREY_STATUS_CODE_PERMISSION_DENIED = 22,
  GREY_STATUS_CODE_EXPIRED = 23,
  GREY_STATUS_CODE_TOO_LARGE = 24,
  GREY_STATUS_CODE_FAILED = 25
};
typedef uint32_t grey_status_code;

struct grey_status {
  uint32_t code;
  int32_t os_error;
  const char *text;
};

struct grey_error_text {
  uint32_t struct_size;
  char text[1020];
};

#define GREY_SDK_MAJOR 1

#define GREY_SDK_MINOR 3

#define GREY_DESCRIPTOR_SECTION ".grey.plugin"

#define GREY_DESCRIPTOR_MAGIC {'G', 'R', 'E', 'Y', 'P', 'L', 'U', 'G'}

#define GREY_OWNS_THREADS 1

#define GREY_OWNS_IO 2

#define GREY_SENDS_PLAINTEXT 4

#define GREY_REQUIRES_TLS 8

#define GREY_REPORTS_RELOADS 16

#define GREY_SERVES_ADMIN_API 32

struct grey_option_descriptor {
  char name[40];
  char type[16];
  char default_text[64];
  char allowed[96];
  char documentation[296];
};

#define GREY_MAX_INTERFACES 8

#define GREY_MAX_OPTIONS 32

struct grey_plugin_descriptor {
  char magic[8];
  uint32_t struct_size;
  uint16_t sdk_major;
  uint16_t sdk_minor;
  uint32_t flags;
  uint32_t option_count;
  char name[32];
  char version[24];
  char license[32];
  char summary[128];
  char kind[16];
  char provides[8][40];
  char needs[8][40];
  struct grey_option_descriptor options[32];
};

struct grey_completion_functions {
  void (*complete)(struct grey_completion *self, struct grey_status status);
};
struct grey_completion {
  const struct grey_completion_functions *functions;
};

#define GREY_PLUGIN_ID "grey.plugin/1"
struct grey_plugin_functions {
  struct grey_object *(*query)(struct grey_plugin *self, const char *interface_id);
  void (*retain)(struct grey_plugin *self);
  void (*release)(struct grey_plugin *self);
  struct grey_status (*start)(struct grey_plugin *self, struct grey_error_text *error);
  void (*drain)(struct grey_plugin *self, struct grey_completion *done);
  void (*stop)(struct grey_plugin *self, struct grey_completion *done);
};
struct grey_plugin {
  const struct grey_plugin_functions *functions;
};

enum {
  GREY_REPLICA_ROLE_VOTER = 0,
  GREY_REPLICA_ROLE_LEARNER = 1,
  GREY_REPLICA_ROLE_INCOMING = 2,
  GREY_REPLICA_ROLE_OUTGOING = 3
};
typedef uint32_t grey_replica_role;

struct grey_replica_placement {
  uint64_t replica_id;
  uint32_t node_number;
  uint32_t role;
};

enum {
  GREY_PROPOSAL_OUTCOME_COMMITTED = 0,
  GREY_PROPOSAL_OUTCOME_NOT_PROPOSED = 1,
  GREY_PROPOSAL_OUTCOME_LOST = 2,
  GREY_PROPOSAL_OUTCOME_UNKNOWN = 3
};
typedef uint32_t grey_proposal_outcome;

struct grey_proposal_functions {
  void (*resolved)(struct grey_proposal *self, uint32_t outcome, struct grey_status why, uint64_t
      index);
};
struct grey_proposal {
  const struct grey_proposal_functions *functions;
};

struct grey_read_done_functions {
  void (*readable)(struct grey_read_done *self, struct grey_status status);
};
struct grey_read_done {
  const struct grey_read_done_functions *functions;
};

enum {
  GREY_GROUP_ROLE_FOLLOWER = 0,
  GREY_GROUP_ROLE_CANDIDATE = 1,
  GREY_GROUP_ROLE_LEADER = 2,
  GREY_GROUP_ROLE_LEARNER = 3,
  GREY_GROUP_ROLE_FAILED = 4,
  GREY_GROUP_ROLE_REMOVED = 5
};
typedef uint32_t grey_group_role;

enum {
  GREY_REPLICA_PROGRESS_REPLICATE = 0,
  GREY_REPLICA_PROGRESS_PROBE = 1,
  GREY_REPLICA_PROGRESS_SNAPSHOT = 2,
  GREY_REPLICA_PROGRESS_UNKNOWN = 3
};
typedef uint32_t grey_replica_progress;

struct grey_group_status {
  uint32_t struct_size;
  uint32_t role;
  uint64_t term;
  uint32_t leader;
  uint32_t quorum_reachable;
  uint64_t commit_index;
  uint64_t applied_index;
  uint64_t last_index;
  uint64_t first_index;
  uint32_t installed;
  uint32_t replica_count;
  const char *problem;
  uint64_t current_at_ns;
  uint32_t writable;
  uint32_t no_space;
  uint32_t joint;
  uint32_t no_read_quorum;
  uint32_t asleep;
  uint32_t older_copy;
  uint32_t configuration_committed;
  uint32_t reserved;
  uint64_t configuration_index;
  uint64_t retired;
  uint64_t received_bytes;
  uint32_t slow_disk;
  uint32_t reserved2;
};

struct grey_replica_status {
  uint64_t replica_id;
  uint32_t node_number;
  uint32_t role;
  uint32_t progress;
  uint32_t recently_active;
  uint64_t match_index;
};

#define GREY_GROUP_ID "grey.group/1"
struct grey_group_functions {
  struct grey_object *(*query)(struct grey_group *self, const char *interface_id);
  void (*retain)(struct grey_group *self);
  void (*release)(struct grey_group *self);
  uint32_t (*loop_index)(struct grey_group *self);
  void (*propose)(struct grey_group *self, const struct grey_buffer_ref *payload, struct
      grey_proposal *proposal);
  void (*read_index)(struct grey_group *self, uint64_t timeout_ns, struct grey_read_done *done);
  void (*status)(struct grey_group *self, struct grey_group_status *out);
  uint32_t (*replicas)(struct grey_group *self, struct grey_replica_status *out, uint32_t capacity);
  void (*transfer)(struct grey_group *self, uint32_t node_number, struct grey_completion *done);
  void (*keep_leadership)(struct grey_group *self, uint64_t for_ns);
  void (*reconfigure)(struct grey_group *self, const struct grey_replica_placement *replicas,
      uint32_t count, struct grey_completion *done);
  void (*stop)(struct grey_group *self, struct grey_completion *done);
  void (*set_quorums)(struct grey_group *self, uint32_t write_quorum, uint32_t read_quorum);
};
struct grey_group {
  const struct grey_group_functions *functions;
};

struct grey_task_functions {
  void (*run)(struct grey_task *self);
};
struct grey_task {
  const struct grey_task_functions *functions;
};

enum {
  GREY_TURN_PHASE_STEP = 0,
  GREY_TURN_PHASE_LOG = 1,
  GREY_TURN_PHASE_FLUSH = 2
};
typedef uint32_t grey_turn_phase;

#define GREY_TIMER_ID "grey.host.timer/1"
struct grey_timer_functions {
  struct grey_object *(*query)(struct grey_timer *self, const char *interface_id);
  void (*retain)(struct grey_timer *self);
  void (*release)(struct grey_timer *self);
  void (*arm)(struct grey_timer *self, uint64_t deadline_ns);
  void (*cancel)(struct grey_timer *self);
};
struct grey_timer {
  const struct grey_timer_functions *functions;
};

#define GREY_LOOP_ID "grey.host.loop/1"
struct grey_loop_functions {
  struct grey_object *(*query)(struct grey_loop *self, const char *interface_id);
  void (*retain)(struct grey_loop *self);
  void (*release)(struct grey_loop *self);
  uint32_t (*index)(struct grey_loop *self);
  bool (*is_current)(struct grey_loop *self);
  uint64_t (*now_ns)(struct grey_loop *self);
  void (*post)(struct grey_loop *self, struct grey_task *task);
  void (*defer)(struct grey_loop *self, uint32_t phase, struct grey_task *task);
  struct grey_timer *(*make_timer)(struct grey_loop *self, struct grey_task *task);
};
struct grey_loop {
  const struct grey_loop_functions *functions;
};

#define GREY_WORKERS_ID "grey.host.workers/1"
struct grey_workers_functions {
  struct grey_object *(*query)(struct grey_workers *self, const char *interface_id);
  void (*retain)(struct grey_workers *self);
  void (*release)(struct grey_workers *self);
  bool (*submit)(struct grey_workers *self, struct grey_task *task);
};
struct grey_workers {
  const struct grey_workers_functions *functions;
};

#define GREY_CLOCK_ID "grey.host.clock/1"
struct grey_clock_functions {
  struct grey_object *(*query)(struct grey_clock *self, const char *interface_id);
  void (*retain)(struct grey_clock *self);
  void (*release)(struct grey_clock *self);
  uint64_t (*monotonic_ns)(struct grey_clock *self);
  uint64_t (*wall_ms)(struct grey_clock *self);
};
struct grey_clock {
  const struct grey_clock_functions *functions;
};

#define GREY_RANDOM_ID "grey.host.random/1"
struct grey_random_functions {
  struct grey_object *(*query)(struct grey_random *self, const char *interface_id);
  void (*retain)(struct grey_random *self);
  void (*release)(struct grey_random *self);
  uint64_t (*next)(struct grey_random *self);
};
struct grey_random {
  const struct grey_random_functions *functions;
};

struct grey_applied_state {
  uint64_t index;
  uint64_t term;
};

struct grey_snapshot_chunk_done_functions {
  void (*chunk)(struct grey_snapshot_chunk_done *self, struct grey_status status, const struct
      grey_buffer_ref *bytes, bool last);
};
struct grey_snapshot_chunk_done {
  const struct grey_snapshot_chunk_done_functions *functions;
};

struct grey_snapshot_progress {
  uint64_t offset;
  uint32_t checksum;
  uint32_t reserved;
  struct grey_byte_view cursor;
};

#define GREY_SNAPSHOT_READER_ID "grey.snapshot_reader/1"
struct grey_snapshot_reader_functions {
  struct grey_object *(*query)(struct grey_snapshot_reader *self, const char *interface_id);
  void (*retain)(struct grey_snapshot_reader *self);
  void (*release)(struct grey_snapshot_reader *self);
  struct grey_applied_state (*state)(struct grey_snapshot_reader *self);
  void (*read_next)(struct grey_snapshot_reader *self, uint64_t max_bytes, struct
      grey_snapshot_chunk_done *done);
  struct grey_status (*seek)(struct grey_snapshot_reader *self, struct grey_byte_view cursor);
};
struct grey_snapshot_reader {
  const struct grey_snapshot_reader_functions *functions;
};

#define GREY_SNAPSHOT_WRITER_ID "grey.snapshot_writer/1"
struct grey_snapshot_writer_functions {
  struct grey_object *(*query)(struct grey_snapshot_writer *self, const char *interface_id);
  void (*retain)(struct grey_snapshot_writer *self);
  void (*release)(struct grey_snapshot_writer *self);
  void (*progress)(struct grey_snapshot_writer *self, struct grey_snapshot_progress *out);
  void (*write)(struct grey_snapshot_writer *self, struct grey_byte_view chunk, uint32_t checksum,
      struct grey_completion *done);
  void (*commit)(struct grey_snapshot_writer *self, struct grey_completion *done);
};
struct grey_snapshot_writer {
  const struct grey_snapshot_writer_functions *functions;
};

struct grey_committed_entry {
  uint64_t index;
  uint64_t term;
  uint64_t timestamp_ms;
  struct grey_buffer_ref payload;
  struct grey_proposal *proposal;
};

struct grey_state_machine_functions {
  void *(*extension)(struct grey_state_machine *self, const char *interface_id);
  struct grey_applied_state (*applied)(struct grey_state_machine *self);
  struct grey_status (*apply)(struct grey_state_machine *self, const struct grey_committed_entry
      *entries, uint32_t count, struct grey_completion *later);
  uint64_t (*durable_index)(struct grey_state_machine *self);
  void (*make_durable)(struct grey_state_machine *self, struct grey_completion *done);
  struct grey_status (*open_snapshot)(struct grey_state_machine *self, struct grey_snapshot_reader
      **out);
  struct grey_status (*begin_install)(struct grey_state_machine *self, struct grey_applied_state
      state, struct grey_byte_view label, struct grey_snapshot_writer **out);
  struct grey_byte_view (*installed_label)(struct grey_state_machine *self);
  void (*group_changed)(struct grey_state_machine *self);
  bool (*foretell)(struct grey_state_machine *self, const struct grey_committed_entry *entry);
};
struct grey_state_machine {
  const struct grey_state_machine_functions *functions;
};

#define GREY_CONTROL_GROUP 0

#define GREY_GROUP_IS_NEW 1

struct grey_group_options {
  uint32_t struct_size;
  uint32_t group;
  uint64_t replica_id;
  const struct grey_replica_placement *replicas;
  uint32_t replica_count;
  uint32_t write_quorum;
  uint32_t read_quorum;
  union {
    uint32_t flags;
    uint32_t reserved;
  };
  uint64_t begin_index;
  uint64_t begin_term;
};

enum {
  GREY_REPLICA_LOG_NONE = 0,
  GREY_REPLICA_LOG_KEPT = 1,
  GREY_REPLICA_LOG_REMOVED = 2,
  GREY_REPLICA_LOG_DROPPED = 3
};
typedef uint32_t grey_replica_log;

#define GREY_CONSENSUS_ID "grey.consensus/1"
struct grey_consensus_functions {
  struct grey_object *(*query)(struct grey_consensus *self, const char *interface_id);
  void (*retain)(struct grey_consensus *self);
  void (*release)(struct grey_consensus *self);
  uint32_t (*loop_of)(struct grey_consensus *self, uint32_t group);
  uint64_t (*replica_of)(struct grey_consensus *self, uint32_t group, grey_replica_log *left);
  struct grey_status (*open_group)(struct grey_consensus *self, const struct grey_group_options
      *options, struct grey_state_machine *machine, struct grey_group **out, struct grey_error_text
      *error);
  void (*drop_group)(struct grey_consensus *self, uint32_t group, uint64_t replica_id, struct
      grey_completion *done);
};
struct grey_consensus {
  const struct grey_consensus_functions *functions;
};

enum {
  GREY_DAMAGE_NONE = 0,
  GREY_DAMAGE_MENDABLE = 1,
  GREY_DAMAGE_LOST = 2,
  GREY_DAMAGE_MARKED = 3,
  GREY_DAMAGE_BEYOND_REPAIR = 4
};
typedef uint32_t grey_damage;

#define GREY_WHOLE_FILE UINT64_C(18446744073709551615)

struct grey_finding {
  uint32_t struct_size;
  uint32_t damage;
  const char *path;
  uint64_t offset;
  const char *meaning;
  const char *remedy;
};

struct grey_examiner_functions {
  void *(*extension)(struct grey_examiner *self, const char *interface_id);
  void (*progress)(struct grey_examiner *self, const char *what, uint64_t done, uint64_t total);
  void (*found)(struct grey_examiner *self, const struct grey_finding *finding);
  struct grey_status (*set_aside)(struct grey_examiner *self, const char *path);
  struct grey_status (*keep_copy)(struct grey_examiner *self, const char *path);
};
struct grey_examiner {
  const struct grey_examiner_functions *functions;
};

#define GREY_MAINTENANCE_ID "grey.maintenance/1"
struct grey_maintenance_functions {
  struct grey_object *(*query)(struct grey_maintenance *self, const char *interface_id);
  void (*retain)(struct grey_maintenance *self);
  void (*release)(struct grey_maintenance *self);
  struct grey_status (*check)(struct grey_maintenance *self, struct grey_examiner *examiner, struct
      grey_error_text *error);
  struct grey_status (*repair)(struct grey_maintenance *self, struct grey_examiner *examiner, struct
      grey_error_text *error);
};
struct grey_maintenance {
  const struct grey_maintenance_functions *functions;
};

struct grey_member_record {
  uint32_t struct_size;
  uint32_t number;
  uint8_t cluster_id[16];
  uint8_t instance_uuid[16];
  char node_id[72];
  uint32_t copies;
};

#define GREY_CLUSTER_RECORD_ID "grey.cluster_record/1"
struct grey_cluster_record_functions {
  struct grey_object *(*query)(struct grey_cluster_record *self, const char *interface_id);
  void (*retain)(struct grey_cluster_record *self);
  void (*release)(struct grey_cluster_record *self);
  struct grey_status (*member)(struct grey_cluster_record *self, uint32_t number, const char
      *node_id, struct grey_member_record *out);
};
struct grey_cluster_record {
  const struct grey_cluster_record_functions *functions;
};

enum {
  GREY_LOG_FIT_FITS = 0,
  GREY_LOG_FIT_AHEAD = 1,
  GREY_LOG_FIT_BEHIND = 2,
  GREY_LOG_FIT_UNKNOWN = 3
};
typedef uint32_t grey_log_fit;

#define GREY_LOG_RECORD_ID "grey.log_record/1"
struct grey_log_record_functions {
  struct grey_object *(*query)(struct grey_log_record *self, const char *interface_id);
  void (*retain)(struct grey_log_record *self);
  void (*release)(struct grey_log_record *self);
  uint32_t (*node_number)(struct grey_log_record *self);
  uint32_t (*copies)(struct grey_log_record *self);
  uint32_t (*compare)(struct grey_log_record *self, uint32_t group, uint64_t applied_index, uint64_t
      applied_term, struct grey_byte_view label);
};
struct grey_log_record {
  const struct grey_log_record_functions *functions;
};

struct grey_group_remains {
  uint32_t struct_size;
  uint32_t group;
  uint64_t first_index;
  uint64_t last_index;
  uint64_t reached_index;
  uint64_t term;
  uint64_t begin_ms;
  uint64_t end_ms;
};

struct grey_remains_reader_functions {
  struct grey_status (*group)(struct grey_remains_reader *self, const struct grey_group_remains
      *remains);
  struct grey_status (*entries)(struct grey_remains_reader *self, const struct grey_committed_entry
      *entries, uint32_t count);
};
struct grey_remains_reader {
  const struct grey_remains_reader_functions *functions;
};

#define GREY_LOG_REMAINS_ID "grey.log_remains/1"
struct grey_log_remains_functions {
  struct grey_object *(*query)(struct grey_log_remains *self, const char *interface_id);
  void (*retain)(struct grey_log_remains *self);
  void (*release)(struct grey_log_remains *self);
  struct grey_status (*read)(struct grey_log_remains *self, struct grey_remains_reader *reader);
  struct grey_status (*begin_anew)(struct grey_log_remains *self, const struct grey_group_options
      *groups, uint32_t count);
};
struct grey_log_remains {
  const struct grey_log_remains_functions *functions;
};

#define GREY_SALVAGE_ID "grey.salvage/1"
struct grey_salvage_functions {
  struct grey_object *(*query)(struct grey_salvage *self, const char *interface_id);
  void (*retain)(struct grey_salvage *self);
  void (*release)(struct grey_salvage *self);
  struct grey_status (*salvage)(struct grey_salvage *self, struct grey_examiner *examiner, struct
      grey_error_text *error);
};
struct grey_salvage {
  const struct grey_salvage_functions *functions;
};

#define GREY_LOSS_ACCEPTANCE_ID "grey.loss_acceptance/1"
struct grey_loss_acceptance_functions {
  struct grey_object *(*query)(struct grey_loss_acceptance *self, const char *interface_id);
  void (*retain)(struct grey_loss_acceptance *self);
  void (*release)(struct grey_loss_acceptance *self);
  struct grey_status (*accept)(struct grey_loss_acceptance *self, bool only_tell, struct
      grey_examiner *examiner, struct grey_error_text *error);
};
struct grey_loss_acceptance {
  const struct grey_loss_acceptance_functions *functions;
};

#define GREY_CLIENT_API_ID "grey.api/1"
struct grey_client_api_functions {
  struct grey_object *(*query)(struct grey_client_api *self, const char *interface_id);
  void (*retain)(struct grey_client_api *self);
  void (*release)(struct grey_client_api *self);
  const char *(*address)(struct grey_client_api *self);
};
struct grey_client_api {
  const struct grey_client_api_functions *functions;
};

#define GREY_MAX_EXTERNAL_TOKEN_BYTES 16384

#define GREY_MAX_EXTERNAL_NAME_BYTES 512

#define GREY_MAX_EXTERNAL_GROUPS 1024

enum {
  GREY_AUTH_OUTCOME_UNRECOGNIZED = 0,
  GREY_AUTH_OUTCOME_ACCEPTED = 1,
  GREY_AUTH_OUTCOME_REJECTED = 2,
  GREY_AUTH_OUTCOME_UNAVAILABLE = 3
};
typedef uint32_t grey_auth_outcome;

struct grey_auth_result {
  uint32_t struct_size;
  uint32_t outcome;
  const char *message;
  struct grey_byte_view name;
  const struct grey_byte_view *groups;
  uint64_t group_count;
  uint64_t expires_ms;
};

struct grey_auth_done_functions {
  void *(*extension)(struct grey_auth_done *self, const char *interface_id);
  void (*done)(struct grey_auth_done *self, const struct grey_auth_result *result);
};
struct grey_auth_done {
  const struct grey_auth_done_functions *functions;
};

#define GREY_AUTHENTICATOR_ID "grey.authenticator/1"
struct grey_authenticator_functions {
  struct grey_object *(*query)(struct grey_authenticator *self, const char *interface_id);
  void (*retain)(struct grey_authenticator *self);
  void (*release)(struct grey_authenticator *self);
  void (*authenticate)(struct grey_authenticator *self, struct grey_byte_view token, struct
      grey_auth_done *done);
};
struct grey_authenticator {
  const struct grey_authenticator_functions *functions;
};

#define GREY_PEER_CERTIFICATE_ID "grey.certificate/1"
struct grey_peer_certificate_functions {
  struct grey_object *(*query)(struct grey_peer_certificate *self, const char *interface_id);
  void (*retain)(struct grey_peer_certificate *self);
  void (*release)(struct grey_peer_certificate *self);
  uint32_t (*name_count)(struct grey_peer_certificate *self);
  const char *(*name)(struct grey_peer_certificate *self, uint32_t index);
  const char *(*issuer)(struct grey_peer_certificate *self);
  uint64_t (*expires_ms)(struct grey_peer_certificate *self);
  const uint8_t *(*fingerprint)(struct grey_peer_certificate *self);
};
struct grey_peer_certificate {
  const struct grey_peer_certificate_functions *functions;
};

#define GREY_ENCRYPTED_STREAM_ID "grey.encrypted_stream/1"
struct grey_encrypted_stream_functions {
  struct grey_object *(*query)(struct grey_encrypted_stream *self, const char *interface_id);
  void (*retain)(struct grey_encrypted_stream *self);
  void (*release)(struct grey_encrypted_stream *self);
};
struct grey_encrypted_stream {
  const struct grey_encrypted_stream_functions *functions;
};

#define GREY_RENEWAL_HANDLER_ID "grey.renewal/1"
struct grey_renewal_handler_functions {
  void (*on_renewal_wanted)(struct grey_renewal_handler *self);
};
struct grey_renewal_handler {
  const struct grey_renewal_handler_functions *functions;
};

#define GREY_CERTIFICATE_SUBJECT_ID "grey.certificate_subject/1"
struct grey_certificate_subject_functions {
  struct grey_object *(*query)(struct grey_certificate_subject *self, const char *interface_id);
  void (*retain)(struct grey_certificate_subject *self);
  void (*release)(struct grey_certificate_subject *self);
  const char *(*common_name)(struct grey_certificate_subject *self);
};
struct grey_certificate_subject {
  const struct grey_certificate_subject_functions *functions;
};

enum {
  GREY_CLAIM_KIND_INDEPENDENT = 0,
  GREY_CLAIM_KIND_ORDERED = 1,
  GREY_CLAIM_KIND_SHARED = 2
};
typedef uint32_t grey_claim_kind;

struct grey_memory_waiter_functions {
  void (*memory_ready)(struct grey_memory_waiter *self, uint32_t granted);
};
struct grey_memory_waiter {
  const struct grey_memory_waiter_functions *functions;
};

struct grey_memory_usage {
  uint32_t struct_size;
  uint32_t requests;
  uint64_t bytes;
  uint64_t response_bytes;
  uint64_t retained_bytes;
  uint32_t is_blocked;
  uint32_t is_half_closed;
};

#define GREY_MEMORY_RESERVATION_ID "grey.memory_reservation/1"
struct grey_memory_reservation_functions {
  struct grey_object *(*query)(struct grey_memory_reservation *self, const char *interface_id);
  void (*retain)(struct grey_memory_reservation *self);
  void (*release)(struct grey_memory_reservation *self);
  uint64_t (*bytes)(struct grey_memory_reservation *self);
  uint32_t (*try_resize)(struct grey_memory_reservation *self, uint64_t bytes);
  void (*wait)(struct grey_memory_reservation *self, uint64_t bytes, uint64_t timeout_ns, struct
      grey_memory_waiter *waiter);
};
struct grey_memory_reservation {
  const struct grey_memory_reservation_functions *functions;
};

#define GREY_CONNECTION_MEMORY_ID "grey.memory_account/2"
struct grey_connection_memory_functions {
  struct grey_object *(*query)(struct grey_connection_memory *self, const char *interface_id);
  void (*retain)(struct grey_connection_memory *self);
  void (*release)(struct grey_connection_memory *self);
  uint64_t (*limit_bytes)(struct grey_connection_memory *self);
  void (*report)(struct grey_connection_memory *self, const struct grey_memory_usage *usage);
  struct grey_memory_reservation *(*reserve)(struct grey_connection_memory *self, uint32_t kind);
  uint32_t (*may_start)(struct grey_connection_memory *self, uint32_t requests, struct grey_task
      *turn);
  uint32_t (*may_buffer)(struct grey_connection_memory *self);
  uint32_t (*may_retain)(struct grey_connection_memory *self, uint64_t total_bytes);
  uint32_t (*starves_others)(struct grey_connection_memory *self);
};
struct grey_connection_memory {
  const struct grey_connection_memory_functions *functions;
};

#define GREY_MEMORY_BUDGETS_ID "grey.client_memory/2"
struct grey_memory_budgets_functions {
  struct grey_object *(*query)(struct grey_memory_budgets *self, const char *interface_id);
  void (*retain)(struct grey_memory_budgets *self);
  void (*release)(struct grey_memory_budgets *self);
  void (*contribute)(struct grey_memory_budgets *self, uint64_t bytes);
  struct grey_connection_memory *(*open_account)(struct grey_memory_budgets *self, struct grey_loop
      *loop);
};
struct grey_memory_budgets {
  const struct grey_memory_budgets_functions *functions;
};

struct grey_stream_handler_functions {
  void *(*extension)(struct grey_stream_handler *self, const char *interface_id);
  void (*on_data)(struct grey_stream_handler *self, struct grey_stream *stream, struct
      grey_byte_view bytes);
  void (*on_writable)(struct grey_stream_handler *self, struct grey_stream *stream);
  void (*on_closed)(struct grey_stream_handler *self, struct grey_stream *stream, struct grey_status
      status);
  bool (*on_end)(struct grey_stream_handler *self, struct grey_stream *);
};
struct grey_stream_handler {
  const struct grey_stream_handler_functions *functions;
};

#define GREY_STREAM_ID "grey.host.stream/1"
struct grey_stream_functions {
  struct grey_object *(*query)(struct grey_stream *self, const char *interface_id);
  void (*retain)(struct grey_stream *self);
  void (*release)(struct grey_stream *self);
  struct grey_loop *(*loop)(struct grey_stream *self);
  void (*set_handler)(struct grey_stream *self, struct grey_stream_handler *handler);
  struct grey_status (*write)(struct grey_stream *self, struct grey_byte_view bytes);
  struct grey_status (*write_buffer)(struct grey_stream *self, const struct grey_buffer_ref
      *buffer);
  uint64_t (*unsent_bytes)(struct grey_stream *self);
  void (*pause_reading)(struct grey_stream *self);
  void (*resume_reading)(struct grey_stream *self);
  void (*close)(struct grey_stream *self);
  void (*abort)(struct grey_stream *self);
  const char *(*remote_address)(struct grey_stream *self);
};
struct grey_stream {
  const struct grey_stream_functions *functions;
};

struct grey_acceptor_functions {
  void *(*extension)(struct grey_acceptor *self, const char *interface_id);
  void (*on_accept)(struct grey_acceptor *self, struct grey_stream *stream);
};
struct grey_acceptor {
  const struct grey_acceptor_functions *functions;
};

#define GREY_LISTENER_ID "grey.host.listener/1"
struct grey_listener_functions {
  struct grey_object *(*query)(struct grey_listener *self, const char *interface_id);
  void (*retain)(struct grey_listener *self);
  void (*release)(struct grey_listener *self);
  void (*close)(struct grey_listener *self);
};
struct grey_listener {
  const struct grey_listener_functions *functions;
};

struct grey_connect_done_functions {
  void (*connected)(struct grey_connect_done *self, struct grey_status status, struct grey_stream
      *stream);
};
struct grey_connect_done {
  const struct grey_connect_done_functions *functions;
};

struct grey_net_address {
  uint8_t ip[16];
  uint16_t port;
  uint8_t is_v6;
  uint8_t reserved;
  uint32_t zone;
};

struct grey_datagram_handler_functions {
  void *(*extension)(struct grey_datagram_handler *self, const char *interface_id);
  void (*on_datagram)(struct grey_datagram_handler *self, const struct grey_net_address *from,
      struct grey_byte_view bytes);
};
struct grey_datagram_handler {
  const struct grey_datagram_handler_functions *functions;
};

#define GREY_DATAGRAM_ID "grey.host.datagram/1"
struct grey_datagram_functions {
  struct grey_object *(*query)(struct grey_datagram *self, const char *interface_id);
  void (*retain)(struct grey_datagram *self);
  void (*release)(struct grey_datagram *self);
  void (*send)(struct grey_datagram *self, const struct grey_net_address *to, struct grey_byte_view
      bytes);
};
struct grey_datagram {
  const struct grey_datagram_functions *functions;
};

struct grey_resolve_done_functions {
  void (*resolved)(struct grey_resolve_done *self, struct grey_status status, const struct
      grey_net_address *addresses, uint32_t count);
};
struct grey_resolve_done {
  const struct grey_resolve_done_functions *functions;
};

#define GREY_NET_ID "grey.host.net/1"
struct grey_net_functions {
  struct grey_object *(*query)(struct grey_net *self, const char *interface_id);
  void (*retain)(struct grey_net *self);
  void (*release)(struct grey_net *self);
  struct grey_status (*listen)(struct grey_net *self, const char *address, struct grey_acceptor
      *acceptor, struct grey_listener **out, struct grey_error_text *error);
  void (*connect)(struct grey_net *self, struct grey_loop *loop, const char *address, uint64_t
      timeout_ns, struct grey_connect_done *done);
  struct grey_status (*bind_datagram)(struct grey_net *self, struct grey_loop *loop, const char
      *address, struct grey_datagram_handler *handler, struct grey_datagram **out, struct
      grey_error_text *error);
  void (*resolve)(struct grey_net *self, struct grey_loop *loop, const char *address, struct
      grey_resolve_done *done);
};
struct grey_net {
  const struct grey_net_functions *functions;
};

#define GREY_CROWD_ACCEPTOR_ID "grey.host.crowd_acceptor/1"
struct grey_crowd_acceptor_functions {
  void (*make_room)(struct grey_crowd_acceptor *self, struct grey_loop *loop);
};
struct grey_crowd_acceptor {
  const struct grey_crowd_acceptor_functions *functions;
};

#define GREY_ENCRYPTION_KEY_BYTES 32

#define GREY_MAX_MASTER_KEYS 16

struct grey_master_key_receiver_functions {
  void *(*extension)(struct grey_master_key_receiver *self, const char *interface_id);
  void (*on_master_key)(struct grey_master_key_receiver *self, const uint8_t *key);
};
struct grey_master_key_receiver {
  const struct grey_master_key_receiver_functions *functions;
};

#define GREY_KEY_PROVIDER_ID "grey.key_provider/1"
struct grey_key_provider_functions {
  struct grey_object *(*query)(struct grey_key_provider *self, const char *interface_id);
  void (*retain)(struct grey_key_provider *self);
  void (*release)(struct grey_key_provider *self);
  struct grey_status (*fetch_keys)(struct grey_key_provider *self, struct grey_master_key_receiver
      *receiver, struct grey_error_text *error);
};
struct grey_key_provider {
  const struct grey_key_provider_functions *functions;
};

#define GREY_DATA_KEYS_ID "grey.host.data_keys/1"
struct grey_data_keys_functions {
  struct grey_object *(*query)(struct grey_data_keys *self, const char *interface_id);
  void (*retain)(struct grey_data_keys *self);
  void (*release)(struct grey_data_keys *self);
  uint64_t (*active_key)(struct grey_data_keys *self);
  struct grey_status (*derive_key)(struct grey_data_keys *self, uint64_t key_id, struct
      grey_byte_view salt, const char *purpose, uint8_t *out);
  void (*fill_random)(struct grey_data_keys *self, uint8_t *out, uint64_t size);
};
struct grey_data_keys {
  const struct grey_data_keys_functions *functions;
};

struct grey_encryption_usage {
  uint32_t struct_size;
  uint32_t rewriting;
  uint64_t plaintext_bytes;
  uint64_t old_key_bytes;
  uint64_t active_key_bytes;
  char obstacle[512];
};

struct grey_encrypted_files_functions {
  struct grey_object *(*query)(struct grey_encrypted_files *self, const char *interface_id);
  void (*retain)(struct grey_encrypted_files *self);
  void (*release)(struct grey_encrypted_files *self);
  struct grey_status (*encryption_usage)(struct grey_encrypted_files *self, struct
      grey_encryption_usage *out);
  struct grey_status (*start_rewrite)(struct grey_encrypted_files *self);
};
struct grey_encrypted_files {
  const struct grey_encrypted_files_functions *functions;
};

#define GREY_STORAGE_ENCRYPTION_ID "grey.storage_encryption/1"
struct grey_storage_encryption_functions {
  struct grey_object *(*query)(struct grey_storage_encryption *self, const char *interface_id);
  void (*retain)(struct grey_storage_encryption *self);
  void (*release)(struct grey_storage_encryption *self);
  struct grey_status (*encryption_usage)(struct grey_storage_encryption *self, struct
      grey_encryption_usage *out);
  struct grey_status (*start_rewrite)(struct grey_storage_encryption *self);
};
struct grey_storage_encryption {
  const struct grey_storage_encryption_functions *functions;
};

#define GREY_CONSENSUS_ENCRYPTION_ID "grey.consensus_encryption/1"
struct grey_consensus_encryption_functions {
  struct grey_object *(*query)(struct grey_consensus_encryption *self, const char *interface_id);
  void (*retain)(struct grey_consensus_encryption *self);
  void (*release)(struct grey_consensus_encryption *self);
  struct grey_status (*encryption_usage)(struct grey_consensus_encryption *self, struct
      grey_encryption_usage *out);
  struct grey_status (*start_rewrite)(struct grey_consensus_encryption *self);
};
struct grey_consensus_encryption {
  const struct grey_consensus_encryption_functions *functions;
};

struct grey_key_state {
  uint32_t struct_size;
  uint32_t data_keys;
  uint64_t active_key;
  uint64_t active_since_unix_ms;
  uint64_t quarantine_bytes;
  char provider[32];
  char master_key[24];
};

#define GREY_KEY_ROTATION_ID "grey.host.key_rotation/1"
struct grey_key_rotation_functions {
  struct grey_object *(*query)(struct grey_key_rotation *self, const char *interface_id);
  void (*retain)(struct grey_key_rotation *self);
  void (*release)(struct grey_key_rotation *self);
  void (*key_state)(struct grey_key_rotation *self, struct grey_key_state *out);
  struct grey_status (*rotate_keys)(struct grey_key_rotation *self, uint32_t dry_run, struct
      grey_key_state *out, struct grey_error_text *error);
  struct grey_status (*check_keys)(struct grey_key_rotation *self, uint32_t refresh, struct
      grey_key_state *out, struct grey_error_text *error);
};
struct grey_key_rotation {
  const struct grey_key_rotation_functions *functions;
};

#define GREY_FILE_CREATE 1

#define GREY_FILE_EXCLUSIVE 2

#define GREY_FILE_READ_ONLY 4

#define GREY_WRITE_SYNC 1

#define GREY_FILE_ID "grey.host.file/1"
struct grey_file_functions {
  struct grey_object *(*query)(struct grey_file *self, const char *interface_id);
  void (*retain)(struct grey_file *self);
  void (*release)(struct grey_file *self);
  struct grey_status (*size)(struct grey_file *self, uint64_t *size);
  struct grey_status (*read)(struct grey_file *self, uint64_t offset, uint8_t *into, uint64_t size,
      uint64_t *got);
  struct grey_status (*write)(struct grey_file *self, uint64_t offset, struct grey_byte_view bytes);
  struct grey_status (*truncate)(struct grey_file *self, uint64_t size);
  struct grey_status (*sync)(struct grey_file *self);
  void (*submit_write)(struct grey_file *self, uint64_t offset, const struct grey_byte_view *parts,
      uint32_t count, uint32_t flags, struct grey_completion *done);
  void (*submit_read)(struct grey_file *self, uint64_t offset, uint8_t *into, uint64_t size,
      uint64_t *got, struct grey_completion *done);
};
struct grey_file {
  const struct grey_file_functions *functions;
};

struct grey_file_visitor_functions {
  void (*entry)(struct grey_file_visitor *self, const char *name, uint64_t size, bool is_directory);
};
struct grey_file_visitor {
  const struct grey_file_visitor_functions *functions;
};

#define GREY_FILES_ID "grey.host.files/1"
struct grey_files_functions {
  struct grey_object *(*query)(struct grey_files *self, const char *interface_id);
  void (*retain)(struct grey_files *self);
  void (*release)(struct grey_files *self);
  struct grey_status (*open)(struct grey_files *self, const char *path, uint32_t flags, struct
      grey_file **out);
  struct grey_status (*remove)(struct grey_files *self, const char *path);
  struct grey_status (*rename)(struct grey_files *self, const char *from, const char *to);
  struct grey_status (*make_directory)(struct grey_files *self, const char *path);
  struct grey_status (*sync_directory)(struct grey_files *self, const char *path);
  struct grey_status (*list)(struct grey_files *self, const char *path, struct grey_file_visitor
      *visitor);
  struct grey_status (*free_bytes)(struct grey_files *self, uint64_t *bytes);
  struct grey_status (*absolute_path)(struct grey_files *self, const char *path, char *out, uint64_t
      size);
};
struct grey_files {
  const struct grey_files_functions *functions;
};

#define GREY_FIXED_MEMBERSHIP_ID "grey.consensus.fixed_membership/1"
struct grey_fixed_membership_functions {
  struct grey_object *(*query)(struct grey_fixed_membership *self, const char *interface_id);
  void (*retain)(struct grey_fixed_membership *self);
  void (*release)(struct grey_fixed_membership *self);
  const char *(*reason)(struct grey_fixed_membership *self);
};
struct grey_fixed_membership {
  const struct grey_fixed_membership_functions *functions;
};

#define GREY_CHANNEL_CONSENSUS 1

#define GREY_CHANNEL_SNAPSHOT 2

#define GREY_CHANNEL_SERVICE 3

#define GREY_CHANNEL_MEMBERSHIP 4

struct grey_peer_info {
  uint32_t struct_size;
  uint32_t number;
  uint64_t boot_nonce;
  uint8_t instance_uuid[16];
  uint8_t cluster_id[16];
  char node_id[72];
  char version[24];
  char raft_address[264];
  char api_address[264];
  char gossip_address[264];
  uint32_t level;
  char zone[72];
  uint64_t encryption;
};

enum {
  GREY_PEER_DOWN_CLOSED = 0,
  GREY_PEER_DOWN_REFUSED = 1,
  GREY_PEER_DOWN_GOODBYE = 2,
  GREY_PEER_DOWN_REBOOTED = 3,
  GREY_PEER_DOWN_UNREACHABLE = 4,
  GREY_PEER_DOWN_REJECTED = 5,
  GREY_PEER_DOWN_ANOTHER = 6
};
typedef uint32_t grey_peer_down;

struct grey_peer_observer_functions {
  void *(*extension)(struct grey_peer_observer *self, const char *interface_id);
  void (*on_peer_up)(struct grey_peer_observer *self, const struct grey_peer_info *info);
  void (*on_peer_down)(struct grey_peer_observer *self, uint32_t number, uint32_t reason);
  void (*on_self)(struct grey_peer_observer *self, uint32_t number);
};
struct grey_peer_observer {
  const struct grey_peer_observer_functions *functions;
};

struct grey_peer_handler_functions {
  void *(*extension)(struct grey_peer_handler *self, const char *interface_id);
  uint32_t (*loop_of)(struct grey_peer_handler *self, uint32_t route);
  void (*on_message)(struct grey_peer_handler *self, uint32_t from, uint32_t route, const struct
      grey_buffer_ref *payload, const struct grey_peer_info *info);
};
struct grey_peer_handler {
  const struct grey_peer_handler_functions *functions;
};

struct grey_probe_done_functions {
  void (*probed)(struct grey_probe_done *self, struct grey_status status, const struct
      grey_peer_info *info, const char *why);
};
struct grey_probe_done {
  const struct grey_probe_done_functions *functions;
};

#define GREY_PEERS_ID "grey.host.peers/1"
struct grey_peers_functions {
  struct grey_object *(*query)(struct grey_peers *self, const char *interface_id);
  void (*retain)(struct grey_peers *self);
  void (*release)(struct grey_peers *self);
  void (*assign)(struct grey_peers *self, uint32_t number, const char *address, const char *node_id,
      const uint8_t *instance_uuid);
  void (*probe)(struct grey_peers *self, const char *address, struct grey_probe_done *done);
  void (*set_handler)(struct grey_peers *self, uint32_t channel, struct grey_peer_handler *handler);
  void (*add_observer)(struct grey_peers *self, struct grey_loop *loop, struct grey_peer_observer
      *observer);
  void (*remove_observer)(struct grey_peers *self, struct grey_loop *loop, struct grey_peer_observer
      *observer);
  struct grey_status (*send)(struct grey_peers *self, uint32_t number, uint32_t channel, uint32_t
      route, const struct grey_byte_view *parts, uint32_t count);
  bool (*info)(struct grey_peers *self, uint32_t number, struct grey_peer_info *out);
  void (*reset)(struct grey_peers *self, uint32_t number);
};
struct grey_peers {
  const struct grey_peers_functions *functions;
};

struct grey_foreign_peer_observer_functions {
  void *(*extension)(struct grey_foreign_peer_observer *self, const char *interface_id);
  void (*on_foreign_caller)(struct grey_foreign_peer_observer *self, const struct grey_peer_info
      *caller);
  void (*on_foreign_callee)(struct grey_foreign_peer_observer *self, uint32_t number, const char
      *address);
};
struct grey_foreign_peer_observer {
  const struct grey_foreign_peer_observer_functions *functions;
};

struct grey_unknown_member_observer_functions {
  void *(*extension)(struct grey_unknown_member_observer *self, const char *interface_id);
  void (*on_unknown_member)(struct grey_unknown_member_observer *self, const struct grey_peer_info
      *caller);
};
struct grey_unknown_member_observer {
  const struct grey_unknown_member_observer_functions *functions;
};

#define GREY_FOREIGN_PEERS_ID "grey.host.foreign_peers/1"
struct grey_foreign_peers_functions {
  struct grey_object *(*query)(struct grey_foreign_peers *self, const char *interface_id);
  void (*retain)(struct grey_foreign_peers *self);
  void (*release)(struct grey_foreign_peers *self);
  void (*set_observer)(struct grey_foreign_peers *self, struct grey_foreign_peer_observer
      *observer);
  void (*set_member_observer)(struct grey_foreign_peers *self, struct grey_unknown_member_observer
      *observer);
};
struct grey_foreign_peers {
  const struct grey_foreign_peers_functions *functions;
};

struct grey_log_entries_done_functions {
  void (*entries)(struct grey_log_entries_done *self, struct grey_status status, const struct
      grey_committed_entry *entries, uint32_t count);
};
struct grey_log_entries_done {
  const struct grey_log_entries_done_functions *functions;
};

#define GREY_GROUP_LOG_ID "grey.group.log/1"
struct grey_group_log_functions {
  struct grey_object *(*query)(struct grey_group_log *self, const char *interface_id);
  void (*retain)(struct grey_group_log *self);
  void (*release)(struct grey_group_log *self);
  void (*read_after)(struct grey_group_log *self, uint64_t index, uint64_t term, struct
      grey_log_entries_done *done);
  uint64_t (*last_timestamp_ms)(struct grey_group_log *self);
};
struct grey_group_log {
  const struct grey_group_log_functions *functions;
};

enum {
  GREY_REBUILD_STATE_INTACT = 0,
  GREY_REBUILD_STATE_REBUILDING = 1,
  GREY_REBUILD_STATE_NO_SOURCE = 2,
  GREY_REBUILD_STATE_STALLED = 3
};
typedef uint32_t grey_rebuild_state;

#define GREY_GROUP_REBUILD_ID "grey.group.rebuild/1"
struct grey_group_rebuild_functions {
  struct grey_object *(*query)(struct grey_group_rebuild *self, const char *interface_id);
  void (*retain)(struct grey_group_rebuild *self);
  void (*release)(struct grey_group_rebuild *self);
  void (*mark_corrupt)(struct grey_group_rebuild *self);
  void (*mark_intact)(struct grey_group_rebuild *self);
  uint32_t (*state)(struct grey_group_rebuild *self);
};
struct grey_group_rebuild {
  const struct grey_group_rebuild_functions *functions;
};

struct grey_recovery_status {
  uint32_t struct_size;
  uint32_t intact;
  uint32_t eligible;
  uint32_t settling;
  uint64_t last_term;
  uint64_t last_timestamp_ms;
  uint64_t heard_commit_index;
};

struct grey_force_options {
  uint32_t struct_size;
  uint32_t replica_count;
  const struct grey_replica_placement *replicas;
  uint64_t retired;
  uint64_t term;
  uint64_t last_term;
  uint64_t last_index;
};

#define GREY_GROUP_RECOVERY_ID "grey.group.recovery/1"
struct grey_group_recovery_functions {
  struct grey_object *(*query)(struct grey_group_recovery *self, const char *interface_id);
  void (*retain)(struct grey_group_recovery *self);
  void (*release)(struct grey_group_recovery *self);
  void (*inspect)(struct grey_group_recovery *self, struct grey_recovery_status *out);
  struct grey_status (*force)(struct grey_group_recovery *self, const struct grey_force_options
      *options);
};
struct grey_group_recovery {
  const struct grey_group_recovery_functions *functions;
};

enum {
  GREY_METRIC_KIND_COUNTER = 0,
  GREY_METRIC_KIND_GAUGE = 1,
  GREY_METRIC_KIND_HISTOGRAM = 2
};
typedef uint32_t grey_metric_kind;

#define GREY_INSTRUMENT_ID "grey.host.instrument/1"
struct grey_instrument_functions {
  struct grey_object *(*query)(struct grey_instrument *self, const char *interface_id);
  void (*retain)(struct grey_instrument *self);
  void (*release)(struct grey_instrument *self);
  void (*add)(struct grey_instrument *self, double value);
  void (*set)(struct grey_instrument *self, double value);
};
struct grey_instrument {
  const struct grey_instrument_functions *functions;
};

#define GREY_METER_ID "grey.host.meter/1"
struct grey_meter_functions {
  struct grey_object *(*query)(struct grey_meter *self, const char *interface_id);
  void (*retain)(struct grey_meter *self);
  void (*release)(struct grey_meter *self);
  struct grey_instrument *(*instrument)(struct grey_meter *self, uint32_t kind, const char *name,
      const char *help, const char *labels, const double *bounds, uint32_t bound_count);
};
struct grey_meter {
  const struct grey_meter_functions *functions;
};

struct grey_metric_visitor_functions {
  void (*family)(struct grey_metric_visitor *self, uint32_t kind, const char *name, const char
      *help);
  void (*value)(struct grey_metric_visitor *self, const char *labels, double value);
  void (*histogram)(struct grey_metric_visitor *self, const char *labels, const double *bounds,
      const uint64_t *counts, uint32_t bound_count, double sum);
};
struct grey_metric_visitor {
  const struct grey_metric_visitor_functions *functions;
};

struct grey_metric_refresher_functions {
  void (*refresh)(struct grey_metric_refresher *self);
};
struct grey_metric_refresher {
  const struct grey_metric_refresher_functions *functions;
};

#define GREY_METRICS_HUB_ID "grey.host.metrics_hub/1"
struct grey_metrics_hub_functions {
  struct grey_object *(*query)(struct grey_metrics_hub *self, const char *interface_id);
  void (*retain)(struct grey_metrics_hub *self);
  void (*release)(struct grey_metrics_hub *self);
  void (*visit)(struct grey_metrics_hub *self, struct grey_metric_visitor *visitor);
  void (*add_refresher)(struct grey_metrics_hub *self, struct grey_metric_refresher *refresher);
  void (*remove_refresher)(struct grey_metrics_hub *self, struct grey_metric_refresher *refresher);
};
struct grey_metrics_hub {
  const struct grey_metrics_hub_functions *functions;
};

enum {
  GREY_LOG_LEVEL_TRACE = 0,
  GREY_LOG_LEVEL_DEBUG = 1,
  GREY_LOG_LEVEL_INFO = 2,
  GREY_LOG_LEVEL_WARNING = 3,
  GREY_LOG_LEVEL_ERROR = 4
};
typedef uint32_t grey_log_level;

#define GREY_LOG_ID "grey.host.log/1"
struct grey_log_functions {
  struct grey_object *(*query)(struct grey_log *self, const char *interface_id);
  void (*retain)(struct grey_log *self);
  void (*release)(struct grey_log *self);
  bool (*enabled)(struct grey_log *self, uint32_t level);
  void (*write)(struct grey_log *self, uint32_t level, struct grey_byte_view message);
};
struct grey_log {
  const struct grey_log_functions *functions;
};

#define GREY_CONFIG_VIEW_ID "grey.host.config/1"
struct grey_config_view_functions {
  struct grey_object *(*query)(struct grey_config_view *self, const char *interface_id);
  void (*retain)(struct grey_config_view *self);
  void (*release)(struct grey_config_view *self);
  const char *(*text)(struct grey_config_view *self, const char *key);
  int64_t (*integer)(struct grey_config_view *self, const char *key, int64_t fallback);
  bool (*boolean)(struct grey_config_view *self, const char *key, bool fallback);
  uint64_t (*duration_ns)(struct grey_config_view *self, const char *key, uint64_t fallback);
  uint64_t (*size_bytes)(struct grey_config_view *self, const char *key, uint64_t fallback);
  uint32_t (*count)(struct grey_config_view *self, const char *key);
  const char *(*text_at)(struct grey_config_view *self, const char *key, uint32_t index);
};
struct grey_config_view {
  const struct grey_config_view_functions *functions;
};

struct grey_identity {
  uint32_t struct_size;
  uint32_t number;
  uint64_t boot_nonce;
  uint8_t instance_uuid[16];
  uint8_t cluster_id[16];
  char node_id[72];
  char version[24];
  char raft_address[264];
  char api_address[264];
  char gossip_address[264];
  uint32_t level;
  char zone[72];
  uint32_t highest_level;
};

#define GREY_HOST_ID "grey.host/1"
struct grey_host_functions {
  struct grey_object *(*query)(struct grey_host *self, const char *interface_id);
  void (*retain)(struct grey_host *self);
  void (*release)(struct grey_host *self);
  uint32_t (*loop_count)(struct grey_host *self);
  struct grey_loop *(*loop)(struct grey_host *self, uint32_t index);
  struct grey_workers *(*workers)(struct grey_host *self);
  struct grey_clock *(*clock)(struct grey_host *self);
  struct grey_random *(*random)(struct grey_host *self);
  struct grey_log *(*log)(struct grey_host *self);
  struct grey_config_view *(*config)(struct grey_host *self);
  struct grey_files *(*files)(struct grey_host *self);
  struct grey_net *(*net)(struct grey_host *self);
  struct grey_peers *(*peers)(struct grey_host *self);
  struct grey_meter *(*meter)(struct grey_host *self);
  struct grey_metrics_hub *(*metrics_hub)(struct grey_host *self);
  struct grey_object *(*interface_of)(struct grey_host *self, const char *interface_id);
  void (*identity)(struct grey_host *self, struct grey_identity *out);
  struct grey_status (*join_cluster)(struct grey_host *self, const uint8_t *cluster_id, uint32_t
      number);
  struct grey_status (*raise_level)(struct grey_host *self, uint32_t level);
  const char *(*plugins_json)(struct grey_host *self);
  void (*request_shutdown)(struct grey_host *self, const char *reason);
};
struct grey_host {
  const struct grey_host_functions *functions;
};

#define GREY_FILE_PRIVATE 8

#define GREY_STREAM_ENDPOINT_ID "grey.stream_endpoint/1"
struct grey_stream_endpoint_functions {
  struct grey_object *(*query)(struct grey_stream_endpoint *self, const char *interface_id);
  void (*retain)(struct grey_stream_endpoint *self);
  void (*release)(struct grey_stream_endpoint *self);
  const char *(*local_address)(struct grey_stream_endpoint *self);
};
struct grey_stream_endpoint {
  const struct grey_stream_endpoint_functions *functions;
};

#define GREY_STREAM_BUFFERING_ID "grey.stream_buffering/1"
struct grey_stream_buffering_functions {
  struct grey_object *(*query)(struct grey_stream_buffering *self, const char *interface_id);
  void (*retain)(struct grey_stream_buffering *self);
  void (*release)(struct grey_stream_buffering *self);
  void (*limit_unsent)(struct grey_stream_buffering *self, uint32_t bytes);
};
struct grey_stream_buffering {
  const struct grey_stream_buffering_functions *functions;
};

#define GREY_LOOP_LOAD_ID "grey.loop_load/1"
struct grey_loop_load_functions {
  struct grey_object *(*query)(struct grey_loop_load *self, const char *interface_id);
  void (*retain)(struct grey_loop_load *self);
  void (*release)(struct grey_loop_load *self);
  uint64_t (*lag_ns)(struct grey_loop_load *self);
  uint32_t (*busy_percent)(struct grey_loop_load *self);
  uint32_t (*has_client_time)(struct grey_loop_load *self);
};
struct grey_loop_load {
  const struct grey_loop_load_functions *functions;
};

#define GREY_STREAM_PRIORITY_ID "grey.stream_priority/1"
struct grey_stream_priority_functions {
  struct grey_object *(*query)(struct grey_stream_priority *self, const char *interface_id);
  void (*retain)(struct grey_stream_priority *self);
  void (*release)(struct grey_stream_priority *self);
  void (*prioritize)(struct grey_stream_priority *self);
};
struct grey_stream_priority {
  const struct grey_stream_priority_functions *functions;
};

struct grey_setting_visitor_functions {
  void (*setting)(struct grey_setting_visitor *self, const char *key, const char *value);
};
struct grey_setting_visitor {
  const struct grey_setting_visitor_functions *functions;
};

#define GREY_HOST_INSPECTION_ID "grey.host.inspection/1"
struct grey_host_inspection_functions {
  struct grey_object *(*query)(struct grey_host_inspection *self, const char *interface_id);
  void (*retain)(struct grey_host_inspection *self);
  void (*release)(struct grey_host_inspection *self);
  void (*visit_settings)(struct grey_host_inspection *self, struct grey_setting_visitor *visitor);
  uint64_t (*file_limit)(struct grey_host_inspection *self);
  struct grey_status (*count_open_files)(struct grey_host_inspection *self, uint64_t *count);
  bool (*lookup_problem)(struct grey_host_inspection *self, const char *host, struct grey_error_text
      *problem);
};
struct grey_host_inspection {
  const struct grey_host_inspection_functions *functions;
};

struct grey_data_key_visitor_functions {
  void (*uses_key)(struct grey_data_key_visitor *self, const char *path, uint64_t key_id);
  void (*uses_keys_since)(struct grey_data_key_visitor *self, const char *path, uint64_t key_id);
  void (*keep_all_keys)(struct grey_data_key_visitor *self, const char *reason);
  void (*includes_purposes)(struct grey_data_key_visitor *self, const char *prefix);
};
struct grey_data_key_visitor {
  const struct grey_data_key_visitor_functions *functions;
};

#define GREY_DATA_KEY_USER_ID "grey.data_key_user/1"
struct grey_data_key_user_functions {
  struct grey_object *(*query)(struct grey_data_key_user *self, const char *interface_id);
  void (*retain)(struct grey_data_key_user *self);
  void (*release)(struct grey_data_key_user *self);
  struct grey_status (*visit_key_uses)(struct grey_data_key_user *self, struct grey_data_key_visitor
      *visitor);
};
struct grey_data_key_user {
  const struct grey_data_key_user_functions *functions;
};

struct grey_key_change_visitor_functions {
  void (*key_change)(struct grey_key_change_visitor *self, uint64_t generation, const char
      *operation, const char *description);
};
struct grey_key_change_visitor {
  const struct grey_key_change_visitor_functions *functions;
};

#define GREY_KEY_LIFECYCLE_ID "grey.host.key_lifecycle/1"
struct grey_key_lifecycle_functions {
  struct grey_object *(*query)(struct grey_key_lifecycle *self, const char *interface_id);
  void (*retain)(struct grey_key_lifecycle *self);
  void (*release)(struct grey_key_lifecycle *self);
  struct grey_status (*destroy_unused_keys)(struct grey_key_lifecycle *self, struct
      grey_data_key_user *user, struct grey_error_text *reason);
  void (*visit_key_changes)(struct grey_key_lifecycle *self, struct grey_key_change_visitor
      *visitor);
  void (*acknowledge_key_changes)(struct grey_key_lifecycle *self, uint64_t generation);
};
struct grey_key_lifecycle {
  const struct grey_key_lifecycle_functions *functions;
};

enum {
  GREY_KV_OPERATION_GET = 0,
  GREY_KV_OPERATION_PUT = 1,
  GREY_KV_OPERATION_ERASE = 2
};
typedef uint32_t grey_kv_operation;

enum {
  GREY_KV_CONSISTENCY_LINEARIZABLE = 0,
  GREY_KV_CONSISTENCY_STALE = 1
};
typedef uint32_t grey_kv_consistency;

enum {
  GREY_KV_CONDITION_NONE = 0,
  GREY_KV_CONDITION_REVISION_IS = 1,
  GREY_KV_CONDITION_EXISTS = 2,
  GREY_KV_CONDITION_MISSING = 3,
  GREY_KV_CONDITION_ONE_OF = 4,
  GREY_KV_CONDITION_NONE_OF = 5
};
typedef uint32_t grey_kv_condition;

enum {
  GREY_KV_CODE_OK = 0,
  GREY_KV_CODE_BAD_REQUEST = 1,
  GREY_KV_CODE_NOT_FOUND = 2,
  GREY_KV_CODE_CONDITION_FAILED = 3,
  GREY_KV_CODE_TOO_LARGE = 4,
  GREY_KV_CODE_BUSY = 5,
  GREY_KV_CODE_NOT_IMPLEMENTED = 6,
  GREY_KV_CODE_READ_ONLY = 7,
  GREY_KV_CODE_NO_QUORUM = 8,
  GREY_KV_CODE_STARTING = 9,
  GREY_KV_CODE_UNKNOWN_OUTCOME = 10,
  GREY_KV_CODE_NO_SPACE = 11,
  GREY_KV_CODE_SESSION_EXPIRED = 12,
  GREY_KV_CODE_INTERNAL = 13
};
typedef uint32_t grey_kv_code;

#define GREY_AGE_UNKNOWN UINT64_C(18446744073709551615)

struct grey_kv_request {
  uint32_t struct_size;
  uint32_t operation;
  uint32_t consistency;
  uint32_t condition;
  uint64_t revision;
  uint64_t ttl_ms;
  uint64_t deadline_ns;
  uint32_t has_session;
  uint32_t reserved;
  uint8_t session_id[16];
  uint64_t serial;
  struct grey_buffer_ref key;
  struct grey_buffer_ref value;
  const uint64_t *revisions;
  uint64_t revision_count;
};

struct grey_kv_response {
  uint32_t struct_size;
  uint32_t code;
  uint64_t revision;
  uint64_t expires_ms;
  uint64_t age_ms;
  struct grey_buffer_ref value;
  const char *message;
};

struct grey_kv_done_functions {
  void *(*extension)(struct grey_kv_done *self, const char *interface_id);
  void (*done)(struct grey_kv_done *self, const struct grey_kv_response *response);
};
struct grey_kv_done {
  const struct grey_kv_done_functions *functions;
};

struct grey_kv_range_request {
  uint32_t struct_size;
  uint32_t consistency;
  struct grey_byte_view start;
  struct grey_byte_view end;
  uint32_t limit;
  uint32_t reverse;
  uint32_t keys_only;
  uint32_t reserved;
  uint64_t max_bytes;
  uint64_t deadline_ns;
};

struct grey_kv_item {
  struct grey_byte_view key;
  struct grey_byte_view value;
  uint64_t revision;
  uint64_t expires_ms;
};

struct grey_kv_range_done_functions {
  void *(*extension)(struct grey_kv_range_done *self, const char *interface_id);
  void (*done)(struct grey_kv_range_done *self, uint32_t code, const char *message, const struct
      grey_kv_item *items, uint32_t count, bool more, uint64_t age_ms);
};
struct grey_kv_range_done {
  const struct grey_kv_range_done_functions *functions;
};

struct grey_kv_document_done_functions {
  void *(*extension)(struct grey_kv_document_done *self, const char *interface_id);
  void (*done)(struct grey_kv_document_done *self, uint32_t http_status, struct grey_byte_view
      json);
};
struct grey_kv_document_done {
  const struct grey_kv_document_done_functions *functions;
};

#define GREY_KV_SERVICE_ID "grey.kv/1"
struct grey_kv_service_functions {
  struct grey_object *(*query)(struct grey_kv_service *self, const char *interface_id);
  void (*retain)(struct grey_kv_service *self);
  void (*release)(struct grey_kv_service *self);
  void (*submit)(struct grey_kv_service *self, struct grey_loop *loop, const struct grey_kv_request
      *request, struct grey_kv_done *done);
  void (*submit_range)(struct grey_kv_service *self, struct grey_loop *loop, const struct
      grey_kv_range_request *request, struct grey_kv_range_done *done);
  void (*document)(struct grey_kv_service *self, struct grey_loop *loop, const char *name, struct
      grey_kv_document_done *done);
  void (*act)(struct grey_kv_service *self, struct grey_loop *loop, const char *name, struct
      grey_byte_view arguments, uint64_t deadline_ns, struct grey_kv_document_done *done);
};
struct grey_kv_service {
  const struct grey_kv_service_functions *functions;
};

enum {
  GREY_KV_UNAUTHENTICATED = 14,
  GREY_KV_FORBIDDEN = 15
};
typedef uint32_t grey_kv_access_code;

enum {
  GREY_KV_ACCESS_MODE_OFF = 0,
  GREY_KV_ACCESS_MODE_AUDIT_ONLY = 1,
  GREY_KV_ACCESS_MODE_ENFORCED = 2
};
typedef uint32_t grey_kv_access_mode;

enum {
  GREY_KV_PERMISSION_NONE = 0,
  GREY_KV_PERMISSION_CONNECT = 1,
  GREY_KV_PERMISSION_READ_KEY = 2,
  GREY_KV_PERMISSION_WRITE_KEY = 3,
  GREY_KV_PERMISSION_CLUSTER_READ = 4,
  GREY_KV_PERMISSION_CLUSTER_WRITE = 5,
  GREY_KV_PERMISSION_READ_ALL = 6,
  GREY_KV_PERMISSION_ADMIN = 7
};
typedef uint32_t grey_kv_permission;

struct grey_kv_credentials {
  uint32_t struct_size;
  uint32_t encrypted;
  const char *remote_address;
  const char *local_address;
  struct grey_peer_certificate *certificate;
  uint32_t has_token;
  uint32_t reserved;
  struct grey_byte_view token;
  struct grey_byte_view token_name;
};

struct grey_kv_check {
  uint32_t struct_size;
  uint32_t permission;
  const char *operation;
  struct grey_byte_view key;
  uint32_t is_final;
  uint32_t reserved;
};

#define GREY_KV_CALLER_ID "grey.kv_caller/1"
struct grey_kv_caller_functions {
  struct grey_object *(*query)(struct grey_kv_caller *self, const char *interface_id);
  void (*retain)(struct grey_kv_caller *self);
  void (*release)(struct grey_kv_caller *self);
  uint32_t (*check)(struct grey_kv_caller *self, const struct grey_kv_check *check, const char
      **message);
  uint32_t (*mode)(struct grey_kv_caller *self);
  const char *(*identity)(struct grey_kv_caller *self);
};
struct grey_kv_caller {
  const struct grey_kv_caller_functions *functions;
};

#define GREY_KV_ACCESS_ID "grey.kv_access/1"
struct grey_kv_access_functions {
  struct grey_object *(*query)(struct grey_kv_access *self, const char *interface_id);
  void (*retain)(struct grey_kv_access *self);
  void (*release)(struct grey_kv_access *self);
  struct grey_kv_caller *(*sign_in)(struct grey_kv_access *self, struct grey_loop *loop, const
      struct grey_kv_credentials *credentials);
};
struct grey_kv_access {
  const struct grey_kv_access_functions *functions;
};

#define GREY_QUOTA_EXCEEDED 81

enum {
  GREY_KV_BULK_OUTCOME_STARTED = 0,
  GREY_KV_BULK_OUTCOME_COMPLETE = 1,
  GREY_KV_BULK_OUTCOME_INCOMPLETE = 2,
  GREY_KV_BULK_OUTCOME_UNKNOWN = 3
};
typedef uint32_t grey_kv_bulk_outcome;

struct grey_kv_bulk_delete {
  uint32_t struct_size;
  uint32_t outcome;
  const char *identity;
  const char *operation;
  struct grey_byte_view object;
  uint64_t deleted;
};

#define GREY_KV_ADMISSION_ID "grey.kv_admission/1"
struct grey_kv_admission_functions {
  struct grey_object *(*query)(struct grey_kv_admission *self, const char *interface_id);
  void (*retain)(struct grey_kv_admission *self);
  void (*release)(struct grey_kv_admission *self);
  void (*charge_to)(struct grey_kv_admission *self, struct grey_object *account);
  void (*enable_quota_code)(struct grey_kv_admission *self);
  uint32_t (*count_requests)(struct grey_kv_admission *self, uint64_t requests, const char
      **message);
  void (*refund_requests)(struct grey_kv_admission *self, uint64_t requests);
  uint32_t (*check_rules)(struct grey_kv_admission *self, const char **message);
  uint64_t (*rules_generation)(struct grey_kv_admission *self);
  void (*record_bulk_delete)(struct grey_kv_admission *self, const struct grey_kv_bulk_delete
      *report);
};
struct grey_kv_admission {
  const struct grey_kv_admission_functions *functions;
};

#define GREY_KV_LATENCY_ID "grey.kv_latency/1"
struct grey_kv_latency_functions {
  struct grey_object *(*query)(struct grey_kv_latency *self, const char *interface_id);
  void (*retain)(struct grey_kv_latency *self);
  void (*release)(struct grey_kv_latency *self);
  void (*record)(struct grey_kv_latency *self, struct grey_loop *loop, uint64_t latency_ns);
};
struct grey_kv_latency {
  const struct grey_kv_latency_functions *functions;
};

struct grey_kv_backup_sink_functions {
  void *(*extension)(struct grey_kv_backup_sink *self, const char *interface_id);
  void (*piece)(struct grey_kv_backup_sink *self, const struct grey_buffer_ref *bytes);
  void (*ended)(struct grey_kv_backup_sink *self, uint32_t code, const char *message);
};
struct grey_kv_backup_sink {
  const struct grey_kv_backup_sink_functions *functions;
};

#define GREY_KV_BACKUP_ID "grey.kv_backup/1"
struct grey_kv_backup_functions {
  struct grey_object *(*query)(struct grey_kv_backup *self, const char *interface_id);
  void (*retain)(struct grey_kv_backup *self);
  void (*release)(struct grey_kv_backup *self);
  void (*next)(struct grey_kv_backup *self);
};
struct grey_kv_backup {
  const struct grey_kv_backup_functions *functions;
};

#define GREY_KV_BACKUPS_ID "grey.kv_backups/1"
struct grey_kv_backups_functions {
  struct grey_object *(*query)(struct grey_kv_backups *self, const char *interface_id);
  void (*retain)(struct grey_kv_backups *self);
  void (*release)(struct grey_kv_backups *self);
  struct grey_kv_backup *(*open)(struct grey_kv_backups *self, struct grey_loop *loop, struct
      grey_kv_backup_sink *sink);
};
struct grey_kv_backups {
  const struct grey_kv_backups_functions *functions;
};

enum {
  GREY_KV_CHAIN_VERB_BASE = 0,
  GREY_KV_CHAIN_VERB_START = 1,
  GREY_KV_CHAIN_VERB_ADVANCE = 2,
  GREY_KV_CHAIN_VERB_CLOSE = 3
};
typedef uint32_t grey_kv_chain_verb;

struct grey_kv_chain_request {
  uint32_t struct_size;
  uint32_t verb;
  uint8_t chain[16];
  uint8_t after[16];
  uint64_t max_pause_ms;
  uint64_t limit_bytes;
  uint64_t retention_ms;
};

#define GREY_KV_BACKUP_CHAINS_ID "grey.kv_backup_chains/1"
struct grey_kv_backup_chains_functions {
  struct grey_object *(*query)(struct grey_kv_backup_chains *self, const char *interface_id);
  void (*retain)(struct grey_kv_backup_chains *self);
  void (*release)(struct grey_kv_backup_chains *self);
  struct grey_kv_backup *(*open)(struct grey_kv_backup_chains *self, struct grey_loop *loop, const
      struct grey_kv_chain_request *request, struct grey_kv_backup_sink *sink);
};
struct grey_kv_backup_chains {
  const struct grey_kv_backup_chains_functions *functions;
};

#define GREY_MAX_TXN_PARTS 1024

enum {
  GREY_KV_COMPARE_KIND_REVISION_IS = 1,
  GREY_KV_COMPARE_KIND_EXISTS = 2,
  GREY_KV_COMPARE_KIND_MISSING = 3,
  GREY_KV_COMPARE_KIND_VALUE_IS = 4
};
typedef uint32_t grey_kv_compare_kind;

struct grey_kv_compare {
  uint32_t kind;
  uint32_t reserved;
  uint64_t revision;
  struct grey_buffer_ref key;
  struct grey_buffer_ref value;
};

enum {
  GREY_KV_TXN_VERB_GET = 0,
  GREY_KV_TXN_VERB_PUT = 1,
  GREY_KV_TXN_VERB_ERASE = 2,
  GREY_KV_TXN_VERB_ADD = 3,
  GREY_KV_TXN_VERB_APPEND = 4,
  GREY_KV_TXN_VERB_TOUCH = 5
};
typedef uint32_t grey_kv_txn_verb;

enum {
  GREY_ONLY_IF_MISSING = 1,
  GREY_ONLY_IF_PRESENT = 2,
  GREY_KEEP_TTL = 4,
  GREY_ONLY_IF_LASTING = 8,
  GREY_ONLY_IF_EXPIRING = 16,
  GREY_ONLY_IF_LATER = 32,
  GREY_ONLY_IF_SOONER = 64,
  GREY_ADD_TTL = 128
};
typedef uint32_t grey_kv_txn_flag;

struct grey_kv_txn_operation {
  uint32_t verb;
  uint32_t flags;
  uint64_t ttl_ms;
  uint8_t lease[16];
  struct grey_buffer_ref key;
  struct grey_buffer_ref value;
};

struct grey_kv_txn_result {
  uint32_t code;
  uint32_t reserved;
  uint64_t revision;
  uint64_t ttl_ms;
  struct grey_byte_view value;
};

struct grey_kv_txn_request {
  uint32_t struct_size;
  uint32_t reserved;
  uint64_t deadline_ns;
  const struct grey_kv_compare *compares;
  const struct grey_kv_txn_operation *then_operations;
  const struct grey_kv_txn_operation *else_operations;
  uint32_t compare_count;
  uint32_t then_count;
  uint32_t else_count;
  uint32_t reserved_too;
};

struct grey_kv_txn_done_functions {
  void *(*extension)(struct grey_kv_txn_done *self, const char *interface_id);
  void (*done)(struct grey_kv_txn_done *self, uint32_t code, const char *message, uint32_t held,
      const struct grey_kv_txn_result *results, uint32_t count);
};
struct grey_kv_txn_done {
  const struct grey_kv_txn_done_functions *functions;
};

#define GREY_KV_TXNS_ID "grey.kv_txn/1"
struct grey_kv_txns_functions {
  struct grey_object *(*query)(struct grey_kv_txns *self, const char *interface_id);
  void (*retain)(struct grey_kv_txns *self);
  void (*release)(struct grey_kv_txns *self);
  void (*submit)(struct grey_kv_txns *self, struct grey_loop *loop, const struct grey_kv_txn_request
      *request, struct grey_kv_txn_done *done);
};
struct grey_kv_txns {
  const struct grey_kv_txns_functions *functions;
};

#define GREY_KV_WITHOUT_LOCKS 65536

#define GREY_KV_IF_UNWATCHED 131072

#define GREY_KV_IN_ORDER 262144

#define GREY_KV_WATCH_FLAGS 393216

#define GREY_KV_ALREADY_COUNTED UINT64_C(18446744073709551615)

#define GREY_KV_BATCHING_ID "grey.kv_batching/1"
struct grey_kv_batching_functions {
  struct grey_object *(*query)(struct grey_kv_batching *self, const char *interface_id);
  void (*retain)(struct grey_kv_batching *self);
  void (*release)(struct grey_kv_batching *self);
  uint32_t (*shard_of)(struct grey_kv_batching *self, struct grey_byte_view key);
  uint32_t (*has_watch_flags)(struct grey_kv_batching *self);
  void (*refund)(struct grey_kv_batching *self, uint64_t requests);
  uint32_t (*charge)(struct grey_kv_batching *self, uint64_t requests, const char **message);
};
struct grey_kv_batching {
  const struct grey_kv_batching_functions *functions;
};

struct grey_kv_extension_handler_functions {
  void *(*extension)(struct grey_kv_extension_handler *self, const char *interface_id);
  void (*activated)(struct grey_kv_extension_handler *self, struct grey_byte_view lock_key, uint64_t
      revision);
  void (*deactivated)(struct grey_kv_extension_handler *self);
  void (*audit_event)(struct grey_kv_extension_handler *self, struct grey_byte_view json);
};
struct grey_kv_extension_handler {
  const struct grey_kv_extension_handler_functions *functions;
};

#define GREY_KV_EXTENSION_ID "grey.kv_extension/1"
struct grey_kv_extension_functions {
  struct grey_object *(*query)(struct grey_kv_extension *self, const char *interface_id);
  void (*retain)(struct grey_kv_extension *self);
  void (*release)(struct grey_kv_extension *self);
  struct grey_kv_caller *(*caller)(struct grey_kv_extension *self);
  void (*request_activation)(struct grey_kv_extension *self);
  void (*subscribe_to_audit)(struct grey_kv_extension *self);
  void (*close)(struct grey_kv_extension *self, struct grey_completion *done);
};
struct grey_kv_extension {
  const struct grey_kv_extension_functions *functions;
};

#define GREY_KV_EXTENSIONS_ID "grey.kv_extensions/1"
struct grey_kv_extensions_functions {
  struct grey_object *(*query)(struct grey_kv_extensions *self, const char *interface_id);
  void (*retain)(struct grey_kv_extensions *self);
  void (*release)(struct grey_kv_extensions *self);
  struct grey_kv_extension *(*open)(struct grey_kv_extensions *self, const char *name, struct
      grey_kv_extension_handler *handler);
};
struct grey_kv_extensions {
  const struct grey_kv_extensions_functions *functions;
};

struct grey_kv_demand_functions {
  uint32_t (*is_wanted)(struct grey_kv_demand *self);
};
struct grey_kv_demand {
  const struct grey_kv_demand_functions *functions;
};

struct grey_kv_count {
  uint32_t code;
  const char *message;
  uint64_t keys;
  struct grey_byte_view last;
  uint64_t age_ms;
};

struct grey_kv_count_done_functions {
  void (*counted)(struct grey_kv_count_done *self, const struct grey_kv_count *count);
};
struct grey_kv_count_done {
  const struct grey_kv_count_done_functions *functions;
};

#define GREY_KV_RANGES_ID "grey.kv_ranges/1"
struct grey_kv_ranges_functions {
  struct grey_object *(*query)(struct grey_kv_ranges *self, const char *interface_id);
  void (*retain)(struct grey_kv_ranges *self);
  void (*release)(struct grey_kv_ranges *self);
  void (*list)(struct grey_kv_ranges *self, const struct grey_kv_range_request *request, struct
      grey_kv_demand *demand, struct grey_kv_range_done *done);
  void (*count)(struct grey_kv_ranges *self, const struct grey_kv_range_request *request, struct
      grey_kv_demand *demand, struct grey_kv_count_done *done);
  uint32_t (*delete_batch_size)(struct grey_kv_ranges *self);
};
struct grey_kv_ranges {
  const struct grey_kv_ranges_functions *functions;
};

struct grey_kv_folder_level {
  struct grey_byte_view separator;
  uint32_t prefix_size;
  uint32_t limit;
};

#define GREY_KV_FOLDERS_ID "grey.kv_folders/1"
struct grey_kv_folders_functions {
  struct grey_object *(*query)(struct grey_kv_folders *self, const char *interface_id);
  void (*retain)(struct grey_kv_folders *self);
  void (*release)(struct grey_kv_folders *self);
  void (*list)(struct grey_kv_folders *self, const struct grey_kv_range_request *request, const
      struct grey_kv_folder_level *level, struct grey_kv_demand *demand, struct grey_kv_range_done
      *done);
};
struct grey_kv_folders {
  const struct grey_kv_folders_functions *functions;
};

struct grey_kv_keyspace_port {
  const char *keyspace;
  uint32_t port;
  uint32_t reserved;
};

struct grey_kv_keyspace_listener {
  const char *keyspace;
  const char *address;
  const char *error;
  uint32_t is_configured;
  uint32_t reserved;
};

struct grey_kv_keyspace_port_observer_functions {
  void *(*extension)(struct grey_kv_keyspace_port_observer *self, const char *interface_id);
  void (*ports_changed)(struct grey_kv_keyspace_port_observer *self, const struct
      grey_kv_keyspace_port *ports, uint32_t count);
};
struct grey_kv_keyspace_port_observer {
  const struct grey_kv_keyspace_port_observer_functions *functions;
};

#define GREY_KV_KEYSPACE_PORTS_ID "grey.kv_keyspace_ports/1"
struct grey_kv_keyspace_ports_functions {
  struct grey_object *(*query)(struct grey_kv_keyspace_ports *self, const char *interface_id);
  void (*retain)(struct grey_kv_keyspace_ports *self);
  void (*release)(struct grey_kv_keyspace_ports *self);
  void (*set_observer)(struct grey_kv_keyspace_ports *self, struct grey_kv_keyspace_port_observer
      *observer);
  void (*report)(struct grey_kv_keyspace_ports *self, const struct grey_kv_keyspace_listener
      *listeners, uint32_t count);
};
struct grey_kv_keyspace_ports {
  const struct grey_kv_keyspace_ports_functions *functions;
};

#define GREY_MAX_VERSIONED_OPERATIONS 4096

#define GREY_MAX_VERSIONED_VALUE_BYTES UINT64_C(4194304)

#define GREY_MAX_VERSIONED_LEASE_TTL_MS UINT64_C(4294967000)

enum {
  GREY_KV_FUTURE_REVISION = 17,
  GREY_KV_NO_KEYSPACE = 18,
  GREY_KV_NO_LEASE = 19,
  GREY_KV_LEASE_EXISTS = 20
};
typedef uint32_t grey_kv_versioned_code;

enum {
  GREY_KV_VERSIONED_VERB_RANGE = 0,
  GREY_KV_VERSIONED_VERB_PUT = 1,
  GREY_KV_VERSIONED_VERB_ERASE = 2,
  GREY_KV_VERSIONED_VERB_TXN = 3,
  GREY_KV_VERSIONED_VERB_COMPARE = 4,
  GREY_KV_VERSIONED_VERB_GRANT = 5,
  GREY_KV_VERSIONED_VERB_KEEP_ALIVE = 6,
  GREY_KV_VERSIONED_VERB_INSPECT_LEASE = 7,
  GREY_KV_VERSIONED_VERB_REVOKE = 8,
  GREY_KV_VERSIONED_VERB_LIST_LEASES = 9,
  GREY_KV_VERSIONED_VERB_COMPACT = 10,
  GREY_KV_VERSIONED_VERB_STATUS = 11
};
typedef uint32_t grey_kv_versioned_verb;

enum {
  GREY_KV_VERSIONED_FIELD_KEY = 0,
  GREY_KV_VERSIONED_FIELD_VERSION = 1,
  GREY_KV_VERSIONED_FIELD_CREATE_REVISION = 2,
  GREY_KV_VERSIONED_FIELD_MOD_REVISION = 3,
  GREY_KV_VERSIONED_FIELD_VALUE = 4,
  GREY_KV_VERSIONED_FIELD_LEASE = 5
};
typedef uint32_t grey_kv_versioned_field;

enum {
  GREY_KV_RELATION_EQUAL = 0,
  GREY_KV_RELATION_GREATER = 1,
  GREY_KV_RELATION_LESS = 2,
  GREY_KV_RELATION_NOT_EQUAL = 3
};
typedef uint32_t grey_kv_relation;

#define GREY_KV_RELEASES_LOCK 65536

#define GREY_KV_CONTINUES_READ 131072

enum {
  GREY_KV_WITH_ITEMS = 1,
  GREY_KV_KEYS_ONLY = 2,
  GREY_KV_COUNT_ONLY = 4,
  GREY_KV_DESCENDING = 8,
  GREY_KV_SORT_PAGE = 16,
  GREY_KV_KEEP_VALUE = 32,
  GREY_KV_KEEP_LEASE = 64,
  GREY_KV_CREATE_KEYSPACE = 128,
  GREY_KV_IN_PARTS = 32
};
typedef uint32_t grey_kv_versioned_flag;

struct grey_kv_versioned_operation {
  uint32_t verb;
  uint32_t flags;
  uint32_t field;
  uint32_t relation;
  struct grey_byte_view key;
  struct grey_byte_view end;
  struct grey_byte_view value;
  int64_t number;
  int64_t lease;
  uint64_t limit;
  int64_t min_mod_revision;
  int64_t max_mod_revision;
  int64_t min_create_revision;
  int64_t max_create_revision;
  uint32_t compare_count;
  uint32_t then_count;
  uint32_t else_count;
  uint32_t reserved;
};

struct grey_kv_versioned_request {
  uint32_t struct_size;
  uint32_t flags;
  struct grey_byte_view keyspace;
  const struct grey_kv_versioned_operation *operations;
  uint32_t operation_count;
  uint32_t consistency;
  uint64_t deadline_ns;
};

struct grey_kv_versioned_item {
  struct grey_byte_view key;
  struct grey_byte_view value;
  int64_t create_revision;
  int64_t mod_revision;
  int64_t version;
  int64_t lease;
};

struct grey_kv_versioned_result {
  uint32_t operation;
  uint32_t more;
  int64_t revision;
  uint64_t count;
  int64_t lease;
  uint64_t ttl_ms;
  uint64_t remaining_ms;
  const struct grey_kv_versioned_item *items;
  uint64_t item_count;
};

struct grey_kv_keyspace_status {
  int64_t revision;
  int64_t compacted;
  uint64_t term;
  uint64_t keys;
  uint64_t bytes;
  uint64_t history_bytes;
};

struct grey_kv_versioned_response {
  uint32_t struct_size;
  uint32_t code;
  const char *message;
  struct grey_kv_keyspace_status status;
  const struct grey_kv_versioned_result *results;
  uint64_t result_count;
  uint32_t leader;
  uint32_t reserved;
};

struct grey_kv_versioned_done_functions {
  void *(*extension)(struct grey_kv_versioned_done *self, const char *interface_id);
  void (*done)(struct grey_kv_versioned_done *self, const struct grey_kv_versioned_response
      *response);
};
struct grey_kv_versioned_done {
  const struct grey_kv_versioned_done_functions *functions;
};

struct grey_kv_versioned_event {
  struct grey_kv_versioned_item item;
  struct grey_kv_versioned_item previous;
};

struct grey_kv_versioned_watch_request {
  uint32_t struct_size;
  uint32_t flags;
  struct grey_byte_view keyspace;
  struct grey_byte_view key;
  struct grey_byte_view end;
  int64_t start;
  uint64_t deadline_ns;
};

struct grey_kv_versioned_watcher_functions {
  void *(*extension)(struct grey_kv_versioned_watcher *self, const char *interface_id);
  void (*opened)(struct grey_kv_versioned_watcher *self, const struct grey_kv_keyspace_status
      *status);
  bool (*events)(struct grey_kv_versioned_watcher *self, const struct grey_kv_versioned_event
      *events, uint64_t count, const struct grey_kv_keyspace_status *status);
  void (*ended)(struct grey_kv_versioned_watcher *self, uint32_t code, const char *message, const
      struct grey_kv_keyspace_status *status);
};
struct grey_kv_versioned_watcher {
  const struct grey_kv_versioned_watcher_functions *functions;
};

#define GREY_KV_VERSIONED_WATCH_ID "grey.kv_versioned_watch/1"
struct grey_kv_versioned_watch_functions {
  struct grey_object *(*query)(struct grey_kv_versioned_watch *self, const char *interface_id);
  void (*retain)(struct grey_kv_versioned_watch *self);
  void (*release)(struct grey_kv_versioned_watch *self);
  void (*resume)(struct grey_kv_versioned_watch *self);
  int64_t (*progress)(struct grey_kv_versioned_watch *self);
  uint64_t (*silent_ms)(struct grey_kv_versioned_watch *self);
};
struct grey_kv_versioned_watch {
  const struct grey_kv_versioned_watch_functions *functions;
};

#define GREY_KV_VERSIONED_ID "grey.kv_versioned/1"
struct grey_kv_versioned_functions {
  struct grey_object *(*query)(struct grey_kv_versioned *self, const char *interface_id);
  void (*retain)(struct grey_kv_versioned *self);
  void (*release)(struct grey_kv_versioned *self);
  bool (*is_serving)(struct grey_kv_versioned *self, struct grey_loop *loop);
  void (*submit)(struct grey_kv_versioned *self, struct grey_loop *loop, const struct
      grey_kv_versioned_request *request, struct grey_kv_versioned_done *done);
  struct grey_kv_versioned_watch *(*watch)(struct grey_kv_versioned *self, struct grey_loop *loop,
      const struct grey_kv_versioned_watch_request *request, struct grey_kv_versioned_watcher
      *watcher);
};
struct grey_kv_versioned {
  const struct grey_kv_versioned_functions *functions;
};

enum {
  GREY_KV_PROBE_AS_REQUEST = 1,
  GREY_KV_PROBE_CREATES = 2
};
typedef uint32_t grey_kv_probe_flag;

struct grey_kv_probe_request {
  uint32_t struct_size;
  uint32_t flags;
  struct grey_byte_view keyspace;
  uint64_t confirm_until_ns;
  uint64_t deadline_ns;
};

struct grey_kv_cluster_member {
  uint32_t number;
  uint32_t reserved;
  const char *node_id;
  const char *raft_address;
};

enum {
  GREY_KV_CONFIRMED = 1,
  GREY_KV_UNSETTLED = 2,
  GREY_KV_HAS_TOTALS = 4,
  GREY_KV_HAS_REPLICA = 8,
  GREY_KV_REPLICA_CORRUPT = 16,
  GREY_KV_OUT_OF_SPACE = 32,
  GREY_KV_RULES_LOADED = 64
};
typedef uint32_t grey_kv_keyspace_fact;

struct grey_kv_keyspace_report {
  uint32_t struct_size;
  uint32_t code;
  uint32_t read_code;
  uint32_t facts;
  const char *message;
  struct grey_kv_keyspace_status status;
  uint32_t leader;
  uint32_t access_mode;
  uint64_t access_generation;
  uint64_t leader_changes;
  uint64_t quota_bytes;
  uint64_t quota_used_bytes;
  const struct grey_kv_cluster_member *members;
  uint64_t member_count;
};

struct grey_kv_probe_done_functions {
  void *(*extension)(struct grey_kv_probe_done *self, const char *interface_id);
  void (*done)(struct grey_kv_probe_done *self, const struct grey_kv_keyspace_report *report);
};
struct grey_kv_probe_done {
  const struct grey_kv_probe_done_functions *functions;
};

#define GREY_KV_KEYSPACE_PROBE_ID "grey.kv_keyspace_probe/1"
struct grey_kv_keyspace_probe_functions {
  struct grey_object *(*query)(struct grey_kv_keyspace_probe *self, const char *interface_id);
  void (*retain)(struct grey_kv_keyspace_probe *self);
  void (*release)(struct grey_kv_keyspace_probe *self);
  void (*probe)(struct grey_kv_keyspace_probe *self, struct grey_loop *loop, const struct
      grey_kv_probe_request *request, struct grey_kv_probe_done *done);
};
struct grey_kv_keyspace_probe {
  const struct grey_kv_keyspace_probe_functions *functions;
};

#define GREY_MIN_LEASE_TTL_MS UINT64_C(1000)

#define GREY_MAX_LEASE_TTL_MS UINT64_C(86400000)

enum {
  GREY_KV_LEASE_VERB_GRANT = 0,
  GREY_KV_LEASE_VERB_KEEP_ALIVE = 1,
  GREY_KV_LEASE_VERB_INSPECT = 2,
  GREY_KV_LEASE_VERB_REVOKE = 3
};
typedef uint32_t grey_kv_lease_verb;

struct grey_kv_lease_request {
  uint32_t struct_size;
  uint32_t verb;
  uint8_t lease[16];
  uint64_t ttl_ms;
  uint64_t deadline_ns;
  struct grey_byte_view near_key;
};

struct grey_kv_lease_response {
  uint32_t struct_size;
  uint32_t code;
  const char *message;
  uint8_t lease[16];
  uint64_t ttl_ms;
  uint64_t remaining_ms;
  struct grey_byte_view owner;
};

struct grey_kv_lease_done_functions {
  void *(*extension)(struct grey_kv_lease_done *self, const char *interface_id);
  void (*done)(struct grey_kv_lease_done *self, const struct grey_kv_lease_response *response);
};
struct grey_kv_lease_done {
  const struct grey_kv_lease_done_functions *functions;
};

#define GREY_KV_LEASES_ID "grey.kv_lease/1"
struct grey_kv_leases_functions {
  struct grey_object *(*query)(struct grey_kv_leases *self, const char *interface_id);
  void (*retain)(struct grey_kv_leases *self);
  void (*release)(struct grey_kv_leases *self);
  void (*submit)(struct grey_kv_leases *self, struct grey_loop *loop, const struct
      grey_kv_lease_request *request, struct grey_kv_lease_done *done);
};
struct grey_kv_leases {
  const struct grey_kv_leases_functions *functions;
};

struct grey_kv_session {
  uint32_t has_session;
  uint32_t reserved;
  uint8_t session_id[16];
  uint64_t serial;
};

#define GREY_KV_LEASE_SESSIONS_ID "grey.kv_lease_sessions/1"
struct grey_kv_lease_sessions_functions {
  struct grey_object *(*query)(struct grey_kv_lease_sessions *self, const char *interface_id);
  void (*retain)(struct grey_kv_lease_sessions *self);
  void (*release)(struct grey_kv_lease_sessions *self);
  void (*submit)(struct grey_kv_lease_sessions *self, struct grey_loop *loop, const struct
      grey_kv_lease_request *request, const struct grey_kv_session *session, struct
      grey_kv_lease_done *done);
};
struct grey_kv_lease_sessions {
  const struct grey_kv_lease_sessions_functions *functions;
};

#define GREY_KV_NAMESPACE_MARKER "reserved"

enum {
  GREY_KV_NAMESPACE_STATE_UNRESERVED = 0,
  GREY_KV_NAMESPACE_STATE_RESERVED = 1,
  GREY_KV_NAMESPACE_STATE_OCCUPIED = 2
};
typedef uint32_t grey_kv_namespace_state;

struct grey_kv_namespace_done_functions {
  void *(*extension)(struct grey_kv_namespace_done *self, const char *interface_id);
  void (*done)(struct grey_kv_namespace_done *self, uint32_t code, const char *message, uint32_t
      state);
};
struct grey_kv_namespace_done {
  const struct grey_kv_namespace_done_functions *functions;
};

#define GREY_KV_NAMESPACES_ID "grey.kv_namespaces/1"
struct grey_kv_namespaces_functions {
  struct grey_object *(*query)(struct grey_kv_namespaces *self, const char *interface_id);
  void (*retain)(struct grey_kv_namespaces *self);
  void (*release)(struct grey_kv_namespaces *self);
  uint32_t (*feature_level)(struct grey_kv_namespaces *self, struct grey_loop *loop);
  void (*inspect)(struct grey_kv_namespaces *self, struct grey_loop *loop, const char *name,
      uint32_t consistency, struct grey_kv_namespace_done *done);
  void (*reserve)(struct grey_kv_namespaces *self, struct grey_loop *loop, const char *name, struct
      grey_kv_namespace_done *done);
  void (*renew)(struct grey_kv_namespaces *self, struct grey_loop *loop, const char *name, struct
      grey_kv_namespace_done *done);
  uint32_t (*write_quorum)(struct grey_kv_namespaces *self, struct grey_loop *loop);
};
struct grey_kv_namespaces {
  const struct grey_kv_namespaces_functions *functions;
};

#define GREY_KV_SIGN_IN_ID "grey.kv_sign_in/1"
struct grey_kv_sign_in_functions {
  struct grey_object *(*query)(struct grey_kv_sign_in *self, const char *interface_id);
  void (*retain)(struct grey_kv_sign_in *self);
  void (*release)(struct grey_kv_sign_in *self);
  uint32_t (*is_pending)(struct grey_kv_sign_in *self);
  void (*wait)(struct grey_kv_sign_in *self, struct grey_task *done);
};
struct grey_kv_sign_in {
  const struct grey_kv_sign_in_functions *functions;
};

#define GREY_KV_STALE_BACKUPS_ID "grey.kv_stale_backups/1"
struct grey_kv_stale_backups_functions {
  struct grey_object *(*query)(struct grey_kv_stale_backups *self, const char *interface_id);
  void (*retain)(struct grey_kv_stale_backups *self);
  void (*release)(struct grey_kv_stale_backups *self);
  struct grey_kv_backup *(*open)(struct grey_kv_stale_backups *self, struct grey_loop *loop, struct
      grey_kv_backup_sink *sink);
};
struct grey_kv_stale_backups {
  const struct grey_kv_stale_backups_functions *functions;
};

struct grey_memory_claim {
  uint32_t kind;
  uint64_t bytes;
  struct grey_memory_waiter *waiter;
  uint64_t wanted_bytes;
  uint64_t expires_ns;
  struct grey_memory_claim *previous;
  struct grey_memory_claim *next;
};

struct grey_connection_load {
  uint64_t bytes;
  uint64_t response_bytes;
  uint64_t retained_bytes;
  uint32_t requests;
  uint32_t is_blocked;
  uint32_t is_half_closed;
};

#define GREY_MEMORY_ACCOUNT_ID "grey.memory_account/1"
struct grey_memory_account_functions {
  struct grey_object *(*query)(struct grey_memory_account *self, const char *interface_id);
  void (*retain)(struct grey_memory_account *self);
  void (*release)(struct grey_memory_account *self);
  uint64_t (*limit_bytes)(struct grey_memory_account *self);
  void (*report)(struct grey_memory_account *self, const struct grey_connection_load *load);
  void (*disconnect)(struct grey_memory_account *self);
  uint32_t (*is_paused)(struct grey_memory_account *self);
  uint32_t (*has_space)(struct grey_memory_account *self);
  uint32_t (*may_buffer)(struct grey_memory_account *self);
  uint32_t (*may_pipeline)(struct grey_memory_account *self, uint32_t requests, struct grey_task
      *waiter);
  uint32_t (*is_overloaded)(struct grey_memory_account *self);
  uint32_t (*may_keep)(struct grey_memory_account *self, uint64_t bytes);
  uint32_t (*may_retain)(struct grey_memory_account *self, uint64_t total_bytes);
  uint32_t (*starves_others)(struct grey_memory_account *self);
  void (*open)(struct grey_memory_account *self, struct grey_memory_claim *claim);
  void (*close)(struct grey_memory_account *self, struct grey_memory_claim *claim);
  void (*resize)(struct grey_memory_account *self, struct grey_memory_claim *claim, uint64_t bytes);
  uint32_t (*try_resize)(struct grey_memory_account *self, struct grey_memory_claim *claim, uint64_t
      bytes);
  uint32_t (*try_resize_first)(struct grey_memory_account *self, struct grey_memory_claim *claim,
      uint64_t bytes);
  void (*wait)(struct grey_memory_account *self, struct grey_memory_claim *claim, uint64_t bytes,
      uint64_t timeout_ns, struct grey_memory_waiter *waiter);
  uint64_t (*recent_result_bytes)(struct grey_memory_account *self);
  void (*note_result)(struct grey_memory_account *self, uint64_t bytes);
};
struct grey_memory_account {
  const struct grey_memory_account_functions *functions;
};

#define GREY_CLIENT_MEMORY_ID "grey.client_memory/1"
struct grey_client_memory_functions {
  struct grey_object *(*query)(struct grey_client_memory *self, const char *interface_id);
  void (*retain)(struct grey_client_memory *self);
  void (*release)(struct grey_client_memory *self);
  void (*contribute)(struct grey_client_memory *self, uint64_t bytes);
  struct grey_memory_account *(*open_account)(struct grey_client_memory *self, struct grey_loop
      *loop);
};
struct grey_client_memory {
  const struct grey_client_memory_functions *functions;
};

#define GREY_KV_ACCOUNTING_ID "grey.kv_accounting/1"
struct grey_kv_accounting_functions {
  struct grey_object *(*query)(struct grey_kv_accounting *self, const char *interface_id);
  void (*retain)(struct grey_kv_accounting *self);
  void (*release)(struct grey_kv_accounting *self);
  void (*charge_to)(struct grey_kv_accounting *self, struct grey_memory_account *account);
};
struct grey_kv_accounting {
  const struct grey_kv_accounting_functions *functions;
};

#define GREY_KV_QUOTA_CODE_ID "grey.kv_quota_code/1"
struct grey_kv_quota_code_functions {
  struct grey_object *(*query)(struct grey_kv_quota_code *self, const char *interface_id);
  void (*retain)(struct grey_kv_quota_code *self);
  void (*release)(struct grey_kv_quota_code *self);
  void (*enable)(struct grey_kv_quota_code *self);
};
struct grey_kv_quota_code {
  const struct grey_kv_quota_code_functions *functions;
};

#define GREY_KV_RIGHTS_ID "grey.kv_rights/1"
struct grey_kv_rights_functions {
  struct grey_object *(*query)(struct grey_kv_rights *self, const char *interface_id);
  void (*retain)(struct grey_kv_rights *self);
  void (*release)(struct grey_kv_rights *self);
  uint32_t (*check_rules)(struct grey_kv_rights *self, const char **message);
  uint64_t (*generation)(struct grey_kv_rights *self);
};
struct grey_kv_rights {
  const struct grey_kv_rights_functions *functions;
};

#define GREY_KV_AUDIT_ID "grey.kv_audit/1"
struct grey_kv_audit_functions {
  struct grey_object *(*query)(struct grey_kv_audit *self, const char *interface_id);
  void (*retain)(struct grey_kv_audit *self);
  void (*release)(struct grey_kv_audit *self);
  void (*record)(struct grey_kv_audit *self, const struct grey_kv_bulk_delete *report);
};
struct grey_kv_audit {
  const struct grey_kv_audit_functions *functions;
};

enum {
  GREY_KV_AT_LEAST = 5,
  GREY_KV_AT_MOST = 6
};
typedef uint32_t grey_kv_integer_compare;

enum {
  GREY_KV_VERSION_IS = 7,
  GREY_KV_GET_VERSION = 256
};
typedef uint32_t grey_kv_versions;

#define GREY_KV_RECALL_RESULTS 1

struct grey_kv_txn_options {
  uint32_t struct_size;
  uint32_t abort_on_error;
  uint32_t has_session;
  union {
    uint32_t flags;
    uint32_t reserved;
  };
  uint8_t session_id[16];
  uint64_t serial;
  uint64_t request_count;
};

struct grey_kv_txn_response {
  uint32_t struct_size;
  uint32_t code;
  const char *message;
  uint32_t held;
  uint32_t repeated;
  uint32_t aborted;
  uint32_t failed_operation;
  const struct grey_kv_txn_result *results;
  uint32_t result_count;
  uint32_t reserved;
};

struct grey_kv_transaction_done_functions {
  void *(*extension)(struct grey_kv_transaction_done *self, const char *interface_id);
  void (*done)(struct grey_kv_transaction_done *self, const struct grey_kv_txn_response *response);
};
struct grey_kv_transaction_done {
  const struct grey_kv_transaction_done_functions *functions;
};

#define GREY_KV_TRANSACTIONS_ID "grey.kv_txn/2"
struct grey_kv_transactions_functions {
  struct grey_object *(*query)(struct grey_kv_transactions *self, const char *interface_id);
  void (*retain)(struct grey_kv_transactions *self);
  void (*release)(struct grey_kv_transactions *self);
  void (*submit)(struct grey_kv_transactions *self, struct grey_loop *loop, const struct
      grey_kv_txn_request *request, const struct grey_kv_txn_options *options, struct
      grey_kv_transaction_done *done);
};
struct grey_kv_transactions {
  const struct grey_kv_transactions_functions *functions;
};

enum {
  GREY_KV_COMPACTED = 16
};
typedef uint32_t grey_kv_watch_code;

enum {
  GREY_KV_EVENT_TYPE_PUT = 1,
  GREY_KV_EVENT_TYPE_ERASE = 2,
  GREY_KV_EVENT_TYPE_EXPIRED = 3
};
typedef uint32_t grey_kv_event_type;

struct grey_kv_event {
  uint32_t type;
  uint32_t reserved;
  uint64_t revision;
  uint64_t ttl_ms;
  uint8_t lease[16];
  uint64_t serial;
  struct grey_byte_view key;
  struct grey_byte_view value;
};

struct grey_kv_event_batch {
  uint32_t struct_size;
  uint32_t count;
  const struct grey_kv_event *events;
  struct grey_byte_view token;
  uint32_t listed;
  uint32_t txn_shards;
  struct grey_byte_view txn_id;
};

enum {
  GREY_KV_WATCH_PREFIX = 1,
  GREY_KV_WATCH_INITIAL = 2
};
typedef uint32_t grey_kv_watch_flag;

struct grey_kv_watch_request {
  uint32_t struct_size;
  uint32_t flags;
  struct grey_byte_view key;
  struct grey_byte_view since;
  uint64_t deadline_ns;
};

struct grey_kv_watcher_functions {
  void *(*extension)(struct grey_kv_watcher *self, const char *interface_id);
  void (*opened)(struct grey_kv_watcher *self);
  bool (*events)(struct grey_kv_watcher *self, const struct grey_kv_event_batch *batch);
  void (*synced)(struct grey_kv_watcher *self);
  void (*ended)(struct grey_kv_watcher *self, uint32_t code, const char *message);
};
struct grey_kv_watcher {
  const struct grey_kv_watcher_functions *functions;
};

#define GREY_KV_WATCH_ID "grey.kv_watch_stream/1"
struct grey_kv_watch_functions {
  struct grey_object *(*query)(struct grey_kv_watch *self, const char *interface_id);
  void (*retain)(struct grey_kv_watch *self);
  void (*release)(struct grey_kv_watch *self);
  void (*resume)(struct grey_kv_watch *self);
  struct grey_byte_view (*token)(struct grey_kv_watch *self);
  uint64_t (*behind_ms)(struct grey_kv_watch *self);
};
struct grey_kv_watch {
  const struct grey_kv_watch_functions *functions;
};

#define GREY_KV_WATCHES_ID "grey.kv_watch/1"
struct grey_kv_watches_functions {
  struct grey_object *(*query)(struct grey_kv_watches *self, const char *interface_id);
  void (*retain)(struct grey_kv_watches *self);
  void (*release)(struct grey_kv_watches *self);
  struct grey_kv_watch *(*open)(struct grey_kv_watches *self, struct grey_loop *loop, const struct
      grey_kv_watch_request *request, struct grey_kv_watcher *watcher);
};
struct grey_kv_watches {
  const struct grey_kv_watches_functions *functions;
};

enum {
  GREY_MEMBER_HEALTH_ALIVE = 0,
  GREY_MEMBER_HEALTH_SUSPECT = 1,
  GREY_MEMBER_HEALTH_DEAD = 2
};
typedef uint32_t grey_member_health;

struct grey_member_state {
  char node_id[72];
  uint32_t health;
  uint32_t reserved;
  uint64_t incarnation;
};

struct grey_member_visitor_functions {
  void (*member)(struct grey_member_visitor *self, const struct grey_member_state *member);
};
struct grey_member_visitor {
  const struct grey_member_visitor_functions *functions;
};

#define GREY_MEMBERSHIP_ID "grey.membership/1"
struct grey_membership_functions {
  struct grey_object *(*query)(struct grey_membership *self, const char *interface_id);
  void (*retain)(struct grey_membership *self);
  void (*release)(struct grey_membership *self);
  void (*visit)(struct grey_membership *self, struct grey_member_visitor *visitor);
};
struct grey_membership {
  const struct grey_membership_functions *functions;
};

struct grey_membership_key {
  uint32_t id;
  uint32_t reserved;
  uint8_t secret[32];
};

struct grey_membership_key_ring {
  uint32_t struct_size;
  uint32_t key_count;
  const struct grey_membership_key *keys;
  uint32_t sealing;
  uint32_t takes_plain;
};

#define GREY_MEMBERSHIP_KEYS_ID "grey.membership.keys/1"
struct grey_membership_keys_functions {
  struct grey_object *(*query)(struct grey_membership_keys *self, const char *interface_id);
  void (*retain)(struct grey_membership_keys *self);
  void (*release)(struct grey_membership_keys *self);
  void (*use)(struct grey_membership_keys *self, const struct grey_membership_key_ring *ring);
  bool (*make_secret)(struct grey_membership_keys *self, uint8_t *out);
};
struct grey_membership_keys {
  const struct grey_membership_keys_functions *functions;
};

#define GREY_METRICS_EXPORTER_ID "grey.metrics/1"
struct grey_metrics_exporter_functions {
  struct grey_object *(*query)(struct grey_metrics_exporter *self, const char *interface_id);
  void (*retain)(struct grey_metrics_exporter *self);
  void (*release)(struct grey_metrics_exporter *self);
  const char *(*address)(struct grey_metrics_exporter *self);
};
struct grey_metrics_exporter {
  const struct grey_metrics_exporter_functions *functions;
};

enum {
  GREY_NOTICE_KIND_NOTICE = 0,
  GREY_NOTICE_KIND_PROBLEM = 1,
  GREY_NOTICE_KIND_FACT = 2
};
typedef uint32_t grey_notice_kind;

struct grey_notice_visitor_functions {
  void (*notice)(struct grey_notice_visitor *self, uint32_t kind, const char *topic, const char
      *text);
};
struct grey_notice_visitor {
  const struct grey_notice_visitor_functions *functions;
};

#define GREY_NOTICES_ID "grey.host.notices/1"
struct grey_notices_functions {
  struct grey_object *(*query)(struct grey_notices *self, const char *interface_id);
  void (*retain)(struct grey_notices *self);
  void (*release)(struct grey_notices *self);
  void (*set)(struct grey_notices *self, const char *topic, uint32_t kind, const char *text);
  void (*visit)(struct grey_notices *self, struct grey_notice_visitor *visitor);
};
struct grey_notices {
  const struct grey_notices_functions *functions;
};

#define GREY_OFFLINE_HOST_ID "grey.host.offline/1"
struct grey_offline_host_functions {
  struct grey_object *(*query)(struct grey_offline_host *self, const char *interface_id);
  void (*retain)(struct grey_offline_host *self);
  void (*release)(struct grey_offline_host *self);
  bool (*read_only)(struct grey_offline_host *self);
  struct grey_status (*read_input)(struct grey_offline_host *self, uint8_t *into, uint64_t size,
      uint64_t *got);
};
struct grey_offline_host {
  const struct grey_offline_host_functions *functions;
};

#define GREY_OFFLINE_INPUT_ID "grey.host.offline_input/1"
struct grey_offline_input_functions {
  struct grey_object *(*query)(struct grey_offline_input *self, const char *interface_id);
  void (*retain)(struct grey_offline_input *self);
  void (*release)(struct grey_offline_input *self);
  struct grey_status (*read_at)(struct grey_offline_input *self, uint64_t offset, uint8_t *into,
      uint64_t size);
};
struct grey_offline_input {
  const struct grey_offline_input_functions *functions;
};

struct grey_expulsion_observer_functions {
  void *(*extension)(struct grey_expulsion_observer *self, const char *interface_id);
  void (*on_expelled)(struct grey_expulsion_observer *self, const char *why);
};
struct grey_expulsion_observer {
  const struct grey_expulsion_observer_functions *functions;
};

#define GREY_PEER_DIRECTORY_ID "grey.host.peer_directory/1"
struct grey_peer_directory_functions {
  struct grey_object *(*query)(struct grey_peer_directory *self, const char *interface_id);
  void (*retain)(struct grey_peer_directory *self);
  void (*release)(struct grey_peer_directory *self);
  void (*expel)(struct grey_peer_directory *self, const uint8_t *instance_uuid, const char *why);
  void (*set_observer)(struct grey_peer_directory *self, struct grey_expulsion_observer *observer);
  bool (*address)(struct grey_peer_directory *self, uint32_t number, char *out, uint32_t size);
  void (*known_as)(struct grey_peer_directory *self, const char *host);
};
struct grey_peer_directory {
  const struct grey_peer_directory_functions *functions;
};

#define GREY_PEER_ROUTES_ID "grey.host.peer_routes/1"
struct grey_peer_routes_functions {
  struct grey_object *(*query)(struct grey_peer_routes *self, const char *interface_id);
  void (*retain)(struct grey_peer_routes *self);
  void (*release)(struct grey_peer_routes *self);
  bool (*is_relayed)(struct grey_peer_routes *self, uint32_t number);
};
struct grey_peer_routes {
  const struct grey_peer_routes_functions *functions;
};

enum {
  GREY_PEER_ENCRYPTION_UNKNOWN = 0,
  GREY_PEER_ENCRYPTION_OFF = 1,
  GREY_PEER_ENCRYPTION_ON = 2
};
typedef uint32_t grey_peer_encryption;

#define GREY_PEER_ENCRYPTION_RULE_ID "grey.host.peer_encryption_rule/1"
struct grey_peer_encryption_rule_functions {
  struct grey_object *(*query)(struct grey_peer_encryption_rule *self, const char *interface_id);
  void (*retain)(struct grey_peer_encryption_rule *self);
  void (*release)(struct grey_peer_encryption_rule *self);
  void (*require_encryption)(struct grey_peer_encryption_rule *self, bool is_required);
};
struct grey_peer_encryption_rule {
  const struct grey_peer_encryption_rule_functions *functions;
};

#define GREY_PLUGIN_LIST_ID "grey.host.plugin_list/1"
struct grey_plugin_list_functions {
  struct grey_object *(*query)(struct grey_plugin_list *self, const char *interface_id);
  void (*retain)(struct grey_plugin_list *self);
  void (*release)(struct grey_plugin_list *self);
  struct grey_object *(*provider)(struct grey_plugin_list *self, const char *interface_id, uint32_t
      index, const char **name);
};
struct grey_plugin_list {
  const struct grey_plugin_list_functions *functions;
};

struct grey_restore_observer_functions {
  void *(*extension)(struct grey_restore_observer *self, const char *interface_id);
  void (*progress)(struct grey_restore_observer *self, uint64_t input_bytes);
};
struct grey_restore_observer {
  const struct grey_restore_observer_functions *functions;
};

#define GREY_RESTORER_ID "grey.restorer/1"
struct grey_restorer_functions {
  struct grey_object *(*query)(struct grey_restorer *self, const char *interface_id);
  void (*retain)(struct grey_restorer *self);
  void (*release)(struct grey_restorer *self);
  struct grey_status (*restore)(struct grey_restorer *self, uint32_t number, struct
      grey_restore_observer *observer, struct grey_error_text *outcome);
};
struct grey_restorer {
  const struct grey_restorer_functions *functions;
};

struct grey_secret_reader_functions {
  void (*content)(struct grey_secret_reader *self, struct grey_byte_view bytes);
};
struct grey_secret_reader {
  const struct grey_secret_reader_functions *functions;
};

struct grey_secrets_observer_functions {
  void *(*extension)(struct grey_secrets_observer *self, const char *interface_id);
  void (*on_secrets_changed)(struct grey_secrets_observer *self);
};
struct grey_secrets_observer {
  const struct grey_secrets_observer_functions *functions;
};

#define GREY_SECRETS_ID "grey.host.secrets/1"
struct grey_secrets_functions {
  struct grey_object *(*query)(struct grey_secrets *self, const char *interface_id);
  void (*retain)(struct grey_secrets *self);
  void (*release)(struct grey_secrets *self);
  struct grey_status (*read)(struct grey_secrets *self, const char *key, struct grey_secret_reader
      *reader, struct grey_error_text *error);
  void (*set_observer)(struct grey_secrets *self, struct grey_secrets_observer *observer);
};
struct grey_secrets {
  const struct grey_secrets_functions *functions;
};

#define GREY_SERVICE_ID "grey.service/1"
struct grey_service_functions {
  struct grey_object *(*query)(struct grey_service *self, const char *interface_id);
  void (*retain)(struct grey_service *self);
  void (*release)(struct grey_service *self);
  bool (*ready)(struct grey_service *self);
};
struct grey_service {
  const struct grey_service_functions *functions;
};

#define GREY_SNAPSHOT_THROTTLE_ID "grey.snapshot_throttle/1"
struct grey_snapshot_throttle_functions {
  struct grey_object *(*query)(struct grey_snapshot_throttle *self, const char *interface_id);
  void (*retain)(struct grey_snapshot_throttle *self);
  void (*release)(struct grey_snapshot_throttle *self);
  void (*override_rate)(struct grey_snapshot_throttle *self, uint64_t bytes_per_second);
  void (*set_extra_transfers)(struct grey_snapshot_throttle *self, uint32_t count);
};
struct grey_snapshot_throttle {
  const struct grey_snapshot_throttle_functions *functions;
};

#define GREY_STATE_SERVING_ID "grey.state_machine.serving/1"
struct grey_state_serving_functions {
  bool (*is_serving)(struct grey_state_serving *self);
};
struct grey_state_serving {
  const struct grey_state_serving_functions *functions;
};

#define GREY_STATE_SIZE_ID "grey.state_machine.size/1"
struct grey_state_size_functions {
  uint64_t (*state_bytes)(struct grey_state_size *self);
};
struct grey_state_size {
  const struct grey_state_size_functions *functions;
};

enum {
  GREY_WRITE_KIND_PUT = 0,
  GREY_WRITE_KIND_ERASE = 1,
  GREY_WRITE_KIND_ERASE_RANGE = 2
};
typedef uint32_t grey_write_kind;

struct grey_write_op {
  uint32_t kind;
  uint32_t reserved;
  struct grey_byte_view key;
  struct grey_byte_view value;
};

struct grey_write_batch {
  uint32_t struct_size;
  uint32_t partition;
  uint64_t applied_index;
  uint64_t applied_term;
  const struct grey_write_op *ops;
  uint32_t op_count;
  uint32_t reserved;
};

struct grey_partition_state {
  uint32_t struct_size;
  uint32_t exists;
  uint64_t generation;
  uint64_t applied_index;
  uint64_t applied_term;
  uint64_t durable_index;
};

struct grey_value_sink_functions {
  void (*value)(struct grey_value_sink *self, struct grey_byte_view value);
};
struct grey_value_sink {
  const struct grey_value_sink_functions *functions;
};

struct grey_value_done_functions {
  void (*got)(struct grey_value_done *self, struct grey_status status, struct grey_byte_view value);
};
struct grey_value_done {
  const struct grey_value_done_functions *functions;
};

struct grey_scan_request {
  uint32_t struct_size;
  uint32_t partition;
  struct grey_byte_view start;
  struct grey_byte_view end;
  uint32_t max_items;
  uint32_t reverse;
  uint64_t max_bytes;
  uint32_t keys_only;
  uint32_t value_head;
};

struct grey_scan_item {
  struct grey_byte_view key;
  struct grey_byte_view value;
};

struct grey_scan_done_functions {
  void (*page)(struct grey_scan_done *self, struct grey_status status, const struct grey_scan_item
      *items, uint32_t count, bool more);
};
struct grey_scan_done {
  const struct grey_scan_done_functions *functions;
};

#define GREY_STORAGE_VIEW_ID "grey.storage_view/1"
struct grey_storage_view_functions {
  struct grey_object *(*query)(struct grey_storage_view *self, const char *interface_id);
  void (*retain)(struct grey_storage_view *self);
  void (*release)(struct grey_storage_view *self);
  void (*position)(struct grey_storage_view *self, uint64_t *applied_index, uint64_t *applied_term);
  void (*submit_scan)(struct grey_storage_view *self, struct grey_loop *loop, const struct
      grey_scan_request *request, struct grey_scan_done *done);
};
struct grey_storage_view {
  const struct grey_storage_view_functions *functions;
};

#define GREY_STORAGE_IMPORT_ID "grey.storage_import/1"
struct grey_storage_import_functions {
  struct grey_object *(*query)(struct grey_storage_import *self, const char *interface_id);
  void (*retain)(struct grey_storage_import *self);
  void (*release)(struct grey_storage_import *self);
  struct grey_byte_view (*progress)(struct grey_storage_import *self);
  void (*submit_add)(struct grey_storage_import *self, struct grey_loop *loop, const struct
      grey_scan_item *items, uint32_t count, struct grey_byte_view progress, struct grey_completion
      *done);
  void (*submit_commit)(struct grey_storage_import *self, struct grey_loop *loop, struct
      grey_completion *done);
};
struct grey_storage_import {
  const struct grey_storage_import_functions *functions;
};

struct grey_storage_limits {
  uint32_t struct_size;
  uint32_t reserved;
  uint64_t longest_key;
  uint64_t longest_value;
};

struct grey_storage_statistics {
  uint32_t struct_size;
  uint32_t reserved;
  uint64_t used_bytes;
  uint64_t live_keys;
  uint64_t memory_bytes;
  uint64_t pending_compaction_bytes;
};

#define GREY_STORAGE_ID "grey.storage/1"
struct grey_storage_functions {
  struct grey_object *(*query)(struct grey_storage *self, const char *interface_id);
  void (*retain)(struct grey_storage *self);
  void (*release)(struct grey_storage *self);
  void (*limits)(struct grey_storage *self, struct grey_storage_limits *out);
  struct grey_status (*open_partition)(struct grey_storage *self, uint32_t partition, struct
      grey_partition_state *state);
  struct grey_status (*try_write)(struct grey_storage *self, const struct grey_write_batch *batch);
  void (*submit_write)(struct grey_storage *self, struct grey_loop *loop, const struct
      grey_write_batch *batch, struct grey_completion *done);
  struct grey_status (*try_get)(struct grey_storage *self, uint32_t partition, struct grey_byte_view
      key, struct grey_value_sink *sink);
  void (*submit_get)(struct grey_storage *self, struct grey_loop *loop, uint32_t partition, struct
      grey_byte_view key, struct grey_value_done *done);
  void (*submit_scan)(struct grey_storage *self, struct grey_loop *loop, const struct
      grey_scan_request *request, struct grey_scan_done *done);
  struct grey_status (*open_view)(struct grey_storage *self, uint32_t partition, struct
      grey_storage_view **out);
  struct grey_status (*begin_import)(struct grey_storage *self, uint32_t partition, uint64_t
      applied_index, uint64_t applied_term, struct grey_byte_view label, struct grey_storage_import
      **out);
  struct grey_byte_view (*import_label)(struct grey_storage *self, uint32_t partition);
  void (*submit_flush)(struct grey_storage *self, struct grey_loop *loop, struct grey_completion
      *done);
  uint64_t (*durable_index)(struct grey_storage *self, uint32_t partition);
  void (*submit_drop)(struct grey_storage *self, struct grey_loop *loop, uint32_t partition, struct
      grey_completion *done);
  void (*statistics)(struct grey_storage *self, struct grey_storage_statistics *out);
  void (*submit_verify)(struct grey_storage *self, struct grey_loop *loop, struct grey_error_text
      *error, struct grey_completion *done);
};
struct grey_storage {
  const struct grey_storage_functions *functions;
};

#define GREY_STORAGE_BACKLOG_ID "grey.storage_backlog/1"
struct grey_storage_backlog_functions {
  struct grey_object *(*query)(struct grey_storage_backlog *self, const char *interface_id);
  void (*retain)(struct grey_storage_backlog *self);
  void (*release)(struct grey_storage_backlog *self);
  uint32_t (*is_behind)(struct grey_storage_backlog *self);
};
struct grey_storage_backlog {
  const struct grey_storage_backlog_functions *functions;
};

#define GREY_STORAGE_INTEGRITY_ID "grey.storage.integrity/1"
struct grey_storage_integrity_functions {
  struct grey_object *(*query)(struct grey_storage_integrity *self, const char *interface_id);
  void (*retain)(struct grey_storage_integrity *self);
  void (*release)(struct grey_storage_integrity *self);
  void (*submit_verify_partition)(struct grey_storage_integrity *self, struct grey_loop *loop,
      uint32_t partition, struct grey_completion *done);
  bool (*is_corrupt)(struct grey_storage_integrity *self, uint32_t partition);
};
struct grey_storage_integrity {
  const struct grey_storage_integrity_functions *functions;
};

#define GREY_STORAGE_KEY_COUNTS_ID "grey.storage.key_counts/1"
struct grey_storage_key_counts_functions {
  struct grey_object *(*query)(struct grey_storage_key_counts *self, const char *interface_id);
  void (*retain)(struct grey_storage_key_counts *self);
  void (*release)(struct grey_storage_key_counts *self);
  struct grey_status (*estimate_keys)(struct grey_storage_key_counts *self, uint32_t partition,
      struct grey_byte_view start, struct grey_byte_view end, uint64_t *count);
};
struct grey_storage_key_counts {
  const struct grey_storage_key_counts_functions *functions;
};

#define GREY_STORAGE_SIZES_ID "grey.storage.sizes/1"
struct grey_storage_sizes_functions {
  struct grey_object *(*query)(struct grey_storage_sizes *self, const char *interface_id);
  void (*retain)(struct grey_storage_sizes *self);
  void (*release)(struct grey_storage_sizes *self);
  uint64_t (*partition_bytes)(struct grey_storage_sizes *self, uint32_t partition);
};
struct grey_storage_sizes {
  const struct grey_storage_sizes_functions *functions;
};

#define GREY_STORAGE_SPACE_ID "grey.storage.space/1"
struct grey_storage_space_functions {
  struct grey_object *(*query)(struct grey_storage_space *self, const char *interface_id);
  void (*retain)(struct grey_storage_space *self);
  void (*release)(struct grey_storage_space *self);
  uint64_t (*reserved_bytes)(struct grey_storage_space *self);
  void (*reclaim)(struct grey_storage_space *self);
};
struct grey_storage_space {
  const struct grey_storage_space_functions *functions;
};

#define GREY_STORAGE_THROTTLE_ID "grey.storage_throttle/1"
struct grey_storage_throttle_functions {
  struct grey_object *(*query)(struct grey_storage_throttle *self, const char *interface_id);
  void (*retain)(struct grey_storage_throttle *self);
  void (*release)(struct grey_storage_throttle *self);
  uint32_t (*admit_large_write)(struct grey_storage_throttle *self, uint64_t bytes, uint64_t
      now_ns);
};
struct grey_storage_throttle {
  const struct grey_storage_throttle_functions *functions;
};

#define GREY_STORAGE_VERIFY_RUNS_ID "grey.storage_verify_runs/1"
struct grey_storage_verify_runs_functions {
  struct grey_object *(*query)(struct grey_storage_verify_runs *self, const char *interface_id);
  void (*retain)(struct grey_storage_verify_runs *self);
  void (*release)(struct grey_storage_verify_runs *self);
  void (*submit_verify_step)(struct grey_storage_verify_runs *self, struct grey_loop *loop, uint32_t
      partition, uint64_t run, uint64_t *bytes_read, struct grey_completion *done);
};
struct grey_storage_verify_runs {
  const struct grey_storage_verify_runs_functions *functions;
};

#define GREY_TRANSIENT_METER_ID "grey.host.transient_meter/1"
struct grey_transient_meter_functions {
  struct grey_object *(*query)(struct grey_transient_meter *self, const char *interface_id);
  void (*retain)(struct grey_transient_meter *self);
  void (*release)(struct grey_transient_meter *self);
  struct grey_instrument *(*instrument)(struct grey_transient_meter *self, uint32_t kind, const char
      *name, const char *help, const char *labels, const double *bounds, uint32_t bound_count);
};
struct grey_transient_meter {
  const struct grey_transient_meter_functions *functions;
};

#define GREY_TRANSPORT_ID "grey.transport/1"
struct grey_transport_functions {
  struct grey_object *(*query)(struct grey_transport *self, const char *interface_id);
  void (*retain)(struct grey_transport *self);
  void (*release)(struct grey_transport *self);
  struct grey_status (*listen)(struct grey_transport *self, const char *purpose, const char
      *address, struct grey_acceptor *acceptor, struct grey_listener **out, struct grey_error_text
      *error);
  void (*connect)(struct grey_transport *self, struct grey_loop *loop, const char *purpose, const
      char *address, uint64_t timeout_ns, struct grey_connect_done *done);
};
struct grey_transport {
  const struct grey_transport_functions *functions;
};

/* How the header spelled these flags and codes before SDK 1.1. */
enum {
  GREY_KV_ACCESS_CODE_KKVUNAUTHENTICATED = 14,
  GREY_KV_ACCESS_CODE_KKVFORBIDDEN = 15,
  GREY_KV_TXN_FLAG_KONLYIFMISSING = 1,
  GREY_KV_TXN_FLAG_KONLYIFPRESENT = 2,
  GREY_KV_TXN_FLAG_KKEEPTTL = 4,
  GREY_KV_TXN_FLAG_KONLYIFLASTING = 8,
  GREY_KV_TXN_FLAG_KONLYIFEXPIRING = 16,
  GREY_KV_TXN_FLAG_KONLYIFLATER = 32,
  GREY_KV_TXN_FLAG_KONLYIFSOONER = 64,
  GREY_KV_TXN_FLAG_KADDTTL = 128,
  GREY_KV_INTEGER_COMPARE_KKVATLEAST = 5,
  GREY_KV_INTEGER_COMPARE_KKVATMOST = 6,
  GREY_KV_VERSIONS_KKVVERSIONIS = 7,
  GREY_KV_VERSIONS_KKVGETVERSION = 256,
  GREY_KV_WATCH_CODE_KKVCOMPACTED = 16,
  GREY_KV_WATCH_FLAG_KKVWATCHPREFIX = 1,
  GREY_KV_WATCH_FLAG_KKVWATCHINITIAL = 2
};

static inline const char *grey_status_name(uint32_t code) {
  switch (code) {
    case GREY_STATUS_CODE_OK: return "ok";
    case GREY_STATUS_CODE_CANCELLED: return "cancelled";
    case GREY_STATUS_CODE_NOT_FOUND: return "not_found";
    case GREY_STATUS_CODE_ALREADY_EXISTS: return "already_exists";
    case GREY_STATUS_CODE_INVALID_ARGUMENT: return "invalid_argument";
    case GREY_STATUS_CODE_FAILED_PRECONDITION: return "failed_precondition";
    case GREY_STATUS_CODE_CORRUPTION: return "corruption";
    case GREY_STATUS_CODE_IO_ERROR: return "io_error";
    case GREY_STATUS_CODE_NO_SPACE: return "no_space";
    case GREY_STATUS_CODE_BUSY: return "busy";
    case GREY_STATUS_CODE_WOULD_BLOCK: return "would_block";
    case GREY_STATUS_CODE_TIMED_OUT: return "timed_out";
    case GREY_STATUS_CODE_CLOSED: return "closed";
    case GREY_STATUS_CODE_REFUSED: return "refused";
    case GREY_STATUS_CODE_UNREACHABLE: return "unreachable";
    case GREY_STATUS_CODE_NOT_LEADER: return "not_leader";
    case GREY_STATUS_CODE_NOT_PROPOSED: return "not_proposed";
    case GREY_STATUS_CODE_LOST: return "lost";
    case GREY_STATUS_CODE_UNKNOWN_OUTCOME: return "unknown_outcome";
    case GREY_STATUS_CODE_NO_QUORUM: return "no_quorum";
    case GREY_STATUS_CODE_UNSUPPORTED: return "unsupported";
    case GREY_STATUS_CODE_INCOMPATIBLE: return "incompatible";
    case GREY_STATUS_CODE_PERMISSION_DENIED: return "permission_denied";
    case GREY_STATUS_CODE_EXPIRED: return "expired";
    case GREY_STATUS_CODE_TOO_LARGE: return "too_large";
    case GREY_STATUS_CODE_FAILED: return "failed";
    default: return "unknown_code";
  }
}
static inline struct grey_status grey_make_status(uint32_t code, const char *text, int32_t os_error) {
  struct grey_status status = {code, os_error, text};
  return status;
}
static inline struct grey_status grey_ok_status(void) {
  return grey_make_status(GREY_STATUS_CODE_OK, "", 0);
}
static inline bool grey_status_ok(struct grey_status status) {
  return status.code == GREY_STATUS_CODE_OK;
}

/* The first members of every descriptor. One with options says .option_count, too. */
#define GREY_DESCRIPTOR_HEAD                                                                 \
  .magic = GREY_DESCRIPTOR_MAGIC, .struct_size = sizeof(struct grey_plugin_descriptor),      \
  .sdk_major = GREY_SDK_MAJOR, .sdk_minor = GREY_SDK_MINOR

/* What a plugin defines: its descriptor, in a section that is read before any code runs, and its one
 * function. */
#define GREY_PLUGIN_EXPORT __attribute__((visibility("default")))
extern GREY_PLUGIN_EXPORT __attribute__((section(".grey.plugin"))) const struct grey_plugin_descriptor
    grey_plugin_descriptor;
GREY_PLUGIN_EXPORT struct grey_plugin *grey_plugin_create(struct grey_host *host,
                                                          struct grey_error_text *error);

#ifdef __cplusplus
}
#endif

#endif /* GREY_C_GREY_H_ */
