#include "split/child_loader.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"
#include "grey/glue/status.h"
#include "layout/placement.h"
#include "shard/inheritance.h"

namespace grey::kv {

namespace {

constexpr uint64_t kMinLoadTimeoutNs = 2'000'000'000;
constexpr uint64_t kMaxLoadTimeoutNs = 10'000'000'000;

std::string load_obstacle(uint32_t group, KvCode code) {
  const char* reason = code == KvCode::no_space
                           ? " has no disk space; free some, or cancel the split"
                       : code == KvCode::busy ? " is overloaded"
                                              : " has no leader with a quorum";
  return "the new " + group_name(group) + reason;
}

}  // namespace

struct ChildLoader::Round {
  std::string cursor;  // of the next page
  std::array<bool, 2> receives{};
  std::array<bool, 2> has_failed{};
  uint64_t weight = 0;  // see LoadWindow
  bool has_read_all = false;
  std::string obstacle;
  std::vector<Async<>> calls;
};

bool ChildLoader::is_complete() const {
  return std::ranges::all_of(intakes_, [](const auto& each) { return each && each->complete; });
}

bool ChildLoader::has_foreign_child() const {
  return std::ranges::any_of(
      intakes_, [this](const auto& each) { return each && each->attempt != attempt_; });
}

bool ChildLoader::is_replaying() const {
  return std::ranges::all_of(
      intakes_, [](const auto& each) { return each && !is_before_replay(each->cursor); });
}

uint64_t ChildLoader::loaded_bytes() const {
  return knows_children() ? intakes_[0]->bytes + intakes_[1]->bytes : 0;
}

SplitCommand ChildLoader::load_for(uint32_t child) const {
  return {.attempt = attempt_, .parent = parent_, .slots = router_->map().slots(children_ + child)};
}

uint64_t ChildLoader::timeout_ns() const {
  const uint64_t least_ns = is_urgent() ? 2 * kMinLoadTimeoutNs : kMinLoadTimeoutNs;
  return std::clamp(2 * router_->current_topology()->election_timeout_ns, least_ns,
                    kMaxLoadTimeoutNs);
}

// A sealed parent keeps the short timeout, so that it gives up in time.
bool ChildLoader::is_urgent() const {
  const Handover* parent = state_();
  return parent && parent->phase == HandoverPhase::copying &&
         router_->replica(parent_)->split_throttle().may_soon_delay();
}

std::string ChildLoader::lowest_cursor() const {
  std::string lowest(1, kReplayStage + 1);
  for (const auto& intake : intakes_) {
    if (!intake->complete) lowest = std::min(lowest, intake->cursor);
  }
  return lowest;
}

std::optional<ChildLoader::Advance> ChildLoader::take_advance() {
  if (!knows_children()) return std::nullopt;
  const Advance sent = std::exchange(sent_, {});
  const std::string before = std::exchange(reached_, lowest_cursor());
  return reached_ > before ? std::optional(sent) : std::nullopt;
}

// The child that is behind gets the pages, which end where the other one is.
Async<std::string> ChildLoader::step(uint64_t max_bytes) {
  const uint64_t started_ns = router_->own_loop()->now_ns();
  std::vector<std::string> cursors;
  for (const auto& intake : intakes_) {
    if (intake && !intake->complete && intake->attempt == attempt_ && attempt_ != 0)
      cursors.push_back(intake->cursor);
  }
  Round round;
  if (!knows_children() || cursors.empty() || !state_()) {
    for (uint32_t child = 0; child < 2; ++child)
      round.calls.push_back(send(&round, child, encode_split_command(load_for(child))));
  } else {
    std::ranges::sort(cursors);
    round.cursor = cursors.front();
    for (uint32_t child = 0; child < 2; ++child)
      round.receives.at(child) = intakes_.at(child)->cursor == round.cursor;
    const std::string limit = cursors.back() != cursors.front() ? cursors.back() : "";
    co_await send_pages(&round, limit, std::min(max_bytes, window_.bytes()));
  }
  const bool has_sent = !round.calls.empty();
  co_await when_all(std::move(round.calls));

  for (uint32_t child = 0; child < 2; ++child) {
    if (round.has_failed.at(child)) intakes_.at(child).reset();
  }
  // A child ignores the pages behind one that was lost or overtaken. The next round repeats them.
  is_current_ = round.obstacle.empty() && round.has_read_all && lowest_cursor() >= round.cursor;
  if (!round.obstacle.empty()) {
    window_.round_failed();
  } else if (has_sent) {
    window_.round_ended(round.weight, router_->own_loop()->now_ns() - started_ns, timeout_ns(),
                        is_urgent());
  }
  co_return round.obstacle;
}

Async<> ChildLoader::send_pages(Round* round, std::string limit, uint64_t max_bytes) {
  const bool was_sealed = state_()->phase == HandoverPhase::sealed;
  while (round->obstacle.empty()) {
    const ParentPage page =
        co_await read_parent_page(router_, parent_, attempt_, round->cursor, limit);
    const Handover* parent = state_();
    if (!page.status.ok()) {
      router_->replica(parent_)->health().report(page.status);
      round->obstacle = "its leader cannot read it: " + describe(page.status);
    } else if (!parent || parent->attempt != attempt_) {
      // An attempt that has ended during the read may have erased a part of the journal.
      round->obstacle = "its leader cannot read it";
    } else {
      round->has_read_all = page.is_current;
      const bool is_last = was_sealed && page.is_current;
      if (page.next == round->cursor && !is_last) break;
      send_page(round, page, is_last ? parent : nullptr);
      if (page.is_current || page.next == limit || round->weight >= max_bytes) break;
    }
  }
}

void ChildLoader::send_page(Round* round, const ParentPage& page, const Handover* sealed) {
  if (round->weight != 0) GREY_MARK("split: several pages are in flight");
  std::array loads{load_for(0), load_for(1)};
  for (const ScanItem& record : page.records) {
    const InheritedRecord inherited = classify_record(record.key);
    if (inherited.is_forked() && round->cursor.starts_with(kForkedStage)) continue;
    for (SplitCommand& load : loads) {
      if (inherited.belongs_to(load.slots)) load.records.push_back(record);
    }
  }
  for (uint32_t child = 0; child < 2; ++child) {
    if (!round->receives.at(child)) continue;
    SplitCommand& load = loads.at(child);
    load.from = round->cursor;
    load.to = page.next;
    load.time = router_->replica(parent_)->machine()->time();
    if (sealed) {
      load.seal_revision = sealed->seal_revision;
      load.tables = sealed->tables;
    }
    round->calls.push_back(send(round, child, encode_split_command(load)));
  }
  const uint64_t bytes = page.bytes();
  (is_before_replay(round->cursor) ? sent_.copied : sent_.replayed) += bytes;
  round->weight += LoadWindow::weight(bytes, page.records.size());
  round->cursor = page.next;
}

Async<> ChildLoader::send(Round* round, uint32_t child, Buffer load) {
  InternalCall call{OperationKind::split, children_ + child, std::move(load),
                    router_->own_loop()->now_ns() + timeout_ns(), true};
  const ShardReply answer = co_await router_->calls()->ask_shard(std::move(call));
  WireReader reader(answer->value.view());
  intakes_.at(child) = read_intake(&reader);
  if (answer->code == KvCode::ok || answer->code == KvCode::no_space) responded_.at(child) = true;
  // A child that has been split and deleted needs nothing.
  const ShardMap& map = router_->map();
  if (answer->code == kMoved && map.children_of(children_ + child) != 0) {
    intakes_.at(child) = {.attempt = attempt_, .complete = true};
  } else if (answer->code != KvCode::ok || !reader.done()) {
    round->has_failed.at(child) = true;
    round->obstacle = load_obstacle(children_ + child, answer->code);
  }
}

}  // namespace grey::kv
