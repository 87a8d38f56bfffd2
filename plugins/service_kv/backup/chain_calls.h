// The steps of continuous backup that need no cut: they ask every shard's journal one thing.
#ifndef GREY_SERVICE_KV_CHAIN_CALLS_H_
#define GREY_SERVICE_KV_CHAIN_CALLS_H_

#include <string>

#include "grey/kv_backup_chains.h"
#include "request/router.h"
#include "shard/journal_table.h"

namespace grey::kv {

struct ChainOutcome {
  KvCode code = KvCode::ok;
  std::string message = {};
  bool unchanged = false;  // of a probe: the mark's previous point is still the current state
};

// Checks the request and the feature level.
ChainOutcome check_chain_request(const KvChainRequest& request, const ControlState& control);
JournalMark journal_mark_of(const KvChainRequest& request, const std::string& access_rules);
// For a shard whose journal does not have the mark's point.
ChainOutcome missing_point(const JournalMark& mark, uint32_t shard);

// These two run on the router's loop.
// Finds out whether a new point is possible and needed. It writes nothing and pauses no writes.
Async<ChainOutcome> probe_chain(Router* router, const JournalMark& mark);
// kNoJournalId closes all chains.
Async<ChainOutcome> close_chain(Router* router, const JournalId& chain);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_CHAIN_CALLS_H_
