#include "doctor/redaction.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <string_view>

#include "grey/common/client_identity.h"

namespace greyctl::doctor {
namespace {

constexpr std::string_view kOptionsPrefix = "plugins.options.";
constexpr std::string_view kBundledPlugins[] = {"etcd",    "http",       "kv",   "lmdb",
                                                "memory",  "prometheus", "raft", "resp",
                                                "rocksdb", "swim",       "tcp",  "tls"};

// Whether `rest`, which follows a word such as "key", starts with data: `: x`, ` 'x'` or ` 6b6579`.
bool starts_with_data(std::string_view rest) {
  constexpr size_t kShortestHex = 6;
  if (rest.starts_with(' ')) rest.remove_prefix(1);
  if (rest.find_first_of(":='\"`[") == 0 || rest.starts_with("0x")) return true;
  return std::min(rest.size(), rest.find_first_not_of("0123456789abcdefABCDEF")) >= kShortestHex;
}

// Whether a word starts at `at`, as "key" does in "user_key" and "UserKey" but not in "valkey".
bool starts_word(std::string_view text, size_t at) {
  return at == 0 || std::isalpha(static_cast<unsigned char>(text[at - 1])) == 0 ||
         std::isupper(static_cast<unsigned char>(text[at])) != 0;
}

// Data can contain any delimiter, so everything after its start is dropped.
std::string without_user_data(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  size_t end = std::string::npos;
  for (const std::string_view word : {"key", "keys", "value", "prefix"}) {
    for (size_t at = lower.find(word); at < end; at = lower.find(word, at + 1)) {
      if (starts_word(text, at) && starts_with_data(text.substr(at + word.size()))) {
        end = at + word.size();
      }
    }
  }
  const std::string kept = grey::redact_secrets(text.substr(0, end), SIZE_MAX);
  return end == std::string::npos ? kept : kept + " " + kRedacted;
}

bool is_third_party_option(std::string_view key) {
  if (!key.starts_with(kOptionsPrefix)) return false;
  key.remove_prefix(kOptionsPrefix.size());
  return std::count(std::begin(kBundledPlugins), std::end(kBundledPlugins),
                    key.substr(0, key.find('.'))) == 0;
}

// The JSON parser limits the depth of the recursion.
void redact_value(boost::json::value& value) {
  if (value.is_string()) {
    value = without_user_data(value.get_string());
  } else if (value.is_array()) {
    for (boost::json::value& element : value.get_array()) redact_value(element);
  } else if (value.is_object()) {
    // A plugin's "options" are only its documentation and defaults.
    value.get_object().erase("options");
    for (auto& entry : value.get_object()) {
      if (is_third_party_option(entry.key())) entry.value() = kRedacted;
      redact_value(entry.value());
    }
  }
}

void erase_from_entries(boost::json::value& document, const char* list,
                        std::initializer_list<const char*> names) {
  if (list_at(document, list).empty()) return;
  for (boost::json::value& entry : document.at(list).get_array()) {
    if (!entry.is_object()) continue;
    for (const char* name : names) entry.get_object().erase(name);
  }
}

}  // namespace

Documents redacted(Documents documents) {
  erase_from_entries(documents.stats.body, "busiest_keys", {"key", "key_base64", "truncated"});
  erase_from_entries(documents.stats.body, "busiest_clients", {"identity", "address"});
  erase_from_entries(documents.quotas.body, "quotas", {"prefix", "prefix_base64"});
  for (const DocumentSource& source : kDocumentSources) {
    Document& document = documents.*source.document;
    redact_value(document.body);
    document.error = without_user_data(document.error);
  }
  return documents;
}

}  // namespace greyctl::doctor
