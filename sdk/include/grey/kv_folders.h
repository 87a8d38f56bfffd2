// Listings of one level of a key hierarchy, which skip the keys inside its folders.
#ifndef GREY_KV_FOLDERS_H_
#define GREY_KV_FOLDERS_H_

#include <cstdint>

#include "grey/kv_ranges.h"

namespace grey {

// Frozen. A key is in a folder if it contains `separator` after its first `prefix_size` bytes. The
// folder's name is the key up to and including the first such separator.
struct KvFolderLevel {
  ByteView separator{nullptr, 0};  // empty: there are no folders
  uint32_t prefix_size = 0;
  uint32_t limit = 0;  // of folders and other keys together; 0: an ordinary listing
};

// Obtain it with query() on a KvCaller, whose reference count and loop it shares.
class KvFolders : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_folders/1";

  // As KvRanges::list, with the limit of `level`. Each folder that has a key in the range is one
  // item, which has only the folder's name as its key. A page may show several states of a shard.
  // The separator's bytes must stay valid until `done` is called.
  //
  // During an upgrade or a memory shortage, the service may instead return the ordinary page for
  // `request`. The caller must therefore group the items too, and should keep that page small.
  virtual void list(const KvRangeRequest* request, const KvFolderLevel* level, KvDemand* demand,
                    KvRangeDone* done) noexcept = 0;

 protected:
  ~KvFolders() = default;
};

}  // namespace grey

#endif  // GREY_KV_FOLDERS_H_
