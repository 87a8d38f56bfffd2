// COMMAND, from which clients and proxies learn which commands exist and where their keys are.
#include <algorithm>
#include <initializer_list>
#include <string>
#include <vector>

#include "command.h"
#include "subcommands.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr std::string_view kCommandHelp[] = {
    "COMMAND: the arity, flags and key positions of all commands.",
    "COMMAND INFO [name ...]: the same for the named commands.",
    "COMMAND COUNT: the number of commands.",
    "COMMAND LIST [FILTERBY PATTERN pattern]: their names.",
    "COMMAND GETKEYS name [argument ...]: the keys in a command.",
    "COMMAND DOCS: always empty.",
};

bool is_named(const Command& command, std::initializer_list<std::string_view> names) {
  return std::find(names.begin(), names.end(), command.name) != names.end();
}

bool is_eval_command(const Command& command) {
  return command.name.starts_with("eval");
}

std::vector<std::string_view> command_flags(const Command& command) {
  std::vector<std::string_view> flags;
  const bool uses_data = (command.first_key != 0 && command.name != "watch") ||
                         is_named(command, {"dbsize", "eval_ro", "evalsha_ro", "flushall",
                                            "flushdb", "keys", "randomkey", "scan"});
  if (uses_data) flags.emplace_back(command.writes ? "write" : "readonly");
  if (command.name.ends_with("subscribe") || is_named(command, {"publish", "pubsub"})) {
    flags.emplace_back("pubsub");
  }
  if (!command.plan && command.name != "publish") flags.emplace_back("noscript");
  if (is_named(command, {"auth", "hello", "quit", "reset"})) flags.emplace_back("no_auth");
  if (is_eval_command(command)) flags.emplace_back("movablekeys");
  return flags;
}

void describe_command(const Command& command, Reply* reply) {
  reply->array(6);
  reply->bulk(command.name);
  reply->number(command.arity);
  const std::vector<std::string_view> flags = command_flags(command);
  reply->array(flags.size());
  for (const std::string_view flag : flags) reply->simple(flag);
  reply->number(command.first_key);
  reply->number(command.last_key);
  reply->number(command.key_step);
}

Plan plan_command_info(const Arguments& words) {
  if (words.size() <= 2) {
    return saying([](Reply* reply) {
      reply->array(all_commands().size());
      for (const Command& command : all_commands()) describe_command(command, reply);
    });
  }
  return saying([words](Reply* reply) {
    reply->array(words.size() - 2);
    for (size_t i = 2; i < words.size(); ++i) {
      const Command* command = find_command(lower_case(words[i].text()));
      command ? describe_command(*command, reply) : reply->null();
    }
  });
}

// COMMAND LIST [FILTERBY PATTERN pattern]
Plan plan_command_list(const Arguments& words) {
  std::string pattern = "*";
  if (words.size() != 2) {
    if (words.size() != 5 || lower_case(words[2].text()) != "filterby") return refusal(kSyntax);
    if (lower_case(words[3].text()) != "pattern") {
      return refusal("ERR only FILTERBY PATTERN is supported");
    }
    if (words[4].size() > kMostPattern) return refusal("ERR a pattern is too long");
    pattern = lower_case(words[4].text());
  }
  const Glob glob(pattern);
  std::vector<std::string_view> names;
  for (const Command& command : all_commands()) {
    if (glob.matches(command.name)) names.push_back(command.name);
  }
  return saying([names](Reply* reply) {
    reply->array(names.size());
    for (const std::string_view name : names) reply->bulk(name);
  });
}

// `words` begin with the command's name and fit its arity.
Arguments keys_in_command(const Command& command, std::span<const Buffer> words) {
  if (is_eval_command(command)) {
    const std::span<const Buffer> rest = words.subspan(3);
    const int64_t count = parse_whole(words[2].text()).value_or(0);
    if (count < 0 || count > std::ssize(rest)) return {};
    return {rest.begin(), rest.begin() + count};
  }
  Arguments keys;
  const int64_t last = command.last_key < 0 ? std::ssize(words) - 1 : command.last_key;
  for (int64_t i = command.first_key; i <= last; i += command.key_step) keys.push_back(words[i]);
  return keys;
}

Plan plan_command_getkeys(const Arguments& words) {
  if (words.size() < 3) return refuse_subcommand_arity("command", "getkeys");
  const Command* command = find_command(lower_case(words[2].text()));
  if (!command) return refusal("ERR Invalid command specified");
  if (command->first_key == 0 && !is_eval_command(*command)) {
    return refusal("ERR The command has no key arguments");
  }
  if (!command->takes(words.size() - 2)) {
    return refusal("ERR Invalid number of arguments specified for command");
  }
  return saying([keys = keys_in_command(*command, std::span(words).subspan(2))](Reply* reply) {
    reply->array(keys.size());
    for (const Buffer& key : keys) reply->bulk(key.text());
  });
}

}  // namespace

Plan plan_command(const Arguments& words, uint64_t) {
  const std::string name = words.size() == 1 ? "info" : lower_case(words[1].text());
  if (name == "info") return plan_command_info(words);
  if (name == "list") return plan_command_list(words);
  if (name == "getkeys") return plan_command_getkeys(words);
  if (name == "docs") return saying([](Reply* reply) { reply->map(0); });
  if (name != "count" && name != "help") return refuse_subcommand("command", words[1].text());
  if (words.size() > 2) return refuse_subcommand_arity("command", name);
  if (name == "help") return subcommand_help(kCommandHelp);
  return saying([](Reply* reply) { reply->number(static_cast<int64_t>(all_commands().size())); });
}

}  // namespace grey::resp
