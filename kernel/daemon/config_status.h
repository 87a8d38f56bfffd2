// Publishes the result of the last configuration reload as notices and metrics.
#ifndef GREY_KERNEL_DAEMON_CONFIG_STATUS_H_
#define GREY_KERNEL_DAEMON_CONFIG_STATUS_H_

#include <string>
#include <vector>

#include "config/config_error.h"
#include "grey/glue/ref.h"
#include "grey/meter.h"
#include "grey/notices.h"

namespace greyd {

// Notices reach clients that may not read the file, so they never quote it.
// The arguments must outlive this object. Any thread, one call at a time.
class ConfigStatus {
 public:
  ConfigStatus(grey::Notices* notices, grey::Meter* meter);

  // Also withdraws a pending restart, which would now fail.
  void set_failed(const std::vector<ConfigError>& errors);
  // `pending` names the settings that need a restart, or is empty.
  void set_loaded(const std::string& pending);

 private:
  void publish(const std::string& failure, const std::string& pending);

  grey::Notices* const notices_;
  const grey::Ref<grey::Instrument> reload_failed_;
  const grey::Ref<grey::Instrument> restart_pending_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_DAEMON_CONFIG_STATUS_H_
