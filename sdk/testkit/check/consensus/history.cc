#include "history.h"

#include <algorithm>
#include <cstring>

#include "grey/glue/crc32c.h"

namespace grey::testkit::consensus {
namespace {

// Null for the outcomes that allow the command to be applied.
const char* name_of_refusal(std::optional<ProposalOutcome> outcome) {
  if (outcome == ProposalOutcome::not_proposed) return "not_proposed";
  return outcome == ProposalOutcome::lost ? "lost" : nullptr;
}

}  // namespace

std::string random_bytes(uint64_t seed, uint64_t size) {
  SimRandom random(seed);
  std::string bytes(size, '\0');
  for (uint64_t at = 0; at < size; at += sizeof(uint64_t)) {
    const uint64_t word = random.next();
    std::memcpy(bytes.data() + at, &word, std::min<uint64_t>(sizeof(word), size - at));
  }
  return bytes;
}

Command& History::add_command(uint32_t node, uint64_t size, std::string* payload) {
  const uint64_t id = commands_.size() + 1;
  *payload = random_bytes(id, std::max<uint64_t>(size, sizeof(id)));
  std::memcpy(payload->data(), &id, sizeof(id));
  commands_.push_back({id, node, payload->size(), crc32c(view_of(*payload))});
  return commands_.back();
}

void History::forbid_commits(uint32_t node, const Rule& rule, std::string condition) {
  ban_ = Ban{node, commands_.size() + 1, rule, std::move(condition)};
}

std::string History::describe_entry(const Entry& entry) {
  return concat(entry.command ? concat("command ", entry.command->id) : "an empty entry", " (term ",
                entry.term, ", timestamp ", entry.timestamp_ms, ")");
}

Command* History::command_of(const Site& site, const CommittedEntry& entry) {
  if (entry.payload.size == 0) return nullptr;
  uint64_t id = 0;
  if (entry.payload.size >= sizeof(id)) std::memcpy(&id, entry.payload.data, sizeof(id));
  Command* command = id != 0 && id <= commands_.size() ? &commands_[id - 1] : nullptr;
  if (!command || command->size != entry.payload.size ||
      command->checksum != crc32c(view_of(entry.payload))) {
    site.violated(kIntegrity,
                  concat("entry ", entry.index, " has a payload that was never proposed: ",
                         quote(text_of(entry.payload))));
  }
  return command;
}

void History::check_ban(const Site& site, const Command& command) const {
  if (!ban_ || command.id < ban_->first_id) return;
  if (ban_->node != 0 && ban_->node != command.node) return;
  site.violated(ban_->rule,
                concat("command ", command.id, " was committed while ", ban_->condition));
}

void History::check_agreement(uint64_t index, const Entry& known, const Entry& seen) const {
  if (known.command == seen.command && known.term == seen.term &&
      known.timestamp_ms == seen.timestamp_ms) {
    return;
  }
  const bool restarted = !known.first_seen.alive();
  const bool acknowledged = known.command && known.command->acknowledged();
  seen.first_seen.violated(
      restarted && known.term != seen.term ? kDurability : kAgreement,
      concat("entry ", index, " is ", describe_entry(seen), ", but ", known.first_seen.name(),
             " applied ", describe_entry(known), " there", restarted ? " before it went down" : "",
             acknowledged ? ", and that command was acknowledged" : ""));
}

// foretell() shows entries ahead of their turn, so a later entry may be known already.
void History::check_neighbors(uint64_t index, const Entry& seen) const {
  for (const uint64_t later_index : {index, index + 1}) {
    const auto earlier = entries_.find(later_index - 1);
    const auto later = entries_.find(later_index);
    if (earlier == entries_.end() || later == entries_.end()) continue;
    const bool term_falls = later->second.term < earlier->second.term;
    if (!term_falls && later->second.timestamp_ms >= earlier->second.timestamp_ms) continue;
    seen.first_seen.violated(term_falls ? kOrder : kTimestamps,
                             concat("entry ", later_index, " is ", describe_entry(later->second),
                                    " and follows ", describe_entry(earlier->second)));
  }
}

void History::record_entry(const Site& site, const CommittedEntry& entry) {
  const Entry seen{entry.term, entry.timestamp_ms, command_of(site, entry), site};
  if (entry.term == 0) site.violated(kOrder, concat("entry ", entry.index, " has term 0"));
  if (seen.command) check_ban(site, *seen.command);
  const auto [known, is_new] = entries_.emplace(entry.index, seen);
  if (is_new) {
    check_neighbors(entry.index, seen);
  } else {
    check_agreement(entry.index, known->second, seen);
  }
  if (seen.command) return record_command(site, *seen.command, entry);
  if (entry.proposal) {
    site.violated(kOutcome, concat("entry ", entry.index, " has a Proposal but no payload"));
  }
}

void History::record_command(const Site& site, Command& command, const CommittedEntry& entry) {
  if (const char* refusal = name_of_refusal(command.outcome)) {
    site.violated(kOutcome, concat("command ", command.id, " was applied at index ", entry.index,
                                   " after it resolved as `", refusal, "`"));
  }
  if (command.index != 0 && command.index != entry.index) {
    site.violated(kIntegrity, concat("command ", command.id, " was applied at index ",
                                     command.index, " and again at index ", entry.index));
  }
  command.index = entry.index;
  committed_index_ = std::max(committed_index_, entry.index);
  if (!entry.proposal) return;
  if (entry.proposal != command.proposal || command.outcome) {
    site.violated(kOutcome, concat("entry ", entry.index, " points to a Proposal that ",
                                   entry.proposal != command.proposal ? "belongs to another command"
                                                                      : "is already resolved"));
  }
  command.has_result = true;
}

void History::record_outcome(const Site& site, Command& command, ProposalOutcome outcome,
                             uint64_t index) {
  command.outcome = outcome;
  if (const char* refusal = name_of_refusal(outcome); refusal && command.index != 0) {
    site.violated(kOutcome, concat("command ", command.id, " resolved as `", refusal,
                                   "` after it was applied at index ", command.index));
  }
  if (!command.acknowledged()) return;
  check_ban(site, command);
  if (!command.has_result) {
    site.violated(kOutcome, concat("command ", command.id, " resolved as `committed` before its ",
                                   "Proposal reached apply() or an accepting foretell()"));
  }
  if (index != command.index) {
    site.violated(kOutcome, concat("command ", command.id, " resolved with index ", index,
                                   " but was applied at index ", command.index));
  }
}

void History::record_leader(const Site& site, uint64_t term) {
  const Site& first = leaders_.emplace(term, site).first->second;
  if (first.node() == site.node() && first.alive()) return;
  site.violated(kOneLeader,
                concat("status() reports role `leader` in term ", term, ", as it did ",
                       first.node() == site.node() ? "before the restart" : "on " + first.name()));
}

}  // namespace grey::testkit::consensus
