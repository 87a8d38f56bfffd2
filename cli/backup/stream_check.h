// Validates a backup stream of any kind as its bytes arrive.
#ifndef GREY_CLI_BACKUP_STREAM_CHECK_H_
#define GREY_CLI_BACKUP_STREAM_CHECK_H_

#include <optional>
#include <string>
#include <string_view>

#include "grey/backup/part.h"
#include "grey/backup/reader.h"

namespace greyctl::backups {

// Methods throw Failure if the stream is corrupt.
class StreamCheck final : private grey::backup::ReaderHandler {
 public:
  // `subject` begins the error messages.
  explicit StreamCheck(std::string subject) : subject_(std::move(subject)) {}
  StreamCheck(const StreamCheck&) = delete;
  StreamCheck& operator=(const StreamCheck&) = delete;

  void feed(std::string_view bytes);
  // Returns the number of keys or changes.
  uint64_t finish();
  // Null until enough bytes have arrived.
  const std::optional<grey::backup::Heading>& heading() const { return heading_; }

 private:
  bool heading(const grey::backup::Heading& heading) override;
  bool part(grey::ByteView packed) override;
  bool end_of_shard(uint32_t, const grey::backup::Totals&) override { return true; }
  bool end(const grey::backup::Totals& totals) override;

  const std::string subject_;
  grey::backup::Reader reader_{this, grey::backup::Accept::links};
  grey::backup::Part part_;
  std::optional<grey::backup::Heading> heading_;
  uint64_t items_ = 0;
};

// 32 hexadecimal digits.
std::string id_text(const grey::backup::Id& id);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_STREAM_CHECK_H_
