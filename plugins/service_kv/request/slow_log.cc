#include "request/slow_log.h"

#include <utility>

#include "grey/glue/plugin.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr uint64_t kSlowLogWindowNs = 10'000'000'000;
constexpr uint32_t kSlowLogLines = 10;  // per window

std::string took(uint64_t duration_ns, const char* result) {
  return " took " + std::to_string(duration_ns / 1'000'000) + " ms (" + result + "): ";
}

}  // namespace

SlowLog::SlowLog(Host* host, const std::shared_ptr<const Topology>* topology)
    : host_(host),
      topology_(topology),
      threshold_ns_(host->config()->duration_ns("slow_request", 500'000'000)),
      slow_requests_(Ref<Instrument>::adopt(host->meter()->instrument(
          MetricKind::counter, "grey_kv_slow_requests_total",
          "Requests of this node's clients that took at least slow_request.", "", nullptr, 0))) {}

void SlowLog::log_operation(const Operation& operation, uint64_t now_ns) {
  const char* name = traits_of(operation.kind).name;
  const bool is_step = operation.sink != nullptr && operation.kind != OperationKind::lease &&
                       operation.key.size == 0;
  if (!name || is_step || operation.group == kControlGroup) return;
  if (operation.client) slow_requests_->add(1);
  if (!may_write(now_ns)) return;
  std::string line = std::string(name) + " in " + group_name(operation.group);
  if (operation.from_node != 0) line += ", forwarded by " + node_id(operation.from_node) + ",";
  const char* result = operation.code == kKeyLocked        ? "locked"
                       : operation.code == kResultWithheld ? "needs memory"
                                                           : code_label(operation.code);
  if (operation.code == kResultWithheld && operation.kind == OperationKind::keyspace_write) {
    result = "needs a larger allowance";
  }
  if (operation.forward_outcome != ForwardOutcome::done) result = "not_leader";
  write(line + took(operation.timeline.total_ns(), result) + phases_of(operation.timeline));
}

void SlowLog::request_ended(const char* name, KvCode code, const RequestSteps& steps,
                            uint64_t now_ns) {
  if (threshold_ns_ == 0 || now_ns < steps.started_ns + threshold_ns_) return;
  slow_requests_->add(1);
  if (!may_write(now_ns)) return;
  std::string line = name + took(now_ns - steps.started_ns, code_label(code));
  if (steps.setup_ns >= 1'000'000)
    line += "setup " + std::to_string(steps.setup_ns / 1'000'000) + " ms, ";
  line += "steps " + std::to_string(steps.count);
  if (steps.restarts != 0) line += ", restarts " + std::to_string(steps.restarts);
  if (steps.count != 0)
    line +=
        "; slowest step, in " + group_name(steps.slowest_group) + ": " + phases_of(steps.slowest);
  write(std::move(line));
}

std::string SlowLog::node_id(uint32_t number) const {
  return *topology_ && number != 0 ? (*topology_)->node_id(number) : "another node";
}

std::string SlowLog::phases_of(const Timeline& timeline) const {
  return timeline.describe(node_id(timeline.last_node()));
}

// An overloaded node has thousands of slow requests, and a few show the cause.
bool SlowLog::may_write(uint64_t now_ns) {
  if (now_ns >= window_ends_ns_) {
    window_ends_ns_ = now_ns + kSlowLogWindowNs;
    lines_in_window_ = 0;
  }
  const bool allowed = lines_in_window_ < kSlowLogLines;
  lines_in_window_ += allowed ? 1 : 0;
  omitted_ += allowed ? 0 : 1;
  return allowed;
}

void SlowLog::write(std::string line) {
  if (omitted_ != 0)
    line += "; " + std::to_string(std::exchange(omitted_, 0)) +
            " earlier slow requests were not logged";
  log_line(host_, LogLevel::warning, "slow request: ", line);
}

}  // namespace grey::kv
