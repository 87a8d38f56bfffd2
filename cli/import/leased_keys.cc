#include "import/leased_keys.h"

#include <span>

#include "api_failure.h"
#include "duration.h"
#include "failure.h"
#include "grey/common/base64.h"
#include "json_view.h"
#include "verbs/kv_conditions.h"

namespace greyctl {
namespace {

constexpr size_t kLeaseIdDigits = 32;
constexpr size_t kTtlRequestBytes = 64 << 10;

// A read has no outcome that could be unknown.
[[noreturn]] void throw_as_transient(const Failure& failure) {
  throw Failure(failure.exit_code(), failure.what()).passing();
}

// For a key or value that does not fit in a batch.
uint64_t read_one_ttl(Api& api, const std::string& key) {
  try {
    const HttpResponse response =
        api.call({.method = "GET",
                  .target = kv_target(key) + "?" + api.timeout_parameter(),
                  .headers = {},
                  .body = ""},
                 Missing::thing);
    const auto header = response.headers.find("grey-ttl-ms");
    if (header == response.headers.end()) return 0;
    return static_cast<uint64_t>(
        parse_duration(header->second + "ms").value_or(std::chrono::milliseconds(0)).count());
  } catch (const Failure& failure) {
    if (failure.passes()) throw_as_transient(failure);
    return 0;
  }
}

// Appends the TTLs of the first keys, and of at least one.
void read_first_ttls(Api& api, std::span<const std::string> keys, std::vector<uint64_t>* ttls) {
  std::string body = R"({"ops":[)";
  size_t count = 0;
  for (; count < keys.size() && body.size() < kTtlRequestBytes; ++count) {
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
    const auto* refusal = dynamic_cast<const ResponseFailure*>(&failure);
    if (refusal == nullptr || refusal->status() != 413) return ttls->resize(ttls->size() + count);
    if (count > 1) return read_first_ttls(api, keys.first(count / 2), ttls);
    return ttls->push_back(read_one_ttl(api, keys.front()));
  }
  const boost::json::value document = parse_document(response.body);
  const boost::json::array& results = array_field(document, "results");
  for (size_t i = 0; i < count; ++i) {
    const boost::json::value* error = i < results.size() ? member(results[i], "error") : nullptr;
    if (error != nullptr && field(*error, "code") == "too_large") {
      if (i == 0) ttls->push_back(read_one_ttl(api, keys.front()));
      return;
    }
    if (error != nullptr && is_true(*error, "retryable")) {
      if (i != 0) return;
      throw Failure(kFailed, field(*error, "message") + " (" + field(*error, "code") + ")")
          .passing();
    }
    ttls->push_back(i < results.size() ? ttl_ms_of(results[i]) : 0);
  }
}

}  // namespace

bool is_lease_ttl(uint64_t ttl_ms) {
  const std::chrono::milliseconds ttl(ttl_ms);
  return ttl >= std::chrono::seconds(1) && ttl <= std::chrono::hours(24);
}

bool is_lock_key(std::string_view key, uint64_t ttl_ms) {
  constexpr std::string_view kPrefix = "lock/{";
  if (ttl_ms == 0 || !key.starts_with(kPrefix)) return false;
  key.remove_prefix(kPrefix.size());
  const size_t name_end = key.find_first_of("{}/");
  if (name_end == 0 || name_end == key.npos || key.substr(name_end, 2) != "}/") return false;
  const std::string_view lease = key.substr(name_end + 2);
  return lease.size() == kLeaseIdDigits && lease.find_first_not_of("0123456789abcdef") == key.npos;
}

uint64_t ttl_ms_of(const boost::json::value& item) {
  const auto ttl = parse_duration(field(item, "ttl"));
  return ttl ? static_cast<uint64_t>(ttl->count()) : 0;
}

std::vector<uint64_t> read_ttls(Api& api, const std::vector<std::string>& keys) {
  std::vector<uint64_t> ttls;
  while (ttls.size() < keys.size()) {
    api.retry([&] { read_first_ttls(api, std::span(keys).subspan(ttls.size()), &ttls); });
  }
  return ttls;
}

}  // namespace greyctl
