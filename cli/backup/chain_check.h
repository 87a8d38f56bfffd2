// Finds out whether an agent's newest restore point can still be restored.
#ifndef GREY_CLI_BACKUP_CHAIN_CHECK_H_
#define GREY_CLI_BACKUP_CHAIN_CHECK_H_

#include <cstdint>
#include <map>
#include <string>

#include "backup/history.h"
#include "repository/repository.h"

namespace greyctl::backups {

inline constexpr size_t kIncrementsPerCheck = 100;

// A check lists the chain after its base. It reads the base's manifest and, in rotation,
// kIncrementsPerCheck increments and one piece. Not thread-safe.
class ChainCheck {
 public:
  explicit ChainCheck(const Repository& repository) : repository_(repository) {}

  // Why `tip` cannot be restored from `base`, or an empty string. Throws if the store fails.
  std::string find_damage(const Full& base, const Anchor& tip);

 private:
  void read_increments(const std::string& cluster, uint64_t chain, const Records& increments);
  void read_piece(const std::string& cluster);

  const Repository& repository_;
  Stamp base_;
  std::map<Stamp, uint64_t> piece_counts_;  // Of the base and the large increments read so far.
  size_t next_increment_ = 0;
  uint64_t next_piece_ = 0;
};

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_CHAIN_CHECK_H_
