// Commands about the connection.
#include <utility>

#include "command.h"
#include "connection.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr std::string_view kBadName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

}  // namespace

// HELLO [2|3 [AUTH user password] [SETNAME name]]
std::optional<Call> try_hello(Connection* connection, const Arguments& words) {
  uint32_t protocol = connection->protocol;
  if (words.size() > 1) {
    const auto asked = parse_whole(words[1].text());
    if (!asked || (*asked != 2 && *asked != 3)) {
      return connection->refuse("NOPROTO unsupported protocol version");
    }
    protocol = static_cast<uint32_t>(*asked);
  }
  std::string name = connection->client.name();
  size_t user = 0;  // the index of that word
  for (size_t i = 2; i < words.size(); ++i) {
    const std::string option = lower_case(words[i].text());
    if (option == "auth" && i + 2 < words.size()) {
      user = i + 1;
      i += 2;
      continue;
    }
    if (option != "setname" || ++i == words.size()) {
      return connection->refuse("ERR syntax error in HELLO option '" +
                                printable(redact_secrets(option, option.size())) + "'");
    }
    if (!ClientEntry::is_valid_name(words[i].text())) return connection->refuse(kBadName);
    name = words[i].text();
  }
  Authentication& authentication = connection->authentication;
  const std::optional<std::string> error =
      user != 0 ? authentication.authenticate(words[user].text(), words[user + 1].text())
                : authentication.check_command(*find_command("hello"));
  if (!error) return std::nullopt;
  if (!error->empty()) return connection->refuse(*error);
  connection->protocol = protocol;
  connection->client.set_name(name);
  return connection->call(saying([id = connection->client.id(), protocol](Reply* reply) {
    const auto text = [reply](std::string_view key, std::string_view value) {
      reply->bulk(key);
      reply->bulk(value);
    };
    reply->map(7);
    text("server", "redis");
    text("version", kRedisVersion);
    reply->bulk("proto");
    reply->number(protocol);
    reply->bulk("id");
    reply->number(static_cast<int64_t>(id));
    text("mode", "standalone");
    text("role", "master");
    reply->bulk("modules");
    reply->array(0);
  }));
}

// AUTH [user] secret
std::optional<Call> try_auth(Connection* connection, const Arguments& words) {
  if (words.size() > 3) return connection->refuse(kSyntax);
  const auto user = words.size() == 3 ? std::optional(words[1].text()) : std::nullopt;
  const auto error = connection->authentication.authenticate(user, words.back().text());
  if (!error) return std::nullopt;
  return error->empty() ? connection->say("OK") : connection->refuse(*error);
}

// READONLY and READWRITE.
Call start_readonly(Connection* connection, const Arguments& words) {
  connection->stale = lower_case(words[0].text()) == "readonly";
  return connection->say("OK");
}

}  // namespace grey::resp
