#include "kv_exchange.h"

#include "leased_put.h"

namespace grey::http {
namespace {

// A cache may keep a value, and has to ask whether it is still the one; no browser takes a value
// for a script.
constexpr char kValueFields[] =
    "Cache-Control: no-cache\r\n"
    "X-Content-Type-Options: nosniff\r\n";

// `revision` is the key's current one, or 0 if it is missing.
Response condition_failed(uint64_t revision, const char* message = kConditionFailed) {
  Response response = kv_error_response(KvCode::condition_failed, message);
  if (revision != 0) response.fields = etag_field(revision);
  return response;
}

// The cluster could not serve the request, as opposed to rejecting the request or its sender.
bool is_unavailable(KvCode code) {
  const int status = status_of(code);
  return status == 429 || status == 503 || status == 504 || status == 507;
}

}  // namespace

std::string etag_field(uint64_t revision) {
  return "ETag: \"" + std::to_string(revision) + "\"\r\n";
}

std::string age_field(uint64_t age_ms) {
  return age_ms == kAgeUnknown ? std::string() : "Grey-Age-Ms: " + std::to_string(age_ms) + "\r\n";
}

void KvExchange::run() {
  if (request_.operation != KvOperation::get && allowed.empty()) {
    // No key has this revision. The write is submitted only to learn the current ETag.
    request_.condition = KvCondition::revision_is;
    request_.revision = UINT64_MAX;
  } else if (request_.operation != KvOperation::get) {
    set_condition(allowed, &request_);
  }
  key_buffer_ = Buffer::copy_of(key);
  request_.struct_size = sizeof(request_);
  request_.key = key_buffer_.ref();
  request_.value = value_.ref();
  request_.deadline_ns = loop_->now_ns() + timeout_ms * 1'000'000;
  if (lease) return submit_leased_put(context_->txns, loop_, request_, *lease, this);
  context_->kv->submit(loop_, &request_, this);
}

void KvExchange::done(const KvResponse* answer) noexcept {
  if (request_.operation == KvOperation::get) {
    Response response = answer_of_get(*answer);
    if (request_.consistency == KvConsistency::stale) response.fields += age_field(answer->age_ms);
    response.value.empty() ? finish(std::move(response)) : finish_read(std::move(response));
    return;
  }
  Response response;
  if (answer->code == KvCode::condition_failed) {
    response = condition_failed(answer->revision, lease ? answer->message : kConditionFailed);
  } else if (allowed.empty() && is_unavailable(answer->code)) {
    response = condition_failed(0);  // Only the ETag is unknown: the write cannot be applied.
  } else if (answer->code != KvCode::ok) {
    response = kv_error_response(answer->code, answer->message);
  } else if (request_.operation == KvOperation::put) {
    // The repeat of a put with a lease does not know its revision.
    if (answer->revision != 0) response.fields = etag_field(answer->revision);
  } else {
    response.status = 204;
  }
  finish(std::move(response));
}

// Conditions are for what would be sent without them: a key that is missing is just that.
Response KvExchange::answer_of_get(const KvResponse& answer) const {
  if (answer.code != KvCode::ok) return kv_error_response(answer.code, answer.message);
  if (!allowed.contains(answer.revision)) return condition_failed(answer.revision);
  Response response;
  response.fields = etag_field(answer.revision) + kValueFields;
  if (answer.expires_ms != 0) {
    response.fields += "Grey-Ttl-Ms: " + std::to_string(answer.expires_ms) + "\r\n";
  }
  if (!news.contains(answer.revision)) {
    response.status = 304;
    return response;
  }
  response.content_type = "application/octet-stream";
  response.value = Buffer(answer.value);
  return response;
}

}  // namespace grey::http
