#include "keyspace/key_census.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <deque>
#include <memory>
#include <utility>

#include "grey/common/client_identity.h"
#include "key_walk.h"

namespace grey::resp {
namespace {

constexpr uint64_t kCensusKeys = 100'000;
constexpr uint64_t kCensusNs = 1'500'000'000;
constexpr uint64_t kCensusReadNs = 2'000'000'000;
constexpr uint64_t kMinCensusPage = 1000;
constexpr uint64_t kMaxCensusPage = 10'000;

// 0 if the status has none. A quotation mark inside a JSON string is escaped, so only the field
// can match.
uint64_t estimated_keys_of(std::string_view status) {
  constexpr std::string_view kField = "\"estimated_keys\":";
  const size_t field = status.rfind(kField);
  if (field == std::string_view::npos) return 0;
  uint64_t keys = 0;
  std::from_chars(status.data() + field + kField.size(), status.data() + status.size(), keys);
  return keys;
}

class Census final : public std::enable_shared_from_this<Census>, private KvDocumentDone {
 public:
  Census(Context* context, Loop* loop, const Login& login, CensusDone done)
      : hold_(context->calls->hold()),
        source_{context, loop, login},
        end_ns_(loop->now_ns() + kCensusNs),
        done_(std::move(done)) {}

  void start() {
    const uint32_t count = source_.context->is_finalized(source_.loop) ? kDatabases : 1;
    uninspected_ = count;
    for (uint32_t database = 0; database < count; ++database) {
      source_.context->databases->inspect(
          source_.loop, database, false,
          [self = shared_from_this(), database](const auto& error, KvNamespaceState state) {
            self->inspected(database, error.has_value(), state);
          });
    }
  }

 private:
  struct Tally {
    uint64_t keys = 0;
    uint64_t expires = 0;
    double ttl_sum_ms = 0;  // 64 bits would overflow
  };
  struct Unfinished {
    uint32_t database = 0;
    KeyRange range;
  };

  void inspected(uint32_t database, bool failed, KvNamespaceState state) {
    if (failed) {
      has_failed_ = true;
    } else if (state == KvNamespaceState::reserved) {
      unfinished_.push_back({database, {}});
    }
    if (--uninspected_ == 0) read_next();
  }

  // The databases take turns, so that a large one does not leave the others uncounted.
  void read_next() {
    if (has_failed_ || source_.context->stopping) return done_(std::nullopt);
    if (unfinished_.empty()) return report();
    const uint64_t now_ns = source_.loop->now_ns();
    const Unfinished& next = unfinished_.front();
    const bool is_spent = counted_ >= kCensusKeys || now_ns >= end_ns_;
    if (is_spent && tallies_.at(next.database).keys != 0) return estimate();
    const uint64_t share = (kCensusKeys - std::min(counted_, kCensusKeys)) / unfinished_.size();
    PageLimits limits;
    limits.keys = static_cast<uint32_t>(std::clamp(share, kMinCensusPage, kMaxCensusPage));
    limits.deadline_ns = now_ns + kCensusReadNs;
    source_.database = next.database;
    read_keys(source_, next.range, limits,
              [self = shared_from_this()](KeyPage page) { self->count(std::move(page)); });
  }

  void count(KeyPage page) {
    unfinished_.pop_front();
    has_failed_ =
        page.error && page.error->code != kForbidden && page.error->code != kUnauthenticated;
    Tally& tally = tallies_.at(source_.database);
    for (const KeyPage::Entry& entry : page.entries) {
      tally.expires += entry.ttl_ms != 0 ? 1 : 0;
      tally.ttl_sum_ms += static_cast<double>(entry.ttl_ms);
    }
    tally.keys += page.entries.size();
    counted_ += page.entries.size();
    if (page.rest) unfinished_.push_back({source_.database, std::move(*page.rest)});
    read_next();
  }

  // The estimate covers all databases, so it says nothing about one while another is unfinished.
  void estimate() {
    if (unfinished_.size() != 1 || unfinished_.front().database != 0) return report();
    awaiting_status_ = shared_from_this();
    source_.login.kv->document(source_.loop, "cluster/status", this);
  }

  void done(uint32_t /*http_status*/, ByteView json) noexcept override {
    const auto self = std::move(awaiting_status_);
    tallies_[0].keys += std::max(estimated_keys_of(text_of(json)), counted_) - counted_;
    report();
  }

  void report() {
    std::vector<DatabaseCount> counts;
    for (uint32_t database = 0; database < kDatabases; ++database) {
      const Tally& tally = tallies_.at(database);
      if (tally.keys == 0) continue;
      const double average_ms =
          tally.ttl_sum_ms / static_cast<double>(std::max<uint64_t>(tally.expires, 1));
      counts.push_back({database, tally.keys, tally.expires, static_cast<uint64_t>(average_ms)});
    }
    done_(std::move(counts));
  }

  const std::shared_ptr<void> hold_;  // first, so that it is released last
  KeySource source_;                  // its database is the one being read
  const uint64_t end_ns_;
  const CensusDone done_;
  uint32_t uninspected_ = 0;
  bool has_failed_ = false;
  std::deque<Unfinished> unfinished_;
  std::array<Tally, kDatabases> tallies_{};
  uint64_t counted_ = 0;
  std::shared_ptr<Census> awaiting_status_;
};

}  // namespace

void take_census(Context* context, Loop* loop, const Login& login, CensusDone done) {
  std::make_shared<Census>(context, loop, login, std::move(done))->start();
}

}  // namespace grey::resp
