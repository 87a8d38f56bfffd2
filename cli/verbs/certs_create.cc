#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/asio/ip/address.hpp>
#include <filesystem>
#include <limits>
#include <map>

#include "certs/issuing.h"
#include "certs/view.h"
#include "clock.h"
#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "new_files.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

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

// Half a pair counts as missing, so that refuse_existing() reports it.
bool has_pair(const std::filesystem::path& directory, const std::string& name) {
  return std::filesystem::exists(directory / (name + ".crt")) &&
         std::filesystem::exists(directory / (name + ".key"));
}

// A node's previous certificate in the working directory, if the new one would lose some of its
// names. Only warns if the caller has listed names, or if this CA has never approved those.
grey::credentials::X509Ptr certificate_to_renew(const Context& context, const Issuer& issuer,
                                                const std::string& file, const Subject& subject) {
  if (subject.is_client || context.has("exact-names")) return nullptr;
  std::string ignored;
  auto previous = read_leaf_certificate(file, &ignored);
  if (!previous) return nullptr;
  std::vector<std::string> lost = grey::credentials::describe_certificate(previous.get()).names;
  size_t shared = 0;
  for (const std::string& name : subject.names)
    shared += std::erase(lost, boost::to_lower_copy(name));
  if (shared == 0 || lost.empty()) return nullptr;
  const std::string names = " names of ./" + file + ": " + escape_for_display(listed(lost));
  if (subject.names.size() == 1 && issuer.has_signed(previous.get())) {
    context.err() << "greyctl: keeping the other" << names << "; --exact-names omits them\n";
    return previous;
  }
  context.err() << "greyctl: warning: the new certificate lacks these" << names
                << "; 'greyctl certs renew' keeps them\n";
  return nullptr;
}

int certs_create(Context& context) {
  const std::filesystem::path directory = context.flag("output").value_or(".");
  std::map<std::string, Subject> subjects = subjects_of(context);
  const std::optional<uint64_t> wanted_days = requested_days(context);
  const uint64_t now = now_ms();
  // Without ca.crt, existing certificates belong to another CA. ca.key may have been moved away.
  if (context.has("if-absent") && std::filesystem::exists(directory / "ca.crt")) {
    std::erase_if(subjects, [&](const auto& each) { return has_pair(directory, each.first); });
    if (subjects.empty()) {
      IssuedFiles(directory).print(context);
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

  IssuedFiles files(directory);
  if (is_new) files.add("ca", authority = Issuer::create(now));
  const Issuer issuer(authority, now);
  const uint64_t days = wanted_days.value_or(default_days(issuer, now));
  for (const auto& [name, subject] : subjects) {
    const auto previous = certificate_to_renew(context, issuer, name + ".crt", subject);
    files.add(name, previous ? issuer.renew(previous.get(), days, now)
                             : issuer.issue(subject, days, now));
  }
  files.write();
  files.print(context);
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
              "Existing files are never overwritten. A node that is given by one name keeps\n"
              "the other names of its certificate in the working directory, if the same CA\n"
              "signed that.\n\n"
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
                    {"exact-names", "", "keep no names of a previous certificate"},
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
