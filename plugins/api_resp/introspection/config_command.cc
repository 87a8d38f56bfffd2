// CONFIG GET: the node's settings under the names that Redis clients and monitoring tools ask for.
// CONFIG SET changes nothing; it only confirms that keyspace notifications are enabled.
#include <algorithm>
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

Plan plan_config_get(const Settings& settings, const Arguments& words) {
  if (words.size() < 3) return refuse_subcommand_arity("config", "get");
  std::vector<std::string> patterns;
  for (size_t i = 2; i < words.size(); ++i) {
    if (words[i].size() > kMostPattern) return refusal("ERR a pattern is too long");
    patterns.push_back(lower_case(words[i].text()));
  }
  RedisSettings asked = redis_settings(settings);
  std::erase_if(asked, [&](const auto& setting) {
    return std::none_of(patterns.begin(), patterns.end(), [&](const std::string& pattern) {
      return matches(pattern, setting.first);
    });
  });
  return saying([asked](Reply* reply) {
    reply->map(asked.size());
    for (const auto& [name, value] : asked) {
      reply->bulk(name);
      reply->bulk(value);
    }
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
  if (name == "get") return connection->call(plan_config_get(connection->context->settings, words));
  if (name == "set" && words.size() == 4 && lower_case(words[2].text()) == kNotificationSetting) {
    return confirm_notifications(*connection, words[3].text());
  }
  if (name == "help") return connection->call(subcommand_help(kConfigHelp));
  return connection->refuse("ERR only CONFIG GET is supported; change settings in grey.yaml");
}

}  // namespace grey::resp
