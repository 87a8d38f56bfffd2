// Finds out whether an agent's newest restore point can still be restored.
#ifndef GREY_CLI_BACKUP_CHAIN_CHECK_H_
#define GREY_CLI_BACKUP_CHAIN_CHECK_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "backup/history.h"
#include "repository/repository.h"

namespace greyctl::backups {

inline constexpr size_t kIncrementsPerCheck = 100;
inline constexpr uint64_t kIdleCheckBytesPerDay = uint64_t{64} << 20;

// A check lists the chain after its base. It reads the base's manifest and, in rotation,
// kIncrementsPerCheck increments and one piece. While the tip stays the same, the rotation slows to
// kIdleCheckBytesPerDay, because downloads cost money. Not thread-safe.
class ChainCheck {
 public:
  explicit ChainCheck(const Repository& repository) : repository_(repository) {}

  // Why `tip` cannot be restored from `base`, or an empty string. Throws if the store fails.
  std::string find_damage(const Full& base, const Anchor& tip);

 private:
  void count_download(size_t bytes);
  void read_increments(const std::string& cluster, uint64_t chain, const Records& increments);
  void read_piece(const std::string& cluster);

  const Repository& repository_;
  Stamp base_;
  std::map<Stamp, uint64_t> piece_counts_;  // Of the base and the large increments read so far.
  size_t next_increment_ = 0;
  uint64_t next_piece_ = 0;
  uint64_t tip_id_ = 0;
  // When the idle rate will have covered the downloads since the tip last moved.
  std::chrono::steady_clock::time_point covered_at_;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_CHAIN_CHECK_H_
