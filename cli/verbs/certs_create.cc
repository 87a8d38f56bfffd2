#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <boost/json.hpp>
#include <charconv>
#include <filesystem>
#include <limits>
#include <map>

#include "certs/issuer.h"
#include "certs/view.h"
#include "clock.h"
#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "new_files.h"
#include "read_file.h"
#include "table.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

namespace json = boost::json;
using grey::credentials::CertificateInfo;

constexpr uint64_t kUsualDays = 365;

struct Made {
  std::string path;  // Of its files, without .crt and .key.
  CertificateInfo info;
};

[[noreturn]] void refuse(const std::string& name, const std::string& why) {
  throw Failure(kUsage, "'" + escape_for_display(name) + "' " + why);
}

bool is_address(const std::string& name) {
  boost::system::error_code not_an_address;
  (void)boost::asio::ip::make_address(name, not_an_address);
  return !not_an_address && name.find('%') == std::string::npos;
}

bool is_plain(const std::string& name, const std::string& more) {
  return !name.empty() && name.front() != '.' && name.front() != '-' &&
         std::all_of(name.begin(), name.end(), [&](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  more.find(c) != std::string::npos;
         });
}

Subject node_of(const std::string& argument) {
  Subject subject;
  for (size_t at = 0; at <= argument.size();) {
    const size_t comma = std::min(argument.find(',', at), argument.size());
    subject.names.push_back(argument.substr(at, comma - at));
    at = comma + 1;
    const std::string& name = subject.names.back();
    const std::string domain = name.starts_with("*.") ? name.substr(2) : name;
    const bool is_host = is_plain(domain, ".-_") && name.size() <= 253 &&
                         name.find("..") == std::string::npos && name.back() != '.';
    if (!is_host && !is_address(name)) refuse(name, "is neither a host name nor an address");
  }
  return subject;
}

Subject client_of(const std::string& name) {
  if (!is_plain(name, ".-_@") || name.size() > 64) {
    refuse(name, "is not a valid client name: use up to 64 letters, digits and . - _ @");
  }
  return {.names = {name}, .is_client = true};
}

// node-1 for node-1.grey.internal. A colon would make a host of it for scp.
std::string file_name_of(const Subject& subject) {
  std::string name = subject.names.front();
  if (name.starts_with("*.")) return "wildcard";
  if (is_address(name)) {
    std::replace(name.begin(), name.end(), ':', '_');
  } else if (!subject.is_client) {
    name.resize(std::min(name.find('.'), name.size()));
  }
  return name;
}

// By the names of their files.
std::map<std::string, Subject> subjects_of(const Context& context) {
  std::vector<Subject> subjects;
  for (const std::string& argument : context.values()) subjects.push_back(node_of(argument));
  for (const std::string& name : context.all("client")) subjects.push_back(client_of(name));
  std::map<std::string, Subject> by_file;
  for (const Subject& subject : subjects) {
    const std::string file = file_name_of(subject);
    if (file == "ca" || !by_file.emplace(file, subject).second) {
      refuse(subject.names.front(),
             "would be written to " + file + ".crt, which another certificate uses");
    }
  }
  return by_file;
}

// Null when nobody asks for a number.
std::optional<uint64_t> days_of(const Context& context) {
  if (!context.has("days")) return std::nullopt;
  const std::string text = *context.flag("days");
  uint64_t days = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), days);
  if (error != std::errc{} || end != text.data() + text.size() || days == 0 || days > 3650) {
    refuse(text, "is not a number of days from 1 to 3650");
  }
  return days;
}

// Empty when there is none in the directory.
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

void print(const Context& context, const std::vector<Made>& all) {
  if (context.json()) {
    json::array certificates;
    for (const Made& made : all) {
      json::object object = json_of(made.info);
      object["cert_file"] = made.path + ".crt";
      object["key_file"] = made.path + ".key";
      certificates.push_back(std::move(object));
    }
    context.out() << json::object{{"created", certificates}, {"changed", !all.empty()}} << '\n';
    return;
  }
  if (all.empty()) {
    context.out() << "The certificates exist; nothing was changed.\n";
    return;
  }
  Table table({"CERTIFICATE", "KEY", "FOR", "EXPIRES"});
  for (const Made& made : all) {
    const std::string names = listed(made.info.names);
    table.add_row({escape_for_display(made.path + ".crt"), escape_for_display(made.path + ".key"),
                   escape_for_display(names.empty() ? made.info.subject : names),
                   grey::credentials::date_text(made.info.expires_ms)});
  }
  table.print(context.out(), context.colour());
}

