#include "shard/session_table.h"

#include <algorithm>
#include <cassert>

#include "grey/glue/wire.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint8_t kTableKind = 0x01;
constexpr uint8_t kRecordKind = 0x02;
constexpr uint8_t kNamesKind = 0x03;
constexpr uint8_t kTableVersion = 2;  // version 1 had no names
constexpr uint8_t kRecordVersion = 2;  // written only if an outcome has results
constexpr uint64_t kLeastStepMs = 60'000;

Status newer() {
  return make_status(StatusCode::incompatible,
                     "a session record was written by a newer version; upgrade this node");
}

bool is_outcome_of_a_write(KvCode code) {
  return code == KvCode::ok || code == KvCode::not_found || code == KvCode::condition_failed;
}

bool recalls_results(const SessionRecord& record) {
  return std::ranges::any_of(
      record.outcomes, [](const SessionOutcome& outcome) { return !outcome.results.empty(); });
}

std::string key_of_kind(uint8_t kind) {
  return {static_cast<char>(kMetadataPrefix), static_cast<char>(kind)};
}

std::string numbered_key(uint8_t kind, uint64_t number) {
  std::string key = key_of_kind(kind);
  for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(number >> shift));
  return key;
}

}  // namespace

SessionVerdict SessionRecord::judge(uint64_t serial, uint32_t fingerprint,
                                    const SessionOutcome** outcome) const {
  if (serial <= floor) return SessionVerdict::forgotten;
  const auto at = std::lower_bound(
      outcomes.begin(), outcomes.end(), serial,
      [](const SessionOutcome& known, uint64_t wanted) { return known.serial < wanted; });
  if (at != outcomes.end() && at->serial == serial) {
    if (at->fingerprint != fingerprint) return SessionVerdict::misused;
    *outcome = &*at;
    return SessionVerdict::repeated;
  }
  // Its outcome could not be kept: done once, a retry would find nothing.
  const bool below_window = at == outcomes.begin() && outcomes.size() == kSessionWindow;
  return below_window ? SessionVerdict::forgotten : SessionVerdict::fresh;
}

void SessionRecord::remember(const SessionOutcome& outcome) {
  assert(outcome.serial > floor && is_outcome_of_a_write(outcome.code));
  // Below all of a full window nothing is fresh, so the lowest may go.
  if (outcomes.size() == kSessionWindow) outcomes.erase(outcomes.begin());
  const auto at = std::lower_bound(
      outcomes.begin(), outcomes.end(), outcome.serial,
      [](const SessionOutcome& known, uint64_t serial) { return known.serial < serial; });
  outcomes.insert(at, outcome);
}

void SessionRecord::forget_outcomes() {
  if (!outcomes.empty()) floor = outcomes.back().serial;
  outcomes.clear();
}

uint64_t SessionTable::advance(uint64_t timestamp_ms) {
  if (total() == 0) return 0;
  if (timestamp_ms > last_timestamp_ms) {
    const uint64_t most = std::max(kLeastStepMs, retention_ms / 8);
    clock_ms += std::min(timestamp_ms - last_timestamp_ms, most);
    last_timestamp_ms = timestamp_ms;
  }
  if (!full() && clock_ms - began_ms < retention_ms) return 0;
  const uint64_t dropped = clients[2] != 0 ? generation - 2 : 0;
  clients = {0, clients[0], clients[1]};
  ++generation;
  began_ms = clock_ms;
  return dropped;
}

void SessionTable::use(uint64_t timestamp_ms, uint64_t retention) {
  retention_ms = retention;
  if (total() != 0) return;
  last_timestamp_ms = timestamp_ms;
  began_ms = clock_ms;
}

std::string session_table_key() {
  return key_of_kind(kTableKind);
}

std::string session_generation_bound(uint64_t generation) {
  return numbered_key(kRecordKind, generation);
}

std::string session_names_bound(uint64_t age) {
  return numbered_key(kNamesKind, age);
}

