#include "combined/backup_agent.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <memory>
#include <utility>

#include "chain/chain_merge.h"
#include "failure.h"
#include "grey/glue/mark.h"
#include "single_response.h"

namespace grey::sim {
namespace {

constexpr uint64_t kChainTimeoutMs = 4'000;
// Longer than a transfer waits for a silent node, and shorter than the election timeout.
constexpr uint64_t kFenceDelayNs = 900'000'000;
constexpr size_t kSmallSortBytes = 2'000;

class MemoryScratch final : public greyctl::Scratch {
 public:
  void append(std::string_view bytes) override { bytes_.append(bytes); }
  void read(uint64_t offset, size_t size, char* out) override { bytes_.copy(out, size, offset); }
  uint64_t size() const override { return bytes_.size(); }

 private:
  std::string bytes_;
};

struct DecodedBackup final : backup::ReaderHandler {
  DecodedBackup(const std::string& file, backup::Accept accept) {
    backup::Reader reader(this, accept);
    is_whole = reader.feed(view_of(file)) && reader.finish();
  }
  virtual ~DecodedBackup() = default;

  bool heading(const backup::Heading& heading) override {
    id = heading.id;
    return true;
  }
  bool part(ByteView packed) override {
    backup::Part unpacked;
    if (!backup::unpack_part(packed, &unpacked)) return false;
    for (const backup::Item& item : unpacked.items) {
      std::string& previous = last_keys[unpacked.shard];
      is_sorted = is_sorted && previous < text_of(item.key);
      previous = string_of(item.key);
      keys[previous] = {string_of(item.value), item.revision, item.ttl_ms};
    }
    return true;
  }
  bool end_of_shard(uint32_t /*shard*/, const backup::Totals& /*totals*/) override { return true; }
  bool end(const backup::Totals& /*totals*/) override { return true; }

