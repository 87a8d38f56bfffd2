// What the clients of one endpoint have done, for /metrics.
#ifndef GREY_PLUGINS_API_ETCD_MONITORING_CALL_STATS_H_
#define GREY_PLUGINS_API_ETCD_MONITORING_CALL_STATS_H_

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>

#include <vector>

#include "calls/rpc_status.h"
#include "grey/loop.h"

namespace grey::etcd {

struct Method;

inline constexpr size_t kGrpcCodeCount = 17;
// In seconds, as in etcd.
inline constexpr std::array kHandlingBounds = {0.005, 0.01, 0.025, 0.05, 0.1, 0.25,
                                               0.5,   1.0,  2.5,   5.0,  10.0};

struct MethodCounts {
  void add(const MethodCounts& other);

  uint64_t started = 0;
  uint64_t received = 0;  // messages, like the next one
  uint64_t sent = 0;
  std::array<uint64_t, kGrpcCodeCount> handled{};
  std::array<uint64_t, kHandlingBounds.size() + 1> durations{};  // not cumulative
  uint64_t duration_ns = 0;
};

struct CallCounts {
  std::map<const Method*, MethodCounts> methods;  // those that have been called
  uint64_t received_bytes = 0;
  uint64_t sent_bytes = 0;
  uint64_t pending_writes = 0;
  uint64_t failed_writes = 0;
};

// One loop changes it, so only a scrape contends for its mutex.
class LoopStats {
 public:
  void begin_write();
  void end_write(bool has_failed);
  void add_to(CallCounts* total) const;

 private:
  friend class CallMeter;

  mutable std::mutex mutex_;
  CallCounts counts_;
};

// Any loop.
class CallStats {
 public:
  explicit CallStats(uint32_t loops);

  const std::shared_ptr<LoopStats>& of_loop(uint32_t index) const { return loops_[index]; }
  CallCounts total() const;

 private:
  std::vector<std::shared_ptr<LoopStats>> loops_;
};

// Counts one call, on its loop. Before start() and after finish(), it does nothing.
class CallMeter {
 public:
  CallMeter() = default;
  CallMeter(const CallMeter&) = delete;
  CallMeter& operator=(const CallMeter&) = delete;
  // A call that has not finished counts as cancelled.
  ~CallMeter();

  // It ignores pages, which are not gRPC methods.
  void start(const CallStats& stats, Loop* loop, const Method* method);
  void received(uint64_t bytes);
  void sent(uint64_t bytes);
  void finish(GrpcCode code);

 private:
  std::shared_ptr<LoopStats> stats_;
  MethodCounts* counts_ = nullptr;
  Loop* loop_ = nullptr;
  uint64_t started_ns_ = 0;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MONITORING_CALL_STATS_H_
