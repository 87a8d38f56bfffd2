#include <fcntl.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <cerrno>
#include <cstring>

#include "context.h"
#include "encoding.h"
#include "offline_work.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

constexpr uint64_t kHighestMinRevision = uint64_t{1} << 50;

int snapshot_restore(Context& context) {
  if (context.has("data-dir")) {
    throw Failure(kUsage,
                  "restore needs the node's configuration: use --config FILE with node.data_dir "
                  "set, not --data-dir");
  }
  const auto input = context.flag("input");
  if (!input || input->empty()) {
    throw Failure(kUsage, "specify --input FILE, or --input - for standard input");
  }
  std::vector<std::string> arguments;
  if (const uint64_t minimum = context.number("min-revision", 0, 0, kHighestMinRevision)) {
    arguments.push_back("min-revision=" + std::to_string(minimum));
  }
  for (const char* flag : {"rename-reserved", "short-keyspace-revisions"}) {
    if (context.has(flag)) arguments.emplace_back(flag);
  }
  const int descriptor =
      *input == "-" ? ::dup(STDIN_FILENO) : ::open(input->c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) {
    throw Failure(kFailed,
                  "'" + escape_for_display(*input) + "' cannot be read: " + std::strerror(errno));
  }
  const OfflineEnd end =
      run_offline(context, {"restore", arguments, descriptor}, [](const auto&) {});
  ::close(descriptor);
  if (end.exit != 0) throw Failure(kFailed, end.message);
  if (context.json()) {
    const boost::json::value document = {{"exit", end.exit}, {"summary", end.message}};
    context.out() << boost::json::serialize(document) << '\n';
  } else {
    context.out() << end.message << '\n';
  }
  return kDone;
}

}  // namespace

Command snapshot_restore_command() {
  return {.words = {"snapshot", "restore"},
          .arguments = "",
          .min_arguments = 0,
          .max_arguments = 0,
          .summary = "Restore a backup into a new cluster (offline, on every node)",
          .details =
              "Restores into the empty data directory of a stopped node. Run it with the same\n"
              "file on every node in cluster.bootstrap_peers, then start them to form a new\n"
              "cluster. The node count, shard count, replication factor and storage engine may\n"
              "differ from the original. The new cluster has storage.shards shards, even if the\n"
              "original had split into more; greyctl snapshot inspect shows the backup's count.",
          .flags = {{.name = "input", .value = "FILE", .help = "backup file; - for stdin"},
                    {.name = "config",
                     .value = "FILE",
                     .help = "node configuration file (default: /etc/grey/grey.yaml)"},
                    {.name = "min-revision",
                     .value = "N",
                     .help = "make all revisions higher than N (at most 2^50)"},
                    {.name = "rename-reserved",
                     .value = "",
                     .help = "restore ordinary keys under __keyspace__/{, which the\n"
                             "etcd API reserves, under __renamed__/{"},
                    {.name = "short-keyspace-revisions",
                     .value = "",
                     .help = "keep etcd revisions below 10^14, for Lua clients, although\n"
                             "the backup is from before feature level 6. Pass it on every\n"
                             "node, and only if no client has seen a 15-digit revision"},
                    {.name = "data-dir", .value = "DIR", .help = ""}},
          .examples = {{"greyctl snapshot restore --input /backup/grey-20240101.snap",
                        "restore a backup"},
                       {"greyctl snapshot restore --input - </mnt/grey.snap",
                        "from standard input, such as a pipe"}},
          .run = snapshot_restore};
}

}  // namespace greyctl