  backup::Id id{};
  BackedUpKeys keys;
  std::map<uint32_t, std::string> last_keys;
  bool is_sorted = true;
  bool is_whole = false;
};

std::string describe_backed_up(const BackedUpKeys& keys, const std::string& key) {
  const auto found = keys.find(key);
  if (found == keys.end()) return "missing";
  return "at revision " + std::to_string(found->second.revision) + " with a TTL of " +
         std::to_string(found->second.ttl_ms) + " ms";
}

std::string first_difference(const BackedUpKeys& actual, const BackedUpKeys& expected) {
  const auto [left, right] = std::ranges::mismatch(actual, expected);
  if (left == actual.end() && right == expected.end()) return "";
  const bool in_actual =
      right == expected.end() || (left != actual.end() && left->first < right->first);
  const std::string& key = in_actual ? left->first : right->first;
  return key + " is " + describe_backed_up(actual, key) + ", but should be " +
         describe_backed_up(expected, key);
}

}  // namespace

BackupAgent::BackupAgent(SimCluster* cluster, ChangeObserver* truth)
    : cluster_(cluster), random_(cluster->world().random().branch()), cuts_(cluster, truth) {
  request_.struct_size = sizeof(request_);
  request_.chain[0] = 1;
  request_.max_pause_ms = random_.chance(30) ? random_.between(10, 30) : 200;
  request_.limit_bytes = random_.chance(30) ? random_.between(2'000, 20'000) : UINT64_MAX;
  request_.retention_ms = random_.chance(20) ? 2'000 : 3'600'000;
  const bool breaks_holds = random_.chance(25);
  if (breaks_holds) request_.max_pause_ms = 2'000;
  cuts_.on_first_fence = [this, breaks_holds](uint32_t shard) {
    if (!breaks_holds || stopping_ || !random_.chance(30)) return;
    cluster_->after_ms(0, [this, shard] { break_hold(shard); });
  };
}

// The shard's next leader accepts writes, while a paused node delays the fences of other shards.
void BackupAgent::break_hold(uint32_t shard) {
  const uint32_t leader = cluster_->leader_of(shard + 1);
  if (leader == 0) return;
  const uint32_t paused = leader % cluster_->size() + 1;
  const uint32_t machine = paused % cluster_->size() + 1;
  if (SimDaemon* daemon = cluster_->daemon(paused)) {
    daemon->process()->pause_until(cluster_->world().now_ns() + kFenceDelayNs);
  }
  const boost::json::object order = {{"to", "node-" + std::to_string(machine)}, {"shard", shard}};
  cluster_->command(cluster_->daemon(leader), "transfer", serialize(order));
}

void BackupAgent::start() {
  const bool stays_away = !stopping_ && random_.chance(4);
  cluster_->after_ms(random_.below(stays_away ? 3'000 : 250), [this] { step(); });
}

void BackupAgent::step() {
  if (done_) return;
  if (stopping_) request_.max_pause_ms = 2'000;
  if (increments_.empty()) return request(KvChainVerb::start);
  const bool takes_base = random_.chance(base_ ? 8 : 70);
  request(takes_base ? KvChainVerb::base : KvChainVerb::advance);
}

void BackupAgent::request(KvChainVerb verb) {
  request_.verb = verb;
  std::ranges::copy(newest_, request_.after);
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  const auto respond = expect_response<ChainResponse>(
      cluster_, daemon, kChainTimeoutMs,
      [this, verb, sent_at = cuts_.now()](const ChainResponse& response) {
        received(verb, sent_at, response);
        start();
      });
  if (daemon) request_chain_file(daemon, request_, respond);
}

void BackupAgent::received(KvChainVerb verb, uint64_t sent_at, const ChainResponse& response) {
  cluster_->trace("agent: chain verb " + std::to_string(static_cast<uint32_t>(verb)) + ": code " +
                  std::to_string(static_cast<uint32_t>(response.code)));
  if (response.code == KvCode::condition_failed && verb == KvChainVerb::advance) {
    GREY_MARK("sim: combined: a chain of restore points ends");
    increments_.clear();
    base_.reset();
  }
  if (response.code != KvCode::ok) return;
  if (response.file.empty()) {
    GREY_MARK("sim: combined: a restore point is still current");
    if (!cuts_.is_current_at(newest_, sent_at)) cluster_->fail("a restore point misses a change");
    done_ = stopping_ && base_;
    return;
  }
  if (!stopping_ && random_.chance(10)) return;  // the agent crashes before it has stored the file
  const DecodedBackup decoded(response.file, backup::Accept::links);
  if (!decoded.is_whole || !cuts_.has(decoded.id)) return cluster_->fail("a backup is unreadable");
  if (verb == KvChainVerb::base) {
    // Increments from before the base must do no harm.
    base_ = {response.file,
             increments_.size() - random_.below(std::min<size_t>(3, increments_.size()))};
    return;
  }
  increments_.push_back(response.file);
  newest_ = decoded.id;
  check_newest_point();
}

void BackupAgent::check_newest_point() {
  if (!base_) return;
  std::string file;
  greyctl::ChainMerge merge([] { return std::make_shared<MemoryScratch>(); },
                            [&file](std::string_view bytes) { file.append(bytes); },
                            kSmallSortBytes);
  try {
    for (size_t i = base_->first_increment; i <= increments_.size(); ++i) {
      merge.feed(i < increments_.size() ? increments_[i] : base_->file);
      merge.end_file();
    }
  } catch (const greyctl::Failure& failure) {
    return cluster_->fail(std::string("a restore point has a gap: ") + failure.what());
  }
  const DecodedBackup merged(file, backup::Accept::backups);
  if (!merged.is_whole || !merged.is_sorted || merged.id != newest_) {
    return cluster_->fail("a restore point is not an ordinary backup");
  }
  if (!cuts_.is_consistent(newest_)) return cluster_->fail("a restore point is not of one instant");
  const std::string difference = first_difference(merged.keys, cuts_.content_at(newest_));
  if (!difference.empty()) return cluster_->fail("a restore point differs: " + difference);
  GREY_MARK("sim: combined: a restore point equals a full backup");
  done_ = stopping_;
}

}  // namespace grey::sim
