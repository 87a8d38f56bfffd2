// Implements KvBatching for one caller.
#ifndef GREY_SERVICE_KV_CALLER_BATCHING_H_
#define GREY_SERVICE_KV_CALLER_BATCHING_H_

#include <cstdint>

#include "access/client_context.h"
#include "grey/glue/plugin.h"
#include "grey/kv_admission.h"
#include "grey/kv_batching.h"
#include "layout/slots.h"
#include "txn/txn_draft.h"

namespace grey::kv {

// Its references are those of `admission`, whose caller also owns `client`.
class CallerBatching final : public InterfaceOf<KvBatching> {
 public:
  CallerBatching(KvAdmission* admission, ClientContext* client)
      : InterfaceOf(admission), admission_(admission), client_(client) {}

  // Keys of one slot share a shard, whatever the number of shards turns out to be.
  uint32_t shard_of(ByteView key) noexcept override {
    const Router* router = client_->router();
    return router->shards() == 0 ? slot_of(key) : router->map().group_of(key);
  }
  uint32_t has_watch_flags() noexcept override {
    return accepts_watch_flags(*client_->router()) ? 1 : 0;
  }
  void refund(uint64_t requests) noexcept override { admission_->refund_requests(requests); }
  KvCode charge(uint64_t requests, const char** message) noexcept override {
    return admission_->count_requests(requests, message);
  }

 private:
  KvAdmission* const admission_;
  ClientContext* const client_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CALLER_BATCHING_H_
