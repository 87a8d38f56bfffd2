#include "shard/sessions.h"

#include <algorithm>
#include <map>
#include <vector>

#include "grey/glue/mark.h"
#include "grey/kv_admission.h"
#include "shard/session_names.h"

namespace grey::kv {

void Sessions::batch_begins() {
  changed_ = false;
  counts_ = {};
}

SessionCounts Sessions::counts() const {
  return {table_.total(), counts_.repeated, counts_.crowded_out};
}

Status Sessions::load() {
  Lookup found;
  Status status = batch_->lookup(session_table_key(), UINT64_MAX, &found);
  if (!status.ok()) return status;
  table_ = SessionTable{};
  if (found.exists) status = decode_session_table(found.value.view(), &table_);
  loaded_ = status.ok();
  return status;
}

Status Sessions::advance(uint64_t timestamp_ms) {
  const Status status = loaded_ ? ok_status() : load();
  if (!status.ok() || table_.total() == 0) return status;
  const SessionTable before = table_;
  const uint64_t dropped = table_.advance(timestamp_ms);
  if (table_ != before) changed_ = true;
  if (dropped == 0) return status;
  GREY_MARK("session: a generation of idle clients forgotten");
  if (before.full()) counts_.crowded_out += before.clients[2];
  erase_range(session_generation_bound(dropped), session_generation_bound(dropped + 1));
  if (table_.total() != 0) return status;
  const uint64_t age = table_.names_age++;
  erase_range(session_names_bound(age), session_names_bound(age + 1));
  return status;
}

Status Sessions::run_once(const CommandSession& tag, const CommittedEntry& entry,
                          const std::function<Status()>& execute, EntryOutcome* outcome) {
  table_.use(entry.timestamp_ms, tag.retention_ms);
  Client client;
  Status status = find(tag.client, &client);
  if (!status.ok()) return status;
  SessionRecord& record = client.record;
  if (client.generation == 0) {
    status = admit(tag, &client);
    if (!status.ok()) return status;
  } else if (table_.idle_too_long(record)) {
    record.forget_outcomes();
  }
  const SessionOutcome* known = nullptr;
  switch (record.judge(tag.serial, tag.fingerprint, &known)) {
    case SessionVerdict::fresh:
      if (tag.over_quota) {  // not remembered, so that the client can retry with the same serial
        outcome->code = kQuotaExceeded;
        break;
      }
      status = execute();
      if (!status.ok()) return status;
      if (outcome->code == KvCode::busy) break;
      record.remember(
          {tag.serial, tag.fingerprint, outcome->code, outcome->revision, outcome->recalled});
      break;
    case SessionVerdict::repeated:
      GREY_MARK("session: a write sent twice is done once");
      outcome->code = known->code;
      outcome->revision = known->revision;
      outcome->recalled = known->results;
      if (entry.proposal) ++counts_.repeated;
      break;
    case SessionVerdict::forgotten:
      GREY_MARK("session: a write that may have been forgotten");
      outcome->code = KvCode::session_expired;
      break;
    case SessionVerdict::misused:
      outcome->code = KvCode::bad_request;
      break;
  }
  store(tag.client, &client);
  return status;
}

Status Sessions::is_fresh(const CommandSession& tag, bool* fresh) {
  Client client;
  Status status = find(tag.client, &client);
  if (status.ok() && client.generation == 0) status = admit(tag, &client);
  if (table_.clock_ms - client.record.active_ms >= tag.retention_ms)
    client.record.forget_outcomes();
  const SessionOutcome* known = nullptr;
  *fresh = client.record.judge(tag.serial, tag.fingerprint, &known) == SessionVerdict::fresh;
  return status;
}

// A serial that has left the window since is_fresh() stays refused, so it needs no record.
Status Sessions::remember_all(const std::vector<SessionWrite>& writes, uint64_t timestamp_ms) {
  std::map<ClientId, Client> clients;
  Reads reads;
  for (const SessionWrite& write : writes) {
    const auto [entry, is_new] = clients.try_emplace(write.tag.client);
    if (!is_new) continue;
    Client* client = &entry->second;
    const Status status = find(write.tag.client, client);
    reads.add(status.ok() && client->generation == 0 ? admit(write.tag, client) : status);
  }
  if (!reads.status().ok()) return reads.status();
  for (const auto& [tag, outcome] : writes) {
    table_.use(timestamp_ms, tag.retention_ms);
    SessionRecord& record = clients.at(tag.client).record;
    const SessionOutcome* known = nullptr;
    if (record.judge(tag.serial, tag.fingerprint, &known) == SessionVerdict::fresh)
      record.remember(outcome);
  }
  std::map<std::string, std::string> buckets;  // new clients may share one
  for (auto& [id, client] : clients) {
    if (!client.names_key.empty()) {
      std::string& names = buckets[client.names_key];
      if (!names.empty()) client.names = add_name(names, session_name(id).name);
      names = client.names;
    }
    store(id, &client);
  }
  return ok_status();
}

Status Sessions::find(const ClientId& id, Client* out) {
  for (uint32_t age = 0; age < kSessionGenerations; ++age) {
    if (table_.clients[age] == 0) continue;
    const uint64_t generation = table_.generation - age;
    Lookup found;
    const Status status =
        batch_->lookup(session_record_key(generation, id), kMaxSessionRecordBytes, &found);
    if (!status.ok()) return status;
    if (!found.exists) continue;
    out->generation = generation;
    return decode_session_record(found.value.view(), &out->record);
  }
  return ok_status();
}

// A client whose record was dropped may have used any serial that its window reaches from this one,
// so none of those may be applied.
Status Sessions::admit(const CommandSession& tag, Client* client) {
  const SessionName name = session_name(tag.client);
  client->names_key = session_names_key(table_.names_age, name.bucket);
  Lookup found;
  const Status status = batch_->lookup(client->names_key, kMaxBucketBytes, &found);
  if (!status.ok()) return status;
  const std::string bucket(found.value.text());
  if (knows_name(bucket, name.name)) {
    GREY_MARK("session: a client that was forgotten is told so");
    client->record.floor = std::max(tag.serial, tag.serial + kSessionWindow - 1);
    client->names_key.clear();
  } else {
    client->names = add_name(bucket, name.name);
  }
  return status;
}

// Any request shows that the client is alive, so its record moves to the current generation.
void Sessions::store(const ClientId& id, Client* client) {
  if (client->generation != table_.generation) {
    if (client->generation != 0) {
      GREY_MARK("session: a client moves to the generation in force");
      batch_->erase(batch_->copy(view_of(session_record_key(client->generation, id))));
      --table_.clients[table_.generation - client->generation];
    }
    ++table_.clients[0];
  }
  if (!client->names_key.empty()) put(client->names_key, view_of(client->names));
  client->record.active_ms = table_.clock_ms;
  const std::vector<uint8_t> bytes = encode_session_record(client->record);
  put(session_record_key(table_.generation, id), {bytes.data(), bytes.size()});
  changed_ = true;
}

void Sessions::save() {
  if (!changed_) return;
  const std::vector<uint8_t> bytes = encode_session_table(table_);
  put(session_table_key(), {bytes.data(), bytes.size()});
}

void Sessions::put(const std::string& key, ByteView value) {
  batch_->put(batch_->copy(view_of(key)), batch_->copy(value));
}

// Lookups do not see range erases, but these keys are never looked up again.
void Sessions::erase_range(const std::string& from, const std::string& to) {
  batch_->erase_range(batch_->copy(view_of(from)), batch_->copy(view_of(to)));
}

}  // namespace grey::kv
