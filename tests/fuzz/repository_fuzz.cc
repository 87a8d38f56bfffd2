// What greyctl reads from a backup repository: names, manifests, envelopes and S3 replies, and
// the URLs, credentials and key files that open it. The input is parsed as it is, and also used to
// mutate valid documents.
#include <cstdlib>
#include <string>
#include <vector>

#include "repository/credential_cache.h"
#include "repository/envelope.h"
#include "repository/key_file.h"
#include "repository/manifest.h"
#include "repository/object_names.h"
#include "repository/s3_replies.h"
#include "repository/s3_settings.h"
#include "repository/utc_time.h"
#include "repository/web_url.h"

namespace {

using namespace greyctl::backups;

void require(bool condition) {
  if (!condition) std::abort();
}

std::vector<std::string> valid_documents() {
  const std::string id(32, 'a');
  const Stamp stamp{1'772'373'909'007, 1};
  return {encode(Manifest{id, 1, 14, 1, id + id, 10, "tail"}),
          encode(Descriptor{1, id, id + id}),
          object_name(Full{id, stamp, Anchor{1, 2, 3}}),
          object_name(ChainRecord{id, 1, {2, Record::Kind::ended, stamp, 3}}),
          object_name(Piece{id, stamp, 1}),
          Envelope().wrap("name", "payload"),
          "2026-03-01T14:05:09.25+01:00",
          "https://a.s3.invalid:443/b/a+%2B/?z=%2b&a",
          "s3://bucket/a/b/",
          "\xEF\xBB\xBF'" + id + "' \r\n",
          R"({"Version":1,"AccessKeyId":"a","SecretAccessKey":"b","Token":"c"})",
          ("<AResponse><AResult><Credentials><AccessKeyId>a</AccessKeyId><Expiration>"
           "2026-03-01T14:05:09Z</Expiration></Credentials></AResult></AResponse>"),
          "[default]\nregion = a\ns3 =\n  addressing_style = path\n",
          "<Error><Code>SlowDown</Code><Message>a &amp; &#98;</Message><Region>r</Region></Error>",
          ("<?xml version=\"1.0\"?><ListBucketResult><EncodingType>url</EncodingType>"
           "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>"
           "<Contents><Key>a+%2F</Key></Contents></ListBucketResult>")};
}

void check_urls(const std::string& input) {
  // A server canonicalizes what was signed again.
  if (const auto url = parse_web_url(input)) {
    require(parse_web_url(url->text()).value().text() == url->text());
  }
  static const WebUrl from = parse_web_url("https://s3.invalid/b").value();
  if (const auto to = redirect_target(from, input)) {
    require(to->is_https && ("." + to->host).ends_with(".s3.invalid"));
  }
}

void check_s3_url(const std::string& input) {
  if (!input.starts_with("s3://")) return;
  S3Location location;
  try {
    location = parse_s3_url(input);
  } catch (const greyctl::Failure&) {
    return;
  }
  require(!location.bucket.empty());
  require(location.prefix.empty() || location.prefix.ends_with('/'));
  const S3Location again = parse_s3_url("s3://" + location.bucket + "/" + location.prefix);
  require(again.bucket == location.bucket && again.prefix == location.prefix);
}

void check_secrets(const std::string& input) {
  for (const std::string& secret : secrets_in_key_file(input)) require(!secret.empty());
  parse_sts_credentials(input, "A");
  try {
    require(parse_json_credentials(input, "Token", "the input").is_usable());
  } catch (const greyctl::Failure&) {
    return;
  }
}

void check(const std::string& input) {
  check_urls(input);
  check_s3_url(input);
  check_secrets(input);
  if (const auto manifest = parse_manifest(input)) {
    require(parse_manifest(encode(*manifest)) == manifest);
  }
  if (const auto descriptor = parse_descriptor(input)) {
    require(descriptor->format != kRepositoryFormat || descriptor->id.size() == 32);
  }
  // Pruning deletes by these, so a name has at most one meaning.
  const int meanings =
      int{parse_full_name(input).has_value()} + int{parse_record_name(input).has_value()} +
      int{parse_piece_name(input).has_value()} + int{parse_partial_name(input).has_value()};
  require(meanings <= 1);
  if (const auto time_ms = parse_rfc3339(input); time_ms && input[0] != '9') {
    require(parse_rfc3339(utc_text(*time_ms)) == time_ms);
  }
  if (const auto page = parse_s3_page(input)) {
    for (const std::string& key : page->keys) require(!key.empty());
  }
  is_retryable(400, parse_s3_error(input));
  parse_aws_section(input, "default");
  try {
    require(Envelope().wrap("name", Envelope().unwrap("name", input)) == input);
  } catch (const CorruptObject&) {
    return;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const std::vector<std::string> documents = valid_documents();
  const std::string input(reinterpret_cast<const char*>(data), size);
  check(input);
  if (size < 2) return 0;
  for (std::string valid : documents) {
    check(valid.replace(data[0] % valid.size(), data[1] % 4, input.substr(2, size % 8)));
  }
  return 0;
}
