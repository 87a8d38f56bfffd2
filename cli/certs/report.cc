#include "certs/report.h"

#include <boost/json.hpp>

#include "certs/view.h"
#include "clock.h"
#include "encoding.h"
#include "grey/credentials/credentials.h"
#include "read_file.h"
#include "table.h"

namespace greyctl {

using namespace grey::credentials;

// The text of a problem, or nothing.
std::string CertificateReport::fault_of(const CertificateInfo& info) const {
  const std::string state = state_of(info, now_ms_);
  if (state == "expired") {
    return "has expired (valid until " + date_text(info.expires_ms) + "); renew it";
  }
  if (state == "not_yet_valid") {
    return "is not valid until " + date_text(info.begins_ms) + "; check the system clock";
  }
  if (state == "expiring") {
    return "expires in " + std::to_string((info.expires_ms - now_ms_) / kDayMs) + " days; renew it";
  }
  return "";
}

std::string CertificateReport::read(const std::string& path) {
  if (path.empty()) return "";
  FileText file = read_file(path);
  if (!file.error.empty()) {
    readable_ = false;
    problems_.push_back("'" + escape_for_display(path) + "' cannot be read: " + file.error +
                        (file.is_forbidden ? "; use sudo" : ""));
  }
  return std::move(file.text);
}

void CertificateReport::add(const std::string& path, const std::string& text) {
  if (text.empty()) return;
  const std::string shown = "'" + escape_for_display(path) + "'";
  std::string error;
  for (const X509Ptr& certificate : parse_certificates(text, &error)) {
    entries_.push_back({path, describe_certificate(certificate.get())});
    const CertificateInfo& info = entries_.back().info;
    const std::string fault = fault_of(info);
    if (!fault.empty()) problems_.push_back(shown + ": " + info.subject + " " + fault);
  }
  if (error.empty()) return;
  readable_ = false;
  problems_.push_back(shown + " " + error);
}

void CertificateReport::add_file(const std::string& path) {
  add(path, read(path));
}

void CertificateReport::add_node(const NodeConfig& config) {
  CredentialTexts texts = {read(config.cert_file), read(config.key_file), {}, {}};
  if (!config.ca_file.empty()) texts.authorities = read(config.ca_file);
  if (!config.crl_file.empty()) texts.revocations = read(config.crl_file);
  const bool all_read = problems_.empty();
  add(config.cert_file, texts.certificate);
  add(config.ca_file, texts.authorities.value_or(""));
  CredentialError error;
  if (all_read && !Credentials::make(texts, {Role::server}, {now_ms_}, &error)) {
    problems_.push_back("greyd would reject these files: " + error.key + " " + error.message);
  }
}

void CertificateReport::print(std::ostream& out, bool colour) const {
  Table table({"FILE", "SUBJECT", "NAMES", "ISSUER", "EXPIRES", "STATE"});
  table.colour_states(5);
  for (const Entry& entry : entries_) {
    table.add_row({escape_for_display(entry.file), escape_for_display(entry.info.subject),
                   escape_for_display(listed(entry.info.names)),
                   escape_for_display(entry.info.issuer), date_text(entry.info.expires_ms),
                   state_of(entry.info, now_ms_)});
  }
  if (!entries_.empty()) table.print(out, colour);
  for (const std::string& problem : problems_) {
    out << styled("Problem:", Style::bold, colour) << ' ' << problem << '\n';
  }
}

boost::json::object CertificateReport::json() const {
  boost::json::array certificates;
  for (const Entry& entry : entries_) {
    boost::json::object object = json_of(entry.info);
    object["file"] = entry.file;
    object["state"] = state_of(entry.info, now_ms_);
    certificates.push_back(std::move(object));
  }
  return {{"certificates", std::move(certificates)},
          {"problems", boost::json::array(problems_.begin(), problems_.end())}};
}

}  // namespace greyctl
