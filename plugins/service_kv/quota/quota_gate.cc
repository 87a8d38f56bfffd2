#include "quota/quota_gate.h"

#include <cctype>
#include <memory>
#include <span>

#include "grey/common/kv_quotas.h"
#include "grey/glue/bytes.h"

namespace grey::kv {
namespace {

template <typename Done, typename Response>
class QuotaExplainer final : public Done {
 public:
  QuotaExplainer(KvCode code, std::string message, Done* caller)
      : code_(code), message_(std::move(message)), caller_(caller) {}

  void done(const Response* response) noexcept override {
    const std::unique_ptr<QuotaExplainer> self(this);
    Response explained = *response;
    if (explained.code == kQuotaExceeded) {
      explained.code = code_;
      explained.message = message_.c_str();
    }
    caller_->done(&explained);
  }

 private:
  const KvCode code_;
  const std::string message_;
  Done* const caller_;
};

bool adds_data(KvTxnVerb verb) {
  return verb == KvTxnVerb::put || verb == KvTxnVerb::add || verb == KvTxnVerb::append;
}

}  // namespace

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

std::optional<std::string> QuotaGate::refusal_of(const KvRequest& request) const {
  if (!any_exceeded_ || request.operation != KvOperation::put) return std::nullopt;
  return refusal_of_key(text_of(request.key));
}

std::optional<std::string> QuotaGate::refusal_of(const KvTxnRequest& request) const {
  if (!any_exceeded_) return std::nullopt;
  for (const auto& branch : {std::span(request.then_operations, request.then_count),
                             std::span(request.else_operations, request.else_count)}) {
    for (const KvTxnOperation& operation : branch) {
      if (!adds_data(operation.verb)) continue;
      if (auto refusal = refusal_of_key(text_of(operation.key))) return refusal;
    }
  }
  return std::nullopt;
}

std::optional<std::string> QuotaGate::refusal_of_key(std::string_view key) const {
  const std::shared_lock lock(mutex_);
  for (const auto& [prefix, message] : exceeded_) {
    if (key.starts_with(prefix)) return message;
  }
  return std::nullopt;
}

KvDone* explain_quota_refusal(KvCode code, std::string message, KvDone* done) {
  return new QuotaExplainer<KvDone, KvResponse>(code, std::move(message), done);
}

KvTransactionDone* explain_quota_refusal(KvCode code, std::string message,
                                         KvTransactionDone* done) {
  return new QuotaExplainer<KvTransactionDone, KvTxnResponse>(code, std::move(message), done);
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
