#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "context.h"
#include "encoding.h"
#include "progress_line.h"
#include "snapshot_view.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr size_t kPieceBytes = 1 << 20;

int snapshot_inspect(Context& context) {
  const std::string path = context.values()[0];
  const std::string name = "'" + escape_for_display(path) + "'";
  const int descriptor = path == "-" ? ::dup(0) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) throw Failure(kFailed, name + " cannot be read: " + std::strerror(errno));
  const std::unique_ptr<const int, void (*)(const int*)> closer(
      &descriptor, [](const int* fd) { ::close(*fd); });
  struct stat found = {};
  const double size = ::fstat(descriptor, &found) == 0 ? static_cast<double>(found.st_size) : 0;
  SnapshotView snapshot;
  ProgressLine progress(context);
  std::string piece(kPieceBytes, '\0');
  while (true) {
    const ssize_t count = ::read(descriptor, piece.data(), piece.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) throw Failure(kFailed, name + " cannot be read: " + std::strerror(errno));
    if (count == 0) break;
    if (!snapshot.feed(std::string_view(piece).substr(0, static_cast<size_t>(count)))) break;
    progress.show("Checking", size > 0 ? static_cast<double>(snapshot.bytes()) / size : -1);
  }
  progress.clear();
  if (!snapshot.finish()) throw Failure(kFailed, name + " " + snapshot.error());
  snapshot.print(context, path);
  return kDone;
}

}  // namespace

Command snapshot_inspect_command() {
  return {
      .words = {"snapshot", "inspect"},
      .arguments = "FILE",
      .min_arguments = 1,
      .max_arguments = 1,
      .summary = "Verify a backup file and show a summary",
      .details = "Reads the whole file. Exits 1 if it is corrupt, truncated or not a backup.",
      .flags = {},
      .examples = {{"greyctl snapshot inspect /backup/grey-20240101.snap", "verify a backup"},
                   {"greyctl snapshot inspect -o json /backup/grey-20240101.snap", "for a script"}},
      .run = snapshot_inspect};
}

}  // namespace greyctl
