#include "watch/leader_polls.h"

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
  if (quiet_.empty()) router_->calls()->soon([this] { flush(); });
  std::vector<AreaPoll>& polls = quiet_[key.first];
  if (polls.size() == kMaxPollParts) ask_jointly(key.first, std::exchange(polls, {}));
  polls.push_back(std::move(next));
}

void LeaderPolls::flush() {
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
  auto replied = [this, shard, polls = std::move(polls)](size_t part,
                                                         std::optional<ReceivedPage> page) {
    if (page) return polls[part].done(std::move(*page));
    GREY_MARK("joint poll: a part asks alone");
    ask_alone(shard, polls[part], 0);
  };
  reader_->read_parts(shard, read, now_ns + kPollTimeoutNs, std::move(replied));
}

}  // namespace grey::kv
