// A backup as greyctl reads it: checked to its last byte, and told to a person.
#ifndef GREY_CLI_SNAPSHOT_VIEW_H_
#define GREY_CLI_SNAPSHOT_VIEW_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "context.h"
#include "grey/backup/reader.h"

namespace greyctl {

class SnapshotView final : private grey::backup::ReaderHandler {
 public:
  // Takes the next bytes of the file. False: it is damaged, see error().
  bool feed(std::string_view bytes);
  bool finish() { return reader_.finish(); }
  // The rest of a sentence about the file.
  const std::string& error() const { return error_.empty() ? reader_.error() : error_; }

  uint64_t bytes() const { return bytes_; }
  // How much of the cluster has been read, from 0 to 1: keys are spread evenly, so the shards that
  // have ended tell how large the others are. Below 0 while none has.
  double part() const;
  // When it is whole: what it holds, as text or JSON. `path` is where it is.
  void print(Context& context, const std::string& path) const;
  // What a stale backup may lack; nothing for others.
  void print_warnings(std::ostream& out) const;

 private:
  bool heading(const grey::backup::Heading& heading) override;
  bool part(grey::ByteView packed) override;
  bool end_of_shard(uint32_t, const grey::backup::Totals&) override;
  bool end(const grey::backup::Totals& totals) override;

  grey::backup::Reader reader_{this};
  grey::backup::Heading heading_;
  grey::backup::Totals totals_;
  std::string error_;
  uint32_t ended_shards_ = 0;
  uint64_t ended_bytes_ = 0;  // of their keys and values
  uint64_t read_bytes_ = 0;   // of all
  uint64_t bytes_ = 0;
};

// "1.5 MiB"
std::string size_text(uint64_t bytes);

}  // namespace greyctl

#endif  // GREY_CLI_SNAPSHOT_VIEW_H_
