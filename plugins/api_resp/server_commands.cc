// Commands about the server that have the same answer for every connection.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "command.h"
#include "words.h"

namespace grey::resp {
namespace {

void describe(const Command& command, Reply* reply) {
  reply->array(6);
  reply->bulk(command.name);
  reply->number(command.arity);
  reply->array(1);
  reply->simple(command.writes ? "write" : "readonly");
  reply->number(command.first_key);
  reply->number(command.last_key);
  reply->number(command.key_step);
}

// What clients ask for to learn how the server keeps its data.
constexpr std::pair<std::string_view, std::string_view> kSettings[] = {
    {"appendonly", "yes"}, {"databases", "1"},
    {"maxmemory", "0"},    {"maxmemory-policy", "noeviction"},
    {"save", ""},          {"timeout", "0"},
};

}  // namespace

Plan plan_ping(const Arguments& words, uint64_t) {
  if (words.size() > 2) return refusal("ERR wrong number of arguments for 'ping' command");
  return saying([words](Reply* reply) {
    words.size() == 1 ? reply->simple("PONG") : reply->bulk(words[1].text());
  });
}

Plan plan_echo(const Arguments& words, uint64_t) {
  return saying([word = words[1]](Reply* reply) { reply->bulk(word.text()); });
}

// Also in transactions, where some clients put it first.
Plan plan_select(const Arguments& words, uint64_t) {
  if (words[1].text() != "0") return refusal("ERR DB index is out of range: use DB 0");
  return saying([](Reply* reply) { reply->simple("OK"); });
}

Plan plan_time(const Arguments&, uint64_t now_ms) {
  return saying([now_ms](Reply* reply) {
    reply->array(2);
    reply->bulk(std::to_string(now_ms / 1000));
    reply->bulk(std::to_string(now_ms % 1000 * 1000));
  });
}

// COMMAND, COMMAND COUNT, and COMMAND INFO with names; clients learn from it where keys stand. To
// COMMAND DOCS there is nothing to say.
Plan plan_command(const Arguments& words, uint64_t) {
  const std::string what = words.size() == 1 ? "" : lower_case(words[1].text());
  if (what == "count") {
    return saying([](Reply* reply) { reply->number(static_cast<int64_t>(all_commands().size())); });
  }
  if (what == "docs") return saying([](Reply* reply) { reply->map(0); });
  if (!what.empty() && what != "info") {
    return refusal("ERR unknown subcommand '" + printable(words[1].text()) +
                   "'; use COUNT, INFO or DOCS");
  }
  if (words.size() <= 2) {
    return saying([](Reply* reply) {
      reply->array(all_commands().size());
      for (const Command& command : all_commands()) describe(command, reply);
    });
  }
  return saying([words](Reply* reply) {
    reply->array(words.size() - 2);
    for (size_t i = 2; i < words.size(); ++i) {
      const Command* command = find_command(lower_case(words[i].text()));
      command ? describe(*command, reply) : reply->null_array();
    }
  });
}

Plan plan_config(const Arguments& words, uint64_t) {
  if (lower_case(words[1].text()) != "get" || words.size() < 3) {
    return refusal("ERR only CONFIG GET is supported; change settings in grey.yaml");
  }
  if (std::any_of(words.begin(), words.end(),
                  [](const Buffer& word) { return word.size() > kMostPattern; })) {
    return refusal("ERR a pattern is too long");
  }
  std::vector<std::pair<std::string_view, std::string_view>> asked;
  for (const auto& setting : kSettings) {
    const bool wanted = std::any_of(words.begin() + 2, words.end(), [&](const Buffer& pattern) {
      return matches(lower_case(pattern.text()), setting.first);
    });
    if (wanted) asked.push_back(setting);
  }
  return saying([asked](Reply* reply) {
    reply->map(asked.size());
    for (const auto& [name, value] : asked) {
      reply->bulk(name);
      reply->bulk(value);
    }
  });
}

}  // namespace grey::resp
