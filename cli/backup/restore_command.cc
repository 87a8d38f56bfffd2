#include <algorithm>
#include <boost/json.hpp>

#include "backup/point_fetch.h"
#include "backup/wording.h"
#include "chain/scratch.h"
#include "import/staged_import.h"
#include "verbs/verbs.h"

namespace greyctl::backups {
namespace {

ByteSource scratch_reader(Scratch& scratch) {
  return [&scratch, offset = uint64_t{0}](char* into, size_t size) mutable {
    const auto count = static_cast<size_t>(std::min<uint64_t>(size, scratch.size() - offset));
    scratch.read(offset, count, into);
    offset += count;
    return count;
  };
}

void print_restore_result(Context& context, const FetchedPoint& fetched, const ImportCounts& counts,
                          const ImportReport& report) {
  const bool is_dry_run = context.has("dry-run");
  const std::string cluster = cluster_text(fetched.point.full.cluster);
  if (!context.json()) {
    context.out() << "Restore point " << utc_text(fetched.point.time_ms) << " of the cluster "
                  << cluster << '\n'
                  << import_counts_text(counts, is_dry_run);
    if (report.skipped() > 0)
      context.out() << (is_dry_run ? ", skip " : ", skipped ") << report.skipped();
    context.out() << '\n';
    return;
  }
  boost::json::array warnings(fetched.warnings.begin(), fetched.warnings.end());
  for (const std::string& warning : report.warnings()) warnings.emplace_back(warning);
  const boost::json::object document{
      {"changed", !is_dry_run && counts.added + counts.changed + counts.deleted > 0},
      {"dry_run", is_dry_run},
      {"taken_at_ms", fetched.point.time_ms},
      {"cluster_id", cluster},
      {"added", counts.added},
      {"updated", counts.changed},
      {"deleted", counts.deleted},
      {"unchanged", counts.unchanged},
      {"skipped", report.skipped()},
      {"warnings", warnings}};
  context.out() << boost::json::serialize(document) << '\n';
}

void check_restore_selection(const Context& context) {
  const std::optional<std::string> prefix = context.flag("prefix");
  if (!prefix && !context.has("all")) {
    throw Failure(kUsage, "specify the keys to restore with --prefix TEXT, or all with --all");
  }
  if (context.has("all") && !prefix.value_or("").empty()) {
    throw Failure(kUsage, "--all and --prefix are mutually exclusive");
  }
}

int backup_restore(Context& context) {
  check_restore_selection(context);
  ImportOptions options(context);
  options.is_restore = true;
  // A wrong endpoint must show before a long download, which the connection would not outlast.
  context.api()
      .clone(context.api().timeout())
      ->call_with_retries({.method = "GET", .target = "/v1/version", .headers = {}, .body = ""});

  const std::string directory = scratch_directory_or(context, "/var/tmp");
  std::shared_ptr<Scratch> backup;
  const FetchTarget target{.scratch_directory = directory,
                           .write = [&](std::string_view bytes) { backup->append(bytes); },
                           .begin = [&] { backup = scratch_files(directory)(); }};
  const FetchedPoint fetched = fetch_point(context, target);

  ImportSource source("the restore point " + utc_text(fetched.point.time_ms),
                      scratch_reader(*backup));
  ImportReport report(context, source.name(), options.skip_invalid);
  if (options.prefix.empty() && !context.has("all")) {
    report.warn("--prefix is empty, so this restores every key; if you mean that, pass --all");
  }
  RecordFilter filter(options, report, &context.api());
  const ImportCounts counts = run_staged_import(context, options, source, filter, report);
  report.end_phase();
  if (counts.contended > 0) {
    throw Failure(kFailed, "the restore is incomplete, because other clients kept writing " +
                               keys_text(counts.contended) + ". " +
                               import_counts_text(counts, options.dry_run));
  }
  context.set_changed(counts.added + counts.changed + counts.deleted > 0);
  print_restore_result(context, fetched, counts, report);
  return kDone;
}

}  // namespace
}  // namespace greyctl::backups

namespace greyctl {

Command backup_restore_command() {
  std::vector<Flag> flags = backups::point_flags();
  flags.insert(flags.end(),
               {{"prefix", "TEXT", "restore the keys with this prefix"},
                {"all", "", "restore every key, instead of --prefix"},
                {"into", "TEXT", "replace --prefix with TEXT in each key"},
                {"if-absent", "", "leave existing keys unchanged"},
                {"replace", "", "also delete the prefix's keys that the point lacks"},
                {"skip-invalid", "", "report oversized keys, and continue"},
                {"rename-reserved", "", "restore keys under __keyspace__/{ under __renamed__/{"},
                skip_space_check_flag(),
                {"dry-run", "", "make all checks and count, without writing"},
                {"yes", "", "do not ask for confirmation", 'y'}});
  return {.words = {"backup", "restore"},
          .arguments = "",
          .summary = "Restore a prefix from a repository into the running cluster",
          .details =
              "Combines 'backup fetch' and 'kv import'. It verifies the restore point in TMPDIR\n"
              "(default: /var/tmp), and checks permissions, limits, quotas and disk space.\n"
              "It then asks on a terminal, and writes the keys that differ. It is\n"
              "not atomic; after an interruption, run it again with the same point. If the\n"
              "repository has several clusters, it takes the endpoint's or asks for --cluster-id.",
          .flags = flags,
          .examples = {{"greyctl backup restore --from s3://backups/grey --at 10m --prefix app/",
                        "bring back the values of ten minutes ago"},
                       {"greyctl backup restore --from /mnt/grey --prefix app/ --replace --dry-run",
                        "count what a rollback would add, change and delete"}},
          .run = backups::backup_restore};
}

}  // namespace greyctl
