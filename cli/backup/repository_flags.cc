#include "backup/repository_flags.h"

#include <malloc.h>

#include "encoding.h"
#include "local_path.h"
#include "repository/digest.h"
#include "repository/directory_store.h"
#include "repository/s3_store.h"

namespace greyctl::backups {
namespace {

ServerEncryption server_encryption(const Context& context) {
  const auto key = context.flag("sse-kms-key-id");
  if (!key && !context.has("sse")) return {};
  const std::string algorithm = context.flag("sse").value_or("aws:kms");
  if (algorithm != "AES256" && algorithm != "aws:kms" && algorithm != "aws:kms:dsse") {
    throw Failure(kUsage, "--sse must be AES256, aws:kms or aws:kms:dsse, not '" +
                              escape_for_display(algorithm) + "'");
  }
  if (key && algorithm == "AES256")
    throw Failure(kUsage, "--sse-kms-key-id cannot be combined with --sse AES256");
  if (key && (key->empty() || key->find_first_of(" \t\r\n") != std::string::npos)) {
    throw Failure(kUsage, "--sse-kms-key-id must be the id, alias or ARN of a KMS key");
  }
  return {algorithm, key.value_or("")};
}

std::shared_ptr<ObjectStore> open_store(const Context& context, const std::string& flag,
                                        const std::stop_token& stop, const StallWatch& watch = {}) {
  const std::string location = context.flag(flag).value_or("");
  const ServerEncryption encryption = server_encryption(context);
  if (location.starts_with("s3://")) {
    const auto variable = [&context](const char* name) { return context.variable(name); };
    const auto warn = [&context](const std::string& text) {
      context.err() << "greyctl: warning: " + text + '\n';
    };
    return std::make_shared<S3Store>(parse_s3_url(location), encryption, variable, stop, warn);
  }
  // A mistyped URL must not become a local directory.
  const std::string usage = "specify --" + flag + " DIRECTORY or --" + flag +
                            " s3://BUCKET/PREFIX; AWS_ENDPOINT_URL selects an S3 server";
  if (location.empty()) throw Failure(kUsage, usage);
  const bool has_scheme = location.starts_with("s3:") || location.find("://") != location.npos;
  if (looks_remote(location) || (has_scheme && !location.starts_with("./"))) {
    throw Failure(kUsage, remote_path_text(location) + ". Otherwise " + usage);
  }
  if (!encryption.algorithm.empty()) {
    throw Failure(
        kUsage,
        "server-side encryption needs an S3 repository; use --encryption-key-file for a directory");
  }
  auto directory = std::make_shared<DirectoryStore>(location);
  if (!watch.on_stall) return directory;
  return std::make_shared<WatchedStore>(std::move(directory), watch);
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
                           Repository::IfAbsent if_absent, const std::stop_token& stop,
                           const StallWatch& watch) {
#ifdef M_MMAP_THRESHOLD
  // Otherwise each thread's arena keeps the pieces that it has freed.
  ::mallopt(M_MMAP_THRESHOLD, 2 << 20);
#endif
  const auto key_file = context.flag("encryption-key-file");
  Repository repository(open_store(context, flag, stop, watch),
                        key_file ? Envelope::from_key_file(*key_file) : Envelope(), if_absent);
  if (!repository.problem().empty())
    context.err() << "greyctl: warning: " << repository.problem() << '\n';
  return repository;
}

bool stores_encrypted(const Context& context, const Repository& repository) {
  return repository.is_encrypted() || !server_encryption(context).algorithm.empty();
}

void check_repository(const Context& context, const std::string& flag) {
  if (open_store(context, flag, {})->get(kDescriptorName)) {
    open_repository(context, flag, Repository::IfAbsent::fail);
  } else if (const auto key_file = context.flag("encryption-key-file")) {
    Envelope::from_key_file(*key_file);
  }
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
