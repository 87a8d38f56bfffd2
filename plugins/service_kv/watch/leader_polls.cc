#include "watch/leader_polls.h"

#include <algorithm>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::kv {
namespace {

// An idle shard replies this often, which keeps tokens and behind_ms current.
constexpr uint32_t kPollWaitMs = 1'000;
constexpr uint32_t kShortestPollMs = 50;
constexpr uint64_t kPollTimeoutNs = 4'000'000'000;
// So many shards reply together: they share messages, and do not hold up the loop for long.
constexpr uint64_t kShardsPerBeat = 64;
constexpr uint64_t kBeatOffsetMs = 60;
// A feed notices only at a reply that its watches have gone.
constexpr uint32_t kMaxPollRepeats = 10;

// The quiet polls of a shard end at the same point of each second, so the next ones start together.
uint32_t ms_until_beat(uint32_t shard, uint64_t now_ns) {
  const uint64_t shifted_ms = now_ns / kNsPerMs + shard / kShardsPerBeat * kBeatOffsetMs;
  return kShortestPollMs + kPollWaitMs - static_cast<uint32_t>(shifted_ms % kPollWaitMs);
}

}  // namespace

void LeaderPolls::ask(const AreaKey& key, FeedPoll poll) {
  AreaPoll next{key.second, std::move(poll.prefix), poll.after, std::move(poll.done)};
  const auto& topology = router_->current_topology();
  if (!poll.is_quiet || !topology || topology->control->cluster.level < kJointPollLevel)
    return ask_alone(key.first, std::move(next), kPollWaitMs);
  enqueue(key.first, std::move(next));
}

void LeaderPolls::enqueue(uint32_t shard, AreaPoll poll) {
  if (quiet_.empty()) router_->calls()->soon([this] { flush(); });
  std::vector<AreaPoll>& polls = quiet_[shard];
  if (polls.size() == kMaxPollParts) ask_jointly(shard, std::exchange(polls, {}));
  polls.push_back(std::move(poll));
}

void LeaderPolls::flush() {
  if (!idle_.empty()) on_idle_(std::exchange(idle_, {}));
  for (auto& [shard, polls] : std::exchange(quiet_, {})) ask_jointly(shard, std::move(polls));
}

void LeaderPolls::ask_alone(uint32_t shard, AreaPoll poll, uint32_t wait_ms) {
  reader_->read(OperationKind::watch_changes, shard,
                {std::move(poll.area), {std::move(poll.prefix)}, poll.after, UINT64_MAX, wait_ms},
                router_->own_loop()->now_ns() + kPollTimeoutNs, std::move(poll.done));
}

void LeaderPolls::ask_jointly(uint32_t shard, std::vector<AreaPoll> polls) {
  const uint64_t now_ns = router_->own_loop()->now_ns();
  WatchRead read;
  read.wait_ms = ms_until_beat(shard, now_ns);
  if (polls.size() == 1) return ask_alone(shard, std::move(polls.front()), read.wait_ms);
  read.parts.reserve(polls.size());
  for (const AreaPoll& each : polls) read.parts.push_back({each.area, each.prefix, each.after});
  // Moving the vector leaves the borrowed texts in place.
  auto done = [this, shard, polls = std::move(polls)](JointPage page) mutable {
    replied(shard, std::move(polls), std::move(page));
  };
  reader_->read_parts(shard, read, now_ns + kPollTimeoutNs, std::move(done));
}

void LeaderPolls::replied(uint32_t shard, std::vector<AreaPoll> polls, JointPage page) {
  const auto may_repeat = [&page](const AreaPoll& each) {
    return each.after == page.rest.head.through && each.repeats < kMaxPollRepeats;
  };
  if (page.rest.code == KvCode::ok && page.news.empty() && std::ranges::all_of(polls, may_repeat) &&
      router_->refusal() != KvCode::starting) {
    GREY_MARK("joint poll: it is repeated for an idle shard");
    idle_.push_back({shard, page.rest.head.through, page.rest.current_at_ns});
    for (AreaPoll& each : polls) ++each.repeats;
    if (quiet_.empty()) router_->calls()->soon([this] { flush(); });
    quiet_[shard].swap(polls);
    for (AreaPoll& earlier : polls) enqueue(shard, std::move(earlier));
    return;
  }
  for (size_t i = 0; i < polls.size(); ++i) {
    const auto news = page.news.find(i);
    if (news == page.news.end()) {
      polls[i].done(page.rest);
    } else if (std::optional<ReceivedPage>& own = news->second; own) {
      polls[i].done(std::move(*own));
    } else {
      GREY_MARK("joint poll: a part asks alone");
      ask_alone(shard, std::move(polls[i]), 0);
    }
  }
}

}  // namespace grey::kv
