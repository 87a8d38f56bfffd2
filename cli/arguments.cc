#include "arguments.h"

#include <algorithm>
#include <boost/program_options.hpp>
#include <set>

#include "aliases.h"
#include "encoding.h"
#include "failure.h"
#include "suggest.h"

namespace greyctl {
namespace {

namespace po = boost::program_options;

constexpr char kPositional[] = "greyctl-values";

std::string quoted(const std::string& text) {
  return "'" + escape_for_display(text) + "'";
}

std::vector<Flag> flags_of(const Command& command) {
  std::vector<Flag> flags = common_flags();
  flags.insert(flags.end(), command.flags.begin(), command.flags.end());
  return flags;
}

std::vector<Flag> flags_of_all(const std::vector<Command>& commands,
                               const std::vector<std::string>& words) {
  std::vector<Flag> flags = common_flags();
  for (const Command& command : commands) {
    flags.insert(flags.end(), command.flags.begin(), command.flags.end());
  }
  // `bench --keep` is a released switch, but `backup run --keep` takes a value.
  if (std::ranges::find(words, "backup") != words.end()) return flags;
  std::erase_if(flags, [](const Flag& flag) { return flag.name == "keep" && !flag.value.empty(); });
  return flags;
}

std::vector<std::string> dashed_names(const std::vector<Flag>& flags) {
  std::vector<std::string> names;
  for (const Flag& flag : flags) names.push_back("--" + flag.name);
  return names;
}

bool takes_next_word(const std::vector<Flag>& flags, const std::string& token) {
  return std::any_of(flags.begin(), flags.end(), [&](const Flag& flag) {
    const bool is_long = token == "--" + flag.name;
    const bool is_short = flag.letter != 0 && token == std::string("-") + flag.letter;
    return !flag.value.empty() && (is_long || is_short);
  });
}

// The only value of this flag is `*`, which a shell may expand to file names, so it may be left
// out.
std::vector<std::string> complete_if_none_match(const std::vector<std::string>& words) {
  std::vector<std::string> result;
  bool flags_ended = false;
  for (size_t i = 0; i < words.size(); ++i) {
    flags_ended = flags_ended || words[i] == "--";
    if (flags_ended || words[i] != "--if-none-match") {
      result.push_back(words[i]);
      continue;
    }
    result.push_back("--if-none-match=*");
    if (i + 1 < words.size() && words[i + 1] == "*") ++i;
  }
  return result;
}

// Positions of the words that are neither flags nor values of flags.
std::vector<size_t> plain_words(const std::vector<Flag>& flags,
                                const std::vector<std::string>& words) {
  std::vector<size_t> result;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& token = words[i];
    if (token == "--") {
      for (++i; i < words.size(); ++i) result.push_back(i);
    } else if (takes_next_word(flags, token)) {
      ++i;
    } else if (token.size() < 2 || token[0] != '-') {
      result.push_back(i);
    }
  }
  return result;
}

bool asks(const std::vector<Flag>& flags, const std::vector<std::string>& words,
          const std::string& long_form, const std::string& short_form) {
  for (size_t i = 0; i < words.size() && words[i] != "--"; ++i) {
    if (words[i] == long_form || (!short_form.empty() && words[i] == short_form)) return true;
    if (takes_next_word(flags, words[i])) ++i;
  }
  return false;
}

void refuse_unknown_flags(const std::vector<Flag>& flags, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    if (word == "--") return;
    if (word.size() < 3 || !word.starts_with("--")) continue;
    const std::string name = word.substr(0, word.find('='));
    const auto names = dashed_names(flags);
    if (std::find(names.begin(), names.end(), name) == names.end()) {
      throw Failure(kUsage, "unknown flag " + quoted(name) + did_you_mean(name, names));
    }
  }
}

// Suggests the full name for a word that exists in exactly one place deeper below `group`, which
// has `depth` words: "kv get" for "get", "access token create" for "access create".
std::string full_name_hint(const std::vector<Command>& commands, const std::string& group,
                           size_t depth, const std::string& word) {
  std::set<std::string> found;
  for (const Command& command : commands) {
    if (!is_in_group(command, group)) continue;
    std::string name = command.words[0];
    for (size_t i = 1; i < command.words.size(); ++i) {
      name += " " + command.words[i];
      if (i > depth && command.words[i] == word) found.insert(name);
    }
  }
  return found.size() == 1 ? "; did you mean '" + *found.begin() + "'?" : "";
}

// Finds the command or group that the plain words name, and how many of them it takes.
size_t find_command(const std::vector<Command>& commands, const std::vector<std::string>& words,
                    bool lenient, Arguments& result) {
  for (size_t depth = 0; depth < words.size(); ++depth) {
    const std::string& word = words[depth];
    const std::string parent = result.group.empty() ? "" : result.group + " ";
    std::vector<std::string> known;
    for (const Command& command : commands) {
      if (!is_in_group(command, result.group)) continue;
      if (command.words.size() == depth + 1 && command.words[depth] == word) {
        result.command = &command;
        return depth + 1;
      }
      known.push_back(command.words[depth]);
    }
    if (std::find(known.begin(), known.end(), word) == known.end()) {
      if (lenient) return depth;
      std::string hint = full_name_hint(commands, result.group, depth, word);
      if (hint.empty()) hint = did_you_mean(word, known);
      hint += " (see 'greyctl " + parent + "--help')";
      throw Failure(kUsage, "unknown command " + quoted(parent + word) + hint);
    }
    result.group = parent + word;
  }
  return words.size();
}

