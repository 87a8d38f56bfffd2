// Reads the change journal in a fence's view, for an increment of continuous backup.
#ifndef GREY_SERVICE_KV_JOURNAL_PAGE_H_
#define GREY_SERVICE_KV_JOURNAL_PAGE_H_

#include <cstdint>
#include <functional>
#include <string>

#include "backup/view_page.h"

namespace grey::kv {

// What precedes the listing of open transactions (open_txns.h) for a file of a chain.
struct LinkListing {
  ShardTime time = 0;
  bool is_point = false;  // the fence is a point of a journal reader
  uint64_t after = 0;     // the revision of that reader's previous point
  bool changed = false;   // the journal may have records after it
};

// Removes it from the front of `bytes`. False: it is cut short.
[[nodiscard]] bool take_link_listing(ByteView* bytes, LinkListing* out);

// These two run on the view's loop and call `done` once.
void list_for_link(Loop* loop, const FencedView& view, const FenceId& fence,
                   std::function<void(ViewPage)> done);
// Reads about half a MiB of changes, or one large one, from the engine key `start`. The page's
// `last` is the start of the next page. It skips keys outside `slots`, which a child inherits too.
void read_journal_page(Host* host, Loop* loop, const FencedView& view, uint32_t shard,
                       SlotRange slots, const std::string& start,
                       std::function<void(ViewPage)> done);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_JOURNAL_PAGE_H_
