// Cross-shard transactions that are open in a backup's views. The backup includes the writes of
// those whose home has a decision and leaves the others out, so its file holds no locks.
#ifndef GREY_SERVICE_KV_OPEN_TXNS_H_
#define GREY_SERVICE_KV_OPEN_TXNS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "backup/view_page.h"
#include "request/txn_shared.h"
#include "shard/txn_id.h"

namespace grey::kv {

struct TxnTable;

// These three run on the view's loop.
Async<Status> load_view_txns(Loop* loop, StorageView* view, TxnTable* table);
// The page's part lists the view's locks and decisions, for OpenTxns::add().
Async<ViewPage> list_open_txns(Loop* loop, StorageView* view);
// Makes a view in which the writes of the `committed` locks are applied. For an increment, they are
// in its journal instead, as if the fence had made them.
Async<Status> resolve_view(Loop* loop, FencedView view, std::vector<Resolution> committed,
                           PageForm form, Ref<StorageView>* resolved);

// The listings of all shards.
class OpenTxns {
 public:
  // False: the listing is malformed. A group's second listing is ignored.
  bool add(uint32_t group, ByteView listing);

  // The revision of the last entry in the group's view. Its listing must have been added.
  uint64_t position_of(uint32_t group) const { return positions_.at(group); }
  // The group's locks whose transaction has committed.
  std::vector<Resolution> committed_in(uint32_t group) const;
  // For views that are not of one point in time: the transactions that some shards may have and
  // others not. A transaction that no view has open any more cannot be detected.
  // `is_inherited` tells whether views of its descendants stand in for a group.
  std::vector<PartialTxn> maybe_partial(
      const std::function<bool(uint32_t group)>& is_inherited = nullptr) const;

 private:
  struct Decided {
    PartialTxn txn;
    Branch branch = Branch::none;
    std::vector<Participant> participants;
  };

  std::map<uint32_t, uint64_t> positions_;     // by group: the revision of its view's last entry
  std::multimap<uint32_t, PartialTxn> locks_;  // by group
  std::map<TxnId, Decided> decisions_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_OPEN_TXNS_H_
