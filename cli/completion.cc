#include "completion.h"
#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <set>
#include "json_view.h"

namespace greyctl {
namespace {

// The words before the cursor.
struct PartialLine {
  Arguments arguments;
  std::vector<Flag> flags = common_flags();
  size_t depth = 0;       // The number of words in arguments.group.
  std::string open_flag;  // The next word is its value.

  void add(const std::vector<Command>& commands, const std::string& word) {
    if (!open_flag.empty()) return add_flag_value(word);
    if (word.size() > 1 && word[0] == '-') return add_flag(word);
    if (arguments.command != nullptr) return arguments.values.push_back(word);
    if (depth == 0 && word == "help") return;
    arguments.group += (depth++ == 0 ? "" : " ") + word;
    const auto found = std::ranges::find(commands, arguments.group, name_of);
    if (found == commands.end()) return;
    arguments.command = &*found;
    flags.insert(flags.end(), found->flags.begin(), found->flags.end());
  }

  void add_flag(const std::string& word) {
    const size_t equals = word.find('=');
    const std::string name =
        word.starts_with("--endpoints") ? "--endpoint" : word.substr(0, equals);
    for (const Flag& flag : flags) {
      if (name != "--" + flag.name && name != std::string{'-', flag.letter}) continue;
      open_flag = flag.name;
      if (equals != word.npos) return add_flag_value(word.substr(equals + 1));
      if (flag.value.empty() || flag.value == "*") add_flag_value("");
    }
  }

  void add_flag_value(const std::string& value) {
    arguments.flags[open_flag] = open_flag == "endpoint" ? split_list(value) : std::vector{value};
    open_flag.clear();
  }
};

// Bash inserts candidates unquoted, and other users choose these names.
bool needs_no_quoting(const std::string& name) {
  return !name.empty() && name[0] != '-' && std::ranges::all_of(name, [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("-_./:@").find(static_cast<char>(c)) != std::string_view::npos;
  });
}

std::set<std::string> fetch_names(const ListedNames& listed, Arguments arguments,
                                  const Environment& environment) {
  arguments.flags.insert({"timeout", {"1s"}});
  std::set<std::string> names;
  try {
    Context context(arguments, environment);
    const boost::json::value document = parse_document(context.api().get(listed.path));
    for (const boost::json::value& each : array_field(document, listed.list)) {
      const std::string name = field(each, listed.field);
      if (needs_no_quoting(name)) names.insert(name);
    }
  } catch (const Failure&) {
    return {};  // Completion must work without a cluster or a permission.
  }
  return names;
}

// Those of the word at the cursor, which is the value of a flag or an argument.
Choices choices_at(const PartialLine& line) {
  if (!line.open_flag.empty()) {
    return std::ranges::find(line.flags, line.open_flag, &Flag::name)->choices;
  }
  const Choices& choices = line.arguments.command->choices;
  return choices.is_repeated || line.arguments.values.empty() ? choices : Choices{};
}

std::set<std::string> value_candidates(const PartialLine& line, const Environment& environment) {
  const Choices choices = choices_at(line);
  std::set<std::string> found(choices.words.begin(), choices.words.end());
  if (choices.listed) found.merge(fetch_names(*choices.listed, line.arguments, environment));
  return found;
}

}  // namespace

std::vector<std::string> complete(const std::vector<Command>& commands,
                                  std::vector<std::string> words, const Environment& environment) {
  if (words.empty()) words.emplace_back();
  const std::string current = words.back();
  words.pop_back();
  PartialLine line;
  for (const std::string& word : words) {
    if (word == "--") return {};
    line.add(commands, word);
  }
  std::string kept;  // "--flag=" of the current word
  if (const size_t equals = current.find('=');
      current.starts_with("--") && equals != current.npos) {
    line.add_flag(current.substr(0, equals));
    kept = current.substr(0, equals + 1);
    if (line.open_flag.empty()) return {};
  }
  std::set<std::string> found;
  if (line.open_flag.empty() && current.starts_with('-')) {
    for (const Flag& flag : line.flags) {
      if (!flag.help.empty()) found.insert("--" + flag.name);
    }
  } else if (line.open_flag.empty() && line.arguments.command == nullptr) {
    for (const Command& command : commands) {
      if (is_in_group(command, line.arguments.group) && line.depth < command.words.size())
        found.insert(command.words[line.depth]);
    }
  } else {
    found = value_candidates(line, environment);
  }
  std::vector<std::string> candidates;
  for (const std::string& each : found) {
    if ((kept + each).starts_with(current)) candidates.push_back(kept + each);
  }
  return candidates;
}

}  // namespace greyctl
