#include "request/range_count.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "layout/slots.h"
#include "request/range_scans.h"
#include "request/scan_page.h"

namespace grey::kv {
namespace {

constexpr uint32_t kCountStepKeys = 65'536;
constexpr uint32_t kMinPilotKeys = 256;
constexpr uint32_t kMaxPilotKeys = 10'000;
constexpr uint64_t kBytesPerCountedKey = 64;   // with the header of its value
constexpr uint32_t kCountWindowKeys = 32'768;  // with twice the limits, 4 MiB of engine pages
constexpr uint32_t kCountLoad = ListingQueue::kMaxLoad / 4;

// Deletes itself after its response.
class CountJob final : private RangeScans {
 public:
  CountJob(Router* router, const KvRangeRequest& request, KvDemand* demand, KvCountDone* done)
      : RangeScans(router, request, demand),
        done_(done),
        reverse_(request.reverse != 0),
        shards_count_(router->current_topology()->control->cluster.level >= kShardCountLevel),
        pilot_keys_(std::clamp(kCountStepKeys / part_count(), kMinPilotKeys, kMaxPilotKeys)),
        ticket_(router->listings()->begun(kCountLoad)),
        tallies_(part_count()) {}
  ~CountJob() { router_->listings()->ended(ticket_); }

  // The pilot owns the key at which the previous step ended. Within a large hash tag, that is the
  // only shard that can choose a good end.
  void start() {
    std::string_view key = std::string_view(reverse_ ? end_ : start_).substr(1);
    if (!reverse_ && key.ends_with('\0')) key.remove_suffix(1);
    start_round({part_of(view_of(key))}, 1);
  }

 private:
  struct Tally {
    uint32_t keys = 0;
    uint32_t cuts = 0;  // the value of cuts_ for which `keys` holds
    bool is_complete = false;
  };

  Buffer prepare_scan(uint32_t part) override {
    tallies_[part].cuts = cuts_;
    ScanArguments arguments;
    arguments.limit = is_pilot_round_ ? pilot_keys_ : 2 * pilot_keys_;
    arguments.max_bytes = arguments.limit * kBytesPerCountedKey;
    arguments.reverse = reverse_;
    arguments.keys_only = true;
    arguments.count_only = shards_count_;
    arguments.start = view_of(start_);
    arguments.end = view_of(end_);
    return encode_scan_arguments(arguments);
  }

  bool decode(ByteView bytes, ScanCount* out) const {
    if (shards_count_) return decode_scan_count(bytes, out);
    ScanPage page;
    if (!decode_scan_page(bytes, &page)) return false;
    out->keys = static_cast<uint32_t>(page.items.size());
    if (page.more && !page.items.empty()) out->last = page.items.back().key;
    return true;
  }

  void scanned(uint32_t part, Buffer result) override {
    ScanCount count;
    if (!decode(result.view(), &count)) return fail(KvCode::internal);
    Tally& tally = tallies_[part];
    tally.keys = count.keys;
    tally.is_complete = count.last.size == 0;
    if (!tally.is_complete && cut_at(count.last)) tally = {count.keys, cuts_, true};
  }

  // False if the range already ends before the key.
  bool cut_at(ByteView key) {
    const std::string bound = scan_bound(key);
    if (bound < start_ || bound >= end_) return false;
    if (reverse_) {
      start_ = bound;
    } else {
      end_ = bound + '\0';
    }
    last_ = text_of(key);
    ++cuts_;
    return true;
  }

  void round_ended() override {
    is_pilot_round_ = false;
    if (const auto request = request_after_split()) {
      (new CountJob(router_, *request, demand(), done_))->start();
      delete this;
      return;
    }
    if (has_failed()) return respond(0, "");
    std::vector<uint32_t> uncounted;
    uint64_t keys = 0;
    for (uint32_t part = 0; part < part_count(); ++part) {
      const Tally& tally = tallies_[part];
      if (!tally.is_complete || (tally.keys != 0 && tally.cuts != cuts_)) uncounted.push_back(part);
      keys += tally.keys;
    }
    if (uncounted.empty()) return respond(keys, last_);
    start_round(std::move(uncounted), kCountWindowKeys / pilot_keys_);
  }

  void respond(uint64_t keys, std::string_view last) {
    const Outcome outcome = conclude();
    const KvCount count{outcome.code, outcome.message, keys, view_of(last), outcome.age_ms};
    done_->counted(&count);
    delete this;
  }

  KvCountDone* const done_;
  const bool reverse_;
  const bool shards_count_;  // otherwise they return their keys
  const uint32_t pilot_keys_;
  const ListingQueue::Ticket ticket_;
  std::vector<Tally> tallies_;
  bool is_pilot_round_ = true;
  uint32_t cuts_ = 0;  // how often the range was shortened
  std::string last_;   // the key of the latest cut
};

}  // namespace

void count_range(Router* router, const KvRangeRequest& request, KvDemand* demand,
                 KvCountDone* done) {
  KvRangeRequest unlimited = request;
  unlimited.limit = UINT32_MAX;
  admit_range(
      router, unlimited, demand,
      [router, demand, done](const KvRangeRequest& timed) {
        (new CountJob(router, timed, demand, done))->start();
      },
      [done](KvCode code) {
        const KvCount count{code, usual_message(code)};
        done->counted(&count);
      });
}

}  // namespace grey::kv
