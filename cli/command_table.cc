#include "command_table.h"
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

namespace greyctl {
namespace {

// Returns false if the command declares the flag itself.
bool add_implied_flag(Command& command, Flag flag) {
  if (std::ranges::count(command.flags, flag.name, &Flag::name) != 0) return false;
  command.flags.push_back(std::move(flag));
  return true;
}

void add_implied_flags(Command& command) {
  if (command.has(kRemoves)) {
    add_implied_flag(command, {"if-exists", "", "exit 0 if there is nothing to remove"});
  }
  if (command.has(kStartsJob)) {
    add_implied_flag(command, {"no-wait", "", "start the job and return"});
    add_implied_flag(command,
                     {"wait", "TIME", "exit 1 after TIME; the job continues (default: no limit)"});
  }
  if (!command.changes_cluster()) return;
  command.has_own_dry_run =
      !add_implied_flag(command, {"dry-run", "", "check the change without making it"});
  add_implied_flag(command, {"yes", "",
                             command.effect == Effect::irreversible
                                 ? "do not ask for confirmation on a terminal"
                                 : "accepted for scripts; this command does not ask",
                             'y'});
}

boost::json::object describe_command(const Command& command) {
  constexpr const char* kEffects[] = {"reads", "writes_files", "changes", "irreversible"};
  boost::json::object flags;
  for (const Flag& flag : command.flags) {
    if (!flag.help.empty()) flags[flag.name] = {{"value", flag.value}, {"help", flag.help}};
  }
  return {{"name", name_of(command)},
          {"usage", synopsis_of(command)},
          {"summary", command.summary},
          {"task", command.task},
          {"effect", kEffects[static_cast<size_t>(command.effect)]},
          {"starts_job", command.has(kStartsJob)},
          {"removes", command.has(kRemoves)},
          {"streams", command.has(kStreams)},
          {"flags", flags}};
}

}  // namespace

std::vector<Command> commands_of(const std::vector<TaskGroup>& table) {
  std::vector<Command> commands;
  for (const TaskGroup& group : table) {
    for (const CommandRow& row : group.rows) {
      Command& command = commands.emplace_back(row.declare());
      command.task = group.title;
      command.effect = row.effect;
      command.traits = row.traits;
      add_implied_flags(command);
    }
  }
  return commands;
}

std::string describe_commands(const std::vector<Command>& commands, const std::string& name) {
  boost::json::array list;
  for (const Command& command : commands) {
    if (name_of(command) == name || is_in_group(command, name))
      list.push_back(describe_command(command));
  }
  return boost::json::serialize(boost::json::object{{"commands", list}});
}

}  // namespace greyctl
