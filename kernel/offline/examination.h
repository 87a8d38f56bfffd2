// What is found in a data directory, by the kernel and by plugins.
#ifndef GREY_KERNEL_OFFLINE_EXAMINATION_H_
#define GREY_KERNEL_OFFLINE_EXAMINATION_H_

#include <map>
#include <mutex>
#include <string>

#include "grey/maintenance.h"
#include "offline/line_report.h"
#include "offline/quarantine.h"

namespace greyd {

// Tells each finding as a line
//   {"event":"finding","damage":"mendable","file":"raft/FORMAT","offset":N,"meaning":"...",
//    "remedy":"..."}
// without the offset where the whole file is meant. Any thread.
class Examination final : public grey::Examiner {
 public:
  Examination(LineReport& report, Quarantine& quarantine)
      : report_(report), quarantine_(quarantine) {}

  void found(grey::Damage damage, const std::string& path, const std::string& meaning,
             const std::string& remedy, uint64_t offset = grey::kWholeFile);
  // So many findings there were.
  size_t count(grey::Damage damage) const;
  // From here on damage is not told any more, only what is worth knowing, and things may be put
  // into the quarantine.
  void begin_to_mend();

  // --- grey::Examiner
  void progress(const char* what, uint64_t done, uint64_t total) noexcept override;
  void found(const grey::Finding* finding) noexcept override;
  grey::Status set_aside(const char* path) noexcept override;
  grey::Status keep_copy(const char* path) noexcept override;

  // Why the last of these two failed.
  std::string problem() const;

 private:
  grey::Status put(std::string (Quarantine::*how)(const std::string&), const char* path);

  LineReport& report_;
  Quarantine& quarantine_;
  mutable std::mutex mutex_;
  std::map<grey::Damage, size_t> counts_;
  bool mends_ = false;
  std::string problem_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_OFFLINE_EXAMINATION_H_
