#include "repository/aws_signature.h"

#include <openssl/hmac.h>

#include "clock.h"
#include "encoding.h"
#include "failure.h"
#include "repository/digest.h"
#include "repository/saved_text.h"
#include "repository/utc_time.h"
#include "repository/web_url.h"

namespace greyctl::backups {
namespace {

std::string hmac_sha256(const std::string& key, std::string_view text) {
  std::string digest(kSha256Bytes, '\0');
  const unsigned char* result =
      HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), unsigned_data(text), text.size(),
           reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  check_openssl(result != nullptr ? 1 : 0);
  return digest;
}

// "20260301T140509Z"
std::string signing_time() {
  std::string time = utc_text(now_ms());
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return time.substr(0, time.find('.')) + "Z";
}

}  // namespace

void sign_request(WebRequest& request, const AwsCredentials& credentials, const std::string& region,
                  const std::string& service) {
  const auto url = parse_web_url(request.url);
  if (!url) throw Failure(kUsage, "'" + escape_for_display(request.url) + "' is not a valid URL");
  const std::string time = signing_time();
  const std::string body_hash = hex_of(Sha256().add(request.body).finish());
  request.url = url->text();
  request.headers["host"] = url->authority;
  request.headers["x-amz-date"] = time;
  request.headers["x-amz-content-sha256"] = body_hash;
  if (!credentials.session_token.empty()) {
    request.headers["x-amz-security-token"] = credentials.session_token;
  }

  Sha256 canonical;
  canonical.add(request.method).add("\n").add(url->path).add("\n").add(url->query).add("\n");
  std::string names;
  for (const auto& [name, value] : request.headers) {
    canonical.add(name).add(":").add(value).add("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  canonical.add("\n").add(names).add("\n").add(body_hash);

  const std::string scope =
      time.substr(0, time.find('T')) + "/" + region + "/" + service + "/aws4_request";
  std::string key = "AWS4" + credentials.secret_key;
  for (const std::string_view part : split_at(scope, "/")) key = hmac_sha256(key, part);
  const std::string signature = hmac_sha256(
      key, "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + hex_of(canonical.finish()));
  request.headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.access_key + "/" +
                                     scope + ", SignedHeaders=" + names +
                                     ", Signature=" + hex_of(signature);
}

}  // namespace greyctl::backups
