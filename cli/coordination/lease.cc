#include "coordination/lease.h"

#include <algorithm>

#include "api_failure.h"
#include "duration.h"
#include "encoding.h"
#include "json_view.h"

namespace greyctl {
namespace {

bool is_lease_id(const std::string& text) {
  return text.size() == 32 && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// Short enough to get past an endpoint that hangs before Lease::terminate_at().
std::chrono::milliseconds keep_alive_timeout(const Api& api, std::chrono::milliseconds ttl) {
  constexpr std::chrono::milliseconds kShortest{250};
  return std::min(api.timeout(), std::max(ttl / 8, kShortest));
}

}  // namespace

std::string checked_lease_id(const std::string& text) {
  if (is_lease_id(text)) return text;
  throw Failure(kUsage, "'" + escape_for_display(text) +
                            "' is not a lease ID; 'greyctl lease grant' prints one, as 32 "
                            "lowercase hexadecimal digits");
}

std::chrono::milliseconds parse_lease_ttl(const std::string& text) {
  const auto ttl = parse_duration(text);
  if (ttl && *ttl >= std::chrono::seconds(1) && *ttl <= std::chrono::hours(24)) return *ttl;
  throw Failure(kUsage,
                "--ttl must be a duration from 1s to 24h, not '" + escape_for_display(text) + "'");
}

Failure no_such_lease(const std::string& id) {
  return Failure(kNotFound, "lease " + id + " has expired, was revoked or never existed");
}

HttpResponse grant_lease(Api& api, std::chrono::milliseconds ttl, const std::string& near_key) {
  std::string target =
      "/v1/leases?ttl=" + std::to_string(ttl.count()) + "ms&" + api.timeout_parameter();
  if (!near_key.empty()) target += "&key=" + percent_encode(near_key);
  return api.call({.method = "POST", .target = target, .headers = {}, .body = ""});
}

std::optional<HttpResponse> call_lease(Api& api, const char* method, const std::string& id) {
  try {
    return api.call({.method = method,
                     .target = "/v1/leases/" + id + "?" + api.timeout_parameter(),
                     .headers = {},
                     .body = ""},
                    Missing::thing);
  } catch (const ResponseFailure& failure) {
    if (failure.exit_code() != kNotFound) throw;
    return std::nullopt;
  }
}

Lease lease_of(const HttpResponse& response, BootTime sent) {
  const boost::json::value document = parse_document(response.body);
  const std::string id = field(document, "lease");
  const auto ttl = parse_duration(field(document, "ttl"));
  if (!is_lease_id(id) || !ttl || ttl->count() == 0) {
    throw Failure(kFailed, "the response does not describe a lease; is it a Grey API?");
  }
  return {.id = id, .ttl = *ttl, .renewed = sent};
}

LeaseRenewer::LeaseRenewer(const Api& api, const Lease& lease)
    : lease_(lease),
      shortest_timeout_(keep_alive_timeout(api, lease.ttl)),
      longest_timeout_(api.timeout()),
      api_(api.clone(shortest_timeout_, api.stop_token())) {}

void LeaseRenewer::run(const std::function<void(BootTime)>& on_renewed) {
  // Api::wait() does not count a suspension, so the clock is read at least this often.
  constexpr std::chrono::milliseconds kLongestSleep{1000};
  while (true) {
    while (boot_time() < lease_.renew_at()) {
      api_->wait(std::min(lease_.renew_at() - boot_time(), kLongestSleep));
    }
    if (!renew()) return;
    on_renewed(lease_.renewed);
  }
}

// False if the lease has ended. The timeout grows to suit a slow network, and shrinks again after
// an outage.
bool LeaseRenewer::renew() {
  constexpr std::chrono::milliseconds kLongestPause{1000};
  for (std::chrono::milliseconds pause{50};; pause = std::min(2 * pause, kLongestPause)) {
    const auto timeout = api_->timeout();
    lease_.renewed = boot_time();
    try {
      const bool exists = call_lease(*api_, "POST", lease_.id).has_value();
      // Half the timeout must still cover the round trips that open a TLS connection.
      if (boot_time() - lease_.renewed < timeout / 10) set_timeout(timeout / 2);
      return exists;
    } catch (const Failure& failure) {
      if (!is_transient(failure)) throw;
    }
    // More time does not help against a quick refusal. The node gives up at 4/5 of the timeout.
    if (boot_time() - lease_.renewed >= timeout * 3 / 4) set_timeout(2 * timeout);
    api_->fail_over(pause);
  }
}

void LeaseRenewer::set_timeout(std::chrono::milliseconds timeout) {
  timeout = std::clamp(timeout, shortest_timeout_, longest_timeout_);
  if (timeout != api_->timeout()) api_ = api_->clone(timeout, api_->stop_token());
}

}  // namespace greyctl
