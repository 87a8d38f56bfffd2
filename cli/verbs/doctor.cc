#include <boost/json.hpp>

#include "context.h"
#include "doctor/bundle.h"
#include "doctor/phrases.h"
#include "doctor/report.h"
#include "duration.h"
#include "encoding.h"
#include "failure.h"
#include "new_files.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

doctor::BackupAgeLimit backup_age_limit(const Context& context) {
  const auto text = context.flag("max-backup-age");
  if (!text) return std::nullopt;
  const auto limit = parse_duration(*text);
  if (!limit || limit->count() == 0) {
    throw Failure(kUsage, "--max-backup-age must be a duration like 90m, 26h or 7d, not '" +
                              escape_for_display(*text) + "'");
  }
  return limit;
}

// What another greyctl command needs to reach the same cluster with the same credentials.
std::string connection_flags(const Context& context) {
  std::string flags;
  for (const std::string name : {"endpoint", "cacert", "cert", "key", "token-file"}) {
    for (const std::string& value : context.all(name)) {
      flags += " --" + name + " " + doctor::shell_word(escape_for_display(value));
    }
  }
  return context.has("local-token") ? flags + " --local-token" : flags;
}

int run_doctor(Context& context) {
  const doctor::BackupAgeLimit max_backup_age = backup_age_limit(context);
  const auto bundle = context.flag("bundle");
  if (bundle && (bundle->empty() || *bundle == "-")) {
    throw Failure(kUsage, "--bundle needs a file name, such as grey-support.tar.gz");
  }
  if (bundle) refuse_existing({*bundle});

  const doctor::Documents documents = doctor::fetch_documents(context.api());
  const doctor::Report report(documents, max_backup_age, connection_flags(context));
  if (context.json()) {
    context.out() << report.json() << '\n';
  } else {
    report.print(context.out(), context.colour());
  }
  if (bundle) {
    context.out().flush();
    doctor::write_archive(*bundle, "grey-support", doctor::bundle_files(documents, max_backup_age),
                          context.variable("PATH"));
    context.err() << "Wrote the support bundle '" << escape_for_display(*bundle) << "'.\n";
  }
  return report.is_healthy() ? kDone : kFailed;
}

}  // namespace

Command doctor_command() {
  return {
      .words = {"doctor"},
      .arguments = "",
      .summary = "Diagnose the cluster and suggest the next command for each fault",
      .details =
          "Checks nodes, quorum, links, DNS, clocks, disks, file limits, certificates,\n"
          "versions, configuration, shards, quotas, keyspaces, backups and jobs.\n"
          "It changes nothing, needs no quorum, and reports a check that it could not run\n"
          "as unknown.\n"
          "Exits 0 if there is at most advice, and 1 if there is a warning or a critical\n"
          "finding, if a node's data is missing, or if a request or the bundle failed.",
      .flags = {{.name = "bundle",
                 .value = "FILE",
                 .help = "also write a support archive (.tar.gz) without secrets\n"
                         "or user data; FILE must not exist"},
                {.name = "max-backup-age",
                 .value = "TIME",
                 .help = "warn if the last backup is older (default: the backup\n"
                         "agent's limit, or 2d); if given, also if there is none"}},
      .examples =
          {{"greyctl doctor", "check the cluster"},
           {"greyctl doctor --bundle grey-support.tar.gz", "collect data for a bug report"},
           {"set -o pipefail; greyctl doctor --max-backup-age 26h -o json | jq -r '.findings[].id'",
            "for a script"}},
      .run = run_doctor};
}

}  // namespace greyctl
