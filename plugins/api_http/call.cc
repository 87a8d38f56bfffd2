#include "call.h"

#include <algorithm>

#include "grey/common/client_identity.h"

namespace grey::http {
namespace {

constexpr uint64_t kMaxTimeoutMs = 30'000;

bool has_word(std::string_view words, std::string_view word) {
  while (!words.empty()) {
    const std::string_view first = words.substr(0, words.find(' '));
    if (first == word) return true;
    words.remove_prefix(std::min(words.size(), first.size() + 1));
  }
  return false;
}

}  // namespace

ExchangePtr fixed(Response response) {
  return std::make_shared<FixedExchange>(std::move(response));
}
ExchangePtr bad_request(std::string_view message) {
  return fixed(error_response(400, "bad_request", message));
}
ExchangePtr not_implemented(std::string_view what) {
  return fixed(error_response(501, "not_implemented",
                              std::string(what) + " is not implemented in this version"));
}
ExchangePtr method_not_allowed(const std::string& allowed) {
  Response response = error_response(405, "method_not_allowed", "this path allows " + allowed);
  response.fields = "Allow: " + allowed + "\r\n";
  return fixed(std::move(response));
}
ExchangePtr key_too_large(const Call& call) {
  return fixed(error_response(
      413, "too_large",
      "the key is larger than " + std::to_string(call.context->max_key_bytes) + " bytes"));
}

ExchangePtr Call::check_permission(KvPermission permission, const char* name, bool is_final,
                                   std::string_view key) {
  if (permission != KvPermission::none && context->sign_in && context->sign_in->is_pending() != 0) {
    deferred_checks.push_back({permission, name, is_final, std::string(key)});
    return nullptr;
  }
  const auto denial = grey::check_permission(context->caller, permission, name, is_final, key);
  return denial ? fixed(kv_error_response(denial->code, denial->message)) : nullptr;
}

bool Call::check_query(std::string_view known) {
  for (size_t i = 0; i < target->query.size(); ++i) {
    const std::string& name = target->query[i].first;
    if (!has_word(known, name)) {
      error = "unknown parameter \"" + name + "\"";
      return false;
    }
    for (size_t k = 0; k < i; ++k) {
      if (target->query[k].first != name) continue;
      error = "parameter \"" + name + "\" is given twice";
      return false;
    }
  }
  return read_timeout();
}

bool Call::read_timeout() {
  const std::string* text = target->find("timeout");
  if (!text) return true;
  const auto value = parse_duration_ms(*text);
  if (!value || *value == 0 || *value > kMaxTimeoutMs) {
    error = "timeout must be a duration up to 30s, such as 500ms";
    return false;
  }
  timeout_ms = *value;
  return true;
}

bool Call::read_boolean(std::string_view name, bool* value) {
  const std::string* text = target->find(name);
  if (!text) return true;
  if (*text != "true" && *text != "false") {
    error = std::string(name) + " must be true or false";
    return false;
  }
  *value = *text == "true";
  return true;
}

bool Call::read_consistency(KvConsistency* value) {
  const std::string* text = target->find("consistency");
  if (!text || *text == "linearizable") return true;
  if (*text != "stale") {
    error = "consistency must be linearizable or stale";
    return false;
  }
  *value = KvConsistency::stale;
  return true;
}

}  // namespace grey::http
