#include "request/range_scans.h"

#include <algorithm>
#include <utility>

#include "layout/placement.h"
#include "layout/slots.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

bool is_unwanted(KvDemand* demand) {
  return demand != nullptr && demand->is_wanted() == 0;
}

bool accepts_ranges(const Router& router) {
  return router.serving() && router.refusal() != KvCode::starting;
}

}  // namespace

void admit_range(Router* router, const KvRangeRequest& request, KvDemand* demand,
                 std::function<void(const KvRangeRequest&)> run,
                 const std::function<void(KvCode)>& respond) {
  ListingQueue* queue = router->listings();
  KvCode refusal = accepts_ranges(*router) ? KvCode::ok : KvCode::starting;
  if (request.limit == 0) refusal = KvCode::bad_request;
  if (queue->is_overloaded()) refusal = KvCode::busy;
  const bool empty = request.end.size != 0 && text_of(request.start) >= text_of(request.end);
  if (refusal != KvCode::ok || empty) {
    return post(router->own_loop(), [respond, refusal] { respond(refusal); });
  }
  KvRangeRequest timed = request;  // the bounds stay valid until the response
  if (timed.deadline_ns == 0) timed.deadline_ns = router->own_loop()->now_ns() + kDefaultTimeoutNs;
  if (queue->is_open()) return run(timed);
  queue->wait(timed.deadline_ns,
              [router, timed, demand, run = std::move(run), respond](bool admitted) {
                if (!accepts_ranges(*router)) return respond(KvCode::starting);
                if (!admitted || is_unwanted(demand)) return respond(KvCode::busy);
                run(timed);
              });
}

std::string scan_bound(ByteView key) {
  return std::string(1, static_cast<char>(kDataPrefix)).append(text_of(key));
}

RangeScans::RangeScans(Router* router, const KvRangeRequest& request, KvDemand* demand)
    : router_(router),
      deadline_ns_(request.deadline_ns),
      start_(scan_bound(request.start)),
      end_(request.end.size != 0 ? scan_bound(request.end)
                                 : std::string(1, static_cast<char>(kDataEnd))),
      demand_(demand),
      request_(request),
      topology_(router->current_topology()),
      groups_(topology_->map.groups_of_range(request.start, request.end)),
      steps_(router->own_loop()->now_ns()) {}

void RangeScans::start_round(std::vector<uint32_t> parts, uint32_t window) {
  round_ = std::move(parts);
  sent_ = 0;
  window_ = window;
  send_scans();
}

void RangeScans::fail(KvCode code, const char* message) {
  code_ = code;
  message_ = message;
}

void RangeScans::send_scans() {
  while (sent_ < round_.size() && awaited_ < window_ && !has_failed()) {
    const uint32_t part = round_[sent_++];
    auto* operation = new Operation(OperationKind::scan);
    operation->consistency = request_.consistency;
    operation->group = groups_[part];
    operation->deadline_ns = deadline_ns_;
    operation->payload = prepare_scan(part);
    operation->sink = this;
    ++awaited_;
    router_->submit_internal(operation);
  }
}

void RangeScans::operation_done(Operation* operation) noexcept {
  --awaited_;
  router_->listings()->scan_ended();
  steps_.add(operation->group, operation->timeline);
  if (operation->code != KvCode::ok) {
    fail(operation->code, operation->message);
  } else if (is_unwanted(demand_)) {
    fail(KvCode::busy);
  } else {
    current_at_ns_ = std::min(current_at_ns_, operation->current_at_ns);
    const ShardMap& map = topology_->map;
    scanned(part_count() == 1 ? 0 : map.index_of_slot(map.slots(operation->group).begin),
            std::move(operation->value));
  }
  delete operation;
  send_scans();
  if (awaited_ == 0) round_ended();
}

std::optional<KvRangeRequest> RangeScans::request_after_split() const {
  if (code_ != kMoved) return std::nullopt;
  KvRangeRequest request = request_;
  request.deadline_ns = deadline_ns_;
  return request;
}

RangeScans::Outcome RangeScans::conclude() {
  const uint64_t now_ns = router_->exact_now_ns();
  router_->slow_log()->request_ended("range", code_, steps_, now_ns);
  const char* message = *message_ != '\0' ? message_ : usual_message(code_);
  if (code_ == KvCode::no_quorum && request_.consistency == KvConsistency::stale) {
    message =
        "cannot list all keys: a shard has no reachable replica, or its replica restarted and no "
        "leader has confirmed the end of its log. Ask another node, or save the keys with greyctl "
        "snapshot create --consistency stale";
  }
  return {code_, message, age_ms(current_at_ns_, now_ns)};
}

}  // namespace grey::kv
