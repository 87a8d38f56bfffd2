#include "repository/s3_store.h"

#include <algorithm>
#include <set>
#include <utility>

#include "encoding.h"
#include "failure.h"
#include "repository/aws_signature.h"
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

// Buckets with Object Lock require it. Empty where OpenSSL forbids MD5.
std::string content_md5(std::string_view body) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(body.data(), body.size(), digest, &size, EVP_md5(), nullptr) != 1) return "";
  unsigned char text[2 * EVP_MAX_MD_SIZE];
  EVP_EncodeBlock(text, digest, static_cast<int>(size));
  return reinterpret_cast<const char*>(text);
}

void add_upload_headers(WebRequest& request, const ServerEncryption& encryption) {
  const auto add = [&request](const char* name, const std::string& value) {
    if (!value.empty()) request.headers[name] = value;
  };
  add("content-type", "application/octet-stream");
  add("content-md5", content_md5(request.body));
  add("x-amz-server-side-encryption", encryption.algorithm);
  add("x-amz-server-side-encryption-aws-kms-key-id", encryption.kms_key_id);
}

std::string s3_advice(const std::string& method, long status, const S3Error& error) {
  const std::string& code = error.code;
  if (code == "NoSuchBucket") return "create the bucket first";
  if (code == "RequestTimeTooSkewed") return "correct this machine's clock";
  if (code == "InvalidObjectState") {
    return "the object is archived; restore it from its storage class, and exclude the repository "
           "from lifecycle transitions";
  }
  if (code.starts_with("KMS.") || error.message.find(" kms:") != std::string::npos) {
    return "backups need kms:GenerateDataKey and kms:Decrypt on an enabled KMS key";
  }
  if (code == "AccessDenied") {
    return std::string(method == "PUT" ? "if the bucket's policy requires server-side encryption, "
                                         "check --sse and --sse-kms-key-id; "
                                       : "") +
           "backups need s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject";
  }
  if (status == 403 || rejects_credentials(error)) return "check the S3 credentials";
  if (status / 100 == 3) return "such redirects are not followed, so check AWS_ENDPOINT_URL";
  return "";
}

std::string s3_problem(const std::string& method, const WebResponse& response,
                       const S3Error& error) {
  if (response.status == 200 && error.code.empty()) return "the response is not a valid S3 listing";
  const std::string advice = s3_advice(method, response.status, error);
  return response_problem(response, error) + (advice.empty() ? "" : "; " + advice);
}

bool is_s3_success(const std::string& method, const WebResponse& response) {
  if (method == "GET") return response.status == 200 || response.status == 204;
  const bool was_absent = method == "DELETE" && response.status == 404;
  // A server that has already sent its status reports an error in the body.
  return (response.status / 100 == 2 || was_absent) && parse_s3_error(response.body).code.empty();
}

}  // namespace

S3Store::S3Store(S3Location location, ServerEncryption encryption, EnvironmentLookup variable,
                 std::stop_token stop, Warn warn)
    : location_(std::move(location)),
      encryption_(std::move(encryption)),
      variable_(std::move(variable)),
      stop_(std::move(stop)),
      warn_(std::move(warn)) {}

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

std::optional<std::string> S3Store::send(const Request& request, const char* action,
                                         const std::string& name, const BodyCheck& is_valid) {
  bool has_changed_region = false;
  bool has_renewed = false;
  for (int attempts = 1;; ++attempts) {
    const Access access = load_access();
    const S3Settings& settings = access.settings;
    WebResponse response = attempt(access, request);
    const bool is_success = is_s3_success(request.method, response);
    if (is_success && (!is_valid || is_valid(response.body))) return std::move(response.body);
    const S3Error error =
        without_token(parse_s3_error(response.body), access.credentials.session_token);
    if (error.code == "NoSuchKey" && request.method != "PUT" && !is_valid) return std::nullopt;
    const std::string& region = error.region.empty() ? response.bucket_region : error.region;
    const bool is_misdirected = response.status / 100 == 3 || response.status == 400;
    if (is_misdirected && is_region_name(region) && region != settings.region &&
        !std::exchange(has_changed_region, true)) {
      const std::lock_guard lock(mutex_);
      bucket_region_ = region;
      continue;
    }
    if (rejects_credentials(error) && !settings.credentials.is_static()) {
      credentials_.discard(access.credentials);
      if (!std::exchange(has_renewed, true)) continue;
    }
    const bool may_pass = response.status == 0 ? !response.is_permanent
                                               : is_success || is_retryable(response.status, error);
    if (!may_pass || attempts >= settings.max_attempts) {
      std::string message = std::string("cannot ") + action + " " +
                            escape_for_display(location() + "/" + name) + ": " +
                            s3_problem(request.method, response, error);
      if (response.status == 403 || rejects_credentials(error)) {
        message += " (the credentials come from " + settings.credentials.description + ")";
      }
      if (error.code == "InvalidObjectState") throw UnreadableObject(message);
      throw Failure(kFailed, message);
    }
    pause_for(s3_backoff(attempts, response.retry_after), stop_);
  }
}

// Once the settings have worked, any failure is retried: a tool may be rewriting their files.
S3Store::Access S3Store::load_access() {
  for (int attempts = 1;; ++attempts) {
    try {
      Access access{load_s3_settings(variable_), {}};
      if (!access.settings.endpoint.empty()) {
        had_endpoint_ = true;
      } else if (had_endpoint_) {
        throw Failure(
            kFailed, "the AWS profile has lost its endpoint_url; restart greyctl to use Amazon S3");
      }
      const std::string& warning = access.settings.credentials.warning;
      if (warn_ && !warning.empty() && !has_warned_.exchange(true)) warn_(warning);
      max_attempts_ = access.settings.max_attempts;
      access.credentials = credentials_.get(access.settings, stop_);
      had_access_ = true;
      const std::lock_guard lock(mutex_);
      if (!bucket_region_.empty()) access.settings.region = bucket_region_;
      return access;
    } catch (const Failure& failure) {
      if (!failure.passes() && !had_access_) throw;
      if (attempts >= max_attempts_) throw Failure(kFailed, failure.what());
    }
    pause_for(s3_backoff(attempts, {}), stop_);
  }
}

// Amazon redirects requests for a new bucket until its DNS name has propagated.
WebResponse S3Store::attempt(const Access& access, const Request& request) {
  constexpr int kMostRedirects = 3;
  WebRequest web{request.method, bucket_url(access.settings, location_.bucket) + request.target,
                 request.body};
  if (request.method == "PUT") add_upload_headers(web, encryption_);
  for (int redirects = 0;; ++redirects) {
    WebResponse response = exchange(access, web);
    if (response.status != 307 || redirects == kMostRedirects) return response;
    const auto target = redirect_target(parse_web_url(web.url).value(), response.location);
    if (!target) return response;
    web.url = target->text();
  }
}

WebResponse S3Store::exchange(const Access& access, WebRequest request) {
  sign_request(request, access.credentials, access.settings.region, "s3");
  std::unique_lock lock(mutex_);
  if (idle_.empty()) idle_.push_back(std::make_unique<WebConnection>());
  std::unique_ptr<WebConnection> connection = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  WebResponse response = connection->exchange(request, access.settings.ca_bundle, stop_);
  lock.lock();
  idle_.push_back(std::move(connection));
  return response;
}

}  // namespace greyctl::backups
