#include "backup/open_txns.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "backup/overlay_view.h"
#include "grey/glue/mark.h"
#include "shard/journal_records.h"
#include "shard/revision.h"
#include "shard/txn_steps.h"
#include "shard/txn_table.h"

namespace grey::kv {
namespace {

constexpr size_t kListedKeyBytes = 128;

uint64_t revision_of_view(StorageView* view, const TxnTable& table) {
  uint64_t index = 0;
  uint64_t term = 0;
  view->position(&index, &term);
  return revision_at(term, index) + table.revision_offset;
}

std::string encode_listing(StorageView* view, const TxnTable& table) {
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  writer.number(revision_of_view(view, table));
  writer.number(static_cast<uint32_t>(table.locks.size()));
  for (const auto& [id, lock] : table.locks) {
    write_txn_id(id, &writer);
    writer.text(lock->keys.front().key.substr(0, kListedKeyBytes));
  }
  writer.number(static_cast<uint32_t>(table.decisions.size()));
  for (const auto& [id, decision] : table.decisions) {
    write_txn_id(id, &writer);
    writer.text(decision.first_key);
    writer.number(static_cast<uint8_t>(decision.branch));
    write_participants(decision.participants, &writer);
  }
  return {bytes.begin(), bytes.end()};
}

void overlay_operation(OverlayView* overlay, const WriteOp& operation) {
  WriteBatch batch{};
  overlay->position(&batch.applied_index, &batch.applied_term);
  batch.ops = &operation;
  batch.op_count = 1;
  overlay->write(batch);
}

// With `journal_revision`, the writes become journal records of that entry.
void overlay_writes(OverlayView* overlay, const std::vector<KeyWrite>& writes,
                    std::optional<uint64_t> journal_revision) {
  std::deque<std::string> keys;
  std::deque<std::vector<uint8_t>> records;
  std::vector<WriteOp> operations;
  for (const KeyWrite& write : writes) {
    const auto& key = keys.emplace_back(static_cast<char>(kDataPrefix) + std::string(write.key));
    auto& record = records.emplace_back(write.record ? write.record->encoded_bytes() : 0);
    if (write.record) encode_value_record(*write.record, record.data());
    operations.push_back({write.record ? WriteKind::put : WriteKind::erase, 0, view_of(key),
                          ByteView{record.data(), record.size()}});
    if (journal_revision) continue;
    overlay_operation(overlay, operations.back());
    records.clear();
  }
  if (!journal_revision) return;
  write_journal_pieces(*journal_revision, operations, false,
                       [overlay](ByteView key, ByteView value, bool) {
                         overlay_operation(overlay, {WriteKind::put, 0, key, value});
                       });
}

}  // namespace

Async<Status> load_view_txns(Loop* loop, StorageView* view, TxnTable* table) {
  Awaited<Status> loaded;
  const auto keep = [&](Status status, TxnTable result) {
    *table = std::move(result);
    loaded.set(status);
  };
  load_txn_table(std::bind_front(&StorageView::submit_scan, view, loop), keep);
  co_return co_await loaded;
}

Async<ViewPage> list_open_txns(Loop* loop, StorageView* view) {
  TxnTable table;
  const Status status = co_await load_view_txns(loop, view, &table);
  if (!status.ok()) co_return unreadable_page(status);
  co_return ViewPage{ViewPageStatus::ok, false, {}, encode_listing(view, table)};
}

Async<Status> resolve_view(Loop* loop, FencedView view, std::vector<Resolution> committed,
                           PageForm form, Ref<StorageView>* resolved) {
  TxnTable table;
  const Status status = co_await load_view_txns(loop, view.view.get(), &table);
  if (!status.ok()) co_return status;
  GREY_MARK("txn: a backup includes the writes of a committed lock");
  const Ref<OverlayView> overlay = make_ref<OverlayView>(view.view);
  std::vector<KeyWrite> writes;
  for (const auto& [id, branch] : committed) {
    const Lock* lock = table.open_lock(id);
    if (!lock || branch == Branch::none) co_return make_status(StatusCode::not_found);
    for (const KeyWrite& write : lock->writes_at(branch, view.time)) writes.push_back(write);
  }
  const std::optional revision = revision_of_view(view.view.get(), table);
  overlay_writes(overlay.get(), writes, form == PageForm::increment ? revision : std::nullopt);
  *resolved = Ref<StorageView>::share(overlay.get());
  co_return status;
}

bool OpenTxns::add(uint32_t group, ByteView listing) {
  WireReader reader(listing);
  const auto position = reader.number<uint64_t>();
  std::multimap<uint32_t, PartialTxn> locks;
  std::map<TxnId, Decided> decisions;
  for (auto count = reader.number<uint32_t>(); count != 0 && reader.ok(); --count) {
    locks.emplace(group, PartialTxn{read_txn_id(&reader), group, std::string(reader.text())});
  }
  for (auto count = reader.number<uint32_t>(); count != 0 && reader.ok(); --count) {
    const PartialTxn txn{read_txn_id(&reader), group, std::string(reader.text()), true};
    decisions[txn.id] = {txn, read_branch(&reader), read_participants(&reader)};
  }
  if (!reader.done()) return false;
  if (!positions_.emplace(group, position).second) return true;
  locks_.merge(locks);
  decisions_.merge(decisions);
  return true;
}

std::vector<Resolution> OpenTxns::committed_in(uint32_t group) const {
  std::vector<Resolution> committed;
  const auto [first, last] = locks_.equal_range(group);
  for (auto lock = first; lock != last; ++lock) {
    const auto found = decisions_.find(lock->second.id);
    if (found != decisions_.end()) committed.push_back({found->first, found->second.branch});
  }
  return committed;
}

std::vector<PartialTxn> OpenTxns::maybe_partial(
    const std::function<bool(uint32_t)>& is_inherited) const {
  std::map<TxnId, PartialTxn> found;
  // The home's view may be from before the decision, or from after it was erased.
  for (const auto& [group, lock] : locks_) {
    if (!decisions_.contains(lock.id)) found.emplace(lock.id, lock);
  }
  const auto lacks_prepare = [&](const Participant& participant) {
    // A parent is sealed only after it has resolved its locks.
    if (is_inherited && is_inherited(participant.group)) return false;
    const auto position = positions_.find(participant.group);
    return position == positions_.end() || position->second < participant.revision;
  };
  for (const auto& [id, decided] : decisions_) {
    if (std::ranges::any_of(decided.participants, lacks_prepare)) found.emplace(id, decided.txn);
  }
  std::vector<PartialTxn> txns;
  txns.reserve(found.size());
  for (const auto& [id, txn] : found) txns.push_back(txn);
  return txns;
}

}  // namespace grey::kv
