// The base of exchanges that read a key range page by page.
#ifndef GREY_PLUGINS_API_HTTP_RANGE_WALK_H_
#define GREY_PLUGINS_API_HTTP_RANGE_WALK_H_

#include <optional>
#include <span>

#include "exchange.h"
#include "grey/kv_ranges.h"
#include "range_parameters.h"

namespace grey::http {

class RangeWalk : public Exchange, protected KvDemand, private KvRangeDone {
 public:
  RangeWalk(const ApiContext* context, Loop* loop, RangeParameters range)
      : context_(context), loop_(loop), range_(std::move(range)) {}

 protected:
  // Reads from the start of `range_`, then calls page_read() or page_failed(); for an empty range,
  // before it returns. A service that skips groups returns up to `entries` keys and groups
  // instead of `limit` keys.
  void read_page(uint32_t limit, uint64_t max_bytes, uint64_t deadline_ns, uint32_t entries = 0);
  // Null if the service does not offer it.
  Ref<KvRanges> ranges() const;
  // For all of `range_`, whose bounds it borrows. The limits are not set.
  KvRangeRequest range_request(uint64_t deadline_ns) const;
  // A step has ended.
  void note_age(KvCode code, uint64_t age_ms);
  // Whether another step may start: time is left, the client waits and the node is not stopping.
  bool may_continue() const;
  // When the request's timeout ends.
  uint64_t deadline_ns() const { return deadline_ns_; }
  // The deadline for a step that starts now. It may be later than deadline_ns().
  uint64_t step_deadline_ns() const;
  // A 200 response with, for a stale read, the age of the oldest page.
  Response response_with_age(std::string json) const;

  const ApiContext* const context_;
  Loop* const loop_;
  RangeParameters range_;

 private:
  virtual void start() = 0;
  // The items are borrowed. `more` implies that there is at least one.
  virtual void page_read(std::span<const KvItem> items, bool more) = 0;
  virtual void page_failed(KvCode code, const char* message) = 0;

  void run() final;
  uint32_t is_wanted() noexcept final;
  void done(KvCode code, const char* message, const KvItem* items, uint32_t count, bool more,
            uint64_t age_ms) noexcept final;

  uint64_t deadline_ns_ = 0;
  std::optional<uint64_t> age_ms_;  // of the oldest page, at `aged_at_ns_`
  uint64_t aged_at_ns_ = 0;
};

}  // namespace grey::http

#endif  // GREY_PLUGINS_API_HTTP_RANGE_WALK_H_
