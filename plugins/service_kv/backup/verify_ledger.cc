#include "backup/verify_ledger.h"

#include <string>
#include <utility>
#include <vector>

#include "layout/small_file.h"
#include "runtime/loops.h"

namespace grey::kv {
namespace {

constexpr uint64_t kResendProgressNs = 60'000'000'000;  // a message can be lost

Ref<Instrument> verify_gauge(Host* host, const char* name, const char* help) {
  return Ref<Instrument>::adopt(
      host->meter()->instrument(MetricKind::gauge, name, help, "", nullptr, 0));
}

}  // namespace

VerifyLedger::VerifyLedger(Scope* scope, RouterShared* shared, uint64_t period_ms)
    : scope_(scope),
      shared_(shared),
      host_(shared->host),
      period_ms_(period_ms),
      success_gauge_(verify_gauge(host_, "grey_kv_last_verify_timestamp_seconds",
                                  "Unix time of the last comparison that found the replicas of all "
                                  "shards equal, kept across restarts; 0 if none.")),
      overdue_gauge_(verify_gauge(host_, "grey_kv_verify_overdue",
                                  "1 if no comparison has found the replicas of all shards equal "
                                  "for twice verify_period.")) {
  progress_.since_ms = progress_.scheduled_ms = host_->clock()->wall_ms();
  std::vector<uint8_t> bytes;
  const Status status = load_small_file(host_->files(), kVerifyProgressPath, &bytes);
  if (const auto stored = decode_verify_progress({bytes.data(), bytes.size()})) {
    progress_ = *stored;
    is_saved_ = true;
  } else if (status.code != StatusCode::not_found) {
    log_line(host_, LogLevel::warning, "replacing ", kVerifyProgressPath,
             ", which is corrupt or unreadable");
  }
  show();
}

void VerifyLedger::merge(const VerifyProgress& other) {
  const VerifyProgress before = progress_;
  progress_.merge(other, host_->clock()->wall_ms());
  if (progress_ == before) return;
  is_saved_ = false;
  informed_.clear();
  show();
}

void VerifyLedger::assume_round(uint64_t now_ms) {
  progress_.scheduled_ms = progress_.since_ms = now_ms;
  is_saved_ = false;
}

void VerifyLedger::publish(const Topology& topology) {
  show();
  if (!is_saved_ && !is_saving_) scope_->spawn(save());
  if (topology.control->cluster.level < kVerifyProgressLevel) return;
  if (scope_->now_ns() >= resend_at_ns_) {
    resend_at_ns_ = scope_->now_ns() + kResendProgressNs;
    informed_.clear();
  }
  std::string message;
  for (const uint32_t node : topology.member_numbers()) {
    if (node == topology.own_number || !shared_->routers[0]->linked_to(node)) {
      informed_.erase(node);
    } else if (informed_.insert(node).second) {
      if (message.empty()) message = encode_verify_progress(progress_);
      shared_->rpc->send(node, message);
    }
  }
}

void VerifyLedger::show() {
  success_gauge_->set(static_cast<double>(progress_.success_ms) / 1000);
  overdue_gauge_->set(progress_.is_overdue(host_->clock()->wall_ms(), period_ms_) ? 1 : 0);
}

// Also stores what changes meanwhile. After a failure, a restart repeats some of the comparison.
Async<> VerifyLedger::save() {
  is_saving_ = true;
  while (!std::exchange(is_saved_, true)) {
    const std::string text = encode_verify_progress(progress_);
    const std::vector<uint8_t> bytes(text.begin(), text.end());
    Status status = make_status(StatusCode::busy, "no worker is available");
    const auto write = [&] {
      status = save_small_file(host_->files(), kVerifyProgressPath, bytes);
    };
    co_await on_worker(scope_->loop(), host_->workers(), write);
    if (status.ok()) continue;
    log_line(host_, LogLevel::warning, "cannot write ", kVerifyProgressPath, ": ",
             describe(status));
  }
  is_saving_ = false;
}

}  // namespace grey::kv
