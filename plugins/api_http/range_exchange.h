// GET /v1/kv: a page of keys. With a separator, keys below the prefix's level appear as groups.
#ifndef GREY_PLUGINS_API_HTTP_RANGE_EXCHANGE_H_
#define GREY_PLUGINS_API_HTTP_RANGE_EXCHANGE_H_

#include <boost/json/array.hpp>

#include "range_walk.h"

namespace grey::http {

class RangeExchange final : public RangeWalk {
 public:
  using RangeWalk::RangeWalk;

 private:
  void start() override;
  void page_read(std::span<const KvItem> items, bool more) override;
  void page_failed(KvCode code, const char* message) override;
  // With a separator. `yield` is the number of entries that the previous read added.
  void read_level(uint32_t yield);
  // False if the item belongs on the next page.
  bool add(const KvItem& item);
  // False if there is no space or no memory for it.
  bool append_item(const KvItem& item);
  void respond(bool more);

  std::string text_ = R"({"items":[)";
  boost::json::array groups_;
  boost::json::array binary_groups_;  // in base64
  std::string last_;                  // the latest key or group
  uint32_t entries_ = 0;              // keys and groups
  uint64_t bytes_ = 0;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_RANGE_EXCHANGE_H_
