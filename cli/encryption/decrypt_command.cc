#include <boost/json.hpp>

#include "context.h"
#include "encryption/commands.h"
#include "encryption/encryption_api.h"
#include "json_view.h"
#include "progress_line.h"
#include "replaced_file.h"
#include "snapshot_view.h"

namespace greyctl::encryption {
namespace {

int decrypt_copy(Context& context) {
  const std::string output = context.flag("output").value_or("");
  if (output.empty() || output == "-") throw Failure(kUsage, "specify --output FILE");
  const std::string& path = context.values().front();
  const std::string name = path.substr(path.rfind('/') + 1);
  Api& api = context.api();
  ReplacedFile file(output);
  SnapshotView snapshot;
  ProgressLine progress(context);
  HttpRequest request = action_request(api, "decrypt");
  uint64_t offset = 0;
  for (bool more = true; more;) {
    request.body = boost::json::serialize(boost::json::object{{"file", name}, {"offset", offset}});
    const boost::json::value page = parse_document(api.call(request, Missing::thing).body);
    const std::string bytes = bytes_field(page, "data");
    if (bytes.empty() || !snapshot.feed(bytes)) break;
    file.write(bytes);
    progress.show("Decrypting, " + size_text(snapshot.bytes()), -1);
    offset = count_field(page, "next_offset");
    more = is_true(page, "more");
  }
  if (!snapshot.error().empty() || !snapshot.finish()) {
    throw Failure(kFailed, "the decrypted backup " + snapshot.error() + "; no file was written");
  }
  progress.clear();
  file.commit();
  snapshot.print(context, output);
  return kDone;
}

}  // namespace

Command decrypt_command() {
  return {.words = {"encryption", "decrypt"},
          .arguments = "NAME",
          .min_arguments = 1,
          .max_arguments = 1,
          .summary = "Save a quarantined replica as a plaintext backup file",
          .details =
              "Before a node replaces a corrupt or differing replica, it saves the keys in its\n"
              "quarantine directory. With encryption at rest, only that node can read the file,\n"
              "so it must be the endpoint. The output is plaintext, for greyctl kv import.",
          .flags = {{.name = "output", .value = "FILE", .help = "output file"}},
          .examples =
              {{"greyctl encryption decrypt shard-3-1800000000000.encrypted.backup --output 3.snap",
                "on the node that has the file"}},
          .run = decrypt_copy};
}

}  // namespace greyctl::encryption
