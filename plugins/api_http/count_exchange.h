// GET /v1/kv?count_only=true: counts the keys of a range until the timeout.
#ifndef GREY_PLUGINS_API_HTTP_COUNT_EXCHANGE_H_
#define GREY_PLUGINS_API_HTTP_COUNT_EXCHANGE_H_

#include "range_walk.h"

namespace grey::http {

class CountExchange final : public RangeWalk, private KvCountDone {
 public:
  using RangeWalk::RangeWalk;

 private:
  void start() override;
  void page_read(std::span<const KvItem> items, bool more) override;
  void page_failed(KvCode code, const char* message) override;
  void counted(const KvCount* count) noexcept override;
  // `last` is empty at the end of the range.
  void add(uint64_t keys, std::string_view last);
  void read_next();
  void respond(bool more);

  uint64_t count_ = 0;
  std::string last_key_;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_COUNT_EXCHANGE_H_
