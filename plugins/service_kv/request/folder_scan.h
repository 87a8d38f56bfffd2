// Builds one shard's page of folders and keys from several engine reads. It does no I/O.
//
// Each read starts after the last folder that was found, and its size follows the yield of the
// previous one. Small folders are thus read through, and a large one costs one short read.
#ifndef GREY_SERVICE_KV_REQUEST_FOLDER_SCAN_H_
#define GREY_SERVICE_KV_REQUEST_FOLDER_SCAN_H_

#include <cstdint>
#include <span>
#include <string>

#include "request/folder_cursor.h"
#include "request/scan_page.h"

namespace grey::kv {

class FolderScan {
 public:
  // `payload` is valid ScanArguments with a separator.
  FolderScan(Buffer payload, uint64_t now_ns, uint64_t deadline_ns);

  // Its bounds are valid until take().
  ScanRequest next_read(uint32_t partition) const;
  // Takes the engine's response to next_read(). After a failure the scan is unusable.
  Status take(std::span<const ScanItem> items, bool more, const KeyVisibility& visible);
  // A page also ends after a time slice, but not while it is empty and the range has more.
  bool is_complete(uint64_t now_ns) const;
  // An encoded ScanPage.
  Buffer page() { return page_.finish(more_, withheld_); }

  uint64_t current_at_ns = UINT64_MAX;  // the least of its reads; see Operation

 private:
  // Of one read.
  struct Yield {
    uint32_t examined = 0;
    uint32_t large = 0;  // values, among the examined
    uint32_t hidden = 0;
    uint32_t entries = 0;
    bool needs_values = false;  // an entry has a large value
  };

  uint32_t read_value_bytes() const;
  bool add(KvItem item, uint64_t record_bytes, uint32_t value_head, Yield* yield);
  bool is_in_last_folder(std::string_view key) const;
  void skip(std::string_view key, const KeyVisibility& visible);
  void plan_read(const Yield& yield);

  const Buffer payload_;
  const ScanArguments arguments_;  // borrows from payload_
  const uint64_t slice_end_ns_;
  FolderCursor cursor_;
  std::string last_folder_;
  uint32_t read_items_;
  bool reads_values_;  // otherwise large ones are cut off
  ScanPageWriter page_;
  bool is_full_ = false;
  bool more_ = true;
  bool withheld_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_REQUEST_FOLDER_SCAN_H_
