// The commands of greyctl encryption.
#ifndef GREY_CLI_ENCRYPTION_COMMANDS_H_
#define GREY_CLI_ENCRYPTION_COMMANDS_H_

#include "command.h"

namespace greyctl::encryption {

Command status_command();
Command rotate_command();
Command rewrite_command();
Command decrypt_command();
Command fingerprint_command();

}  // namespace greyctl::encryption

#endif  // GREY_CLI_ENCRYPTION_COMMANDS_H_
