// What a frozen view holds, in a few bytes: equal for replicas that are.
#ifndef GREY_SERVICE_KV_VIEW_DIGEST_H_
#define GREY_SERVICE_KV_VIEW_DIGEST_H_

#include "backup/view_page.h"
#include "grey/storage.h"

namespace grey::kv {

struct ViewDigest {
  ViewPageStatus status = ViewPageStatus::ok;
  uint64_t items = 0;
  uint64_t bytes = 0;     // of keys and values in the engine
  uint32_t checksum = 0;  // CRC-32C of all of them in order, each behind its length (4)

  bool operator==(const ViewDigest&) const = default;
};

// Reads all of it, at 64 MiB a second at most. On the view's loop. A stopped scope gives `busy`.
Async<Status> digest_view(Scope* scope, StorageView* view, ViewDigest* digest);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_VIEW_DIGEST_H_
