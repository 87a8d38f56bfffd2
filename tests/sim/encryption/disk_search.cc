#include "encryption/disk_search.h"

#include <cstring>

#include "grey/glue/bytes.h"
#include "grey/glue/wire.h"

namespace grey::sim {
namespace {

// The bounds hold in every simulation, and rule out ciphertext and other records.
bool starts_with_entry_record(std::string_view bytes) {
  constexpr uint32_t kEntry = 0x0104;  // type, version and padding
  constexpr uint32_t kCarried = 0x0109;
  WireReader reader(view_of(bytes));
  const auto kind = reader.number<uint32_t>();
  if (kind != kEntry && kind != kCarried) return false;
  const auto within = [](uint64_t value, uint64_t low, int bits) {
    return value >= low && value >> bits == 0;
  };
  return within(reader.number<uint32_t>(), 0, 16) &&                // group
         within(reader.number<uint32_t>(), 36, 26) &&               // size
         within(reader.number<uint64_t>(), 1, 32) &&                // term
         within(reader.number<uint64_t>(), 1, 32) &&                // index
         within(reader.number<uint64_t>(), uint64_t{1} << 39, 43);  // timestamp
}

}  // namespace

bool holds_plaintext_entry(std::string_view file) {
  for (size_t at = file.find('\1', 1); at != file.npos; at = file.find('\1', at + 1)) {
    if (starts_with_entry_record(file.substr(at - 1))) return true;
  }
  return false;
}

// The upper half of an id names the machine, and the lower half counts its keys.
bool holds_old_key_id(std::string_view file, uint64_t active_key) {
  constexpr size_t kHalf = sizeof(uint32_t);
  constexpr int kExplainedByBitFlips = 1;
  const std::string_view machine(reinterpret_cast<const char*>(&active_key) + kHalf, kHalf);
  int found = 0;
  for (size_t at = file.find(machine, kHalf); at != file.npos; at = file.find(machine, at + 1)) {
    uint64_t id = 0;
    std::memcpy(&id, file.data() + at - kHalf, sizeof(id));
    const bool is_torn = static_cast<uint32_t>(id) == 0;
    if (id < active_key && !is_torn) ++found;
  }
  return found > kExplainedByBitFlips;
}

}  // namespace grey::sim
