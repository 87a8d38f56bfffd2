#include "completion.h"
#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <set>
#include <sstream>
#include "json_view.h"

namespace greyctl {
namespace {

// Names that the cluster lists: `field` of each element of `list` in the document at `path`.
struct ListedNames {
  const char* path;
  const char* list;
  const char* field;
};

constexpr ListedNames kMemberIds{"/v1/cluster/members", "members", "id"};
constexpr ListedNames kShardNumbers{"/v1/cluster/replication", "shards", "shard"};
constexpr ListedNames kJobNumbers{"/v1/cluster/jobs", "jobs", "job"};
constexpr ListedNames kQuotaPrefixes{"/v1/cluster/quotas", "quotas", "prefix"};
constexpr ListedNames kKeyspaceNames{"/v1/cluster/keyspaces", "keyspaces", "name"};
constexpr ListedNames kRepositoryNames{"/v1/cluster/status", "backups", "name"};
constexpr ListedNames kRoleNames{"/v1/access/roles", "roles", "name"};
constexpr ListedNames kTokenNames{"/v1/access/tokens", "tokens", "name"};
constexpr ListedNames kGrantees{"/v1/access/grants", "grants", "identity"};
constexpr ListedNames kLeaseIds{"/v1/leases", "leases", "lease"};
constexpr ListedNames kPluginNames{"/v1/plugins", "plugins", "name"};

struct ValueChoices {
  std::string_view command;  // Empty for any.
  std::string_view flag;     // Empty for the first argument.
  const char* words;
  const ListedNames* listed = nullptr;
  bool is_repeated = false;  // Applies to every argument.
};

constexpr ValueChoices kValueChoices[] = {
    {"", "format", "table json"},
    {"", "consistency", "linearizable stale"},
    {"", "input-format", "auto backup jsonl scan etcd consul"},
    {"", "sse", "AES256 aws:kms aws:kms:dsse"},
    {"", "role", "admin", &kRoleNames},
    {"", "keyspace", "", &kKeyspaceNames},
    {"", "lease", "", &kLeaseIds},
    {"access audit", "kind", "action denial"},
    {"access grant", "", "anonymous", &kGrantees},
    {"access revoke", "", "", &kGrantees},
    {"access role delete", "", "", &kRoleNames},
    {"access role set", "", "", &kRoleNames},
    {"access role set", "cluster", "none read write"},
    {"access token revoke", "", "", &kTokenNames},
    {"access token rotate", "", "", &kTokenNames},
    {"bench", "", "put get stale-get mixed", nullptr, true},
    {"cluster jobs", "cancel", "", &kJobNumbers},
    {"cluster jobs", "follow", "", &kJobNumbers},
    {"cluster remove-member", "", "", &kMemberIds},
    {"cluster replace-member", "", "", &kMemberIds},
    {"cluster set", "",
     "replication_factor= write_quorum= read_quorum= snapshot_rate= concurrent_moves= split_size= "
     "rebuild_after= require_encryption=",
     nullptr, true},
    {"cluster set", "forget-repository", "", &kRepositoryNames},
    {"cluster split", "", "all", &kShardNumbers},
    {"cluster transfer-leader", "", "", &kMemberIds},
    {"cluster transfer-leader", "from", "", &kMemberIds},
    {"cluster transfer-leader", "shard", "all control", &kShardNumbers},
    {"completion", "", "bash zsh fish"},
    {"etcd keyspace delete", "", "", &kKeyspaceNames},
    {"etcd keyspace restore", "", "", &kKeyspaceNames},
    {"lease keep-alive", "", "", &kLeaseIds},
    {"lease revoke", "", "", &kLeaseIds},
    {"lease show", "", "", &kLeaseIds},
    {"plugin inspect", "", "", &kPluginNames},
    {"plugin new", "", "storage api metrics transport membership consensus"},
    {"quota delete", "", "", &kQuotaPrefixes},
    {"quota set", "", "", &kQuotaPrefixes},
    {"recover plan", "lost", "", &kMemberIds},
};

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

std::set<std::string> value_candidates(const PartialLine& line, const Environment& environment) {
  std::set<std::string> found;
  for (const ValueChoices& choices : kValueChoices) {
    if (choices.flag != line.open_flag) continue;
    if (!choices.command.empty() && choices.command != line.arguments.group) continue;
    if (choices.flag.empty() && !choices.is_repeated && !line.arguments.values.empty()) continue;
    std::istringstream words(choices.words);
    for (std::string word; words >> word;) found.insert(word);
    if (choices.listed) found.merge(fetch_names(*choices.listed, line.arguments, environment));
  }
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
