#include "applier.h"

namespace libraft {
namespace {

using grey::ProposalOutcome;

constexpr uint64_t kMaxEntryBytes = 48 << 20;  // it must fit in one peer message
constexpr uint64_t kMaxBacklogBytes = 64 << 20;
constexpr size_t kMaxApplyEntries = 1024;

void resolve_unknown(grey::Proposal* proposal) {
  proposal->resolved(ProposalOutcome::unknown, make_status(StatusCode::unknown_outcome), 0);
}

}  // namespace

void Applier::propose(grey::Buffer payload, grey::Proposal* proposal) {
  proposed_.push_back({proposal, {{}, std::move(payload)}});
}

StatusCode Applier::admit(const Entry& entry) const {
  if (!server_->leads() || server_->transferring()) return StatusCode::not_leader;
  if (entry.bytes() > kMaxEntryBytes) return StatusCode::too_large;
  if (log_->disk_full()) return StatusCode::no_space;
  return appended_bytes_ < kMaxBacklogBytes ? StatusCode::ok : StatusCode::busy;
}

void Applier::append() {
  std::vector<grey::Buffer> payloads;
  std::vector<std::pair<grey::Proposal*, StatusCode>> refused;
  for (Pending& pending : std::exchange(proposed_, {})) {
    if (const StatusCode why = admit(pending.entry); why != StatusCode::ok) {
      refused.emplace_back(pending.proposal, why);
      continue;
    }
    payloads.push_back(pending.entry.payload);
    pending.entry.at = {log_->last().index + payloads.size(), server_->term()};
    appended_bytes_ += pending.entry.bytes();
    appended_.push_back(std::move(pending));
  }
  if (!payloads.empty()) server_->append(payloads);
  for (const auto& [proposal, why] : refused) {
    proposal->resolved(ProposalOutcome::not_proposed, make_status(why), 0);
  }
}

grey::Proposal* Applier::take_oldest() {
  grey::Proposal* proposal = appended_.front().proposal;
  appended_bytes_ -= appended_.front().entry.bytes();
  appended_.pop_front();
  return proposal;
}

void Applier::apply() {
  // After a power failure, the engine must not be ahead of the local log.
  const uint64_t last =
      std::min({server_->commit_index(), log_->synced_index(), index_ + kMaxApplyEntries});
  if (busy() || !has_state() || last <= index_) return;
  std::vector<grey::Proposal*> lost;
  for (uint64_t index = index_ + 1; index <= last; ++index) {
    const auto& [at, payload] = log_->entry(index);
    // Local truncation proves nothing, because another replica may still commit its copy.
    while (!appended_.empty() && appended_.front().entry.at.term < at.term) {
      lost.push_back(take_oldest());
    }
    const bool own = !appended_.empty() && appended_.front().entry.at.index == index &&
                     appended_.front().entry.at.term == at.term;
    batch_.push_back(
        {index, at.term, at.timestamp_ms, payload.ref(), own ? take_oldest() : nullptr});
  }
  grey::Completion* done = grey::completion([this](Status status) { applied(status); });
  const Status status =
      context_->machine->apply(batch_.data(), static_cast<uint32_t>(batch_.size()), done);
  if (status.code != StatusCode::would_block) done->complete(status);
  for (grey::Proposal* proposal : lost) {
    proposal->resolved(ProposalOutcome::lost, make_status(StatusCode::lost), 0);
  }
}

void Applier::applied(Status status) {
  if (status.ok()) {
    index_ = batch_.back().index;
  } else {
    context_->fail("the state machine has failed", status);
  }
  for (const grey::CommittedEntry& entry : std::exchange(batch_, {})) {
    if (!entry.proposal) continue;
    if (status.ok()) {
      entry.proposal->resolved(ProposalOutcome::committed, status, entry.index);
    } else {
      resolve_unknown(entry.proposal);
    }
  }
  context_->wake();
}

void Applier::skip_to(uint64_t index) {
  index_ = index;
  abandon();
}

void Applier::abandon() {
  while (!appended_.empty()) resolve_unknown(take_oldest());
}

}  // namespace libraft
