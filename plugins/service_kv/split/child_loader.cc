#include "split/child_loader.h"

#include <algorithm>
#include <utility>

#include "grey/glue/status.h"
#include "layout/placement.h"
#include "shard/inheritance.h"
#include "split/parent_pages.h"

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
Async<std::string> ChildLoader::step() {
  is_current_ = false;
  last_page_bytes_ = 0;
  std::vector<std::string> cursors;
  for (const auto& intake : intakes_) {
    if (intake && !intake->complete && intake->attempt == attempt_ && attempt_ != 0)
      cursors.push_back(intake->cursor);
  }
  const Handover* parent = state_();
  if (!knows_children() || cursors.empty() || !parent) {
    std::string obstacle;
    std::vector<Async<>> calls(2);
    for (uint32_t child = 0; child < 2; ++child)
      calls[child] = send(child, load_for(child), &obstacle);
    co_await when_all(std::move(calls));
    co_return obstacle;
  }
  std::ranges::sort(cursors);
  const std::string limit = cursors.back() != cursors.front() ? cursors.back() : "";
  co_return co_await send_page(cursors.front(), limit, parent->phase == HandoverPhase::sealed);
}

Async<std::string> ChildLoader::send_page(std::string from, std::string limit, bool was_sealed) {
  const ParentPage page = co_await read_parent_page(router_, parent_, attempt_, from, limit);
  const Handover* parent = state_();
  if (!page.status.ok()) {
    router_->replica(parent_)->health().report(page.status);
    co_return "its leader cannot read it: " + describe(page.status);
  }
  // An attempt that has ended during the read may have erased a part of the journal.
  if (!parent || parent->attempt != attempt_) co_return "its leader cannot read it";
  is_current_ = page.is_current;
  const bool is_last = was_sealed && page.is_current;
  if (page.next == from && !is_last) co_return "";
  last_page_bytes_ = page.bytes();
  std::string obstacle;
  std::vector<Async<>> calls;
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
    calls.push_back(send(child, std::move(load), &obstacle));
  }
  co_await when_all(std::move(calls));
  co_return obstacle;
}

Async<> ChildLoader::send(uint32_t child, SplitCommand load, std::string* obstacle) {
  InternalCall call{OperationKind::split, children_ + child, encode_split_command(load),
                    router_->own_loop()->now_ns() + kLoadTimeoutNs, true};
  const ShardReply answer = co_await router_->calls()->ask_shard(std::move(call));
  WireReader reader(answer->value.view());
  intakes_.at(child) = read_intake(&reader);
  // A child that has been split and deleted needs nothing.
  const ShardMap& map = router_->map();
  if (answer->code == kMoved && map.children_of(children_ + child) != 0) {
    intakes_.at(child) = {.attempt = attempt_, .complete = true};
  } else if (answer->code != KvCode::ok || !reader.done()) {
    intakes_.at(child).reset();
    *obstacle = load_obstacle(children_ + child, answer->code);
    is_current_ = false;
  }
}

}  // namespace grey::kv
