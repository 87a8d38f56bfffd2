#include "log_check.h"

#include "grey/glue/finding.h"

namespace mine {

grey::LogFit fit_of(const LogHeader& header, uint64_t applied_index) {
  if (applied_index > header.last_index) return grey::LogFit::ahead;
  return applied_index + 1 < header.first_index ? grey::LogFit::behind : grey::LogFit::fits;
}

uint32_t LogPositions::node_number() noexcept {
  return headers_.empty() ? 0 : headers_.begin()->second.node_number;
}

grey::LogFit LogPositions::compare(uint32_t group, uint64_t applied_index,
                                   uint64_t /*applied_term*/, grey::ByteView /*label*/) noexcept {
  const auto found = headers_.find(group);
  if (found != headers_.end()) return fit_of(found->second, applied_index);
  // Only a cluster member is asked, and it had a list when it joined.
  return has_list_ ? grey::LogFit::unknown : grey::LogFit::ahead;
}

grey::Status LogCheck::check(grey::Examiner* examiner, grey::ErrorText* error) noexcept {
  std::map<uint32_t, StoredLog> logs;
  bool has_list = false;
  const grey::Status status = load_logs(host_->files(), &logs, &has_list);
  positions_->set_has_list(has_list);
  for (const auto& [group, log] : logs) {
    if (log.status.ok()) {
      positions_->add(log.file.header());
    } else if (log.status.code == grey::StatusCode::corruption) {
      tell(examiner, grey::Damage::beyond_repair, log.file.path(), log.status.text,
           "restore a backup");
    } else {
      set_error(error, log.file.path() + ": " + describe(log.status));
      return log.status;
    }
  }
  return status;
}

}  // namespace mine
