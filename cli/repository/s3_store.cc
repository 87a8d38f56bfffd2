#include "repository/s3_store.h"

#include <algorithm>
#include <set>
#include <utility>

#include "encoding.h"
#include "failure.h"
#include "repository/digest.h"
#include "repository/pause.h"
#include "repository/s3_replies.h"

namespace greyctl::backups {
namespace {

std::chrono::milliseconds s3_backoff(int attempt, std::chrono::seconds retry_after) {
  constexpr std::chrono::seconds kLongest{20};
  const uint64_t ceiling_ms = uint64_t{100} << std::min(attempt, 7);
  const std::chrono::milliseconds jittered(ceiling_ms / 2 + random_id() % (ceiling_ms / 2));
  return std::max<std::chrono::milliseconds>(jittered, std::min(retry_after, kLongest));
}

std::string s3_advice(long status, const std::string& code) {
  if (code == "NoSuchBucket") return "create the bucket first";
  if (code == "RequestTimeTooSkewed") return "correct this machine's clock";
  if (code == "AccessDenied") {
    return "backups need s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject";
  }
  if (status == 403 || code == "ExpiredToken") return "check the S3 credentials";
  if (status / 100 == 3) return "redirects are not followed, so check AWS_ENDPOINT_URL";
  return "";
}

std::string s3_problem(const S3Response& response, const S3Error& error) {
  constexpr size_t kLongestQuote = 300;
  if (response.status == 0) return escape_for_display(response.transport_error);
  if (response.status / 100 == 2) return "the response is not a valid S3 listing";
  std::string text = "HTTP " + std::to_string(response.status);
  if (!error.code.empty()) text += " " + error.code;
  if (!error.message.empty()) text += " (" + error.message + ")";
  const std::string advice = s3_advice(response.status, error.code);
  return escape_for_display(text.substr(0, kLongestQuote)) + (advice.empty() ? "" : "; " + advice);
}

}  // namespace

S3Store::S3Store(S3Location location, EnvironmentLookup variable, std::stop_token stop)
    : location_(std::move(location)), variable_(std::move(variable)), stop_(std::move(stop)) {}

std::string S3Store::location() const {
  std::string url = "s3://" + location_.bucket + "/" + location_.prefix;
  url.pop_back();
  return url;
}

std::string S3Store::target_of(const std::string& name) const {
  const std::string key = location_.prefix + name;
  std::string target;
  for (size_t start = 0; start < key.size();) {
    const size_t end = std::min(key.find('/', start), key.size());
    target += "/" + percent_encode(std::string_view(key).substr(start, end - start));
    start = end + 1;
  }
  return target;
}

void S3Store::put(const std::string& name, std::string_view bytes) {
  send({"PUT", target_of(name), bytes}, "write", name);
}

std::optional<std::string> S3Store::get(const std::string& name) {
  return send({"GET", target_of(name)}, "read", name);
}

void S3Store::remove(const std::string& name) {
  send({"DELETE", target_of(name)}, "delete", name);
}

void S3Store::list(const std::string& directory, const std::string& after, const Visitor& visit) {
  const std::string prefix = location_.prefix + directory;
  std::set<std::string> used_tokens;
  std::optional<S3Page> page = S3Page();
  do {
    const std::string token = page->next_token;
    if (!used_tokens.insert(token).second) {
      throw Failure(kFailed, "cannot list " + escape_for_display(location()) +
                                 ": the server repeats a continuation token");
    }
    std::string target = "/?";
    if (!token.empty()) target += "continuation-token=" + percent_encode(token) + "&";
    target += "encoding-type=url&list-type=2&prefix=" + percent_encode(prefix);
    if (token.empty() && !after.empty()) {
      target += "&start-after=" + percent_encode(location_.prefix + after);
    }
    send({"GET", target}, "list", directory,
         [&page](std::string_view body) { return (page = parse_s3_page(body)).has_value(); });
    for (const std::string_view key : page->keys) {
      if (!key.starts_with(prefix)) {
        throw Failure(kFailed, "cannot list " + escape_for_display(location()) +
                                   ": the server returned a key outside the requested prefix");
      }
      const std::string_view name = key.substr(location_.prefix.size());
      if (name > after) visit(name);
    }
  } while (!page->next_token.empty());
}

std::optional<std::string> S3Store::send(const S3Request& request, const char* action,
                                         const std::string& name, const BodyCheck& is_valid) {
  bool has_changed_region = false;
  for (int attempts = 1;; ++attempts) {
    S3Settings settings = load_s3_settings(variable_);
    S3Response response = attempt(settings, request);
    const bool is_success = response.status == 200 || response.status == 204;
    if (is_success && (!is_valid || is_valid(response.body))) return std::move(response.body);
    const S3Error error = parse_s3_error(response.body);
    if (error.code == "NoSuchKey" && request.method != "PUT" && !is_valid) return std::nullopt;
    const std::string& region = error.region.empty() ? response.bucket_region : error.region;
    const bool is_misdirected = response.status / 100 == 3 || response.status == 400;
    if (is_misdirected && is_region_name(region) && region != settings.region &&
        !std::exchange(has_changed_region, true)) {
      const std::lock_guard lock(mutex_);
      bucket_region_ = region;
      continue;
    }
    const bool may_pass = response.status == 0 ? !response.is_permanent
                                               : is_success || is_retryable(response.status, error);
    if (!may_pass || attempts >= settings.max_attempts) {
      throw Failure(kFailed, std::string("cannot ") + action + " " +
                                 escape_for_display(location() + "/" + name) + ": " +
                                 s3_problem(response, error));
    }
    pause_for(s3_backoff(attempts, response.retry_after), stop_);
  }
}

S3Response S3Store::attempt(S3Settings& settings, const S3Request& request) {
  std::unique_lock lock(mutex_);
  if (!bucket_region_.empty()) settings.region = bucket_region_;
  if (idle_.empty()) idle_.push_back(std::make_unique<S3Connection>());
  std::unique_ptr<S3Connection> connection = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  S3Response response = connection->exchange(settings, location_.bucket, request, stop_);
  lock.lock();
  idle_.push_back(std::move(connection));
  return response;
}

}  // namespace greyctl::backups
