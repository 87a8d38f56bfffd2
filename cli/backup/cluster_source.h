// Backup streams from the HTTP API.
#ifndef GREY_CLI_BACKUP_CLUSTER_SOURCE_H_
#define GREY_CLI_BACKUP_CLUSTER_SOURCE_H_

#include <chrono>
#include <memory>
#include <string>

#include "api.h"
#include "backup/backup_source.h"

namespace greyctl::backups {

struct ChainOptions {
  std::chrono::milliseconds interval{10'000};
  std::chrono::milliseconds max_pause{200};
  uint64_t journal_limit = uint64_t{1} << 30;
};

// Makes one attempt for each call, and uses the next endpoint after a failure.
class ClusterSource final : public BackupSource {
 public:
  // The repository's id also names its chain.
  ClusterSource(const Api& api, std::string repository_id, const ChainOptions& options,
                const std::stop_token& stop);

  void read_full(bool as_base, StreamSink& sink) override;
  void start_chain(StreamSink& sink) override;
  Advance advance(const std::string& after, StreamSink& sink) override;

 private:
  HttpResponse post_to_chain(const std::string& after, StreamSink& sink);

  const std::string chain_;
  const ChainOptions options_;
  const std::unique_ptr<Api> full_api_;
  const std::unique_ptr<Api> chain_api_;
};

// Stops the cluster's journal for a repository. Succeeds if there is none.
void close_chain(Api& api, const std::string& repository_id);

}  // namespace greyctl::backups

#endif  // GREY_CLI_BACKUP_CLUSTER_SOURCE_H_
