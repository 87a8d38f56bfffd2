// When the last backup through this node completed. It is stored (docs/formats/data-directory.md),
// so that a restart does not look like a missed backup.
#ifndef GREY_SERVICE_KV_BACKUP_LAST_BACKUP_H_
#define GREY_SERVICE_KV_BACKUP_LAST_BACKUP_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "grey/glue/plugin.h"
#include "runtime/component.h"

namespace grey::kv {

inline constexpr char kLastBackupPath[] = "service_kv/last-backup";

std::vector<uint8_t> encode_backup_time(uint64_t unix_ms);
std::optional<uint64_t> decode_backup_time(ByteView bytes);

// On loop 0.
class LastBackup final : public JobComponent {
 public:
  // Blocking. An unreadable file counts as no backup.
  explicit LastBackup(Host* host);

  // 0 if there was none.
  uint64_t unix_ms() const { return unix_ms_; }
  // A backup has just completed. Its time is stored in the background.
  void record();

 private:
  void show();
  Async<> save();

  Host* const host_;
  const Ref<Instrument> gauge_;
  uint64_t unix_ms_ = 0;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_LAST_BACKUP_H_
