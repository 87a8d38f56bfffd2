#include "shard/versioned/keyspace_run.h"

#include <algorithm>
#include <iterator>

namespace grey::kv {

KeyspaceRun::KeyspaceRun(const Setting& setting, KeyspaceCommand decoded)
    : command(std::move(decoded)),
      reply(setting.wants_reply),
      setting_(setting),
      allowance_bytes_(setting.allowance_bytes) {
  const uint32_t declared = command.limits ? command.limits->allowance_bytes : 0;
  if (declared == kWholeAllowance) {
    readable_bytes_ = kMaxEntryReadBytes;
  } else if (declared != 0) {
    readable_bytes_ = allowance_bytes_ = declared;
  }
}

Status KeyspaceRun::start(Async<> steps) {
  steps_ = std::move(steps);
  return progress();
}

Status KeyspaceRun::resume() {
  std::exchange(waiting_, {}).resume();
  return progress();
}

Status KeyspaceRun::progress() const {
  return waiting_ ? make_status(StatusCode::would_block) : fault_;
}

Async<> KeyspaceRun::get(const std::string& engine_key, uint32_t value_bytes, std::string* out) {
  // More would exceed the allowance, so it need not be copied.
  value_bytes = static_cast<uint32_t>(std::min<uint64_t>(value_bytes, unspent_bytes()));
  Lookup found;
  const auto look_up = [&] { return setting_.batch->lookup(engine_key, value_bytes, &found); };
  co_await repeat(look_up);
  read_bytes_ += found.size;
  spend(found.size);
  out->assign(found.value.text().substr(0, value_bytes));
  if (is_stopped()) out->clear();
}

Async<> KeyspaceRun::scan_page(const ScanSpan& span, ScannedRecords* out) {
  out->records.clear();
  out->end = span.end;
  if (span.start >= span.end) co_return;
  const auto read = [&] { return setting_.batch->scan(span, out); };
  co_await repeat(read);
}

Async<> KeyspaceRun::scan(const ScanSpan& span, ScannedRecords* out) {
  ScanSpan rest = span;
  ScannedRecords page;
  out->records.clear();
  while (rest.start < span.end && out->records.size() < span.limit) {
    rest.limit = span.limit - static_cast<uint32_t>(out->records.size());
    co_await scan_page(rest, &page);
    std::ranges::move(page.records, std::back_inserter(out->records));
    rest.start = page.end;
  }
  out->end = span.end;
  if (out->records.size() >= span.limit) out->end_at(out->records[span.limit - 1].key + '\0');
}

Async<> KeyspaceRun::load_state(KeyspaceState* out) {
  const std::string key = data_record_key(command.root);
  std::string record;
  co_await get(key, kWholeValue, &record);
  *out = {};
  if (record.empty() || decode_keyspace_state(record, shard(), out)) co_return;
  // An earlier release has let a client write this key. Only deleting the keyspace helps.
  *out = {};
  out->phase = KeyspacePhase::deleting;
  if (command.first().verb != kDeleteKeyspace) refuse(KvCode::internal);
}

Async<> KeyspaceRun::check_latest(int64_t revision, int64_t* latest) {
  KeyspaceState now;
  co_await load_state(&now);
  *latest = now.status.revision;
  if (now.id != state.id || now.phase != KeyspacePhase::active) refuse(kKeyspaceInactive);
  if (is_stopped() || revision >= now.status.compacted) co_return;
  state = now;
  refuse(kRevisionCompacted);
}

// Revision 1 means the beginning. Any other from before the creation is of an earlier keyspace.
void KeyspaceRun::require_history(int64_t revision) {
  const int64_t oldest =
      std::max(state.status.compacted, revision > 1 ? static_cast<int64_t>(state.id) : 0);
  if (is_stopped() || revision >= oldest) return;
  state.status.compacted = oldest;
  refuse(kRevisionCompacted);
}

Version KeyspaceRun::version_of(std::string_view bytes) {
  Version version;
  if (!decode_version(bytes, &version)) refuse(KvCode::internal);
  return version;
}

void KeyspaceRun::spend(uint64_t bytes) {
  spent_bytes_ += bytes;
  if (spent_bytes_ <= readable_bytes_) return;
  has_whole_allowance() ? refuse(KvCode::too_large) : exceed_allowance(spent_bytes_);
}

void KeyspaceRun::exceed_allowance(uint64_t bytes) {
  constexpr uint64_t kAllowanceGrowth = 4;
  if (is_stopped()) return;
  wanted_bytes_ = std::min(byte_limit(), kAllowanceGrowth * bytes);
  refuse(KvCode::too_large);
}

void KeyspaceRun::visit_keys(uint64_t count) {
  spend(count * kVisitedKeyBytes);
  visited_keys_ += count;
  if (!is_live() && visited_keys_ > kMaxEntryKeys) refuse(KvCode::too_large);
}

void KeyspaceRun::visit_bytes(uint64_t bytes) {
  visited_bytes_ += bytes;
  if (!is_live() && visited_bytes_ > kMaxEntryBytes) refuse(KvCode::too_large);
}

void KeyspaceRun::hold(uint64_t bytes) {
  held_bytes_ += bytes;
  if (held_bytes_ > byte_limit()) refuse(KvCode::too_large);
  if (held_bytes_ > allowance_bytes_) exceed_allowance(held_bytes_);
}

}  // namespace grey::kv
