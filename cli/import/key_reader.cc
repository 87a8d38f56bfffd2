#include "import/key_reader.h"

#include <span>
#include <utility>

#include "api_failure.h"
#include "duration.h"
#include "grey/common/base64.h"
#include "json_view.h"
#include "verbs/kv_conditions.h"

namespace greyctl {
namespace {

constexpr size_t kReadRequestBytes = 64 << 10;

// A read has no outcome that could be unknown.
[[noreturn]] void throw_as_transient(const Failure& failure) {
  throw Failure(failure.exit_code(), failure.what()).passing();
}

KeyState refused_key(const Failure& failure) {
  KeyState state;
  state.refusal = failure;
  state.is_too_long = is_size_refusal(failure);
  return state;
}

uint64_t parse_ttl_ms(const std::string& text) {
  const auto ttl = parse_duration(text);
  return ttl ? static_cast<uint64_t>(ttl->count()) : 0;
}

// For a key or value that does not fit in a batch.
KeyState read_one_key(Api& api, const std::string& key) {
  try {
    HttpResponse response = api.call({.method = "GET",
                                      .target = kv_target(key) + "?" + api.timeout_parameter(),
                                      .headers = {},
                                      .body = ""},
                                     Missing::thing);
    KeyState state;
    state.revision = revision_of(response);
    state.ttl_ms = parse_ttl_ms(response.headers["grey-ttl-ms"] + "ms");
    state.value = std::move(response.body);
    return state;
  } catch (const Failure& failure) {
    if (failure.passes()) throw_as_transient(failure);
    return failure.exit_code() == kNotFound ? KeyState() : refused_key(failure);
  }
}

Failure failure_of_get(const boost::json::value& error) {
  return {kFailed, field(error, "message") + " (" + field(error, "code") + ")"};
}

KeyState state_of_result(const boost::json::value& result) {
  if (const boost::json::value* error = member(result, "error")) {
    return field(*error, "code") == "not_found" ? KeyState() : refused_key(failure_of_get(*error));
  }
  KeyState state;
  state.revision = field(result, "revision");
  state.value = optional_bytes_field(result, "value").value_or("");
  state.ttl_ms = ttl_ms_of(result);
  return state;
}

// Visits the first keys, and at least one.
void read_first_keys(Api& api, std::span<const std::string> keys,
                     const std::function<void(const KeyState&)>& visit) {
  std::string body = R"({"ops":[)";
  size_t count = 0;
  for (; count < keys.size() && body.size() < kReadRequestBytes; ++count) {
    body.append(R"({"get":{"key_base64":")").append(grey::to_base64(keys[count])).append("\"}},");
  }
  body.back() = ']';
  HttpResponse response;
  try {
    response = api.call({.method = "POST",
                         .target = "/v1/batch?" + api.timeout_parameter(),
                         .headers = {{"Content-Type", "application/json"}},
                         .body = body + "}"});
  } catch (const Failure& failure) {
    if (failure.passes()) throw_as_transient(failure);
    if (!is_size_refusal(failure)) {
      for (size_t i = 0; i < count; ++i) visit(refused_key(failure));
      return;
    }
    if (count > 1) return read_first_keys(api, keys.first(count / 2), visit);
    return visit(read_one_key(api, keys.front()));
  }
  const boost::json::value document = parse_document(response.body);
  const boost::json::array& results = array_field(document, "results");
  if (results.size() < count) throw Failure(kFailed, "the response lacks the results of some keys");
  for (size_t i = 0; i < count; ++i) {
    const boost::json::value* error = member(results[i], "error");
    if (error != nullptr && field(*error, "code") == "too_large") {
      if (i == 0) visit(read_one_key(api, keys.front()));
      return;
    }
    if (error != nullptr && is_true(*error, "retryable")) {
      if (i != 0) return;
      throw failure_of_get(*error).passing();
    }
    visit(state_of_result(results[i]));
  }
}

}  // namespace

void read_keys(Api& api, const std::vector<std::string>& keys, const KeyVisitor& visit) {
  size_t done = 0;
  while (done < keys.size()) {
    api.retry([&] {
      read_first_keys(api, std::span(keys).subspan(done),
                      [&](const KeyState& state) { visit(done++, state); });
    });
  }
}

uint64_t ttl_ms_of(const boost::json::value& item) {
  return parse_ttl_ms(field(item, "ttl"));
}

bool is_size_refusal(const Failure& failure) {
  const auto* response = dynamic_cast<const ResponseFailure*>(&failure);
  const int status = response == nullptr ? 0 : response->status();
  return status == 413 || status == 414 || status == 431;
}

}  // namespace greyctl
