// Some keys of one shard, compressed: the largest unit that is held in memory.
#ifndef GREY_BACKUP_PART_H_
#define GREY_BACKUP_PART_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "grey/backup/format.h"

namespace grey::backup {

class PartBuilder {
 public:
  void add(const Item& item);
  uint32_t items() const { return items_; }
  uint64_t bytes() const { return bytes_; }  // of keys and values
  // The part's bytes: Writer::part() takes them. Costs a few ms for each MiB.
  // Nothing if compression fails, which it does without memory.
  [[nodiscard]] std::optional<std::string> pack(uint32_t shard) const;

 private:
  std::string raw_;
  uint32_t items_ = 0;
  uint64_t bytes_ = 0;
};

struct Part {
  uint32_t shard = 0;
  std::vector<Item> items;  // borrow from `raw`
  std::string raw;
};

// What stands in front of the compressed bytes. False when it is cut short.
bool read_part_head(ByteView packed, uint32_t* shard, Totals* totals);
// False when it is not what PartBuilder::pack makes.
bool unpack_part(ByteView packed, Part* out);

// Assigns a packed part to another shard of the file.
void renumber_part(uint32_t shard, std::string* packed);

}  // namespace grey::backup

#endif  // GREY_BACKUP_PART_H_
