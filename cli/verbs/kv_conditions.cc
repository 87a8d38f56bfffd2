#include "verbs/kv_conditions.h"

#include "duration.h"
#include "encoding.h"
#include "failure.h"

namespace greyctl {

Flag if_match_flag() {
  return {.name = "if-match",
          .value = "REV",
          .help = "only if the key has this revision; '*': only if it exists"};
}

Flag if_none_match_flag() {
  return {.name = "if-none-match", .value = "*", .help = "only if the key does not exist yet"};
}

Flag consistency_flag() {
  return {.name = "consistency",
          .value = "KIND",
          .help = "linearizable (default), or stale to read from any replica",
          .choices = {.words = {"linearizable", "stale"}}};
}

std::string consistency_of(const Context& context) {
  std::string consistency = context.flag("consistency").value_or("linearizable");
  if (consistency != "linearizable" && consistency != "stale") {
    throw Failure(kUsage, "--consistency must be linearizable or stale, not '" +
                              escape_for_display(consistency) + "'");
  }
  return consistency;
}

const std::string& checked_ttl(const std::string& text, const std::string& what) {
  const auto duration = parse_duration(text);
  if (!duration || duration->count() == 0) {
    throw Failure(
        kUsage,
        what + " must be a positive duration of at most 100 years, like 30s, 1h30m or 7d, not '" +
            escape_for_display(text) + "'");
  }
  return text;
}

const std::string& checked_key(const std::string& key) {
  if (key.empty()) throw Failure(kUsage, "a key must not be empty");
  return key;
}

std::string kv_target(const std::string& key) {
  return "/v1/kv/" + percent_encode(checked_key(key));
}

std::string unquoted_revision(const std::string& text) {
  const bool is_quoted = text.size() >= 2 && text.front() == '"' && text.back() == '"';
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

std::map<std::string, std::string> condition_headers(const Context& context) {
  std::map<std::string, std::string> headers;
  if (const auto match = context.flag("if-match")) {
    const std::string revision = unquoted_revision(*match);
    bool possible = !revision.empty();
    for (const char c : revision) possible = possible && c > 0x20 && c < 0x7F && c != '"';
    if (!possible) {
      throw Failure(kUsage, "'" + escape_for_display(*match) +
                                "' is not a revision; kv get -o json shows a key's revision");
    }
    headers["If-Match"] = revision == "*" ? revision : "\"" + revision + "\"";
  }
  if (const auto none_match = context.flag("if-none-match")) {
    if (*none_match != "*") throw Failure(kUsage, "--if-none-match takes only '*'");
    if (!headers.empty()) {
      throw Failure(kUsage, "--if-match and --if-none-match are mutually exclusive");
    }
    headers["If-None-Match"] = "*";
  }
  return headers;
}

std::string revision_of(const HttpResponse& response) {
  const auto found = response.headers.find("etag");
  if (found == response.headers.end()) return "";
  return escape_for_display(unquoted_revision(found->second));
}

}  // namespace greyctl
