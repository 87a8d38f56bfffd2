// Reads a parent's engine records page by page, in the order in which its children load them.
#ifndef GREY_SERVICE_KV_SPLIT_PARENT_PAGES_H_
#define GREY_SERVICE_KV_SPLIT_PARENT_PAGES_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "grey/storage.h"
#include "request/internal_calls.h"

namespace grey::kv {

struct ParentPage {
  Status status = ok_status();
  std::vector<ScanItem> records = {};  // borrowed until the callback returns
  std::string next = {};               // the cursor behind them; see shard/split_command.h
  bool is_current = false;             // the journal has nothing after them yet
};

struct ParentSource {
  InternalCalls* calls;
  Storage* storage;
  uint32_t group;
};

// Reads from the cursor `from`. The page does not pass `limit`, unless that is empty. `attempt` is
// the revision after which the journal is replayed. Calls `done` once, later.
void read_parent_page(const ParentSource& source, uint64_t attempt, std::string_view from,
                      std::string_view limit, std::function<void(const ParentPage&)> done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_PARENT_PAGES_H_
