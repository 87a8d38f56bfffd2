#include "control/control_query.h"

#include <string>
#include <utility>

#include "shard/value_record.h"

namespace grey::kv {

void ControlQuery::ask(uint64_t timeout_ns, Done done) {
  done_ = std::move(done);
  auto* operation = new Operation(OperationKind::get);
  operation->group = kControlGroup;
  operation->deadline_ns = router_->own_loop()->now_ns() + timeout_ns;
  const std::string key = static_cast<char>(kDataPrefix) + std::string(kClusterRecordKey);
  operation->payload = Buffer::copy_of(view_of(key));
  operation->sink = this;
  router_->submit_internal(operation);
}

void ControlQuery::operation_done(Operation* operation) noexcept {
  const std::unique_ptr<Operation> answer(operation);
  const Done done = std::exchange(done_, nullptr);
  if (stopped_) return std::exchange(stopped_, nullptr)();
  const bool none = answer->code == KvCode::not_found;
  done(none ? KvCode::ok : answer->code, none ? 0 : answer->revision);
}

void ControlQuery::stop(std::function<void()> stopped) {
  if (!under_way()) return stopped();
  stopped_ = std::move(stopped);
}

}  // namespace grey::kv