// Half a pair counts as missing, so that refuse_existing() reports it.
bool has_pair(const std::filesystem::path& directory, const std::string& name) {
  return std::filesystem::exists(directory / (name + ".crt")) &&
         std::filesystem::exists(directory / (name + ".key"));
}

int certs_create(Context& context) {
  const std::filesystem::path directory = context.flag("output").value_or(".");
  std::map<std::string, Subject> subjects = subjects_of(context);
  const std::optional<uint64_t> wanted_days = days_of(context);
  const uint64_t now = now_ms();
  // Without ca.crt, existing certificates belong to another CA. ca.key may have been moved away.
  if (context.has("if-absent") && std::filesystem::exists(directory / "ca.crt")) {
    std::erase_if(subjects, [&](const auto& each) { return has_pair(directory, each.first); });
    if (subjects.empty()) {
      print(context, {});
      return kDone;
    }
  }
  PemPair authority = existing_authority(directory);
  const bool is_new = authority.certificate.empty();
  if (!is_new && subjects.empty()) {
    throw Failure(kUsage, "the CA already exists; specify the nodes that need certificates");
  }
  std::vector<std::string> paths;
  for (const auto& [name, subject] : subjects) {
    paths.push_back(directory / (name + ".crt"));
    paths.push_back(directory / (name + ".key"));
  }
  refuse_existing(paths);

  std::vector<NewFile> files;
  std::vector<Made> all;
  const auto add = [&](const std::string& name, const PemPair& pair) {
    const std::string path = (directory / name).lexically_normal();
    files.push_back({path + ".key", pair.key, true});
    files.push_back({path + ".crt", pair.certificate, false});
    std::string error;
    const auto made = grey::credentials::parse_certificates(pair.certificate, &error);
    all.push_back({path, grey::credentials::describe_certificate(made.front().get())});
  };
  if (is_new) add("ca", authority = Issuer::create(now));
  const Issuer issuer(authority, now);
  // An authority made for a year has signed nothing that lasts as long, once it is a day old.
  const uint64_t left = std::max<uint64_t>((issuer.info().expires_ms - now) / kDayMs, 1);
  const uint64_t days = wanted_days.value_or(std::min(left, kUsualDays));
  for (const auto& [name, subject] : subjects) add(name, issuer.issue(subject, days, now));
  std::error_code ignored;  // Writing tells.
  std::filesystem::create_directories(directory, ignored);
  write_new_files(files);
  print(context, all);
  return kDone;
}

}  // namespace

Command certs_create_command() {
  return {.words = {"certs", "create"},
          .arguments = "[NAME[,NAME...]...]",
          .min_arguments = 0,
          .max_arguments = std::numeric_limits<size_t>::max(),
          .summary = "Create a CA and certificates for nodes and clients",
          .details =
              "Each argument lists all host names and addresses of one node. Its files are named\n"
              "after the first: node-1.crt and node-1.key. Certificates are signed by the CA in\n"
              "ca.crt and ca.key; if there is none, a CA valid for ten years is created.\n"
              "Existing files are never overwritten.\n\n"
              "Install each node's files at the configured paths:\n"
              "  security:\n"
              "    tls:\n"
              "      enabled: true\n"
              "      cert_file: /etc/grey/certs/server.crt   # node-1.crt\n"
              "      key_file: /etc/grey/certs/server.key    # node-1.key, readable by greyd\n"
              "      ca_file: /etc/grey/certs/ca.crt         # ca.crt\n\n"
              "Keep ca.key off the nodes: anyone who has it can issue certificates.",
          .flags = {{.name = "client",
                     .value = "NAME",
                     .help = "create the client certificate NAME.crt; repeatable. A name\n"
                             "that starts like a node's could impersonate that node",
                     .repeatable = true},
                    {.name = "days",
                     .value = "N",
                     .help = "validity in days (default: 365, or until the CA\n"
                             "expires if that is sooner)"},
                    {"if-absent", "", "skip certificates whose files exist, without reading them"},
                    {.name = "output", .value = "DIR", .help = "output directory (default: .)"}},
          .examples = {{"greyctl certs create node-1.grey.internal node-2.grey.internal "
                        "node-3.grey.internal",
                        "create a CA and three node certificates"},
                       {"greyctl certs create node-4.grey.internal,10.0.0.4 --days 90",
                        "add a node certificate with two names"},
                       {"greyctl certs create '*.grey.internal'",
                        "create wildcard.crt, for security.tls.wildcard_peers"},
                       {"greyctl certs create --client backup", "create a client certificate"}},
          .run = certs_create};
}

}  // namespace greyctl
