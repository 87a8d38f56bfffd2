// How much this node's replicas hold, as the storage engine tells when it can.
#ifndef GREY_SERVICE_KV_GROUP_SIZES_H_
#define GREY_SERVICE_KV_GROUP_SIZES_H_

#include <map>
#include <vector>

#include "grey/glue/ref.h"
#include "grey/storage.h"
#include "grey/storage_sizes.h"
#include "request/report.h"

namespace grey::kv {

class GroupSizes {
 public:
  explicit GroupSizes(Storage* storage) : engine_(query_interface<StorageSizes>(storage)) {}

  // Sets `bytes` of each, which stays 0 if the engine does not know. An answer costs the engine a
  // few reads: it is asked for a bounded number of groups at a time, and for each now and then.
  void fill(std::vector<GroupReport>* groups, uint64_t now_ns);

 private:
  struct Size {
    uint64_t bytes = 0;
    uint64_t stale_ns = 0;  // when to ask anew
  };
  Ref<StorageSizes> engine_;
  std::map<uint32_t, Size> sizes_;  // by group
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_GROUP_SIZES_H_
