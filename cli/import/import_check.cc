#include "import/import_check.h"

#include <algorithm>

#include "api_failure.h"
#include "grey/common/base64.h"
#include "json_view.h"

namespace greyctl {
namespace {

// Throws if the caller may not write the key. The conditions contradict each other, so nothing is
// written.
void check_write_permission(Api& api, const std::string& key) {
  const std::string subject = R"({"key_base64":")" + grey::to_base64(key) + '"';
  api.call_with_retries({.method = "POST",
                         .target = "/v1/txn?" + api.timeout_parameter(),
                         .headers = {{"Content-Type", "application/json"}},
                         .body = R"({"if":[)" + subject + R"(,"exists":true},)" + subject +
                                 R"(,"exists":false}],"then":[{"delete":)" + subject + "}}]}"});
}

std::vector<std::string> fetch_writable_prefixes(Api& api) {
  boost::json::value caller;
  try {
    api.retry([&] { caller = parse_document(api.get("/v1/access/whoami")); });
  } catch (const ResponseFailure& failure) {
    // A release without access control.
    if (failure.status() != 404 && failure.status() != 501) throw;
  }
  if (field(caller, "mode") != "enforced") return {""};
  std::vector<std::string> prefixes;
  for (const boost::json::value& each : array_field(caller, "write")) {
    if (each.is_string()) prefixes.emplace_back(each.get_string());
  }
  if (member(caller, "write_base64") == nullptr) return prefixes;
  for (const boost::json::value& each : array_field(caller, "write_base64")) {
    if (const auto prefix = grey::from_base64(display(each))) prefixes.push_back(*prefix);
  }
  return prefixes;
}

}  // namespace

// The cluster decides about a key outside the caller's prefixes, and so explains and audits it.
void ImportCheck::require_permission(const ImportRecord& record) {
  if (!writable_prefixes_) writable_prefixes_ = fetch_writable_prefixes(context_.api());
  const auto covers = [&record](const std::string& prefix) {
    return record.key.starts_with(prefix);
  };
  if (std::ranges::any_of(*writable_prefixes_, covers)) return;
  try {
    check_write_permission(context_.api(), record.key);
  } catch (const Failure& failure) {
    throw Failure(failure.exit_code(), record_text(record) + ": " + failure.what());
  }
}

void ImportCheck::load_capacity() {
  if (capacity_) return;
  capacity_ = fetch_capacity(context_.api());
  if (capacity_->is_null()) return;
  max_value_bytes_ = count_field(*capacity_, "max_value_bytes");
  for (const boost::json::value& quota : array_field(*capacity_, "quotas")) {
    quota_prefixes_.push_back(bytes_field(quota, "prefix"));
  }
}

std::string ImportCheck::size_problem(const ImportRecord& record) {
  load_capacity();
  if (record.value.size() <= max_value_bytes_) return "";
  return record_text(record) + ": the value is too large: it has " +
         std::to_string(record.value.size()) + " bytes, and limits.value is " +
         std::to_string(max_value_bytes_);
}

void ImportCheck::add_put(const ImportRecord& record, uint64_t replaced_bytes) {
  load_capacity();
  const uint64_t bytes = record.key.size() + record.value.size();
  demand_.add_records(record.key, 1, bytes);
  if (record.ttl_ms != 0) demand_.add_records(record.key, 1, record.key.size());  // its timer
  const int64_t growth = static_cast<int64_t>(bytes) - static_cast<int64_t>(replaced_bytes);
  for (const std::string& prefix : quota_prefixes_) {
    if (record.key.starts_with(prefix)) demand_.add_quota_use(prefix, growth);
  }
}

void ImportCheck::finish(ImportReport& report) {
  if (!capacity_) return;
  const std::string problem =
      capacity_problem(context_.api(), demand_, !context_.has("skip-space-check"),
                       [&report](const std::string& text) { report.warn(text); });
  if (!problem.empty()) throw Failure(kFailed, "the input does not fit: " + problem);
}

}  // namespace greyctl
