#include "aliases.h"

#include <algorithm>
#include <string_view>

#include "endpoint.h"
#include "failure.h"

namespace greyctl {
namespace {

struct CommandAlias {
  std::string_view typed;
  std::string_view group;
  std::string_view name;
  bool is_equivalent = true;  // False: only suggested.
};

constexpr CommandAlias kCommandAliases[] = {
    {"status", "cluster", "status"},
    {"endpoint status", "cluster", "status"},
    {"endpoint health", "cluster", "status"},
    {"member list", "cluster", "members"},
    {"kv ls", "kv", "scan"},
    {"kv list", "kv", "scan"},
    {"kv delete", "kv", "del"},
    {"kv rm", "kv", "del"},
    {"snapshot save", "snapshot", "create"},
    {"snapshot status", "snapshot", "inspect"},
    {"kv set", "kv", "put", false},
    {"member add", "cluster", "add-member", false},
    {"member remove", "cluster", "remove-member", false},
    {"force-leave", "cluster", "remove-member", false},
    {"move-leader", "cluster", "transfer-leader", false},
    {"operator raft list-peers", "cluster", "members", false},
    {"auth enable", "access", "enable", false},
    {"auth disable", "access", "disable", false},
    {"auth status", "access", "status", false},
    {"lease timetolive", "lease", "show"},
};

// Collects a command line word by word, as plain words and flags.
class AliasExpander {
 public:
  void add_plain(const std::string& word) {
    if (plain_.empty() && (word == "help" || word == "version")) {
      flags_.push_back("--" + word);
    } else if (typed_ == "snapshot save" || typed_ == "snapshot create" ||
               typed_ == "backup fetch") {
      flags_.insert(flags_.end(), {"--output", word});
    } else if (typed_ == "snapshot restore") {
      flags_.insert(flags_.end(), {"--input", word});
    } else {
      plain_.push_back(word);
      typed_ += (plain_.size() == 1 ? "" : " ") + word;
      replace_command();
    }
  }

  // Handles the switches with which etcdctl and consul treat the key as a prefix. As a switch,
  // --prefix cannot take the --yes or --dry-run after it for its value.
  bool add_prefix_switch(const std::string& word) {
    const bool is_switch = word == "--prefix" || word == "--recurse" || word == "-recurse";
    if (is_kv("del") && is_switch) {
      flags_.emplace_back("--recurse");
    } else if (is_kv("get") && (is_switch || word.starts_with("--prefix="))) {
      plain_[1] = "scan";
      return is_switch;
    } else {
      return false;
    }
    return true;
  }

  // Returns false, and adds nothing, if `name` with this value is not an alias.
  bool add_flag_alias(const std::string& name, const std::string& value) {
    if (name == "--endpoints" || (name == "--endpoint" && value.find(',') != value.npos)) {
      std::vector<std::string> endpoints = split_list(value);
      if (endpoints.empty()) endpoints.push_back(value);  // rejected later, not defaulted
      for (const std::string& each : endpoints) flags_.insert(flags_.end(), {"--endpoint", each});
    } else if (name == "--input" && typed_ == "snapshot inspect") {
      plain_.push_back(value);
    } else if (name == "-w" || name == "--write-out") {
      flags_.insert(flags_.end(), {"--format", value == "simple" ? "table" : value});
    } else if (name == "--format" && is_kv("import") && value != "table" && value != "json") {
      flags_.insert(flags_.end(), {"--input-format", value});
    } else {
      return false;
    }
    return true;
  }

  void add_verbatim(const std::string& word) { flags_.push_back(word); }

  std::vector<std::string> words() const {
    std::vector<std::string> all = plain_;
    all.insert(all.end(), flags_.begin(), flags_.end());
    return all;
  }

 private:
  bool is_kv(std::string_view name) const {
    return plain_.size() >= 2 && plain_[0] == "kv" && plain_[1] == name;
  }

  void replace_command() {
    const auto* alias = std::ranges::find(kCommandAliases, typed_, &CommandAlias::typed);
    if (alias == std::end(kCommandAliases)) return;
    plain_ = {std::string(alias->group), std::string(alias->name)};
    if (alias->is_equivalent) return;
    const std::string name = plain_[0] + " " + plain_[1];
    throw Failure(kUsage, "unknown command '" + typed_ + "'; did you mean '" + name +
                              "'? (see 'greyctl " + name + " --help')");
  }

  std::string typed_;  // The plain words before any replacement.
  std::vector<std::string> plain_;
  std::vector<std::string> flags_;
};

}  // namespace

std::vector<std::string> expand_aliases(
    const std::vector<std::string>& words,
    const std::function<bool(const std::string&)>& takes_value) {
  AliasExpander expander;
  size_t i = 0;
  for (; i < words.size() && words[i] != "--"; ++i) {
    const std::string& word = words[i];
    const size_t equals = word.find('=');
    const bool has_next = i + 1 < words.size();
    if (word.size() < 2 || word[0] != '-') {
      expander.add_plain(word);
    } else if (expander.add_prefix_switch(word)) {
      continue;
    } else if (equals != std::string::npos) {
      if (!expander.add_flag_alias(word.substr(0, equals), word.substr(equals + 1))) {
        expander.add_verbatim(word);
      }
    } else if (has_next && expander.add_flag_alias(word, words[i + 1])) {
      ++i;
    } else {
      expander.add_verbatim(word);
      if (has_next && takes_value(word)) expander.add_verbatim(words[++i]);
    }
  }
  for (; i < words.size(); ++i) expander.add_verbatim(words[i]);
  return expander.words();
}

}  // namespace greyctl
