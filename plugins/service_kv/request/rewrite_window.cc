#include "request/rewrite_window.h"

#include <algorithm>

#include "shard/txn_steps.h"

namespace grey::kv {
namespace {

constexpr uint64_t kLargeRewriteBytes = 4 << 20;
constexpr uint64_t kRewritesIdleNs = 10'000'000'000;

bool rewrites_values(const Operation& operation) {
  const auto rewrites = [](const TxnOperation& each) {
    return each.verb == TxnVerb::append || each.verb == TxnVerb::touch;
  };
  TxnPart part;
  return decode_program(operation.payload.view(), &part) &&
         (std::ranges::any_of(part.program.then, rewrites) ||
          std::ranges::any_of(part.program.otherwise, rewrites));
}

}  // namespace

bool RewriteWindow::admits(Operation* operation, uint64_t now_ns) {
  if (operation->kind != OperationKind::txn && operation->kind != OperationKind::txn_step) {
    return true;
  }
  bool& rewrites = operation->write().rewrites;
  rewrites = rewrites || rewrites_values(*operation);
  if (in_flight_ == 0 && now_ns - resolved_ns_ > kRewritesIdleNs) *this = {};
  return !rewrites || in_flight_ < size_;
}

void RewriteWindow::proposed(const Operation& operation) {
  if (operation.write().rewrites) peak_ = std::max(peak_, ++in_flight_);
}

void RewriteWindow::resolved(const Operation& operation, uint64_t now_ns) {
  if (!operation.write().rewrites) return;
  --in_flight_;
  resolved_ns_ = now_ns;
  if (size_ < 2 * peak_) ++size_;
}

void RewriteWindow::applied(uint64_t bytes) {
  if (bytes < kLargeRewriteBytes || in_flight_ == 0) return;
  size_ = 1;
  peak_ = 0;
}

}  // namespace grey::kv
