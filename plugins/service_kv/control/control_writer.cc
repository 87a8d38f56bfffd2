#include "control/control_writer.h"

#include <algorithm>
#include <utility>

#include "control/control_reader.h"
#include "shard/txn.h"

namespace grey::kv {
namespace {

constexpr uint64_t kRetryPauseNs = 20'000'000;
constexpr uint64_t kTryNs = 2'000'000'000;  // of one query or proposal

}  // namespace

Buffer control_change(const ControlState& before, const ControlState& after) {
  const auto old_records =
      before.revision == 0 ? std::map<std::string, std::string>() : encode_control_state(before);
  const auto new_records = encode_control_state(after);
  Txn txn;
  TxnCompare& same = txn.compares.emplace_back();
  same.kind = before.revision == 0 ? CompareKind::missing : CompareKind::revision_is;
  same.revision = before.revision;
  same.key = view_of(kClusterRecordKey);
  for (const auto& [key, value] : new_records) {
    const auto old = old_records.find(key);
    const bool changed = old == old_records.end() || old->second != value;
    if (!changed && key != kClusterRecordKey) continue;
    txn.then.push_back({TxnVerb::put, view_of(key), view_of(value)});
  }
  for (const auto& [key, value] : old_records) {
    if (!new_records.contains(key)) txn.then.push_back({TxnVerb::erase, view_of(key)});
  }
  return encode_txn(txn);
}

ControlWriter::ControlWriter(Scope* scope, Router* router, ControlState founding)
    : scope_(scope), router_(router), founding_(std::move(founding)) {}

void ControlWriter::set_state(std::shared_ptr<const ControlState> state) {
  state_ = std::move(state);
  state_changed_.notify();
}

Async<KvCode> ControlWriter::change(Edit edit, uint64_t deadline_ns) {
  const auto is_next = [this, turn = requested_++] { return finished_ == turn; };
  co_await scope_->wait_until(&turn_ended_, is_next);
  // At shutdown the caller must respond before the audit log closes, without the shard's reply.
  Async<KvCode> writing = write(std::move(edit), deadline_ns);
  const std::optional<KvCode> code =
      co_await scope_->with_deadline(std::move(writing), kNoDeadline);
  ++finished_;
  turn_ended_.notify();
  co_return code.value_or(KvCode::starting);
}

Async<KvCode> ControlWriter::write(Edit edit, uint64_t deadline_ns) {
  while (!scope_->stopping()) {
    KvCode code = co_await catch_up();
    if (code == KvCode::ok && !scope_->stopping()) {
      const ControlState& before = state_ ? *state_ : founding_;
      ControlState after = before;
      if (!edit(&after)) co_return KvCode::ok;
      if (const std::string wrong = check_control_state(after); !wrong.empty()) {
        log_line(router_->host(), LogLevel::error, "rejected a control state change: ", wrong);
        co_return KvCode::internal;
      }
      const InternalCall proposal{OperationKind::txn, kControlGroup, control_change(before, after),
                                  std::min(deadline_ns, scope_->now_ns() + kTryNs)};
      const ShardReply reply = co_await router_->calls()->ask_shard(proposal);
      code = reply->code;
      TxnResult result;
      if (code == KvCode::ok && decode_txn_result(reply->value.view(), &result)) {
        if (result.succeeded) co_return KvCode::ok;
        continue;  // another writer was faster, or an earlier attempt has succeeded after all
      }
      if (code == KvCode::ok) code = KvCode::unknown_outcome;  // the result is unreadable
      co_await scope_->sleep(kRetryPauseNs);
    }
    if (!scope_->stopping() && scope_->now_ns() >= deadline_ns) co_return code;
  }
  co_return KvCode::starting;
}

// Waits until this node has the newest state. A failure includes the pause before a retry.
Async<KvCode> ControlWriter::catch_up() {
  const ControlRevision newest = co_await read_control_revision(router_, kTryNs);
  if (newest.code != KvCode::ok) {
    co_await scope_->sleep(kRetryPauseNs);
    co_return newest.code;
  }
  const auto is_current = [&] { return revision() >= newest.revision; };
  co_await scope_->wait_until(&state_changed_, is_current, scope_->now_ns() + kTryNs);
  co_return is_current() ? KvCode::ok : KvCode::no_quorum;
}

}  // namespace grey::kv
