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
    throw Failure(kUsage, "say where to write it: --output FILE, or --output - for a pipe");
  }
  const std::string consistency = context.flag("consistency").value_or("linearizable");
  if (consistency != "linearizable" && consistency != "stale") {
    throw Failure(kUsage, "--consistency is linearizable or stale, not '" +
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
      throw Failure(kFailed, "what the node sends " + snapshot.error() + "; no file was written");
    }
    if (to_pipe) {
      context.out().write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
      if (!context.out()) throw Failure(kFailed, "whoever reads the snapshot has gone");
      return;
    }
    file->write(bytes);
    progress.show("Writing the snapshot, " + size_text(snapshot.bytes()), snapshot.part());
  };
  context.api().call(request);
  if (!snapshot.finish()) {
    throw Failure(kFailed, "what the node sent " + snapshot.error() + "; no file was written");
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
  return {
      .words = {"snapshot", "create"},
      .arguments = "",
      .min_arguments = 0,
      .max_arguments = 0,
      .summary = "Write the whole cluster's data to a file, as it is at one moment",
      .details =
          "Writes wait for some milliseconds while the moment is chosen; the file says for how\n"
          "long. It is written as FILE.partial and takes its place when it is complete, checked\n"
          "and synced: an older FILE stays until then. Only its owner may read it.\n"
          "A stale backup needs no quorum. It copies each shard from the reachable replica with "
          "the\n"
          "newest log, and reports which writes it may lack.",
      .flags = {{.name = "output", .value = "FILE", .help = "the file to write; - for a pipe"},
                {.name = "consistency",
                 .value = "KIND",
                 .help = "linearizable, or stale: needs no quorum (linearizable)"}},
      .examples = {{"greyctl snapshot create --output /backup/grey-$(date +%Y%m%d).snap",
                    "a backup named after the day"},
                   {"greyctl snapshot create --output - | ssh host 'cat > grey.snap'",
                    "to another machine"},
                   {"greyctl snapshot create --consistency stale --output rescue.snap",
                    "after the loss of a quorum"}},
      .run = snapshot_create};
}

}  // namespace greyctl
