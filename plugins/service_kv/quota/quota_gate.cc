#include "quota/quota_gate.h"

#include <cctype>

namespace grey::kv {

void QuotaGate::update(const std::vector<QuotaStatus>& quotas) {
  const std::lock_guard lock(mutex_);
  exceeded_.clear();
  for (const QuotaStatus& quota : quotas) {
    if (!quota.exceeded()) continue;
    exceeded_.emplace_back(quota.prefix, "the prefix \"" + printable_prefix(quota.prefix) +
                                             "\" has reached its storage quota of " +
                                             std::to_string(quota.limit_bytes) +
                                             " bytes; nothing was written. Delete keys, or raise "
                                             "the quota with greyctl quota set");
  }
  any_exceeded_ = !exceeded_.empty();
}

std::optional<std::string> QuotaGate::refusal_of_key(std::string_view key) const {
  const std::shared_lock lock(mutex_);
  for (const auto& [prefix, message] : exceeded_) {
    if (key.starts_with(prefix)) return message;
  }
  return std::nullopt;
}

std::string printable_prefix(std::string_view prefix) {
  constexpr std::string_view kPunctuation = "/:._-{}@#+";
  constexpr std::string_view kHexDigits = "0123456789ABCDEF";
  std::string text;
  for (const char c : prefix) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte < 0x80 && std::isalnum(byte) != 0) || kPunctuation.find(c) != std::string::npos) {
      text += c;
    } else {
      text += {'%', kHexDigits[byte >> 4U], kHexDigits[byte & 0xfU]};
    }
  }
  return text;
}

}  // namespace grey::kv
