#include "request/large_write_gate.h"

#include <algorithm>

#include "request/rewrite_probe.h"
#include "shard/versioned/keyspace_command.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLargeWriteBytes = 1 << 20;
constexpr uint64_t kLargeRewriteBytes = 64 << 10;
constexpr uint64_t kRewritesIdleNs = 10'000'000'000;

// A write that replaces values with ones of the same size has paid for that with its payload.
uint64_t declared_rewrite_bytes(const Operation& write) {
  const uint64_t allowance = std::min<uint64_t>(
      keyspace_command_head(write.payload.view()).allowance_bytes, kMaxEntryBytes);
  return allowance - std::min(allowance, kAllowancePerPayloadByte * write.payload.size());
}

bool names_range(const Operation& write) {
  KeyspaceCommand command;
  return decode_keyspace_command(write.payload.view(), &command) && command.first().end.size != 0;
}

}  // namespace

bool LargeWriteGate::try_enter(Operation* operation, uint64_t now_ns) {
  if (operation->kind == OperationKind::keyspace_write)
    return try_enter_declared(operation, now_ns);
  std::shared_ptr<RewriteSize>& size = operation->write().rewrite;
  if (!size && !rewrites_values(*operation)) {
    return engine_admits(operation->payload.size(), now_ns);
  }
  if (!size) size = std::make_shared<RewriteSize>();
  const bool is_large = size->bytes >= kLargeRewriteBytes;
  if (size->is_being_measured || (is_large && has_waiting_large_)) return false;
  const bool is_current = size->generation == generation_;
  // A probe holds a place, so that the rewrite can enter when it ends.
  has_waiting_ = has_waiting_ || in_flight_ + (is_current ? 0 : probes_) >= window(now_ns);
  if (has_waiting_) return false;
  if (!is_current) {
    measure(*operation);
    return false;
  }
  if (!acquire(*operation, size->bytes, now_ns)) return false;
  peak_ = std::max(peak_, ++in_flight_);
  return true;
}

WriteWindow& LargeWriteGate::declared_window_of(const Operation& write) {
  const KvVersionedVerb verb = keyspace_command_head(write.payload.view()).verb;
  if (verb == KvVersionedVerb::revoke) {
    const bool is_repeated = declared_rewrite_bytes(write) >= kLargeRewriteBytes;
    return is_repeated ? declared_ranges_ : declared_revocations_;
  }
  if (verb == kEraseStep) return declared_ranges_;
  if (verb != KvVersionedVerb::erase) return declared_others_;
  return names_range(write) ? declared_ranges_ : declared_deletions_;
}

bool LargeWriteGate::try_enter_declared(Operation* operation, uint64_t now_ns) {
  WriteWindow& declared = declared_window_of(*operation);
  if (!declared.has_room()) return false;
  const uint64_t bytes = declared_rewrite_bytes(*operation);
  const bool may_enter = bytes < kLargeRewriteBytes
                             ? engine_admits(operation->payload.size(), now_ns)
                             : !has_waiting_large_ && acquire(*operation, bytes, now_ns);
  if (may_enter) declared.entered(operation, now_ns);
  return may_enter;
}

void LargeWriteGate::resolved_declared(const Operation& operation, uint64_t now_ns) {
  const uint64_t bytes = declared_rewrite_bytes(operation);
  if (bytes >= kLargeRewriteBytes) budget_->release(bytes);
  const bool met_large_values =
      operation.code == kOverAllowance && operation.wanted_allowance >= kLargeWriteBytes;
  declared_window_of(operation).resolved(&operation, met_large_values, now_ns);
}

bool LargeWriteGate::acquire(const Operation& operation, uint64_t rewritten_bytes,
                             uint64_t now_ns) {
  const auto admits = [&] {
    return engine_admits(operation.payload.size() + rewritten_bytes, now_ns);
  };
  const bool is_acquired = rewritten_bytes >= kLargeRewriteBytes
                               ? budget_->try_acquire(this, rewritten_bytes, now_ns, admits)
                               : admits();
  has_waiting_large_ = has_waiting_large_ || !is_acquired;
  return is_acquired;
}

bool LargeWriteGate::engine_admits(uint64_t bytes, uint64_t now_ns) {
  if (bytes < kLargeWriteBytes) return true;
  if (throttle_ && throttle_->admit_large_write(bytes, now_ns) == 0) return false;
  values_may_have_grown();
  return true;
}

uint32_t LargeWriteGate::window(uint64_t now_ns) {
  if (in_flight_ == 0 && now_ns - resolved_ns_ > kRewritesIdleNs) window_ = peak_ = 1;
  if (now_ns - peak_since_ns_ > kRewritesIdleNs) {
    window_ = std::clamp(2 * peak_, 1U, window_);
    peak_ = in_flight_;
    peak_since_ns_ = now_ns;
  }
  return window_;
}

void LargeWriteGate::measure(const Operation& operation) {
  ++probes_;
  operation.write().rewrite->is_being_measured = true;
  probe_rewrite(calls_, operation, [this, size = operation.write().rewrite](uint64_t bytes) {
    *size = {bytes, generation_};
    --probes_;
    retry_();
  });
}

void LargeWriteGate::resolved(const Operation& operation, uint64_t now_ns) {
  if (operation.kind == OperationKind::keyspace_write) return resolved_declared(operation, now_ns);
  const RewriteSize* size = operation.write().rewrite.get();
  if (!size) return;
  if (size->bytes >= kLargeRewriteBytes) budget_->release(size->bytes);
  --in_flight_;
  resolved_ns_ = now_ns;
  if (window_ < 2 * peak_) ++window_;
}

void LargeWriteGate::applied(uint64_t rewritten_bytes) {
  if (rewritten_bytes >= kLargeWriteBytes) values_may_have_grown();
}

void LargeWriteGate::values_may_have_grown() {
  ++generation_;
  window_ = 1;
  peak_ = 0;
}

}  // namespace grey::kv
