#ifndef GREY_KERNEL_COMMAND_LINE_H_
#define GREY_KERNEL_COMMAND_LINE_H_

#include <cstdint>
#include <span>
#include <string>

#include "offline/offline_request.h"

namespace greyd {

// What greyd is asked to do.
struct CommandLine {
  enum class Action {
    run,
    dev,
    check,
    probe,
    fingerprint,
    reload,
    offline,
    help,
    version,
    config_reference,
    usage_error
  };

  Action action = Action::usage_error;
  std::string config_file;
  std::string key_file;
  bool check_plugins = false;
  std::string dev_data_dir;  // empty: a temporary directory
  uint16_t dev_port_offset = 0;
  int reload_pid = 0;
  OfflineRequest offline;
  std::string error;  // of a usage error
};

// An option, described once: parsing, --help and the manual page are made from it.
struct CommandOption {
  const char* name;   // without its dashes
  const char* value;  // what the value is called; null for a switch
  const char* help;
};

std::span<const CommandOption> command_options();

extern const char kUsage[];
extern const char kExample[];
extern const char kEnding[];  // signals and exit status

CommandLine read_command_line(int argc, const char* const* argv);

std::string help_text();

}  // namespace greyd

#endif  // GREY_KERNEL_COMMAND_LINE_H_
