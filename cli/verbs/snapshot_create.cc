#include <optional>

#include "context.h"
#include "encoding.h"
#include "progress_line.h"
#include "replaced_file.h"
#include "snapshot_view.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr std::chrono::seconds kCutPatience{30};      // for the next bytes
constexpr std::chrono::seconds kReplayPatience{600};  // nodes first replay their logs

int snapshot_create(Context& context) {
  const auto output = context.flag("output");
  if (!output || output->empty()) {
    throw Failure(kUsage, "specify --output FILE, or --output - for standard output");
  }
  const std::string consistency = context.flag("consistency").value_or("linearizable");
  if (consistency != "linearizable" && consistency != "stale") {
    throw Failure(kUsage, "--consistency must be linearizable or stale, not '" +
                              escape_for_display(consistency) + "'");
  }
  const bool stale = consistency == "stale";
  const bool to_pipe = *output == "-";
  std::optional<ReplacedFile> file;
  if (!to_pipe) file.emplace(*output);
  SnapshotView snapshot;
  ProgressLine progress(context);
  HttpRequest request;
  request.target = stale ? "/v1/snapshot?consistency=stale" : "/v1/snapshot";
  request.patience = stale ? kReplayPatience : kCutPatience;
  request.take_body = [&](std::string_view bytes) {
    if (!snapshot.feed(bytes)) {
      throw Failure(kFailed, "the received snapshot " + snapshot.error() + "; no file was written");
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
    return kDone;
  }
  progress.clear();
  file->commit();
  snapshot.print(context, *output);
  return kDone;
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
              "A stale backup needs no quorum. It copies each shard from the reachable replica\n"
              "with the newest log, and reports which writes it may lack.",
          .flags = {{.name = "output", .value = "FILE", .help = "output file; - for stdout"},
                    {.name = "consistency",
                     .value = "KIND",
                     .help = "linearizable (default), or stale, which needs no quorum"}},
          .examples = {{"greyctl snapshot create --output /backup/grey-$(date +%Y%m%d).snap",
                        "create a dated backup"},
                       {"greyctl snapshot create --output - | ssh host 'cat > grey.snap'",
                        "stream to another machine"},
                       {"greyctl snapshot create --consistency stale --output rescue.snap",
                        "after the loss of a quorum"}},
          .run = snapshot_create};
}

}  // namespace greyctl
