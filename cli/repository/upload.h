// Stores one backup stream: its pieces first, its manifest last.
#ifndef GREY_CLI_REPOSITORY_UPLOAD_H_
#define GREY_CLI_REPOSITORY_UPLOAD_H_

#include <string>
#include <string_view>

#include "clock.h"
#include "repository/digest.h"
#include "repository/repository.h"

namespace greyctl::backups {

// Pruning leaves pieces without a manifest for this long, because their upload may be running.
inline constexpr uint64_t kAbandonedAfterMs = 7 * kDayMs;

// Not thread-safe. Methods throw as Repository's.
class Upload {
 public:
  Upload(const Repository& repository, std::string cluster, uint64_t time_ms,
         Origin origin = Origin::unknown);
  // Without a commit, tries to delete the pieces, so that failed attempts do not fill the store.
  ~Upload();
  Upload(const Upload&) = delete;
  Upload& operator=(const Upload&) = delete;

  const Stamp& stamp() const { return stamp_; }
  void write(std::string_view bytes);
  // Ends the stream and sets the fields of `manifest` that describe its storage. With `may_inline`,
  // a short rest goes into the manifest, so that a small stream is a single object.
  void finish(Manifest& manifest, bool may_inline);
  void commit(const std::string& name, const Manifest& manifest);

 private:
  void store_piece();

  const Repository& repository_;
  const std::string cluster_;
  const Stamp stamp_;
  const uint64_t started_ms_ = now_ms();
  std::string buffer_;
  Sha256 hash_;
  uint64_t bytes_ = 0;
  uint64_t pieces_ = 0;
  bool may_have_manifest_ = false;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_REPOSITORY_UPLOAD_H_