std::string help_hint(const Command& command) {
  return " (see 'greyctl " + name_of(command) + " --help')";
}

po::options_description describe(const std::vector<Flag>& flags) {
  po::options_description description;
  for (const Flag& flag : flags) {
    const std::string name = flag.letter ? flag.name + "," + flag.letter : flag.name;
    if (flag.value.empty()) {
      description.add_options()(name.c_str(), "");
    } else {
      description.add_options()(name.c_str(), po::value<std::vector<std::string>>(), "");
    }
  }
  description.add_options()(kPositional, po::value<std::vector<std::string>>(), "");
  return description;
}

void parse_flags(const Command& command, const std::vector<std::string>& words, Arguments& result) {
  const std::vector<Flag> flags = flags_of(command);
  po::positional_options_description positional;
  positional.add(kPositional, -1);
  const po::options_description description = describe(flags);
  namespace style = po::command_line_style;
  const int allowed = style::allow_long | style::long_allow_next | style::long_allow_adjacent |
                      style::allow_short | style::allow_dash_for_short | style::short_allow_next |
                      style::short_allow_adjacent;
  try {
    const auto parsed = po::command_line_parser(words)
                            .options(description)
                            .positional(positional)
                            .style(allowed)
                            .run();
    for (const auto& option : parsed.options) {
      if (option.string_key == kPositional) {
        result.values.insert(result.values.end(), option.value.begin(), option.value.end());
        continue;
      }
      auto& values = result.flags[option.string_key];
      values.push_back(option.value.empty() ? "" : option.value.front());
    }
  } catch (const po::unknown_option& error) {
    const std::string name = error.get_option_name();
    const std::string hint = name.starts_with("--") || !command.program.empty()
                                 ? did_you_mean(name, dashed_names(flags))
                                 : "; to pass it as an argument, put -- before it";
    throw Failure(command.usage_exit_code,
                  "unknown flag " + quoted(name) + hint + help_hint(command));
  } catch (const po::error& error) {
    throw Failure(command.usage_exit_code, std::string(error.what()) + help_hint(command));
  }
  for (const Flag& flag : flags) {
    const auto found = result.flags.find(flag.name);
    if (found != result.flags.end() && found->second.size() > 1 && !flag.repeatable) {
      throw Failure(command.usage_exit_code,
                    "--" + flag.name + " is given more than once" + help_hint(command));
    }
  }
}

void check_count(const Command& command, const std::vector<std::string>& values) {
  if (values.size() >= command.min_arguments && values.size() <= command.max_arguments) return;
  const bool few = values.size() < command.min_arguments;
  const std::string what = few ? "an argument is missing"
                               : "unexpected argument " + quoted(values[command.max_arguments]);
  throw Failure(command.usage_exit_code,
                what + "; usage: greyctl " + synopsis_of(command) + help_hint(command));
}

// Removes `--` and the words after it, and returns those words.
std::vector<std::string> take_program(const Command& command, std::vector<std::string>& words) {
  const auto dashes = std::find(words.begin(), words.end(), "--");
  if (dashes == words.end()) return {};
  std::vector<std::string> program(dashes + 1, words.end());
  if (program.empty() || program[0].empty()) {
    throw Failure(kUsage, "a command must follow --" + help_hint(command));
  }
  words.erase(dashes, words.end());
  return program;
}

}  // namespace

bool asks_for_json(const std::vector<Command>& commands, const std::vector<std::string>& words) {
  const std::vector<Flag> flags = flags_of_all(commands, words);
  const bool deletes = std::ranges::any_of(words, [](const std::string& word) {
    return word == "del" || word == "delete" || word == "rm";
  });
  for (size_t i = 0; i < words.size() && words[i] != "--"; ++i) {
    const std::string& word = words[i];
    for (const std::string name : {"-o", "--format", "-w", "--write-out"}) {
      if (word == name && i + 1 < words.size() && words[i + 1] == "json") return true;
      if (word == name + "=json" || word == "-ojson") return true;
    }
    const bool is_switch = word == "--if-none-match" || (deletes && word == "--prefix");
    if (!is_switch && takes_next_word(flags, word)) ++i;
  }
  return false;
}

Arguments parse_arguments(const std::vector<Command>& commands,
                          const std::vector<std::string>& words) {
  const std::vector<Flag> all_flags = flags_of_all(commands, words);
  const std::vector<std::string> completed =
      expand_aliases(complete_if_none_match(words),
                     [&](const std::string& word) { return takes_next_word(all_flags, word); });
  const std::vector<size_t> positions = plain_words(all_flags, completed);
  Arguments result;
  result.version = asks(all_flags, completed, "--version", "");
  result.help = asks(all_flags, completed, "--help", "-h");
  std::vector<std::string> plain;
  for (const size_t position : positions) plain.push_back(completed[position]);
  if (plain.empty() && !result.help && !result.version) refuse_unknown_flags(all_flags, completed);
  const size_t taken = find_command(commands, plain, result.version, result);
  if (result.help || result.version || result.command == nullptr) return result;

  const std::set<size_t> verb(positions.begin(), positions.begin() + static_cast<long>(taken));
  std::vector<std::string> rest;
  for (size_t i = 0; i < completed.size(); ++i) {
    if (!verb.contains(i)) rest.push_back(completed[i]);
  }
  if (!result.command->program.empty()) result.program = take_program(*result.command, rest);
  parse_flags(*result.command, rest, result);
  check_count(*result.command, result.values);
  return result;
}

}  // namespace greyctl
