#include "backup/status_reporter.h"

#include <boost/json.hpp>

#include "api_failure.h"
#include "encoding.h"
#include "failure.h"
#include "json_view.h"

namespace greyctl::backups {
namespace {

constexpr char kReportsPath[] = "/v1/cluster/backups";

// Valid UTF-8 of a bounded length.
std::string report_text(const std::string& text) {
  constexpr size_t kLongest = 240;
  std::string result = escape_controls(text);
  if (result.size() <= kLongest) return result;
  size_t end = kLongest;
  while ((static_cast<unsigned char>(result[end]) & 0xC0) == 0x80) --end;
  return result.substr(0, end) + "...";
}

void send_report(Api& api, boost::json::object document) {
  try {
    call_if_supported(api, {.method = "POST",
                            .target = kReportsPath + ("?" + api.timeout_parameter()),
                            .headers = {{"Content-Type", "application/json"}},
                            .body = boost::json::serialize(document)});
  } catch (const ResponseFailure& failure) {
    // Version 0.3.0 rejects this field.
    if (failure.status() != 400 || document.erase("encrypted") == 0) throw;
    send_report(api, std::move(document));
  }
}

}  // namespace

std::string report_name(const std::string& id, bool is_scheduled) {
  return is_scheduled ? id : id + "-once";
}

StatusReporter::StatusReporter(const Api& api, ReportedRepository repository,
                               const std::stop_token& stop)
    : api_(api.clone(api.timeout(), stop)), repository_(std::move(repository)) {}

std::string StatusReporter::report(uint64_t newest_ms, const std::string& error) {
  boost::json::object document{{"name", repository_.name},
                               {"repository", report_text(repository_.location)},
                               {"newest_ms", newest_ms},
                               {"max_age_ms", repository_.max_age.count()},
                               {"continuous", repository_.continuous},
                               {"encrypted", repository_.encrypted},
                               {"error", report_text(error)}};
  std::string problem;
  try {
    send_report(*api_, std::move(document));
  } catch (const Failure& failure) {
    problem = std::string("cannot report the backup's status to the cluster: ") + failure.what();
  }
  api_->fail_over(std::chrono::milliseconds(0));  // The connection would not last until the next.
  return problem;
}

bool StatusReporter::clear_error() {
  try {
    const boost::json::value document = parse_document(api_->get(kReportsPath));
    for (const boost::json::value& entry : array_field(document, "backups")) {
      if (field(entry, "name") == repository_.name && !field(entry, "error").empty()) {
        return report(0, "").empty();
      }
    }
  } catch (const Failure& failure) {
    return failure.exit_code() == kNotFound;  // An older release has no reports.
  }
  api_->fail_over(std::chrono::milliseconds(0));
  return true;
}

bool may_have_agent(Api& api, const std::string& id) {
  try {
    const boost::json::value document = parse_document(api.get(kReportsPath));
    for (const boost::json::value& report : array_field(document, "backups")) {
      if (field(report, "name") == report_name(id, true)) return true;
    }
  } catch (const Failure&) {
    return true;
  }
  return false;
}

void forget_repository(Api& api, const std::string& id) {
  for (const bool is_scheduled : {true, false}) {
    HttpRequest request;
    request.method = "DELETE";
    request.target = kReportsPath + ("/" + report_name(id, is_scheduled));
    api.retry([&] { call_if_supported(api, request); });
  }
}

}  // namespace greyctl::backups
