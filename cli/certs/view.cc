#include "certs/view.h"

#include <boost/json.hpp>

#include "clock.h"

namespace greyctl {

std::string state_of(const grey::credentials::CertificateInfo& info, uint64_t now_ms) {
  if (info.expires_ms <= now_ms) return "expired";
  if (info.begins_ms > now_ms) return "not_yet_valid";
  return needs_renewal(info.expires_ms, now_ms) ? "expiring" : "valid";
}

bool needs_renewal(uint64_t expires_ms, uint64_t now_ms) {
  return expires_ms < now_ms + 30 * kDayMs;
}

std::string listed(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
  return text;
}

boost::json::object json_of(const grey::credentials::CertificateInfo& info) {
  return {{"subject", info.subject},
          {"issuer", info.issuer},
          {"names", boost::json::array(info.names.begin(), info.names.end())},
          {"begins_ms", info.begins_ms},
          {"expires_ms", info.expires_ms},
          {"sha256", fingerprint_text(info)}};
}

}  // namespace greyctl
