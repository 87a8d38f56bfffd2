// DELETE /v1/kv?prefix=P: lists a page of keys, deletes them, and repeats until the timeout.
#ifndef GREY_PLUGINS_API_HTTP_PREFIX_DELETE_EXCHANGE_H_
#define GREY_PLUGINS_API_HTTP_PREFIX_DELETE_EXCHANGE_H_

#include "grey/common/kv_audit.h"
#include "paged_writes.h"
#include "range_walk.h"

namespace grey::http {

class PrefixDeleteExchange final : public RangeWalk, private KvDone {
 public:
  PrefixDeleteExchange(const ApiContext* context, Loop* loop, RangeParameters range,
                       std::string prefix)
      : RangeWalk(context, loop, std::move(range)),
        audit_(context->caller, "delete_prefix", std::move(prefix)) {}

 private:
  void start() override;
  void page_read(std::span<const KvItem> items, bool more) override;
  void page_failed(KvCode code, const char* message) override;
  void done(const KvResponse* response) noexcept override;
  uint32_t step_keys() const;
  void read_next();
  void respond();

  BulkDeleteAudit audit_;
  PagedWrites writes_{context_, loop_};
  std::string step_end_;       // the last key of the step in progress
  std::string deleted_until_;  // that of the last step without a failure
  size_t in_flight_ = 0;
  bool more_ = true;
  KvCode failure_ = KvCode::ok;
  std::string failure_message_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_PREFIX_DELETE_EXCHANGE_H_
