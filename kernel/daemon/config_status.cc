#include "daemon/config_status.h"

#include <string_view>

#include "config/config_keys.h"

namespace greyd {
namespace {

grey::Ref<grey::Instrument> config_gauge(grey::Meter* meter, const char* name, const char* help) {
  return grey::Ref<grey::Instrument>::adopt(
      meter->instrument(grey::MetricKind::gauge, name, help, "", nullptr, 0));
}

const char* error_kind_text(ConfigErrorKind kind) {
  switch (kind) {
    case ConfigErrorKind::unreadable:
      return "the file cannot be read";
    case ConfigErrorKind::syntax:
      return "invalid YAML";
    case ConfigErrorKind::unknown_key:
      return "unknown key";
    case ConfigErrorKind::duplicate_key:
      return "duplicate key";
    case ConfigErrorKind::missing_key:
      return "missing value";
    case ConfigErrorKind::environment:
      return "unusable environment variable";
    case ConfigErrorKind::wrong_value:
    case ConfigErrorKind::conflict:
      break;
  }
  return "unusable value";
}

// An unknown name can contain a secret: YAML reads `{password:abc}` as one key.
std::string known_part_of_key(std::string_view key) {
  while (!key.empty() && !find_config_key(key) && !is_config_section(key)) {
    const size_t end = key.find_last_of(".[");
    key = key.substr(0, end == std::string_view::npos ? 0 : end);
  }
  return std::string(key);
}

std::string public_error_text(const ConfigError& error) {
  std::string text = error_kind_text(error.kind);
  if (const std::string key = known_part_of_key(error.key); !key.empty()) text += " in " + key;
  if (error.mark.line > 0) text += " at line " + std::to_string(error.mark.line);
  return text;
}

}  // namespace

ConfigStatus::ConfigStatus(grey::Notices* notices, grey::Meter* meter)
    : notices_(notices),
      reload_failed_(config_gauge(
          meter, "grey_config_reload_failed",
          "1 if the last reload found a configuration file with which the node cannot start.")),
      restart_pending_(
          config_gauge(meter, "grey_config_restart_pending",
                       "1 if the last reload found changed settings that need a restart.")) {}

void ConfigStatus::set_failed(const std::vector<ConfigError>& errors) {
  std::string text = "configuration reload failed, and a restart would fail too";
  if (!errors.empty()) text += ": " + public_error_text(errors.front());
  if (errors.size() > 1) text += " (first of several errors)";
  publish(text, "");
}

void ConfigStatus::set_loaded(const std::string& pending) {
  publish("", pending);
}

// The service maps these topics to problem ids. Older releases show them as node.problem.
void ConfigStatus::publish(const std::string& failure, const std::string& pending) {
  notices_->set("config.reload", grey::NoticeKind::problem, failure.c_str());
  notices_->set("config.restart", grey::NoticeKind::problem, pending.c_str());
  reload_failed_->set(failure.empty() ? 0 : 1);
  restart_pending_->set(pending.empty() ? 0 : 1);
}

}  // namespace greyd
