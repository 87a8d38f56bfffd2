// Chooses the variables of the key command, including its home directory.
#ifndef GREY_KEY_COMMAND_ENVIRONMENT_H_
#define GREY_KEY_COMMAND_ENVIRONMENT_H_

#include <string>

#include "spawn_program.h"

namespace grey::key_command {

struct EnvironmentSources {
  Variables process;  // greyd's own
  std::string user;   // the effective user's name; empty if it has no account
  std::string user_home;
  std::string data_dir;
  // The packages create it.
  std::string service_home = "/var/lib/grey-home";
  // The home of the user grey in the image, and where a version before 0.5.0 created that user.
  std::string former_home = "/var/lib/grey";
};

// Describes this process. Blocking.
EnvironmentSources process_sources(const std::string& data_dir);

// greyd's variables. A home on the data disk is replaced, unless it has files that the command
// may need. Blocking.
Variables inherited_environment(const EnvironmentSources& sources);

// The base for an environment file, which does not depend on how greyd was started. Blocking.
Variables minimal_environment(const EnvironmentSources& sources);

// Whether `path` is `directory` or below it, after following symbolic links. Blocking.
bool is_within(const std::string& path, const std::string& directory);

}  // namespace grey::key_command

#endif  // GREY_KEY_COMMAND_ENVIRONMENT_H_
