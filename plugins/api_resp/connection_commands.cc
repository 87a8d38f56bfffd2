// Commands about the connection, and those that need to know it.
#include <algorithm>
#include <utility>

#include "dialog.h"
#include "key_walk.h"
#include "words.h"

namespace grey::resp {
namespace {

// Clients look at it to learn what they may use.
constexpr std::string_view kRedisVersion = "7.2.4";
constexpr std::string_view kNoScripts =
    "ERR only known lock scripts are supported; use DELIFEQ key value to release a lock, or MULTI "
    "with WATCH to change several keys";

constexpr std::string_view kBadName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

bool is_client_name(std::string_view name) {
  return name.size() <= 256 &&
         std::all_of(name.begin(), name.end(), [](char byte) { return byte > ' ' && byte <= '~'; });
}

}  // namespace

// HELLO [2|3 [AUTH user password] [SETNAME name]]
void Dialog::hello(const Arguments& words) {
  uint32_t protocol = protocol_;
  if (words.size() > 1) {
    const auto asked = parse_whole(words[1].text());
    if (!asked || (*asked != 2 && *asked != 3)) {
      return refuse("NOPROTO unsupported protocol version");
    }
    protocol = static_cast<uint32_t>(*asked);
  }
  std::string name = name_;
  size_t user = 0;  // the index of that word
  for (size_t i = 2; i < words.size(); ++i) {
    const std::string option = lower_case(words[i].text());
    if (option == "auth" && i + 2 < words.size()) {
      user = i + 1;
      i += 2;
      continue;
    }
    if (option != "setname" || ++i == words.size()) {
      return refuse("ERR syntax error in HELLO option '" +
                    printable(redact_secrets(option, option.size())) + "'");
    }
    if (!is_client_name(words[i].text())) return refuse(kBadName);
    name = words[i].text();
  }
  const std::string error =
      user != 0 ? authentication_.authenticate(words[user].text(), words[user + 1].text())
                : authentication_.check_command(*find_command("hello"));
  if (!error.empty()) return refuse(error);
  protocol_ = protocol;
  name_ = name;
  answer(saying([id = id_, protocol](Reply* reply) {
    const std::pair<std::string_view, std::string_view> texts[] = {{"server", "redis"},
                                                                   {"version", kRedisVersion},
                                                                   {"mode", "standalone"},
                                                                   {"role", "master"}};
    reply->map(std::size(texts) + 3);
    for (const auto& [key, value] : texts) {
      reply->bulk(key);
      reply->bulk(value);
    }
    reply->bulk("proto");
    reply->number(protocol);
    reply->bulk("id");
    reply->number(static_cast<int64_t>(id));
    reply->bulk("modules");
    reply->array(0);
  }));
}

// AUTH [user] secret
void Dialog::auth(const Arguments& words) {
  if (words.size() > 3) return refuse(kSyntax);
  const auto user = words.size() == 3 ? std::optional(words[1].text()) : std::nullopt;
  const std::string error = authentication_.authenticate(user, words.back().text());
  error.empty() ? say("OK") : refuse(error);
}

void Dialog::client(const Arguments& words) {
  const std::string what = lower_case(words[1].text());
  if (what == "id" && words.size() == 2) {
    return answer(saying([id = id_](Reply* reply) { reply->number(static_cast<int64_t>(id)); }));
  }
  if ((what == "getname" || what == "info") && words.size() == 2) {
    const std::string text =
        what == "getname" ? name_
                          : "id=" + std::to_string(id_) + " addr=" + address_ + " name=" + name_ +
                                " db=0 resp=" + std::to_string(protocol_) + "\n";
    return answer(saying([text](Reply* reply) { reply->bulk(text); }));
  }
  if (what == "setname" && words.size() == 3) {
    if (!is_client_name(words[2].text())) return refuse(kBadName);
    name_ = words[2].text();
    return say("OK");
  }
  // Nothing is evicted here, and nobody asks for the name of a library.
  if ((what == "setinfo" && words.size() == 4) ||
      ((what == "no-evict" || what == "no-touch") && words.size() == 3)) {
    return say("OK");
  }
  refuse("ERR unknown subcommand or wrong number of arguments for '" + printable(words[1].text()) +
         "'");
}

// EVAL text keys KEYS[1] ARGV[1]...
void Dialog::eval(const Arguments& words) {
  const auto script = context_->scripts.learn(words[1].text());
  script ? answer(plan_lock_script(*script, words)) : refuse(kNoScripts);
}

void Dialog::evalsha(const Arguments& words) {
  const auto script = context_->scripts.find(lower_case(words[1].text()));
  // Then clients send the text.
  script ? answer(plan_lock_script(*script, words))
         : refuse("NOSCRIPT No matching script. Please use EVAL.");
}

// SCRIPT LOAD text
void Dialog::script(const Arguments& words) {
  if (lower_case(words[1].text()) != "load" || words.size() != 3) {
    return refuse("ERR only SCRIPT LOAD is supported");
  }
  if (!context_->scripts.learn(words[2].text())) return refuse(kNoScripts);
  answer(saying([sha1 = sha1_of(words[2].text())](Reply* reply) { reply->bulk(sha1); }));
}

void Dialog::info(const Arguments&) {
  const auto line = [](std::string_view name, std::string_view value) {
    return std::string(name) + ":" + std::string(value) + "\r\n";
  };
  const std::string text =
      "# Server\r\n" + line("redis_version", kRedisVersion) +
      line("grey_version", context_->version) + line("redis_mode", "standalone") +
      "\r\n# Clients\r\n" + line("connected_clients", std::to_string(context_->clients())) +
      "\r\n# Persistence\r\n" + line("loading", "0") + line("aof_enabled", "1") +
      "\r\n# Replication\r\n" + line("role", "master") + line("connected_slaves", "0") +
      "\r\n# Cluster\r\n" + line("cluster_enabled", "0");
  answer(saying([text](Reply* reply) { reply->bulk(text); }));
}

void Dialog::reset(const Arguments&) {
  forget_transaction();
  protocol_ = 2;
  name_.clear();
  stale_ = false;
  authentication_.reset();
  say("RESET");
}

void Dialog::quit(const Arguments&) {
  say("OK");
  call_.closes = true;
}

void Dialog::readonly(const Arguments&) {
  stale_ = true;
  say("OK");
}

void Dialog::readwrite(const Arguments&) {
  stale_ = false;
  say("OK");
}

// SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]
void Dialog::scan(const Arguments& words) {
  const auto cursor = parse_whole(words[1].text());
  if (!cursor || *cursor < 0) return refuse("ERR invalid cursor");
  KeyWalk::Options options;
  if (*cursor != 0) {
    const auto place =
        context_->places.find(static_cast<uint64_t>(*cursor), authentication_.login().identity());
    if (!place) {
      return refuse(
          "ERR unknown cursor: it has expired or belongs to another node or identity; restart with "
          "SCAN 0");
    }
    options.start = *place;
  }
  for (size_t i = 2; i < words.size(); i += 2) {
    const std::string option = lower_case(words[i].text());
    if (i + 1 == words.size()) return refuse(kSyntax);
    const std::string_view value = words[i + 1].text();
    if (option == "match") {
      options.pattern = value;
    } else if (option == "count") {
      const auto count = parse_whole(value);
      if (!count || *count < 1) return refuse(kNotWhole);
      options.page_keys = static_cast<uint32_t>(std::clamp<int64_t>(*count, 100, 10'000));
    } else if (option == "type") {
      options.none = lower_case(value) != "string";
    } else {
      return refuse(kSyntax);
    }
  }
  walk(std::move(options));
}

void Dialog::keys(const Arguments& words) {
  KeyWalk::Options options;
  options.pattern = words[1].text();
  options.page_keys = 10'000;
  options.whole = true;
  walk(std::move(options));
}

void Dialog::walk(KeyWalk::Options options) {
  if (options.pattern.size() > kMostPattern) {
    return refuse("ERR pattern exceeds " + std::to_string(kMostPattern) + " bytes");
  }
  options.stale = stale_;
  options.owner = authentication_.login().identity();
  call_.work = std::make_shared<KeyWalk>(context_, authentication_.login(), loop_, protocol_,
                                         std::move(options));
  call_.is_alone = call_.reads = true;
}

}  // namespace grey::resp
