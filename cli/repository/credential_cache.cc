#include "repository/credential_cache.h"

#include <algorithm>
#include <boost/json/parse.hpp>

#include "clock.h"
#include "encoding.h"
#include "failure.h"
#include "import/utf16.h"
#include "json_view.h"
#include "read_file.h"
#include "repository/aws_signature.h"
#include "repository/credential_process.h"
#include "repository/s3_replies.h"
#include "repository/saved_text.h"
#include "repository/utc_time.h"

namespace greyctl::backups {
namespace {

// Read for each renewal, because Kubernetes rotates the file.
std::string identity_token(const CredentialSource& source) {
  if (source.token_file.empty()) return source.token;
  const FileText file = read_file(source.token_file, size_t{64} << 10);
  std::string token(visible_part(decode_if_utf16(file.text)));
  if (!token.empty()) return token;
  throw Failure(kFailed, "cannot read the token file '" + escape_for_display(source.token_file) +
                             "': " + (file.error.empty() ? "it is empty" : file.error));
}

std::string request_credentials(const WebRequest& request, const std::string& action,
                                const std::string& token, const S3Settings& settings,
                                const std::stop_token& stop) {
  WebResponse response = WebConnection().exchange(request, settings.ca_bundle, stop);
  if (response.status == 200) return std::move(response.body);
  const S3Error error = without_token(parse_s3_error(response.body), token);
  const std::string message = "cannot " + action + ": " + response_problem(response, error);
  if (response.status == 0 ? response.is_permanent : !is_retryable(response.status, error)) {
    throw Failure(kFailed, message);
  }
  throw Failure(kFailed, message).passing();
}

AwsCredentials container_credentials(const S3Settings& settings, const std::stop_token& stop) {
  WebRequest request{"GET", settings.credentials.url};
  request.bypasses_proxy = request.url.starts_with("http://");
  const std::string token = identity_token(settings.credentials);
  if (token.find_first_of("\r\n") != std::string::npos) {
    throw Failure(kUsage, "the container authorization token contains a line break");
  }
  if (!token.empty()) request.headers["authorization"] = token;
  return parse_json_credentials(
      request_credentials(request, "get container credentials", token, settings, stop), "Token",
      "the container credential endpoint");
}

// Without a `caller`, it presents the web identity.
AwsCredentials assume_role(const AwsRole& role, const std::optional<AwsCredentials>& caller,
                           const S3Settings& settings, const std::stop_token& stop) {
  const std::string action = caller ? "AssumeRole" : "AssumeRoleWithWebIdentity";
  std::string form = "Action=" + action + "&Version=2011-06-15";
  const auto add = [&form](const char* name, const std::string& value) {
    if (!value.empty()) form.append("&").append(name).append("=").append(percent_encode(value));
  };
  add("RoleArn", role.arn);
  add("RoleSessionName",
      role.session_name.empty() ? "greyctl-" + std::to_string(now_ms()) : role.session_name);
  add("DurationSeconds", role.duration_seconds);
  const std::string token = caller ? caller->session_token : identity_token(settings.credentials);
  if (caller) {
    add("ExternalId", role.external_id);
  } else {
    add("WebIdentityToken", token);
  }
  WebRequest request{"POST", settings.sts_url, form};
  request.headers["content-type"] = "application/x-www-form-urlencoded";
  if (caller) sign_request(request, *caller, settings.region, "sts");
  const std::string task = "assume the role " + escape_for_display(role.arn);
  AwsCredentials credentials =
      parse_sts_credentials(request_credentials(request, task, token, settings, stop), action);
  if (credentials.is_usable()) return credentials;
  throw Failure(kFailed,
                "cannot " + task + ": the response has no credentials; check AWS_ENDPOINT_URL_STS")
      .passing();
}

AwsCredentials obtain_credentials(const S3Settings& settings, const std::stop_token& stop) {
  const CredentialSource& source = settings.credentials;
  std::optional<AwsCredentials> credentials;
  switch (source.kind) {
    case CredentialSource::Kind::keys:
      credentials = source.keys;
      break;
    case CredentialSource::Kind::process:
      credentials = parse_json_credentials(run_credential_process(source.command, stop),
                                           "SessionToken", "credential_process");
      break;
    case CredentialSource::Kind::container:
      credentials = container_credentials(settings, stop);
      break;
    case CredentialSource::Kind::web_identity:
      break;
  }
  for (const AwsRole& role : source.roles)
    credentials = assume_role(role, credentials, settings, stop);
  return credentials.value();
}

// Five minutes before the expiry, or halfway to it if that is later.
uint64_t renewal_time_ms(uint64_t expires_ms) {
  constexpr uint64_t kMarginMs = 300'000;
  if (expires_ms == 0) return UINT64_MAX;
  const uint64_t left_ms = expires_ms - std::min(expires_ms, now_ms());
  return expires_ms - std::min(kMarginMs, left_ms / 2);
}

}  // namespace

AwsCredentials parse_json_credentials(const std::string& text, const char* token_field,
                                      const std::string& origin) {
  boost::json::error_code error;
  const boost::json::value document = boost::json::parse(visible_part(text), error);
  const auto string_at = [&document](const char* name) {
    const boost::json::value* value = member(document, name);
    return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
  };
  const std::string expiration = field(document, "Expiration");
  AwsCredentials credentials{string_at("AccessKeyId"), string_at("SecretAccessKey"),
                             string_at(token_field), parse_rfc3339(expiration).value_or(0)};
  if (!credentials.is_usable()) {
    throw Failure(kFailed,
                  origin + " did not return JSON with a valid AccessKeyId and SecretAccessKey");
  }
  if (const std::string version = field(document, "Version"); !version.empty() && version != "1") {
    throw Failure(kFailed, origin + " returned a Version other than 1");
  }
  if (!expiration.empty() && credentials.expires_ms == 0) {
    throw Failure(kFailed, origin + " returned an Expiration that is not an RFC 3339 time");
  }
  return credentials;
}

AwsCredentials CredentialCache::get(const S3Settings& settings, const std::stop_token& stop) {
  if (settings.credentials.is_static()) return settings.credentials.keys;
  const std::lock_guard lock(mutex_);
  const bool is_cached = source_ == settings.credentials && current_.is_usable();
  if (is_cached && now_ms() < renew_at_ms_) return current_;
  try {
    current_ = obtain_credentials(settings, stop);
    source_ = settings.credentials;
  } catch (const Failure&) {
    // An outage of the issuer is harmless until the current credentials expire.
    if (!is_cached || now_ms() >= current_.expires_ms) throw;
  }
  renew_at_ms_ = renewal_time_ms(current_.expires_ms);
  return current_;
}

void CredentialCache::discard(const AwsCredentials& rejected) {
  const std::lock_guard lock(mutex_);
  if (current_ == rejected) current_ = {};
}

}  // namespace greyctl::backups
