#include <filesystem>
#include <limits>
#include <set>

#include "certs/issuing.h"
#include "clock.h"
#include "encoding.h"
#include "failure.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

PemPair renewing_authority(const std::filesystem::path& directory) {
  PemPair authority = existing_authority(directory);
  if (authority.certificate.empty()) authority = existing_authority(".");
  if (!authority.certificate.empty()) return authority;
  throw Failure(kFailed, "signing needs ca.crt and ca.key in the output or the working directory");
}

int certs_renew(Context& context) {
  const std::filesystem::path directory = context.flag("output").value_or("");
  if (directory.empty()) throw Failure(kUsage, "specify --output DIR for the new certificates");
  const std::optional<uint64_t> days = requested_days(context);
  const uint64_t now = now_ms();
  const Issuer issuer(renewing_authority(directory), now);
  IssuedFiles files(directory);
  std::set<std::string> names{"ca"};
  for (const std::string& path : context.values()) {
    const std::string quoted = "'" + escape_for_display(path) + "' ";
    std::string error;
    const auto previous = read_leaf_certificate(path, &error);
    if (!previous) throw Failure(kFailed, quoted + error);
    const std::string name = std::filesystem::path(path).stem();
    if (!names.insert(name).second) {
      throw Failure(kUsage, quoted + "has the file name of another certificate; rename it");
    }
    refuse_existing(
        {(directory / (name + ".crt")).string(), (directory / (name + ".key")).string()});
    files.add(name, issuer.renew(previous.get(), days.value_or(default_days(issuer, now)), now));
  }
  files.write();
  files.print(context);
  return kDone;
}

}  // namespace

Command certs_renew_command() {
  return {.words = {"certs", "renew"},
          .arguments = "FILE...",
          .min_arguments = 1,
          .max_arguments = std::numeric_limits<size_t>::max(),
          .summary = "Issue new certificates with the names of existing ones",
          .details =
              "Each certificate gets a new key, and keeps its subject, alternative names and\n"
              "extended key usage. The old one may have expired or come from another CA.\n"
              "The CA is ca.crt and ca.key in the output directory, or else in the working\n"
              "directory. Existing files are never overwritten.",
          .flags = {{"days", "N",
                     "validity in days (default: 365, or until the CA\nexpires if that is sooner)"},
                    {"output", "DIR", "output directory (required)"}},
          .examples = {{"greyctl certs renew node-1.crt backup.crt --output renewed",
                        "renew a node's and a client's certificate"}},
          .run = certs_renew};
}

}  // namespace greyctl
