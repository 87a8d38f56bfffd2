#include "certs/issuing.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <boost/json.hpp>
#include <charconv>

#include "certs/view.h"
#include "clock.h"
#include "encoding.h"
#include "failure.h"
#include "read_file.h"
#include "table.h"

namespace greyctl {

std::optional<uint64_t> requested_days(const Context& context) {
  if (!context.has("days")) return std::nullopt;
  const std::string text = *context.flag("days");
  uint64_t days = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), days);
  if (error != std::errc{} || end != text.data() + text.size() || days == 0 || days > 3650) {
    throw Failure(kUsage,
                  "'" + escape_for_display(text) + "' is not a number of days from 1 to 3650");
  }
  return days;
}

uint64_t default_days(const Issuer& issuer, uint64_t now_ms) {
  return std::clamp<uint64_t>((issuer.info().expires_ms - now_ms) / kDayMs, 1, 365);
}

PemPair existing_authority(const std::filesystem::path& directory) {
  const FileText certificate = read_file(directory / "ca.crt");
  const FileText key = read_file(directory / "ca.key");
  if (certificate.is_missing && key.is_missing) return {};
  for (const auto& [name, file] : {std::pair("ca.crt", &certificate), {"ca.key", &key}}) {
    if (file->error.empty()) continue;
    throw Failure(kFailed, "'" + escape_for_display((directory / name).string()) +
                               "' cannot be read: " + file->error +
                               "; signing needs both ca.crt and ca.key");
  }
  return {certificate.text, key.text};
}

grey::credentials::X509Ptr read_leaf_certificate(const std::string& path, std::string* error) {
  const FileText file = read_file(path);
  if (!file.error.empty()) {
    *error = "cannot be read: " + file.error;
    return nullptr;
  }
  auto certificates = grey::credentials::parse_certificates(file.text, error);
  if (certificates.empty()) return nullptr;
  if (X509_check_ca(certificates.front().get()) == 0) return std::move(certificates.front());
  *error = "is a CA certificate; specify those of nodes and clients";
  return nullptr;
}

void IssuedFiles::add(const std::string& name, const PemPair& pair) {
  const std::string path = (directory_ / name).lexically_normal();
  files_.push_back({path + ".key", pair.key, true});
  files_.push_back({path + ".crt", pair.certificate, false});
  std::string error;
  const auto parsed = grey::credentials::parse_certificates(pair.certificate, &error);
  made_.push_back({path, grey::credentials::describe_certificate(parsed.front().get())});
}

void IssuedFiles::write() const {
  std::error_code ignored;  // Writing reports the error.
  std::filesystem::create_directories(directory_, ignored);
  write_new_files(files_);
}

void IssuedFiles::print(const Context& context) const {
  if (context.json()) {
    boost::json::array certificates;
    for (const Made& made : made_) {
      boost::json::object object = json_of(made.info);
      object["cert_file"] = made.path + ".crt";
      object["key_file"] = made.path + ".key";
      certificates.push_back(std::move(object));
    }
    context.out() << boost::json::object{{"created", certificates}, {"changed", !made_.empty()}}
                  << '\n';
    return;
  }
  if (made_.empty()) {
    context.out() << "The certificates exist; nothing was changed.\n";
    return;
  }
  Table table({"CERTIFICATE", "KEY", "FOR", "EXPIRES"});
  for (const Made& made : made_) {
    const std::string names = listed(made.info.names);
    table.add_row({escape_for_display(made.path + ".crt"), escape_for_display(made.path + ".key"),
                   escape_for_display(names.empty() ? made.info.subject : names),
                   grey::credentials::date_text(made.info.expires_ms)});
  }
  table.print(context.out(), context.colour());
}

}  // namespace greyctl
