#include "api.h"

#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <utility>

#include "api_failure.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"

namespace greyctl {
namespace {

namespace json = boost::json;

constexpr std::chrono::milliseconds kLongestPause{1000};

std::string text_at(const json::object& object, const char* name) {
  const json::value* value = object.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
}

// What the node said is wrong, as a sentence.
Failure failure_of(const HttpResponse& response, Missing on_404) {
  const int status = response.status;
  const bool is_missing = status == 404 && on_404 == Missing::thing;
  const ExitCode code = is_missing || status == 412 ? kNotFound : kFailed;
  json::error_code error;
  const json::value document = json::parse(response.body, error);
  const json::value* inner =
      !error && document.is_object() ? document.get_object().if_contains("error") : nullptr;
  if (inner == nullptr || !inner->is_object()) {
    const std::string answered = response.endpoint + " returned HTTP " + std::to_string(status);
    const auto location = response.headers.find("location");
    if (status / 100 == 3 && location != response.headers.end()) {
      return Failure(kFailed, answered + ": the API is at " + escape_for_display(location->second) +
                                  "; greyctl does not follow redirects, so set --endpoint");
    }
    return Failure(kFailed, answered + " without an error message; is it a Grey API?");
  }
  const json::object& fields = inner->get_object();
  std::string sentence = escape_for_display(text_at(fields, "message"));
  if (sentence.empty()) sentence = "the request failed";
  sentence +=
      " (" + std::to_string(status) + " " + escape_for_display(text_at(fields, "code")) + ")";
  const json::value* retryable = fields.if_contains("retryable");
  if (retryable != nullptr && retryable->is_bool() && retryable->get_bool()) {
    // Waiting does not restore a lost quorum, and such a message has its own advice.
    const bool suggests_recovery = sentence.find("greyctl recover") != std::string::npos;
    if (sentence.find("nothing was ") == std::string::npos) sentence += "; nothing was changed";
    if (!suggests_recovery) sentence += ", try again later";
    return Failure(code, sentence).passing();
  }
  return status == 504 ? Failure(code, sentence).passing().uncertain() : Failure(code, sentence);
}

// A session replays the abort of a transaction, so an abort also settles the earlier attempts.
bool settles_earlier_attempts(const Failure& failure) {
  const auto* response = dynamic_cast<const ResponseFailure*>(&failure);
  if (response == nullptr) return false;
  json::error_code error;
  const json::value document = json::parse(response->body(), error);
  const json::value* inner = member(document, "error");
  return inner != nullptr && field(*inner, "code") == "txn_aborted";
}

}  // namespace

Api::Api(std::vector<Endpoint> endpoints, std::shared_ptr<const TlsIdentity> identity,
         std::chrono::milliseconds timeout, BearerToken token, std::stop_token stop)
    : client_(std::move(endpoints), std::move(identity), timeout, std::move(stop)),
      timeout_(timeout),
      token_(std::move(token)) {}

std::unique_ptr<Api> Api::clone(std::chrono::milliseconds timeout, std::stop_token stop) const {
  auto api = std::make_unique<Api>(client_.endpoints(), client_.identity(), timeout, token_,
                                   std::move(stop));
  api->forbids_changes_ = forbids_changes_;
  api->has_responded_ = has_responded_;
  api->is_token_in_use_ = is_token_in_use_;
  return api;
}

// A secret is kept for as long as it works: the file may have been given another identity's token,
// which cannot renew this one's leases. A 401 means that nothing was done, so repeating is safe.
HttpOutcome Api::exchange_with_token(const HttpRequest& request) {
  // After a rotation without overlap, the file is updated a moment later than the cluster.
  constexpr std::chrono::seconds kFileGrace{3};
  constexpr std::chrono::milliseconds kFilePoll{50};
  const bool may_wait = std::exchange(is_token_in_use_, true) && !token_.path().empty();
  HttpRequest authenticated = request;
  std::optional<std::chrono::steady_clock::time_point> deadline;
  while (true) {
    if (!token_.secret().empty()) {
      authenticated.headers["Authorization"] = "Bearer " + token_.secret();
    }
    HttpOutcome outcome = client_.exchange(authenticated);
    if (client_.stop_token().stop_requested()) throw Cancelled();
    if (outcome.kind != HttpOutcome::Kind::answered || outcome.response.status != 401) {
      return outcome;
    }
    if (!deadline) deadline = std::chrono::steady_clock::now() + kFileGrace;
    const auto is_late = [&] { return std::chrono::steady_clock::now() >= *deadline; };
    bool has_changed = !is_late() && token_.reread();
    for (; !has_changed && may_wait && !is_late(); has_changed = token_.reread()) wait(kFilePoll);
    if (has_changed) continue;
    is_token_in_use_ = false;
    return outcome;
  }
}

HttpResponse Api::call(const HttpRequest& request, Missing on_404) {
  if (forbids_changes_ && request.method != "GET" && !request.is_preview) {
    throw Failure(kFailed, "this form of the command has no dry run; nothing was changed");
  }
  HttpOutcome outcome = exchange_with_token(request);
  switch (outcome.kind) {
    case HttpOutcome::Kind::unreachable:
      throw Failure(kUnreachable,
                    (outcome.is_anybody_there ? "" : "no endpoint responded: ") + outcome.error)
          .passing();
    case HttpOutcome::Kind::unknown:
      throw Failure(
          kFailed,
          outcome.error + "; it is unknown whether the change was made, read before retrying")
          .passing()
          .uncertain();
    case HttpOutcome::Kind::broken:
      throw InterruptedResponse(outcome.error);
    case HttpOutcome::Kind::answered:
      break;
  }
  has_responded_ = true;
  if (outcome.response.status == 401 || outcome.response.status == 403) {
    std::string message = failure_of(outcome.response, on_404).what();
    if (outcome.response.status == 401 && token_.secret().empty()) {
      message += "; pass a token with --token-file FILE, GREY_TOKEN or GREY_TOKEN_FILE";
    }
    throw ResponseFailure(Failure(kFailed, message).denied(), outcome.response);
  }
  if (outcome.response.status < 200 || outcome.response.status > 299) {
    throw ResponseFailure(failure_of(outcome.response, on_404), outcome.response);
  }
  return std::move(outcome.response);
}

void Api::retry(const std::function<void()>& attempt) {
  constexpr int kTimeouts = 3;
  const auto deadline = std::chrono::steady_clock::now() + kTimeouts * timeout_;
  std::optional<Failure> uncertain;
  for (std::chrono::milliseconds pause{50};; pause = std::min(2 * pause, kLongestPause)) {
    try {
      return attempt();
    } catch (const Failure& failure) {
      if (!failure.passes()) {
        if (!uncertain || settles_earlier_attempts(failure)) throw;
        throw Failure(kFailed, std::string(uncertain->what()) +
                                   "; a retry failed: " + without_no_change_claim(failure))
            .uncertain();
      }
      if (failure.is_uncertain()) uncertain = failure;
      const bool may_recover = has_responded_ || uncertain;
      if (!may_recover || std::chrono::steady_clock::now() >= deadline) {
        throw uncertain.value_or(failure);
      }
    }
    client_.fail_over(pause);
  }
}

void Api::persist(const std::function<void()>& attempt) {
  for (std::chrono::milliseconds pause{50};; pause = std::min(2 * pause, kLongestPause)) {
    try {
      return attempt();
    } catch (const Failure& failure) {
      if (!is_transient(failure)) throw;
    }
    client_.fail_over(pause);
  }
}

void Api::wait(std::chrono::milliseconds pause) const {
  client_.wait(pause);
  if (client_.stop_token().stop_requested()) throw Cancelled();
}

HttpResponse Api::call_with_retries(const HttpRequest& request) {
  HttpResponse response;
  retry([&] { response = call(request); });
  return response;
}

std::string Api::get(const std::string& target) {
  return call({.method = "GET",
               .target = target,
               .headers = {{"Accept", "application/json"}},
               .body = ""})
      .body;
}

std::string Api::timeout_parameter() const {
  constexpr int64_t kLongestMs = 30'000;  // The API's own limit.
  const int64_t wait_ms = std::clamp<int64_t>(timeout_.count() * 4 / 5, 1, kLongestMs);
  return "timeout=" + std::to_string(wait_ms) + "ms";
}

void call_if_supported(Api& api, const HttpRequest& request) {
  try {
    api.call(request);
  } catch (const ResponseFailure& failure) {
    if (failure.status() != 404 && failure.status() != 501) throw;
  }
}

json::value parse_document(const std::string& text) {
  json::error_code error;
  json::value document = json::parse(text, error);
  if (error) throw Failure(kFailed, "the response is not valid JSON: " + error.message());
  return document;
}

}  // namespace greyctl
