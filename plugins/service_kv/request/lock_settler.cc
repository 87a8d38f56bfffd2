#include "request/lock_settler.h"

#include <memory>
#include <utility>

#include "grey/glue/mark.h"
#include "request/txn_resolver.h"

namespace grey::kv {
namespace {

struct Settlement {
  void step_ended(bool succeeded, uint32_t group) {
    if (!succeeded) failed_group = group;
    if (--missing == 0) done(failed_group == 0 ? KvCode::ok : kLockUndecided, failed_group);
  }

  std::function<void(KvCode, uint32_t)> done;
  size_t missing;
  uint32_t failed_group = 0;  // the control group takes no part in transactions
};

}  // namespace

void settle_locks(RouteHost* host, uint32_t group, const LocksByHome& locks, uint64_t deadline_ns,
                  std::function<void(KvCode, uint32_t group)> done) {
  auto settlement = std::make_shared<Settlement>(Settlement{std::move(done), locks.size()});
  for (const auto& [home, ids] : locks) {
    TxnList request;
    for (const TxnId& id : ids) request.items.push_back({id});
    const auto decided = [host, group, settlement](const Operation& answer) {
      TxnList decisions;
      const bool known =
          answer.code == KvCode::ok && decode_txn_list(answer.value.view(), &decisions).ok();
      for (const Resolution& resolution : decisions.items) {
        if (!known || resolution.branch == Branch::none) continue;
        GREY_MARK("txn: a read resolves a committed lock");
        ++settlement->missing;
        host->resolver()->resolve(group, resolution, [settlement, group](bool resolved) {
          settlement->step_ended(resolved, group);
        });
      }
      settlement->step_ended(known, answer.group);
    };
    host->calls()->call({OperationKind::decisions, home, encode_txn_list(request), deadline_ns},
                        decided);
  }
}

Buffer look_up_decisions(const TxnTable& table, ByteView request) {
  TxnList list;
  if (!decode_txn_list(request, &list).ok()) return {};
  for (Resolution& item : list.items) {
    const auto found = table.decisions.find(item.id);
    item.branch = found == table.decisions.end() ? Branch::none : found->second.branch;
  }
  return encode_txn_list(list);
}

}  // namespace grey::kv
