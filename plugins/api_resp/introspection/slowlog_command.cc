// SLOWLOG and LATENCY. SLOWLOG runs in turn, so that it sees the connection's earlier commands.
#include <utility>

#include "connection.h"
#include "introspection/command_stats.h"
#include "subcommands.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr std::string_view kSlowlogHelp[] = {
    "SLOWLOG GET [count]: this node's newest slow commands; 10 by default, all with -1.",
    "    Each has an id, a Unix time, microseconds, arguments, and the client's address and name.",
    "SLOWLOG LEN: the number of entries.",
    "SLOWLOG RESET: removes all entries.",
};

void write_slowlog_entry(const SlowLog::Entry& entry, Reply* reply) {
  reply->array(6);
  reply->number(static_cast<int64_t>(entry.id));
  reply->number(static_cast<int64_t>(entry.unix_seconds));
  reply->number(static_cast<int64_t>(entry.duration_us));
  reply->array(entry.words.size());
  for (const std::string& word : entry.words) reply->bulk(word);
  reply->bulk(entry.address);
  reply->bulk(entry.client_name);
}

Call with_slow_log(Connection* connection, std::function<void(SlowLog*, Reply*)> use) {
  SlowLog* log = &connection->context->stats->slow_log();
  return connection->paced([log, action = std::move(use)](Reply* reply) { action(log, reply); });
}

Call slowlog_get(Connection* connection, const Arguments& words) {
  // Entries show the keys and values of all clients.
  const std::string error = connection->authentication.check(KvPermission::read_all, "slowlog get");
  if (!error.empty()) return connection->refuse(error);
  const auto asked = words.size() == 3 ? parse_whole(words[2].text()) : std::optional<int64_t>(10);
  if (!asked || *asked < -1) {
    return connection->refuse("ERR count should be greater than or equal to -1");
  }
  const size_t count = *asked == -1 ? SlowLog::kMaxEntries : static_cast<size_t>(*asked);
  Call call = with_slow_log(connection, [count](SlowLog* log, Reply* reply) {
    const std::vector<SlowLog::Entry> entries = log->newest(count);
    reply->array(entries.size());
    for (const SlowLog::Entry& entry : entries) write_slowlog_entry(entry, reply);
  });
  call.reads = true;
  return call;
}

Call slowlog_reset(Connection* connection) {
  const std::string error =
      connection->authentication.check(KvPermission::cluster_write, "slowlog reset");
  if (!error.empty()) return connection->refuse(error);
  Call call = with_slow_log(connection, [](SlowLog* log, Reply* reply) {
    log->clear();
    reply->simple("OK");
  });
  call.changes = true;
  return call;
}

}  // namespace

// As in a Redis whose latency monitor is off, which is its default. Exporters ask for it.
Call start_latency(Connection* connection, const Arguments& words) {
  static constexpr std::string_view kHelp[] = {
      "LATENCY LATEST: always empty, because there is no latency monitor; see SLOWLOG."};
  const std::string name = lower_case(words[1].text());
  if (name != "latest" && name != "help") {
    return connection->call(refuse_subcommand("latency", words[1].text()));
  }
  if (words.size() > 2) return connection->call(refuse_subcommand_arity("latency", name));
  return connection->call(name == "help" ? subcommand_help(kHelp)
                                         : saying([](Reply* reply) { reply->array(0); }));
}

Call start_slowlog(Connection* connection, const Arguments& words) {
  const std::string name = lower_case(words[1].text());
  if (name != "get" && name != "len" && name != "reset" && name != "help") {
    return connection->call(refuse_subcommand("slowlog", words[1].text()));
  }
  if (name == "get" && words.size() > 3) {
    return connection->refuse("ERR unknown subcommand or wrong number of arguments for '" +
                              printable(words[1].text()) + "'. Try SLOWLOG HELP.");
  }
  if (name == "get") return slowlog_get(connection, words);
  if (words.size() > 2) return connection->call(refuse_subcommand_arity("slowlog", name));
  if (name == "reset") return slowlog_reset(connection);
  if (name == "help") return connection->call(subcommand_help(kSlowlogHelp));
  return with_slow_log(connection, [](SlowLog* log, Reply* reply) {
    reply->number(static_cast<int64_t>(log->size()));
  });
}

}  // namespace grey::resp
