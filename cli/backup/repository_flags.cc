#include "backup/repository_flags.h"

#include <malloc.h>

#include "encoding.h"
#include "repository/digest.h"
#include "repository/directory_store.h"
#include "repository/s3_store.h"

namespace greyctl::backups {
namespace {

std::shared_ptr<ObjectStore> open_store(const Context& context, const std::string& flag,
                                        const std::stop_token& stop) {
  const std::string location = context.flag(flag).value_or("");
  if (location.starts_with("s3://")) {
    const auto variable = [&context](const char* name) { return context.variable(name); };
    return std::make_shared<S3Store>(parse_s3_url(location), variable, stop);
  }
  // A mistyped URL must not become a local directory.
  if (location.empty() || location.starts_with("s3:") || location.find("://") != location.npos) {
    throw Failure(kUsage, "specify --" + flag + " DIRECTORY or --" + flag +
                              " s3://BUCKET/PREFIX; AWS_ENDPOINT_URL selects an S3 server");
  }
  return std::make_shared<DirectoryStore>(location);
}

}  // namespace

Flag key_file_flag() {
  return {.name = "encryption-key-file",
          .value = "FILE",
          .help = "key of an encrypted repository: 32 or more random bytes"};
}

std::vector<Flag> reader_flags() {
  return {{.name = "from", .value = "REPOSITORY", .help = "a directory, or s3://BUCKET/PREFIX"},
          key_file_flag(),
          {.name = "cluster-id", .value = "ID", .help = "only the backups of this cluster"}};
}

Repository open_repository(const Context& context, const std::string& flag,
                           Repository::IfAbsent if_absent, const std::stop_token& stop) {
#ifdef M_MMAP_THRESHOLD
  // Otherwise each thread's arena keeps the pieces that it has freed.
  ::mallopt(M_MMAP_THRESHOLD, 2 << 20);
#endif
  const auto key_file = context.flag("encryption-key-file");
  Repository repository(open_store(context, flag, stop),
                        key_file ? Envelope::from_key_file(*key_file) : Envelope(), if_absent);
  if (!repository.problem().empty())
    context.err() << "greyctl: warning: " << repository.problem() << '\n';
  return repository;
}

std::vector<History> selected_histories(const Context& context, const Repository& repository) {
  const auto given = context.flag("cluster-id");
  std::string cluster = given.value_or("");
  std::erase(cluster, '-');
  if (given && !is_hex(cluster, 32)) {
    throw Failure(kUsage, "--cluster-id must be an id that 'greyctl backup list' shows, not '" +
                              escape_for_display(*given) + "'");
  }
  return list_histories(repository.store(), cluster);
}

}  // namespace greyctl::backups
