// Listings that end when their client has gone, and counts that transfer no keys.
#ifndef GREY_KV_RANGES_H_
#define GREY_KV_RANGES_H_

#include <cstdint>

#include "grey/kv.h"

namespace grey {

class KvDemand {
 public:
  // Called on the caller's loop. Return 0 once the result is no longer needed; the request may
  // then end with `busy`.
  virtual uint32_t is_wanted() noexcept = 0;

 protected:
  ~KvDemand() = default;
};

// Frozen. Borrowed until counted() returns.
struct KvCount {
  KvCode code = KvCode::ok;  // as for a listing; unless it is `ok`, only `message` is valid
  const char* message = "";
  uint64_t keys = 0;
  // Empty if the whole range was counted. Otherwise `keys` covers the range up to and including
  // this key, in the request's direction. The key itself may have expired.
  ByteView last{nullptr, 0};
  uint64_t age_ms = kAgeUnknown;  // as for a listing
};

class KvCountDone {
 public:
  // Called once, on the caller's loop, never inside count().
  virtual void counted(const KvCount* count) noexcept = 0;

 protected:
  ~KvCountDone() = default;
};

// Obtain it with query() on a KvCaller, whose reference count and loop it shares. The request's
// bounds, `done` and `demand`, which may be null, must stay valid until `done` is called.
class KvRanges : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_ranges/1";

  // As KvService::submit_range.
  virtual void list(const KvRangeRequest* request, KvDemand* demand,
                    KvRangeDone* done) noexcept = 0;
  // Counts a bounded part of the range, with the permissions and consistency of a listing. It
  // ignores `limit`, `max_bytes` and `keys_only`.
  virtual void count(const KvRangeRequest* request, KvDemand* demand,
                     KvCountDone* done) noexcept = 0;
  // How many listed keys a bulk delete should submit now: fewer on a busy loop, but never 0.
  virtual uint32_t delete_batch_size() noexcept = 0;

 protected:
  ~KvRanges() = default;
};

}  // namespace grey

#endif  // GREY_KV_RANGES_H_
