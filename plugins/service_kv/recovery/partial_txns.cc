#include "recovery/partial_txns.h"

#include <algorithm>

#include "control/control.h"
#include "grey/backup/staleness.h"
#include "layout/placement.h"
#include "layout/recovery_reports.h"
#include "runtime/own_identity.h"

namespace grey::kv {
namespace {

constexpr uint64_t kPartialTxnWriteNs = 2'000'000'000;

}  // namespace

bool record_partial_txn(ControlState* state, const PartialTxn& txn, const std::string& node) {
  const std::string prefix = std::string(kRecoveryReportPrefix) + "txn/";
  const std::string key = prefix + txn.id.text();
  if (state->others.contains(key)) return false;
  const auto is_listed = [&prefix](const auto& record) { return record.first.starts_with(prefix); };
  if (static_cast<size_t>(std::ranges::count_if(state->others, is_listed)) >= kListedPartialTxns) {
    return state->others
        .emplace(prefix + "more",
                 "more transactions may be partial; search the nodes' logs for \"may be partial\"")
        .second;
  }
  state->others[key] = "transaction " + txn.id.text() + " in " + group_name(txn.group) +
                       " was open during a recovery and may be partial. The log of " + node +
                       " names one of its keys. Check the data, then run greyctl recover "
                       "acknowledge";
  return true;
}

void PartialTxns::report(const PartialTxn& txn) {
  log_line(host_, LogLevel::warning, "transaction ", txn.id.text(), " in ", group_name(txn.group),
           " was open during a recovery and may be partial; it is ",
           txn.committed ? "committed" : "aborted", " there",
           txn.key.empty() ? "" : ", for key " + backup::quoted_key(txn.key));
  post(host_->loop(0), [this, txn] { enqueue(txn); });
}

void PartialTxns::enqueue(const PartialTxn& txn) {
  const bool queued = std::ranges::find(unwritten_, txn.id, &PartialTxn::id) != unwritten_.end();
  // One more than can be listed is enough to record that there are more.
  if (queued || unwritten_.size() > kListedPartialTxns) return;
  unwritten_.push_back(txn);
  if (unwritten_.size() == 1) scope_.spawn(write());
}

Async<> PartialTxns::write() {
  const Identity own = own_identity(host_);
  const std::string node = own.node_id;
  while (!unwritten_.empty() && !scope_.stopping()) {
    const std::vector<PartialTxn> txns = unwritten_;
    const auto edit = [&](ControlState* state) {
      bool changed = false;
      for (const PartialTxn& txn : txns) changed = record_partial_txn(state, txn, node) || changed;
      return changed;
    };
    const KvCode code =
        co_await control_->writer()->change(edit, scope_.now_ns() + kPartialTxnWriteNs);
    // These failures are permanent and immediate. Others come at the deadline.
    if (code == KvCode::ok || code == KvCode::internal || code == KvCode::starting) {
      unwritten_.erase(unwritten_.begin(), unwritten_.begin() + std::ssize(txns));
    }
  }
}

}  // namespace grey::kv
