// The commands of greyctl encryption.
#ifndef GREY_CLI_ENCRYPTION_COMMANDS_H_
#define GREY_CLI_ENCRYPTION_COMMANDS_H_

#include <boost/json/value.hpp>
#include <string>

#include "command.h"

namespace greyctl::encryption {

Command status_command();
Command rotate_command();
Command rewrite_command();
Command decrypt_command();

// What a rotation has done on each node, and whether the old master key is still needed.
std::string describe_rotation(const boost::json::value& result);

}  // namespace greyctl::encryption

#endif  // GREY_CLI_ENCRYPTION_COMMANDS_H_
