#include "shard/lease_edits.h"

namespace grey::kv {

Status LeaseEdits::load() {
  if (leases_.empty()) return ok_status();
  Lookup found;
  Reads reads;
  if (reads.add(batch_->lookup(lease_count_key(), UINT64_MAX, &found)) && found.exists) {
    reads.add(decode_lease_count(found.value.view(), &count_));
  }
  for (auto& [id, edit] : leases_) {
    reads.add(keys_->read_lease(id, &edit.stored));
    edit.now = edit.stored;
  }
  return reads.status();
}

void LeaseEdits::save() {
  uint64_t count = count_;
  for (const auto& [id, edit] : leases_) {
    if (edit.now == edit.stored) continue;
    save(id, edit);
    if (edit.now && edit.now->home) ++count;
    if (edit.stored && edit.stored->home) --count;
  }
  if (count == count_) return;
  if (count == 0) return batch_->erase(keep(lease_count_key()));
  batch_->put(keep(lease_count_key()), keep(encode_lease_count(count)));
}

void LeaseEdits::save(const LeaseId& id, const Edit& edit) {
  const auto timer_of = [&id](const std::optional<LeaseRecord>& lease) {
    return lease ? lease_timer_key(lease->timer, lease->timer_kind(), id) : "";
  };
  const std::string old_timer = timer_of(edit.stored);
  const std::string timer = timer_of(edit.now);
  if (edit.stored && old_timer != timer) batch_->erase(keep(old_timer));
  if (!edit.now) return batch_->erase(keep(lease_key(id)));
  batch_->put(keep(lease_key(id)), keep(encode_lease(*edit.now)));
  if (old_timer == timer) return;
  batch_->put(keep(timer), {nullptr, 0});
  keys_->recheck_timer(edit.now->timer);
}

}  // namespace grey::kv