std::string session_record_key(uint64_t generation, const ClientId& client) {
  std::string key = session_generation_bound(generation);
  key.append(client.begin(), client.end());
  return key;
}

std::vector<uint8_t> encode_session_table(const SessionTable& table) {
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  writer.number<uint8_t>(kTableVersion);
  writer.number<uint64_t>(table.retention_ms);
  writer.number<uint64_t>(table.clock_ms);
  writer.number<uint64_t>(table.last_timestamp_ms);
  writer.number<uint64_t>(table.generation);
  writer.number<uint64_t>(table.began_ms);
  for (const uint64_t clients : table.clients) writer.number<uint64_t>(clients);
  writer.number<uint64_t>(table.names_age);
  return bytes;
}

Status decode_session_table(ByteView bytes, SessionTable* out) {
  WireReader reader(bytes);
  const uint8_t version = reader.number<uint8_t>();
  if (version > kTableVersion) return newer();
  out->retention_ms = reader.number<uint64_t>();
  out->clock_ms = reader.number<uint64_t>();
  out->last_timestamp_ms = reader.number<uint64_t>();
  out->generation = reader.number<uint64_t>();
  out->began_ms = reader.number<uint64_t>();
  for (uint64_t& clients : out->clients) clients = reader.number<uint64_t>();
  out->names_age = version == 1 ? 0 : reader.number<uint64_t>();
  if (version == 0 || !reader.done() || out->generation < kSessionGenerations ||
      out->began_ms > out->clock_ms) {
    return make_status(StatusCode::corruption, "malformed session table");
  }
  return ok_status();
}

std::vector<uint8_t> encode_session_record(const SessionRecord& record) {
  std::vector<uint8_t> bytes;
  WireWriter writer(&bytes);
  const bool has_results = recalls_results(record);
  writer.number<uint8_t>(has_results ? kRecordVersion : 1);
  writer.number<uint64_t>(record.floor);
  writer.number<uint64_t>(record.active_ms);
  writer.number<uint32_t>(static_cast<uint32_t>(record.outcomes.size()));
  for (const SessionOutcome& outcome : record.outcomes) {
    writer.number<uint64_t>(outcome.serial);
    writer.number<uint32_t>(outcome.fingerprint);
    writer.number<uint8_t>(static_cast<uint8_t>(outcome.code));
    writer.number<uint64_t>(outcome.revision);
    if (has_results) writer.number(static_cast<uint16_t>(outcome.results.size()));
    writer.raw(view_of(outcome.results));
  }
  return bytes;
}

Status decode_session_record(ByteView bytes, SessionRecord* out) {
  *out = SessionRecord{};
  WireReader reader(bytes);
  const auto version = reader.number<uint8_t>();
  if ((version == 0 || version > kRecordVersion) && reader.ok()) return newer();
  out->floor = reader.number<uint64_t>();
  out->active_ms = reader.number<uint64_t>();
  const uint32_t count = reader.number<uint32_t>();
  bool good = count <= kSessionWindow;
  uint64_t below = out->floor;
  for (uint32_t i = 0; good && i < count; ++i) {
    SessionOutcome outcome;
    outcome.serial = reader.number<uint64_t>();
    outcome.fingerprint = reader.number<uint32_t>();
    outcome.code = static_cast<KvCode>(reader.number<uint8_t>());
    outcome.revision = reader.number<uint64_t>();
    if (version > 1) outcome.results = text_of(reader.raw(reader.number<uint16_t>()));
    good = reader.ok() && outcome.serial > below && is_outcome_of_a_write(outcome.code) &&
           outcome.results.size() <= kMaxRecalledBytes;
    below = outcome.serial;
    out->outcomes.push_back(std::move(outcome));
  }
  if (!good || !reader.done() || recalls_results(*out) != (version > 1)) {
    *out = SessionRecord{};
    return make_status(StatusCode::corruption, "malformed session record");
  }
  return ok_status();
}

}  // namespace grey::kv
