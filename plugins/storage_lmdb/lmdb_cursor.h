// Cursors over the stored entries of the file, in the order of their stored keys.
#ifndef GREY_PLUGINS_STORAGE_LMDB_LMDB_CURSOR_H_
#define GREY_PLUGINS_STORAGE_LMDB_LMDB_CURSOR_H_

#include <string>
#include <vector>

#include "lmdb_format.h"
#include "lmdb_state.h"

namespace grey::lmdb {

// Calls return 0, MDB_NOTFOUND beyond either end, MDB_CORRUPTED, or kLostKeys.
class EntryCursor {
 public:
  virtual int seek(std::string_view target) = 0;  // the first entry at or after `target`
  virtual int last() = 0;
  virtual int step(bool forward) = 0;

  // Both are valid until the cursor moves. Only the first `wanted` bytes of the value may be used.
  virtual std::string_view key() const = 0;
  virtual int value(uint64_t wanted, ByteView* value) = 0;

  int get(std::string_view target, ByteView* found) {
    const int code = seek(target);
    if (code != 0) return code;
    return key() == target ? value(UINT64_MAX, found) : MDB_NOTFOUND;
  }

 protected:
  ~EntryCursor() = default;
};

// Reads a committed state. It treats a key as absent only if two entries with valid checksums
// enclose it and are adjacent in sound pages.
class PageCursor final : public EntryCursor {
 public:
  // Gap markers of `space` yield kLostKeys. Those of other spaces are ordinary entries.
  PageCursor(const FileState& state, uint32_t space) : state_(state), space_(space) {}

  int seek(std::string_view target) override;
  int last() override;
  int step(bool forward) override;
  std::string_view key() const override { return key_; }
  int value(uint64_t wanted, ByteView* value) override;

  // Whether all pages from the root to the current entry are sound.
  bool check_path();
  // Whether the other pages that liblmdb may read when it deletes the current entry are sound.
  bool check_siblings();

 private:
  struct Level {
    TreePage page;
    size_t index = 0;
    bool sound = false;           // known to be
    bool siblings_sound = false;  // likewise

    bool check() { return sound = sound || page.is_sound(); }
  };

  bool enter(size_t depth, const std::optional<TreePage>& page);
  int descend_to_edge(size_t depth, std::optional<TreePage> page, bool first);
  int load();

  const FileState& state_;
  uint32_t space_;
  std::vector<Level> path_;
  std::string key_;
  std::string_view stored_;
  std::string value_;
};

}  // namespace grey::lmdb

#endif  // GREY_PLUGINS_STORAGE_LMDB_LMDB_CURSOR_H_
