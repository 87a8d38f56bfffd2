#include <algorithm>
#include <filesystem>
#include <optional>

#include "context.h"
#include "encoding.h"
#include "progress_line.h"
#include "replaced_file.h"
#include "snapshot_view.h"
#include "verbs/kv_conditions.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr std::chrono::seconds kCutPatience{30};      // for the next bytes
constexpr std::chrono::seconds kReplayPatience{600};  // nodes first replay their logs

// Reads only the heading of a backup.
struct HeadingCheck final : grey::backup::ReaderHandler {
  bool heading(const grey::backup::Heading& heading) override {
    const auto is_missing = [](const auto& source) { return source.node.empty(); };
    lacks_shards = heading.stale && std::ranges::any_of(heading.stale->shards, is_missing);
    return false;
  }
  bool part(grey::ByteView) override { return false; }
  bool end_of_shard(uint32_t, const grey::backup::Totals&) override { return false; }
  bool end(const grey::backup::Totals&) override { return false; }

  // True once, when the bytes complete a heading that lists missing shards.
  bool finds_missing_shards(std::string_view bytes) {
    if (done) return false;
    done = !reader.feed({reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size()});
    if (!done) earlier_bytes += bytes;
    return lacks_shards;
  }

  grey::backup::Reader reader{this};
  std::string earlier_bytes;
  bool done = false;
  bool lacks_shards = false;
};

std::string unused_path(const std::string& wanted) {
  std::string path = wanted;
  std::error_code error;
  for (int number = 1; std::filesystem::exists(path, error); ++number) {
    path = wanted + ".incomplete-" + std::to_string(number);
  }
  return path;
}

int snapshot_create(Context& context) {
  const auto output = context.flag("output");
  if (!output || output->empty()) {
    throw Failure(kUsage, "specify --output FILE, or --output - for standard output");
  }
  const bool stale = consistency_of(context) == "stale";
  const bool to_pipe = *output == "-";
  std::optional<ReplacedFile> file;
  if (!to_pipe) file.emplace(*output);
  std::string path = *output;
  HeadingCheck check;
  const bool needs_all_shards = !context.has("allow-missing-shards");
  SnapshotView snapshot;
  ProgressLine progress(context);
  HttpRequest request;
  request.target = stale ? "/v1/snapshot?consistency=stale" : "/v1/snapshot";
  request.patience = stale ? kReplayPatience : kCutPatience;
  request.take_body = [&](std::string_view bytes) {
    if (!snapshot.feed(bytes)) {
      throw Failure(kFailed, "the received snapshot " + snapshot.error() + "; no file was written");
    }
    if (needs_all_shards && check.finds_missing_shards(bytes) && file) {
      path = unused_path(*output);  // the existing file may be the only backup of those shards
      file.emplace(path);
      file->write(check.earlier_bytes);
    }
    if (to_pipe) {
      context.out().write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
      if (!context.out()) throw Failure(kFailed, "cannot write the snapshot to standard output");
      return;
    }
    file->write(bytes);
    progress.show("Writing the snapshot, " + size_text(snapshot.bytes()), snapshot.part());
  };
  context.api().call(request);
  if (!snapshot.finish()) {
    throw Failure(kFailed, "the received snapshot " + snapshot.error() + "; no file was written");
  }
  if (to_pipe) {
    snapshot.print_warnings(context.err());
  } else {
    progress.clear();
    file->commit();
    snapshot.print(context, path);
  }
  if (!check.lacks_shards) return kDone;
  context.err() << "greyctl: the backup lacks whole shards. The other shards were written to "
                << (to_pipe ? "standard output" : "'" + escape_for_display(path) + "'")
                << ". Start or repair the nodes that have the missing shards, or accept the loss "
                   "with --allow-missing-shards\n";
  return kFailed;
}

}  // namespace

Command snapshot_create_command() {
  return {.words = {"snapshot", "create"},
          .arguments = "",
          .min_arguments = 0,
          .max_arguments = 0,
          .summary = "Write a point-in-time backup of the cluster to a file",
          .details =
              "Writes pause for a few milliseconds at the start; the backup records how long.\n"
              "It is written to FILE.partial and replaces FILE only when complete, verified and\n"
              "synced. Only its owner can read it.\n"
              "The file is plaintext, even with encryption at rest. For encrypted backups, use\n"
              "greyctl backup run with --encryption-key-file.\n"
              "A stale backup needs no quorum. It copies each shard from the reachable replica\n"
              "with the newest log, and reports which writes it may lack. If it lacks whole\n"
              "shards, the exit status is 1, and an existing FILE is kept: the backup is then\n"
              "written to FILE.incomplete-N.",
          .flags = {{.name = "output", .value = "FILE", .help = "output file; - for stdout"},
                    {.name = "consistency",
                     .value = "KIND",
                     .help = "linearizable (default), or stale, which needs no quorum",
                     .choices = {.words = {"linearizable", "stale"}}},
                    {.name = "allow-missing-shards",
                     .value = "",
                     .help = "replace FILE and exit 0 even if shards are missing"}},
          .examples =
              {{"greyctl snapshot create --output /backup/grey-$(date +%Y%m%d).snap",
                "create a dated backup"},
               {"set -o pipefail; greyctl snapshot create --output - | ssh host 'cat > grey.snap'",
                "stream to another machine"},
               {"greyctl snapshot create --consistency stale --output rescue.snap",
                "after the loss of a quorum"}},
          .run = snapshot_create};
}

}  // namespace greyctl
