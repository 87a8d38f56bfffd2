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
          .help = "linearizable (default), or stale to read from any replica"};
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

std::map<std::string, std::string> condition_headers(const Context& context) {
  std::map<std::string, std::string> headers;
  if (const auto match = context.flag("if-match")) {
    std::string revision = *match;
    if (revision.size() >= 2 && revision.front() == '"' && revision.back() == '"') {
      revision = revision.substr(1, revision.size() - 2);
    }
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
  const std::string& tag = found->second;
  const bool is_quoted = tag.size() >= 2 && tag.front() == '"' && tag.back() == '"';
  return escape_for_display(is_quoted ? tag.substr(1, tag.size() - 2) : tag);
}

}  // namespace greyctl
