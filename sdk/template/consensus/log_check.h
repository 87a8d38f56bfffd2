// What `greyctl fsck` asks of the plugin. Both interfaces are optional.
#ifndef MY_PLUGIN_LOG_CHECK_H_
#define MY_PLUGIN_LOG_CHECK_H_

#include <map>

#include "grey/glue/plugin.h"
#include "grey/maintenance.h"
#include "log_file.h"

namespace mine {

// Lets the service compare the storage engine with the logs that LogCheck has read.
class LogPositions final : public grey::InterfaceOf<grey::LogRecord> {
 public:
  using InterfaceOf::InterfaceOf;

  void add(const LogHeader& header) { headers_[header.group] = header; }
  void set_has_list(bool has_list) { has_list_ = has_list; }

  uint32_t node_number() noexcept override;
  uint32_t copies() noexcept override { return 1; }
  grey::LogFit compare(uint32_t group, uint64_t applied_index, uint64_t applied_term,
                       grey::ByteView label) noexcept override;

 private:
  std::map<uint32_t, LogHeader> headers_;
  bool has_list_ = false;
};

class LogCheck final : public grey::InterfaceOf<grey::Maintenance> {
 public:
  LogCheck(grey::Object* plugin, grey::Host* host, LogPositions* positions)
      : InterfaceOf(plugin), host_(host), positions_(positions) {}

  grey::Status check(grey::Examiner* examiner, grey::ErrorText* error) noexcept override;
  // Without a second copy nothing is repairable, and check() says so.
  grey::Status repair(grey::Examiner* /*examiner*/, grey::ErrorText* /*error*/) noexcept override {
    return make_status(grey::StatusCode::unsupported);
  }

 private:
  grey::Host* host_;
  LogPositions* positions_;
};

// Whether the log can continue from a state machine that has applied up to `applied_index`.
grey::LogFit fit_of(const LogHeader& header, uint64_t applied_index);

}  // namespace mine

#endif  // MY_PLUGIN_LOG_CHECK_H_
