#include "repository/s3_replies.h"

#include <algorithm>
#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <sstream>

#include "encoding.h"
#include "repository/saved_text.h"
#include "repository/utc_time.h"
#include "repository/web_url.h"

namespace greyctl::backups {
namespace {

using XmlTree = boost::property_tree::ptree;

// The XML parser recurses without a limit. Attributes, comments and the like can hide closing
// tags from this count, so their number is limited too.
bool is_shallow(std::string_view xml) {
  constexpr int kLimit = 16;
  int depth = 0;
  int special = 0;
  for (size_t at = xml.find('<'); at != std::string_view::npos; at = xml.find('<', at + 1)) {
    const size_t end = xml.find_first_of("<>", at + 1);
    if (end == std::string_view::npos || xml[end] == '<') return false;
    const std::string_view tag = xml.substr(at + 1, end - at - 1);
    if (tag.find_first_of("\"'!?") != std::string_view::npos) ++special;
    if (tag.starts_with('/')) {
      depth = std::max(depth - 1, 0);
    } else if (!tag.ends_with('/')) {
      ++depth;
    }
    if (depth > kLimit || special > kLimit) return false;
  }
  return true;
}

// Empty if the document is malformed or has another root.
XmlTree xml_root(std::string_view xml, const char* name) {
  if (!is_shallow(xml)) return {};
  try {
    std::istringstream stream{std::string(xml)};
    XmlTree document;
    boost::property_tree::read_xml(stream, document);
    XmlTree root;
    root.swap(document.get_child(name));
    return root;
  } catch (const boost::property_tree::ptree_error&) {
    return {};
  }
}

std::string xml_text(const XmlTree& tree, const char* name) {
  const auto child = tree.find(name);
  return child == tree.not_found() ? "" : child->second.data();
}

}  // namespace

std::optional<S3Page> parse_s3_page(std::string_view body) {
  const XmlTree root = xml_root(body, "ListBucketResult");
  const std::string truncated = xml_text(root, "IsTruncated");
  S3Page page;
  if (truncated == "true") page.next_token = xml_text(root, "NextContinuationToken");
  if (truncated != "false" && page.next_token.empty()) return std::nullopt;
  const bool is_encoded = xml_text(root, "EncodingType") == "url";
  for (const auto& [name, element] : root) {
    if (name != "Contents") continue;
    const std::string key = xml_text(element, "Key");
    if (key.empty()) return std::nullopt;
    // S3 encodes keys like form values.
    page.keys.push_back(is_encoded ? decode_percents(key, ' ') : key);
  }
  return page;
}

S3Error parse_s3_error(std::string_view body) {
  const bool is_of_sts = body.find("<ErrorResponse") != std::string_view::npos;
  const XmlTree root = xml_root(body, is_of_sts ? "ErrorResponse.Error" : "Error");
  return {xml_text(root, "Code"), xml_text(root, "Message"), xml_text(root, "Region")};
}

S3Error without_token(S3Error error, const std::string& token) {
  constexpr std::string_view kMask = "[token]";
  if (token.empty()) return error;
  for (size_t at = error.message.find(token); at != std::string::npos;
       at = error.message.find(token, at + kMask.size())) {
    error.message.replace(at, token.size(), kMask);
  }
  return error;
}

std::string response_problem(const WebResponse& response, const S3Error& error) {
  constexpr size_t kLongestQuote = 400;
  if (response.status == 0) return escape_for_display(response.transport_error);
  std::string text = "HTTP " + std::to_string(response.status);
  if (!error.code.empty()) text += " " + error.code;
  if (!error.message.empty()) text += " (" + error.message + ")";
  return escape_for_display(text.substr(0, kLongestQuote));
}

AwsCredentials parse_sts_credentials(std::string_view body, const std::string& action) {
  const XmlTree root =
      xml_root(body, (action + "Response." + action + "Result.Credentials").c_str());
  const auto text = [&root](const char* name) {
    return std::string(visible_part(xml_text(root, name)));
  };
  return {text("AccessKeyId"), text("SecretAccessKey"), text("SessionToken"),
          parse_rfc3339(text("Expiration")).value_or(0)};
}

bool rejects_credentials(const S3Error& error) {
  for (const char* code : {"ExpiredToken", "TokenRefreshRequired", "InvalidToken", "InvalidTokenId",
                           "InvalidAccessKeyId", "SignatureDoesNotMatch"}) {
    if (error.code == code) return true;
  }
  return false;
}

bool is_retryable(long status, const S3Error& error) {
  // Parts of codes, because services vary them: ThrottlingException, KMS.ThrottlingException,
  // RequestThrottled. An expired token may have been replaced by the next attempt.
  for (const char* part : {"Throttl",
                           "SlowDown",
                           "TooManyRequests",
                           "RequestLimitExceeded",
                           "BandwidthLimitExceeded",
                           "LimitExceededException",
                           "ThroughputExceeded",
                           "RequestTimeout",
                           "PriorRequestNotComplete",
                           "TransactionInProgress",
                           "OperationAborted",
                           "ConditionalRequestConflict",
                           "InternalError",
                           "ServiceUnavailable",
                           "IDPCommunicationError",
                           "ExpiredToken",
                           "TokenRefreshRequired",
                           "BadDigest",
                           "IncompleteBody",
                           "XAmzContentSHA256Mismatch",
                           "TemporaryRedirect"}) {
    if (error.code.find(part) != std::string::npos) return true;
  }
  // 509 is a bandwidth limit, and 520 to 524 are the gateway errors of Cloudflare.
  return status == 408 || status == 429 || status == 500 || (status >= 502 && status <= 504) ||
         status == 509 || (status >= 520 && status <= 524);
}

}  // namespace greyctl::backups
