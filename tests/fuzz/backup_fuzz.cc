// A backup file that somebody gives to greyctl: it is read, or refused with a sentence.
#include <cstdlib>

#include "grey/backup/part.h"
#include "grey/backup/reader.h"
#include "grey/backup/staleness.h"

namespace {

using namespace grey::backup;  // NOLINT: one small file

struct Handler final : ReaderHandler {
  bool heading(const Heading& heading) override {
    return !heading.stale || !stale_warnings(*heading.stale).empty();
  }
  bool part(grey::ByteView packed) override {
    Part part;
    if (!unpack_part(packed, &part)) return false;
    volatile uint8_t sum = 0;
    for (const Item& item : part.items) {
      for (uint64_t i = 0; i < item.value.size; ++i) {
        sum = static_cast<uint8_t>(sum + item.value.data[i]);
      }
    }
    return true;
  }
  bool end_of_shard(uint32_t, const Totals&) override { return true; }
  bool end(const Totals&) override { return true; }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Part part;
  (void)unpack_part({data, size}, &part);
  Handler handler;
  Reader reader(&handler, Accept::links);
  const bool good =
      reader.feed({data, size / 2}) && reader.feed({data + size / 2, size - size / 2});
  if (!(good && reader.finish()) && reader.error().empty() && size < 12) std::abort();
  return 0;
}
