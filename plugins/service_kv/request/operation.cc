#include "request/operation.h"

#include <algorithm>

#include "shard/txn_steps.h"
#include "shard/versioned/keyspace_ops.h"

namespace grey::kv {
namespace {

// An import makes its keyspace unavailable until its puts have succeeded, so it must not begin
// while they would be refused. An erase that has begun may continue, because it frees space.
bool begins_import(ByteView payload) {
  const KvVersionedVerb verb = keyspace_command_head(payload).verb;
  if (verb != kClearKeyspace) return verb == kBeginImport;
  KeyspaceCommand command;
  const size_t mark_bytes = 1;  // between the root and the cursor
  return decode_keyspace_command(payload, &command) &&
         keyspace_op::as<keyspace_op::Clear>(command.first()).cursor.size <=
             command.root.size() + mark_bytes;
}

}  // namespace

Operation::Operation(OperationKind of_kind) : kind(of_kind) {
  if (is_write_kind(kind)) return;
  auto& detail = progress.emplace<ReadProgress>().of_kind;
  if (kind == OperationKind::get) {
    detail.emplace<GetProgress>();
  } else if (kind == OperationKind::scan) {
    detail.emplace<ScanProgress>();
  } else if (kind == OperationKind::release) {
    detail.emplace<ReleaseProgress>();
  } else if (kind == OperationKind::keyspace_read) {
    detail.emplace<KeyspaceReadProgress>();
  } else if (is_poll_kind(kind)) {
    detail.emplace<PollProgress>();
  }
}

bool Operation::may_put() const {
  if (kind == OperationKind::put || kind == OperationKind::split) return true;
  if (keyspace_command_head(payload.view()).adds_data || begins_import(payload.view())) return true;
  TxnPart part;
  return decode_program(payload.view(), &part) && part.program.puts();
}

uint64_t age_ms(uint64_t current_at_ns, uint64_t now_ns) {
  if (current_at_ns == 0) return kAgeUnknown;
  return (now_ns - std::min(now_ns, current_at_ns) + kNsPerMs - 1) / kNsPerMs;
}

uint64_t moment_of(uint64_t age_ms, uint64_t now_ns) {
  return age_ms >= now_ns / kNsPerMs ? 0 : now_ns - age_ms * kNsPerMs;
}

const char* code_label(KvCode code) {
  constexpr std::array kLabels = {"ok",
                                  "bad_request",
                                  "not_found",
                                  "condition_failed",
                                  "too_large",
                                  "busy",
                                  "not_implemented",
                                  "read_only",
                                  "no_quorum",
                                  "starting",
                                  "unknown_outcome",
                                  "no_space",
                                  "session_expired",
                                  "internal",
                                  "unauthenticated",
                                  "forbidden"};
  if (code == kQuotaExceeded) return "quota_exceeded";
  const auto index = static_cast<size_t>(code);
  return kLabels.at(index < kLabels.size() ? index : static_cast<size_t>(KvCode::internal));
}

const char* usual_message(KvCode code) {
  switch (code) {
    case KvCode::ok:
      return "";
    case KvCode::bad_request:
      return "the request is malformed";
    case KvCode::not_found:
      return "no such key";
    case KvCode::condition_failed:
      return "the key does not meet the condition";
    case KvCode::too_large:
      return "the key exceeds limits.key or the value exceeds limits.value";
    case KvCode::busy:
      return "too many requests are waiting: try again later";
    case KvCode::not_implemented:
      return "not implemented in this version";
    case KvCode::read_only:
      return "the shard has no leader with a quorum (if its nodes are permanently lost, see "
             "greyctl recover plan and greyctl snapshot create --consistency stale); nothing was "
             "written";
    case KvCode::no_quorum:
      return "the shard has no leader with a quorum (if its nodes are permanently lost, see "
             "greyctl recover plan and greyctl snapshot create --consistency stale); only stale "
             "reads are available";
    case KvCode::starting:
      return "this node is starting or shutting down";
    case KvCode::unknown_outcome:
      return "the write was not acknowledged in time; it may have been applied";
    case KvCode::no_space:
      return "the disk is nearly full: nothing was written. Delete keys or add disk space; if "
             "deletes are refused too, add disk space";
    case KvCode::session_expired:
      return "Grey-Serial is outside the deduplication window. This request was not applied; an "
             "earlier attempt may have been";
    case KvCode::internal:
      return "internal error or corrupt data: see the node logs, and greyctl cluster status for "
             "replicas that need greyctl repair";
  }
  return "";
}

}  // namespace grey::kv
