// A page of one shard, as asked for and as answered, between loops and between nodes.
#ifndef GREY_SERVICE_KV_SCAN_PAGE_H_
#define GREY_SERVICE_KV_SCAN_PAGE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/kv.h"
#include "grey/storage.h"

namespace grey::kv {

// From this feature level on, a scan may be `count_only`.
inline constexpr uint32_t kShardCountLevel = 4;
// From this one on, it may have a separator.
inline constexpr uint32_t kFolderScanLevel = 5;

// `start` and `end` are engine keys, borrowed from what they were decoded from.
//
// A page never holds more than `max_bytes` and one key: where the first value is larger than that
// it is withheld, unless `whole` asks for it however large it is.
struct ScanArguments {
  uint32_t limit = 0;
  uint64_t max_bytes = 0;
  bool reverse = false;
  bool keys_only = false;
  bool whole = false;
  bool count_only = false;  // the result is a ScanCount; requires keys_only
  ByteView start{nullptr, 0};
  ByteView end{nullptr, 0};
  ByteView separator{nullptr, 0};  // see KvFolderLevel; borrowed; excludes count_only
  uint32_t prefix_size = 0;
};

// What the engine is asked for; it borrows the bounds.
ScanRequest scan_request(uint32_t partition, const ScanArguments& arguments);

Buffer encode_scan_arguments(const ScanArguments& arguments);
bool decode_scan_arguments(ByteView bytes, ScanArguments* out);

// Milliseconds that are left of a value which expires then; 0: it has.
using TimeLeft = std::function<uint64_t(ByteView key, uint64_t expires)>;

// Which of a shard's keys clients see.
struct KeyVisibility {
  TimeLeft left;
  bool hides_keyspaces = false;
};

// Leaves `out` empty if clients do not see the record. The item borrows from it.
Status decode_visible(const ScanItem& item, const KeyVisibility& visible,
                      std::optional<KvItem>* out);

// Encodes a ScanPage.
class ScanPageWriter {
 public:
  explicit ScanPageWriter(uint64_t expected_bytes = 0);

  uint32_t count() const { return count_; }
  uint64_t bytes_with(const KvItem& item) const;
  void add(const KvItem& item);
  Buffer finish(bool more, bool withheld);

 private:
  std::vector<uint8_t> bytes_;
  uint32_t count_ = 0;
};

// Takes the engine's answer to scan_request(); strips prefixes, record headers and values that were
// not asked for, and leaves out what has expired: `hidden` when nothing else is there. `corruption`
// or `incompatible` when a record is not one.
Status encode_scan_page(const ScanItem* items, uint32_t count, bool more,
                        const ScanArguments& arguments, const KeyVisibility& visible, bool* hidden,
                        Buffer* out);

// Items borrow from the page's bytes.
struct ScanPage {
  std::vector<KvItem> items;
  bool more = false;
  bool withheld = false;  // the only item's value is too large for the page, and not in it
};
bool decode_scan_page(ByteView bytes, ScanPage* out);

struct ScanCount {
  uint32_t keys = 0;
  ByteView last{nullptr, 0};  // the last key examined, if the range has more; borrowed
};
// As encode_scan_page(), for `count_only`.
Status encode_scan_count(const ScanItem* items, uint32_t count, bool more,
                         const KeyVisibility& visible, Buffer* out);
bool decode_scan_count(ByteView bytes, ScanCount* out);

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_SCAN_PAGE_H_
