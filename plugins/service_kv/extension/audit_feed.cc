#include "extension/audit_feed.h"

#include <algorithm>
#include <utility>

#include "grey/glue/plugin.h"

namespace grey::kv {

bool AuditFeed::publish(const std::string& event) {
  const std::lock_guard lock(mutex_);
  if (handlers_.empty()) return true;
  if (queued_.size() >= kMaxQueued) return false;
  queued_.push_back(event);
  if (queued_.size() == 1) post(loop_, [this] { deliver(); });
  return true;
}

void AuditFeed::subscribe(KvExtensionHandler* handler) {
  const std::lock_guard lock(mutex_);
  if (std::ranges::count(handlers_, handler) == 0) handlers_.push_back(handler);
}

void AuditFeed::unsubscribe(KvExtensionHandler* handler) {
  const std::lock_guard lock(mutex_);
  std::erase(handlers_, handler);
}

void AuditFeed::deliver() {
  std::unique_lock lock(mutex_);
  const std::vector<std::string> events = std::exchange(queued_, {});
  const std::vector<KvExtensionHandler*> handlers = handlers_;
  lock.unlock();
  for (const std::string& event : events) {
    for (KvExtensionHandler* handler : handlers) {
      if (std::ranges::count(handlers_, handler) != 0) handler->audit_event(view_of(event));
    }
  }
}

}  // namespace grey::kv
