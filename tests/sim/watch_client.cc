#include "watch_client.h"

#include <algorithm>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/mark.h"
#include "shard/revision.h"
#include "sim_variety.h"

namespace grey::sim {

WatchClient::WatchClient(SimCluster* cluster, const ChangeObserver* truth, uint32_t number,
                         std::function<WatchScope()> choose_scope)
    : cluster_(cluster),
      truth_(truth),
      number_(number),
      choose_scope_(std::move(choose_scope)),
      random_(cluster->world().random().branch()) {}

void WatchClient::start() {
  if (!finished_) cluster_->after_ms(step(), [this] { start(); });
}

void WatchClient::finish() {
  finished_ = true;
  disconnect();
}

uint64_t WatchClient::step() {
  const uint64_t dice = restless_ ? random_.below(100) : 100;
  if (!stream_ || stream_->has_crashed()) {
    connect();
  } else if (dice < 15) {
    disconnect();
    if (dice < 3 && !position_.predates_loss) position_ = {};
    if (dice >= 12 && saved_) position_ = *saved_;
    return random_.below(random_.chance(25) ? 4'000 : 100);
  } else if (paused_ && dice >= 50) {
    stream_->visit([this](KvWatch* watch) {
      if (std::exchange(paused_, false)) watch->resume();
    });
  } else {
    read_progress();
  }
  return random_.between(10, 500);
}

void WatchClient::connect() {
  disconnect();
  SimDaemon* daemon = cluster_->any_daemon(&random_);
  if (!daemon) return;
  if (position_.token.empty()) {
    scope_ = choose_scope_();
    position_ = {};
    saved_.reset();
    if (!may_lose_writes_) position_.checker.emplace(&truth_->log(), scope_);
  }
  refusal_percent_ = random_.chance(40) ? static_cast<uint32_t>(random_.between(1, 30)) : 0;
  cluster_->trace("client: " + name() + " opens at " + daemon->process()->node()->name() +
                  " since \"" + position_.token + "\"");
  stream_.emplace(daemon, scope_, position_.token, static_cast<WatchListener*>(this));
}

void WatchClient::disconnect() {
  stream_.reset();
  is_open_ = paused_ = false;
}

// A wrong token shows as a gap or a repeat once the client resumes from it.
void WatchClient::read_progress() {
  stream_->visit([this](KvWatch* watch) {
    if (!is_open_) return;
    position_.token = string_of(watch->token());
    check_age(watch->behind_ms());
    if (!position_.token.empty() && random_.chance(15)) saved_ = position_;
  });
}

void WatchClient::check_age(uint64_t behind_ms) {
  if (behind_ms == kAgeUnknown || !position_.checker) return;
  const Change* pending = position_.checker->first_pending();
  if (!pending) return;
  const uint64_t age_ms =
      (cluster_->world().now_ns() - pending->applied_ns) / testkit::kMillisecondNs;
  const uint64_t slowest_ppm = 1'000'000 - most_drift_ppm(cluster_->options().seed);
  if (age_ms * slowest_ppm / 1'000'000 <= behind_ms + 1) return;
  check("behind_ms is " + std::to_string(behind_ms) + ", but it lacks the " +
        describe(pending->event) + " of " + std::to_string(age_ms) + " ms ago");
}

void WatchClient::opened() {
  if (std::exchange(is_open_, true)) check("opened twice");
  if (position_.checker) position_.checker->opened();
  if (!position_.token.empty()) GREY_MARK("sim: watch: a watcher resumes from its token");
  if (random_.chance(50)) read_progress();
}

bool WatchClient::events(const WatchBatch& batch) {
  if (!is_open_ || paused_) check("events while it is not open, or paused");
  paused_ = restless_ && random_.chance(refusal_percent_);
  if (paused_) {
    if (batch.listed) GREY_MARK("sim: watch: a listing is paused");
    if (!batch.listed) GREY_MARK("sim: watch: a stream is paused");
    return false;
  }
  if (batch.txn_shards > 1) GREY_MARK("sim: watch: a part of a cross-shard transaction arrives");
  for (const WatchEvent& event : batch.events) {
    if (position_.predates_loss && event.revision >= kv::kRevisionsPerEpoch) {
      check("not compacted by a recovery: " + describe(event));
    }
  }
  cluster_->trace("client: watcher " + std::to_string(number_) + " accepts " +
                  std::to_string(batch.events.size()) + (batch.listed ? " listed" : "") +
                  " events, token \"" + batch.token + "\"");
  if (position_.checker) check(position_.checker->accept(batch));
  position_.token = batch.token;
  // Between the batches of one response, where the node's own position is ahead of the token.
  if (restless_ && !batch.token.empty() && random_.chance(2)) disconnect();
  return true;
}

void WatchClient::synced() {
  GREY_MARK("sim: watch: a listing is complete");
  if (position_.checker) check(position_.checker->synced());
}

void WatchClient::ended(KvCode code, const std::string& message) {
  cluster_->trace("client: " + name() + " ends: " + message);
  disconnect();
  if (code == KvCode::bad_request) check("rejected: " + message);
  if (code != KvCode{kKvCompacted}) return;
  const SimOptions& options = cluster_->options();
  if (has_small_history(options.seed)) {
    GREY_MARK("sim: watch: a watcher falls behind a small history");
  } else if (position_.checker && truth_->timestamp_span_ms() < watch_retention_ms(options.seed)) {
    check("compacted although nothing may be trimmed: " + message);
  }
  position_ = {};
}

void WatchClient::expect_data_loss() {
  may_lose_writes_ = true;
  if (position_.token.empty()) disconnect();
  position_ = {std::nullopt, position_.token, !position_.token.empty()};
  saved_.reset();
}

// A token for a recovered shard is kept until the service has refused it.
void WatchClient::end_data_loss() {
  may_lose_writes_ = false;
  saved_.reset();
  if (position_.predates_loss && covers_recovered_shard()) return;
  disconnect();
  position_ = {};
}

bool WatchClient::covers_recovered_shard() const {
  if (!scope_.is_prefix || scope_.key.find('}') != std::string::npos) {
    return truth_->was_recovered(cluster_->map().group_of(view_of(scope_.key)));
  }
  return std::ranges::any_of(cluster_->map().live(),
                             [this](uint32_t group) { return truth_->was_recovered(group); });
}

std::string WatchClient::backlog() const {
  if (position_.predates_loss) return name() + " is not compacted by a recovery";
  if (!is_open_ || !position_.checker->is_live()) return name() + " does not open";
  const Change* pending = position_.checker->first_pending();
  return pending ? name() + " missed: " + describe(pending->event) : "";
}

std::string WatchClient::compare_mirror(const StoreContent& store) const {
  std::string missing = backlog();
  if (!missing.empty()) return missing;
  const std::string difference = position_.checker->compare_mirror(store);
  return difference.empty() ? "" : name() + " " + difference;
}

std::string WatchClient::name() const {
  return "watcher " + std::to_string(number_) + " of " + (scope_.is_prefix ? "prefix" : "key") +
         " \"" + scope_.key + (scope_.initial ? "\" with a listing" : "\"");
}

void WatchClient::check(const std::string& violation) {
  if (violation.empty()) return;
  cluster_->trace("VIOLATION: " + name() + " " + violation);
  cluster_->fail(name() + " " + violation);
}

}  // namespace grey::sim
