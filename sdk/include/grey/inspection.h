// What a host knows about its own process, for diagnostics.
#ifndef GREY_INSPECTION_H_
#define GREY_INSPECTION_H_

#include <cstdint>

#include "grey/object.h"
#include "grey/status.h"

namespace grey {

class SettingVisitor {
 public:
  // Both are borrowed until the call returns.
  virtual void setting(const char* key, const char* value) noexcept = 0;

 protected:
  ~SettingVisitor() = default;
};

// Obtained from Host::query(). Any thread, once all plugins have started. Offline commands and test
// hosts may lack it.
class HostInspection : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.inspection/1";

  // Visits the effective configuration in order of key, with each plugin's options under
  // "plugins.options.PLUGIN.". Equal values have equal text, "" means unset, and a value that could
  // be a secret is "(hidden)".
  virtual void visit_settings(SettingVisitor* visitor) noexcept = 0;

  // How many file descriptors the process may have open; 0 if unknown.
  virtual uint64_t file_limit() noexcept = 0;
  // How many it has open. Blocking.
  virtual Status count_open_files(uint64_t* count) noexcept = 0;

  // Returns true and fills `problem` if the last lookup of `host` failed or was slow.
  // Net::resolve() hides that as long as it has an earlier result.
  virtual bool lookup_problem(const char* host, ErrorText* problem) noexcept = 0;

 protected:
  ~HostInspection() = default;
};

}  // namespace grey

#endif  // GREY_INSPECTION_H_
