// Reads the change journal in a fence's view, for an increment of continuous backup.
#ifndef GREY_SERVICE_KV_JOURNAL_PAGE_H_
#define GREY_SERVICE_KV_JOURNAL_PAGE_H_

#include <cstdint>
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

// These two run on the view's loop.
Async<ViewPage> list_for_link(Scope* scope, FencedView view, FenceId fence);
// Reads about half a MiB of changes, or one large one, from the engine key `start`. The page's
// `last` is the start of the next page. It skips keys outside `slots`, which a child inherits too.
Async<ViewPage> read_journal_page(Host* host, Scope* scope, StorageView* view, uint32_t shard,
                                  SlotRange slots, std::string start);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_JOURNAL_PAGE_H_
