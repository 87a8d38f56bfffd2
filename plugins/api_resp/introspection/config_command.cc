// CONFIG GET: the node's settings under the names that Redis clients and monitoring tools ask for.
// CONFIG SET changes nothing; it only confirms that keyspace notifications are enabled.
#include <algorithm>
#include <set>
#include <utility>

#include "connection.h"
#include "databases.h"
#include "introspection/slow_log.h"
#include "subcommands.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr std::string_view kConfigHelp[] = {
    "CONFIG GET pattern [pattern ...]: the settings whose names match a pattern.",
    "CONFIG SET notify-keyspace-events flags: succeeds if those notifications are already enabled.",
    "To change a setting, edit grey.yaml.",
};

constexpr std::string_view kNotificationSetting = "notify-keyspace-events";
constexpr size_t kMaxConfigPatterns = 1024;

using RedisSettings = std::vector<std::pair<std::string_view, std::string>>;

RedisSettings redis_settings(const Settings& settings) {
  const std::string script_timeout_ms = std::to_string(settings.script_timeout_ns / 1'000'000);
  return {
      {"appendfsync", "always"},
      {"appendonly", "yes"},
      {"busy-reply-threshold", script_timeout_ms},
      {"cluster-enabled", "no"},
      {"databases", std::to_string(kDatabases)},
      {"lua-time-limit", script_timeout_ms},
      {"maxclients", std::to_string(settings.max_connections)},
      {"maxmemory", "0"},
      {"maxmemory-policy", "noeviction"},
      {kNotificationSetting, settings.notifications.text()},
      {"port", settings.address.substr(settings.address.rfind(':') + 1)},
      {"proto-max-bulk-len", std::to_string(settings.value_bytes)},
      {"save", ""},
      {"slowlog-log-slower-than", std::to_string(settings.slowlog_ns / 1000)},
      {"slowlog-max-len", std::to_string(SlowLog::kMaxEntries)},
      {"timeout", "0"},
  };
}

void write_config(const Settings& settings, std::span<const Buffer> patterns, Reply* reply) {
  const RedisSettings all = redis_settings(settings);
  std::set<size_t> asked;
  for (const Buffer& pattern : patterns) {
    const Glob glob(lower_case(pattern.text()));
    for (size_t i = 0; i < all.size(); ++i) {
      if (glob.matches(all[i].first)) asked.insert(i);
    }
  }
  reply->map(asked.size());
  for (const size_t i : asked) {
    reply->bulk(all[i].first);
    reply->bulk(all[i].second);
  }
}

Call start_config_get(const Connection& connection, const Arguments& words) {
  if (words.size() < 3) return connection.call(refuse_subcommand_arity("config", "get"));
  if (words.size() - 2 > kMaxConfigPatterns) {
    return connection.refuse("ERR CONFIG GET takes at most " + std::to_string(kMaxConfigPatterns) +
                             " patterns");
  }
  if (std::ranges::any_of(words, [](const Buffer& word) { return word.size() > kMostPattern; })) {
    return connection.refuse("ERR a pattern is too long");
  }
  return connection.paced([context = connection.context, words](Reply* reply) {
    write_config(context->settings, std::span(words).subspan(2), reply);
  });
}

// Applications send this when they start, to make sure that they will be notified.
Call confirm_notifications(const Connection& connection, std::string_view value) {
  const NotificationFlags configured = connection.context->settings.notifications;
  std::string problem;
  if (const auto requested = NotificationFlags::parse(value, &problem)) {
    if (configured.satisfies(*requested)) return connection.say("OK");
    problem = "it is '" + configured.text() + "' and cannot be changed at run time; set " +
              kNotificationOption + " in grey.yaml and restart the node";
  }
  return connection.refuse("ERR CONFIG SET notify-keyspace-events failed: " + problem);
}

}  // namespace

Call start_config(Connection* connection, const Arguments& words) {
  const std::string name = lower_case(words[1].text());
  if (name == "get") return start_config_get(*connection, words);
  if (name == "set" && words.size() == 4 && lower_case(words[2].text()) == kNotificationSetting) {
    return confirm_notifications(*connection, words[3].text());
  }
  if (name == "help") return connection->call(subcommand_help(kConfigHelp));
  return connection->refuse("ERR only CONFIG GET is supported; change settings in grey.yaml");
}

}  // namespace grey::resp
