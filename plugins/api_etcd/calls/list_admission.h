// Sorts range requests by the size of their results, and has a queue for each size that needs one.
//
// A list's size shows only in its first part. Reading that part for every request of a burst, and
// again for every retry, would leave no time for the admitted lists, so recent sizes are
// remembered. A wrong size affects only the order in which lists run.
#ifndef GREY_PLUGINS_API_ETCD_CALLS_LIST_ADMISSION_H_
#define GREY_PLUGINS_API_ETCD_CALLS_LIST_ADMISSION_H_

#include <cstdint>
#include <functional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "calls/list_queue.h"
#include "grey/kv_versioned.h"

namespace grey::etcd {

enum class ListSize : uint8_t {
  unknown,
  one_part,
  page,  // its limit keeps it to a few parts
  many_parts,
};

// On its loop.
class ListAdmission {
 public:
  // So many requests for one range may read their first parts before any of them has a result.
  static constexpr uint32_t kMaxProbes = 8;

  // Identifies a range request, whatever its revision.
  static uint64_t fingerprint(std::string_view keyspace, const KvVersionedOperation& range);

  ListSize size_of(uint64_t range) const;
  // For a range of unknown size. True: the caller reads, and then calls record(). False: other
  // requests are doing that, and `recorded` will probably follow; the caller needs a timeout.
  bool try_probe(uint64_t range, std::function<void()> recorded);
  void record(uint64_t range, ListSize size);

  // For a list of several parts. Pages have their own, so that they never wait for long lists.
  ListQueue* queue_for(ListSize size) { return size == ListSize::page ? &pages_ : &long_lists_; }

 private:
  struct Range {
    ListSize size = ListSize::unknown;
    uint32_t probes = 0;
    std::vector<std::function<void()>> waiting;
  };

  Range& entry_of(uint64_t range);

  std::unordered_map<uint64_t, Range> ranges_;
  ListQueue pages_;
  ListQueue long_lists_;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_CALLS_LIST_ADMISSION_H_
