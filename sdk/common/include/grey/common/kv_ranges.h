// Listings that end when their client has gone, and counts that transfer no keys.
#ifndef GREY_COMMON_KV_RANGES_H_
#define GREY_COMMON_KV_RANGES_H_

#include <cstdint>

#include "grey/kv.h"

namespace grey {

class KvDemand {
 public:
  // 0 once the result is no longer needed. The request may then end with `busy`.
  virtual uint32_t is_wanted() noexcept = 0;

 protected:
  ~KvDemand() = default;
};

// Borrowed until counted() returns.
struct KvCount {
  KvCode code = KvCode::ok;
  const char* message = "";
  uint64_t keys = 0;
  // Empty if the whole range was counted. Otherwise `keys` covers the range up to and including
  // this key, in the request's direction. The key itself may have expired.
  ByteView last{nullptr, 0};
  uint64_t age_ms = kAgeUnknown;  // as for a listing
};

class KvCountDone {
 public:
  // Once, never inside count().
  virtual void counted(const KvCount* count) noexcept = 0;

 protected:
  ~KvCountDone() = default;
};

// An optional interface of KvCaller, with the same lifetime and loop. The request's bounds and
// `demand`, which may be null, must stay valid until `done` is called.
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

#endif  // GREY_COMMON_KV_RANGES_H_
