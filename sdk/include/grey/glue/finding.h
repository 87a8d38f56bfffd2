// Telling what a check has found. Compiled into whoever includes it; nothing here crosses the
// border.
#ifndef GREY_GLUE_FINDING_H_
#define GREY_GLUE_FINDING_H_

#include <string>

#include "grey/maintenance.h"

namespace grey {

inline void tell(Examiner* examiner, Damage damage, const std::string& path,
                 const std::string& meaning, const std::string& remedy,
                 uint64_t offset = kWholeFile) {
  Finding finding{};
  finding.struct_size = sizeof(finding);
  finding.damage = damage;
  finding.path = path.c_str();
  finding.offset = offset;
  finding.meaning = meaning.c_str();
  finding.remedy = remedy.c_str();
  examiner->found(&finding);
}

// Where only the outcome of a check is wanted.
struct SilentExaminer final : Examiner {
  void progress(const char*, uint64_t, uint64_t) noexcept override {}
  void found(const Finding*) noexcept override {}
  Status set_aside(const char*) noexcept override {
    return make_status(StatusCode::failed_precondition, "cannot write during a read-only check");
  }
  Status keep_copy(const char* path) noexcept override { return set_aside(path); }
};

}  // namespace grey

#endif  // GREY_GLUE_FINDING_H_
