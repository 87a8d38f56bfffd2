#include "control/control_writer.h"

#include <algorithm>
#include <utility>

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

ControlWriter::ControlWriter(Router* router, ControlState founding)
    : router_(router),
      loop_(router->own_loop()),
      founding_(std::move(founding)),
      query_(router),
      timer_(Ref<Timer>::adopt(loop_->make_timer(this))) {}

void ControlWriter::change(Edit edit, uint64_t deadline_ns, Done done) {
  if (stopped_) return done(KvCode::starting);
  changes_.push_back({std::move(edit), deadline_ns, std::move(done)});
  if (changes_.size() == 1) begin();
}

void ControlWriter::begin() {
  latest_ = KvCode::no_quorum;
  query_.ask(kTryNs, [this](KvCode code, uint64_t revision) { confirmed(code, revision); });
}

void ControlWriter::confirmed(KvCode code, uint64_t revision) {
  if (code != KvCode::ok) return retry(code);
  wanted_revision_ = revision;
  waiting_ = true;
  timer_->arm(loop_->now_ns() + kTryNs);  // if this node's replica does not get there
  set_state(state_);
}

void ControlWriter::set_state(std::shared_ptr<const ControlState> state) {
  state_ = std::move(state);
  if (!waiting_ || revision() < wanted_revision_) return;
  waiting_ = false;
  timer_->cancel();
  propose();
}

void ControlWriter::propose() {
  const ControlState& before = state_ ? *state_ : founding_;
  ControlState after = before;
  if (!changes_.front().edit(&after)) return finish(KvCode::ok);
  if (const std::string wrong = check_control_state(after); !wrong.empty()) {
    log_line(router_->host(), LogLevel::error, "rejected a control state change: ", wrong);
    return finish(KvCode::internal);
  }
  auto* operation = new Operation(OperationKind::txn);
  operation->group = kControlGroup;
  operation->deadline_ns = std::min(changes_.front().deadline_ns, loop_->now_ns() + kTryNs);
  operation->payload = control_change(before, after);
  operation->sink = this;
  proposed_ = true;
  router_->submit_internal(operation);
}

void ControlWriter::operation_done(Operation* operation) noexcept {
  const std::unique_ptr<Operation> answer(operation);
  proposed_ = false;
  if (stopped_) return std::exchange(stopped_, [] {})();
  TxnResult result;
  if (answer->code != KvCode::ok || !decode_txn_result(answer->value.view(), &result)) {
    return retry(answer->code);
  }
  // Somebody else was faster, or an earlier try was done after all.
  result.succeeded ? finish(KvCode::ok) : begin();
}

void ControlWriter::retry(KvCode why) {
  latest_ = why;
  timer_->arm(loop_->now_ns() + kRetryPauseNs);
}

void ControlWriter::run() noexcept {
  waiting_ = false;
  if (changes_.empty() || query_.under_way() || proposed_) return;
  if (loop_->now_ns() >= changes_.front().deadline_ns) return finish(latest_);
  begin();
}

void ControlWriter::finish(KvCode code) {
  const Done done = std::move(changes_.front().done);
  changes_.pop_front();
  if (!changes_.empty()) begin();
  done(code);
}

void ControlWriter::stop(std::function<void()> stopped) {
  timer_ = {};
  waiting_ = false;
  std::deque<Change> changes;
  changes.swap(changes_);
  stopped_ = [] {};
  for (const Change& change : changes) change.done(KvCode::starting);
  if (proposed_) {
    stopped_ = std::move(stopped);
  } else {
    query_.stop(std::move(stopped));
  }
}

}  // namespace grey::kv
