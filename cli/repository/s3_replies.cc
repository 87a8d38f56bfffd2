#include "repository/s3_replies.h"

#include <algorithm>
#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <charconv>
#include <sstream>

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

// S3 encodes keys like form values, with a plus sign for a space.
std::string decode_key(std::string_view text) {
  std::string key;
  for (size_t i = 0; i < text.size(); ++i) {
    const char* digits = text.data() + i + 1;
    unsigned char byte = 0;
    if (text[i] == '%' && i + 2 < text.size() &&
        std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      key += static_cast<char>(byte);
      i += 2;
    } else {
      key += text[i] == '+' ? ' ' : text[i];
    }
  }
  return key;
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
    page.keys.push_back(is_encoded ? decode_key(key) : key);
  }
  return page;
}

S3Error parse_s3_error(std::string_view body) {
  const XmlTree root = xml_root(body, "Error");
  return {xml_text(root, "Code"), xml_text(root, "Message"), xml_text(root, "Region")};
}

bool is_retryable(long status, const S3Error& error) {
  // Credentials are read again for each attempt, so an expired token may have been replaced.
  for (const char* code : {"RequestTimeout", "OperationAborted", "ExpiredToken", "BadDigest",
                           "IncompleteBody", "XAmzContentSHA256Mismatch", "TemporaryRedirect"}) {
    if (error.code == code) return true;
  }
  return status == 408 || status == 429 || status == 500 || (status >= 502 && status <= 504);
}

}  // namespace greyctl::backups
