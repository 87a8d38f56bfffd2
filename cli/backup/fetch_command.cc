#include <boost/json.hpp>
#include <filesystem>

#include "backup/point_fetch.h"
#include "backup/wording.h"
#include "encoding.h"
#include "replaced_file.h"
#include "repository/utc_time.h"
#include "snapshot_view.h"
#include "verbs/verbs.h"

namespace greyctl::backups {
namespace {

int backup_fetch(Context& context) {
  const std::string output = context.flag("output").value_or("");
  if (output.empty()) {
    throw Failure(kUsage, "specify --output FILE, or --output - for standard output");
  }
  std::optional<ReplacedFile> file;
  FetchTarget target;
  target.scratch_directory = scratch_directory_or(
      context,
      output == "-" ? "/var/tmp" : std::filesystem::absolute(output).parent_path().string());
  if (output != "-") target.begin = [&] { file.emplace(output); };
  target.write = [&](std::string_view bytes) {
    if (file) return file->write(bytes);
    context.out().write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    if (!context.out()) throw Failure(kFailed, "cannot write to standard output");
  };
  const auto [point, keys, size, warnings] = fetch_point(context, target);
  if (file) file->commit();

  std::ostream& out = file ? context.out() : context.err();
  if (context.json()) {
    boost::json::object document{{"file", output},
                                 {"taken_at_ms", point.time_ms},
                                 {"cluster_id", cluster_text(point.full.cluster)},
                                 {"increments", point.increments.size()},
                                 {"keys", keys},
                                 {"file_bytes", size}};
    std::string warning;
    for (const std::string& each : warnings) warning += (warning.empty() ? "" : "; ") + each;
    if (!warning.empty()) document["warning"] = warning;
    out << boost::json::serialize(document) << '\n';
  } else {
    out << "Wrote the restore point " << utc_text(point.time_ms) << " to "
        << (file ? escape_for_display(output) : "standard output") << ": " << counted(keys, "key")
        << ", " << size_text(size) << '\n';
  }
  return kDone;
}

}  // namespace
}  // namespace greyctl::backups

namespace greyctl {

Command backup_fetch_command() {
  std::vector<Flag> flags = backups::point_flags();
  flags.push_back({"output", "FILE", "output file; - for stdout"});
  return {.words = {"backup", "fetch"},
          .arguments = "",
          .summary = "Write a restore point from a repository as a backup file",
          .details =
              "Use the file with 'kv import' to restore keys into a running cluster, or with\n"
              "'snapshot restore' to create a new one. FILE is replaced only when it is complete\n"
              "and verified. Large changes are sorted in TMPDIR, or else beside FILE. It needs no\n"
              "cluster, but if the repository has several, it takes the endpoint's or asks for\n"
              "--cluster-id.",
          .flags = flags,
          .examples = {{"greyctl backup fetch --from s3://backups/grey --output grey.snap",
                        "the newest restore point"},
                       {"greyctl backup fetch --from /mnt/grey --at 2026-03-01T14:05:00Z --output "
                        "old.snap",
                        "the state before a mistake"}},
          .run = backups::backup_fetch};
}

}  // namespace greyctl
