// What listings and counts share: their admission, and the scans that they send to the shards.
#ifndef GREY_SERVICE_KV_REQUEST_RANGE_SCANS_H_
#define GREY_SERVICE_KV_REQUEST_RANGE_SCANS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "grey/kv_ranges.h"
#include "request/operation.h"
#include "request/router.h"

namespace grey::kv {

// Calls either `run`, with a request that has a deadline, or later `respond`: with a refusal,
// or with `ok` for an empty range. `demand` may be null.
void admit_range(Router* router, const KvRangeRequest& request, KvDemand* demand,
                 std::function<void(const KvRangeRequest&)> run,
                 const std::function<void(KvCode)>& respond);

// The engine key of a client's key.
std::string scan_bound(ByteView key);

// The base of a request that scans shards in rounds, on the loop of its router. A *part* is an
// index among the shards that the range involves: all of them, or the one of its hash tag.
class RangeScans : private OperationSink {
 public:
  RangeScans(const RangeScans&) = delete;
  RangeScans& operator=(const RangeScans&) = delete;

 protected:
  struct Outcome {
    KvCode code;
    const char* message;
    uint64_t age_ms;
  };

  RangeScans(Router* router, const KvRangeRequest& request, KvDemand* demand);
  ~RangeScans() = default;

  uint32_t part_count() const { return static_cast<uint32_t>(groups_.size()); }
  uint32_t part_of(ByteView key) const {
    return part_count() == 1 ? 0 : topology_->map.index_of_slot(slot_of(key));
  }
  // Scans at least one part, up to `window` at a time, and later calls round_ended().
  void start_round(std::vector<uint32_t> parts, uint32_t window);
  // The round starts no further scan. An empty message stands for the code's usual one.
  void fail(KvCode code, const char* message = "");
  bool has_failed() const { return code_ != KvCode::ok; }
  // A shard has split, so the request must start again with this, instead of concluding.
  std::optional<KvRangeRequest> request_after_split() const;
  KvDemand* demand() const { return demand_; }
  // Records the request in the metrics and the slow-request log.
  Outcome conclude();

  Router* const router_;
  uint64_t deadline_ns_;
  std::string start_;  // engine keys
  std::string end_;

 private:
  // Called when the scan is sent. Returns encoded ScanArguments.
  virtual Buffer prepare_scan(uint32_t part) = 0;
  virtual void scanned(uint32_t part, Buffer result) = 0;
  // May delete the object.
  virtual void round_ended() = 0;

  void send_scans();
  void operation_done(Operation* operation) noexcept override;

  KvDemand* const demand_;
  const KvRangeRequest request_;
  const std::shared_ptr<const Topology> topology_;
  const std::span<const uint32_t> groups_;  // by part
  std::vector<uint32_t> round_;
  size_t sent_ = 0;  // of round_
  uint32_t window_ = 0;
  uint32_t awaited_ = 0;
  uint64_t current_at_ns_ = UINT64_MAX;  // the least; 0, unknown, is below all
  KvCode code_ = KvCode::ok;
  const char* message_ = "";
  RequestSteps steps_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_RANGE_SCANS_H_
