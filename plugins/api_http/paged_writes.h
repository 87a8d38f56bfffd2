// Submits independent writes as one transaction per shard, which takes one log entry.
#ifndef GREY_PLUGINS_API_HTTP_PAGED_WRITES_H_
#define GREY_PLUGINS_API_HTTP_PAGED_WRITES_H_

#include <cstdint>
#include <map>
#include <memory>

#include "exchange.h"
#include "grey/kv_batching.h"

namespace grey::http {

// Each write gets its own response. If the service refuses a page, its writes are submitted one by
// one, so that an error concerns only its own key.
class PagedWrites {
 public:
  PagedWrites(const ApiContext* context, Loop* loop);
  ~PagedWrites();
  PagedWrites(const PagedWrites&) = delete;
  PagedWrites& operator=(const PagedWrites&) = delete;

  // False if the service or the feature level allows only single writes.
  bool forms_pages() const;
  // As KvService::submit, for an unconditional put or erase without a session. All writes up to the
  // next submit() have different keys and the same deadline.
  void add(const KvRequest& request, KvDone* done);
  void submit();

 private:
  class Page;

  const ApiContext* const context_;
  Loop* const loop_;
  const Ref<KvBatching> batching_;
  std::map<uint32_t, std::unique_ptr<Page>> pages_;  // by shard
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_PAGED_WRITES_H_
