#include "backup/stream_check.h"

#include "failure.h"
#include "repository/digest.h"

namespace greyctl::backups {

void StreamCheck::feed(std::string_view bytes) {
  if (reader_.feed({unsigned_data(bytes), bytes.size()})) return;
  const std::string& error = reader_.error();
  throw Failure(kFailed,
                subject_ + " " + (error.empty() ? "has data that cannot be decompressed" : error));
}

uint64_t StreamCheck::finish() {
  if (!reader_.finish()) throw Failure(kFailed, subject_ + " " + reader_.error());
  return items_;
}

bool StreamCheck::heading(const grey::backup::Heading& heading) {
  heading_ = heading;
  return true;
}

bool StreamCheck::part(grey::ByteView packed) {
  return grey::backup::unpack_part(packed, &part_);
}

bool StreamCheck::end(const grey::backup::Totals& totals) {
  items_ = totals.items;
  return true;
}

std::string id_text(const grey::backup::Id& id) {
  return hex_of({reinterpret_cast<const char*>(id.data()), id.size()});
}

}  // namespace greyctl::backups
