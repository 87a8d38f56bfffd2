// What a verb declares about itself. Parsing, help and suggestions are made from it.
#ifndef GREY_CLI_COMMAND_H_
#define GREY_CLI_COMMAND_H_

#include <string>
#include <vector>

#include "choices.h"
#include "failure.h"

namespace greyctl {

class Context;

struct Flag {
  std::string name;   // Without its dashes. One name means the same shape in every command.
  std::string value;  // What the value is called in help; empty for a switch.
  std::string help;
  char letter = 0;          // A one-letter form, or 0.
  bool repeatable = false;  // May be given more than once.
  Choices choices = {};     // For the completion of its value.
};

struct Example {
  std::string line;
  std::string meaning;
};

// The most that any form of a command does.
enum class Effect {
  reads,
  writes_files,  // Only on this machine.
  changes,       // Changes the cluster, so it takes --dry-run and --yes.
  irreversible,  // Also asks for confirmation on a terminal.
};

enum Trait : unsigned {
  kStartsJob = 1,   // Takes --no-wait and --wait.
  kRemoves = 2,     // Takes --if-exists.
  kStreams = 4,     // With -o json, prints one line per event.
  kPrintsText = 8,  // With -o json, its text becomes the field "output".
};

struct Command {
  std::vector<std::string> words;  // {"fsck"}, {"kv", "get"} or {"access", "role", "set"}.
  std::string arguments;           // "KEY [VALUE]", for help.
  size_t min_arguments = 0;
  size_t max_arguments = 0;
  // "-- COMMAND..." or "[-- COMMAND...]", for help. If set, the words after `--` are a program to
  // run and not arguments.
  std::string program = {};
  Choices choices = {};  // For the completion of its arguments.
  std::string summary;  // One line, no full stop.
  std::string details;  // Further lines, may be empty.
  std::vector<Flag> flags;
  std::vector<Example> examples;  // At least one.
  ExitCode usage_exit_code = kUsage;
  // Returns the exit code; throws Failure to end with a sentence.
  int (*run)(Context&) = nullptr;

  // From the command table in verbs/verbs.cc.
  std::string task = {};  // Its heading in the help.
  Effect effect = Effect::reads;
  unsigned traits = 0;
  // It declares --dry-run itself. Any other command's Api refuses to write during a dry run.
  bool has_own_dry_run = false;

  bool changes_cluster() const { return effect >= Effect::changes; }
  bool has(Trait trait) const { return (traits & trait) != 0; }
};

// "kv get"
inline std::string name_of(const Command& command) {
  std::string name;
  for (const std::string& word : command.words) name += (name.empty() ? "" : " ") + word;
  return name;
}

// "lock NAME [FLAGS] -- COMMAND...", where `flags` is "[FLAGS]" or empty.
inline std::string synopsis_of(const Command& command, const std::string& flags = "") {
  std::string synopsis = name_of(command);
  for (const std::string& part : {command.arguments, flags, command.program}) {
    if (!part.empty()) synopsis += " " + part;
  }
  return synopsis;
}

// Whether the command is below `group`, such as "access" or "access role". Every command is below
// the empty group.
inline bool is_in_group(const Command& command, const std::string& group) {
  return group.empty() || name_of(command).starts_with(group + " ");
}

// The flags that every command takes.
const std::vector<Flag>& common_flags();

}  // namespace greyctl

#endif  // GREY_CLI_COMMAND_H_
