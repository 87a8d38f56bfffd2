// Reads a parent's engine records page by page, in the order in which its children load them.
#ifndef GREY_SERVICE_KV_SPLIT_PARENT_PAGES_H_
#define GREY_SERVICE_KV_SPLIT_PARENT_PAGES_H_

#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "grey/storage.h"
#include "request/router.h"

namespace grey::kv {

struct ParentPage {
  Status status = ok_status();
  std::vector<ScanItem> records = {};  // borrowed until the job suspends
  std::string next = {};               // the cursor behind them; see shard/split_command.h
  bool is_current = false;             // the journal has nothing after them yet
  std::list<std::string> copies = {};  // of the records that earlier scans have returned

  uint64_t bytes() const;
};

// Reads from the cursor `from`. The page does not pass `limit`, unless that is empty. `attempt` is
// the revision after which the journal is replayed.
Async<ParentPage> read_parent_page(Router* router, uint32_t group, uint64_t attempt,
                                   std::string from, std::string limit);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SPLIT_PARENT_PAGES_H_
