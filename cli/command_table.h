// Applies the conventions that follow from the command table.
#ifndef GREY_CLI_COMMAND_TABLE_H_
#define GREY_CLI_COMMAND_TABLE_H_

#include <string>
#include <vector>
#include "command.h"

namespace greyctl {

struct CommandRow {
  Command (*declare)();
  Effect effect;
  unsigned traits = 0;
};

struct TaskGroup {
  const char* title;
  std::vector<CommandRow> rows;
};

// The commands in the table's order, with the flags that their effects and traits imply.
std::vector<Command> commands_of(const std::vector<TaskGroup>& table);

// The help as a JSON document, for the command or group `name`; empty for all commands.
std::string describe_commands(const std::vector<Command>& commands, const std::string& name);

}  // namespace greyctl

#endif  // GREY_CLI_COMMAND_TABLE_H_
