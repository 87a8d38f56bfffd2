// Passes the node's audit events, which arise on all loops, to extensions on loop 0.
#ifndef GREY_SERVICE_KV_EXTENSION_AUDIT_FEED_H_
#define GREY_SERVICE_KV_EXTENSION_AUDIT_FEED_H_

#include <mutex>
#include <string>
#include <vector>

#include "grey/kv_extensions.h"
#include "grey/loop.h"

namespace grey::kv {

class AuditFeed {
 public:
  static constexpr size_t kMaxQueued = 4096;

  explicit AuditFeed(Loop* first_loop) : loop_(first_loop) {}

  // Any loop. False: a subscriber misses the event, because the queue is full.
  bool publish(const std::string& event);
  // On loop 0, also inside a handler's call.
  void subscribe(KvExtensionHandler* handler);
  void unsubscribe(KvExtensionHandler* handler);

 private:
  void deliver();

  Loop* const loop_;
  std::mutex mutex_;
  std::vector<KvExtensionHandler*> handlers_;  // written on loop 0
  std::vector<std::string> queued_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EXTENSION_AUDIT_FEED_H_
