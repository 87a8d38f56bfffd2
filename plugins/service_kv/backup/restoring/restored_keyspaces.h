// Decides at which floor the keyspaces of a restored backup continue (docs/formats/revisions.md).
#ifndef GREY_SERVICE_KV_BACKUP_RESTORING_RESTORED_KEYSPACES_H_
#define GREY_SERVICE_KV_BACKUP_RESTORING_RESTORED_KEYSPACES_H_

#include <cstdint>
#include <optional>
#include <string>

#include "grey/backup/format.h"
#include "layout/revision_floor.h"

namespace grey::kv {

class RestoredKeyspaces {
 public:
  RestoredKeyspaces() = default;
  // `is_forced`: with --short-keyspace-revisions.
  RestoredKeyspaces(const backup::Heading& heading, const RestoredRevisions& revisions,
                    bool is_forced);

  // Empty, or why the flag cannot be followed.
  std::string problem() const;
  // For RestoredFrom. It does not depend on --min-revision, which only one node may have.
  bool has_short_revisions() const { return is_marked_ || is_forced_; }

  // Both take any item of the backup that is not an ordinary key under the reserved prefix.
  void note(const backup::Item& item);
  // The value to store instead of the item's, if any.
  std::optional<std::string> changed_value(const backup::Item& item) const;

  // Empty, or a sentence about the noted keyspaces whose revisions will have 15 digits.
  std::string warning() const;

 private:
  uint64_t taken_ms_ = 0;
  bool is_marked_ = false;
  bool is_forced_ = false;
  bool has_lead_ = false;
  uint64_t long_keyspaces_ = 0;
  std::string first_long_name_;
  bool can_be_shortened_ = false;  // one of them, by the flag
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_BACKUP_RESTORING_RESTORED_KEYSPACES_H_
