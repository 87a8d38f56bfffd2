#include "split/child_loader.h"

#include <algorithm>
#include <utility>

#include "grey/glue/status.h"
#include "layout/placement.h"
#include "shard/inheritance.h"

namespace grey::kv {

namespace {

constexpr uint64_t kLoadTimeoutNs = 2'000'000'000;

std::string load_obstacle(uint32_t group, KvCode code) {
  const char* reason = code == KvCode::no_space
                           ? " has no disk space; free some, or cancel the split"
                       : code == KvCode::busy ? " is overloaded"
                                              : " has no leader with a quorum";
  return "the new " + group_name(group) + reason;
}

}  // namespace

bool ChildLoader::is_complete() const {
  return std::ranges::all_of(intakes_, [](const auto& each) { return each && each->complete; });
}

bool ChildLoader::has_foreign_child() const {
  return std::ranges::any_of(
      intakes_, [this](const auto& each) { return each && each->attempt != attempt_; });
}

bool ChildLoader::is_replaying() const {
  return std::ranges::all_of(
      intakes_, [](const auto& each) { return each && !each->cursor.starts_with(kCopyStage); });
}

uint64_t ChildLoader::loaded_bytes() const {
  return knows_children() ? intakes_[0]->bytes + intakes_[1]->bytes : 0;
}

SplitCommand ChildLoader::load_for(uint32_t child) const {
  return {.attempt = attempt_, .parent = parent_, .slots = router_->map().slots(children_ + child)};
}

// The child that is behind gets the page, which ends where the other one is.
void ChildLoader::step(Done done) {
  done_ = std::move(done);
  obstacle_.clear();
  is_current_ = false;
  last_page_bytes_ = 0;
  calls_ = 1;
  std::vector<std::string> cursors;
  for (const auto& intake : intakes_) {
    if (intake && !intake->complete && intake->attempt == attempt_ && attempt_ != 0)
      cursors.push_back(intake->cursor);
  }
  const Handover* parent = state_();
  if (!knows_children() || cursors.empty() || !parent) {
    for (uint32_t child = 0; child < 2; ++child) send(child, load_for(child));
    return call_ended();
  }
  std::ranges::sort(cursors);
  const bool was_sealed = parent->phase == HandoverPhase::sealed;
  read_parent_page({router_->calls(), router_->storage_engine(), parent_}, attempt_,
                   cursors.front(), cursors.back() != cursors.front() ? cursors.back() : "",
                   [this, from = cursors.front(), was_sealed](const ParentPage& page) {
                     send_page(from, was_sealed, page);
                     call_ended();
                   });
}

void ChildLoader::send_page(const std::string& from, bool was_sealed, const ParentPage& page) {
  const Handover* parent = state_();
  if (!page.status.ok()) router_->replica(parent_)->health().report(page.status);
  // An attempt that has ended during the read may have erased a part of the journal.
  if (!page.status.ok() || !parent || parent->attempt != attempt_) {
    obstacle_ =
        "its leader cannot read it" + (page.status.ok() ? "" : ": " + describe(page.status));
    return;
  }
  is_current_ = page.is_current;
  const bool is_last = was_sealed && page.is_current;
  if (page.next == from && !is_last) return;
  for (const ScanItem& record : page.records)
    last_page_bytes_ += record.key.size + record.value.size;
  for (uint32_t child = 0; child < 2; ++child) {
    if (intakes_.at(child)->complete || intakes_.at(child)->cursor != from) continue;
    SplitCommand load = load_for(child);
    load.from = from;
    load.to = page.next;
    load.time = router_->replica(parent_)->machine()->time();
    for (const ScanItem& record : page.records) {
      if (classify_record(record.key).belongs_to(load.slots)) load.records.push_back(record);
    }
    if (is_last) {
      load.seal_revision = parent->seal_revision;
      load.tables = parent->tables;
    }
    send(child, load);
  }
}

void ChildLoader::send(uint32_t child, const SplitCommand& load) {
  ++calls_;
  const auto replied = [this, child](const Operation& answer) {
    WireReader reader(answer.value.view());
    intakes_.at(child) = read_intake(&reader);
    // A child that has been split and deleted needs nothing.
    const ShardMap& map = router_->map();
    if (answer.code == kMoved && map.children_of(children_ + child) != 0) {
      intakes_.at(child) = {.attempt = attempt_, .complete = true};
    } else if (answer.code != KvCode::ok || !reader.done()) {
      intakes_.at(child).reset();
      obstacle_ = load_obstacle(children_ + child, answer.code);
      is_current_ = false;
    }
    call_ended();
  };
  router_->calls()->call({OperationKind::split, children_ + child, encode_split_command(load),
                          router_->own_loop()->now_ns() + kLoadTimeoutNs, true},
                         replied);
}

void ChildLoader::call_ended() {
  if (--calls_ != 0) return;
  const std::string obstacle = obstacle_;
  std::exchange(done_, nullptr)(obstacle);
}

}  // namespace grey::kv
