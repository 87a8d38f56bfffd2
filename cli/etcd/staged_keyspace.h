// The verified content of a file or of etcd, kept until it has been sent. The source is not read
// again, so it may be a pipe, and nothing that it holds can stop the import halfway.
#ifndef GREY_CLI_ETCD_STAGED_KEYSPACE_H_
#define GREY_CLI_ETCD_STAGED_KEYSPACE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "chain/scratch.h"
#include "context.h"
#include "etcd/etcd_source.h"
#include "etcd/keyspace_source.h"

namespace greyctl {

// Large contents are in TMPDIR. Methods throw Failure.
class StagedKeyspace {
 public:
  struct Largest {
    uint64_t bytes = 0;
    std::string key;
  };
  struct Sizes {
    uint64_t keys = 0;
    uint64_t bytes = 0;  // of the keys and values
    uint64_t key_bytes = 0;
    Largest key;  // a zero byte counts twice, as for limits.key
    Largest value;
    uint64_t largest_item_bytes = 0;
  };

  // `name` selects the keyspace of a Grey backup.
  StagedKeyspace(Context& context, const std::string& path, const std::string& name);
  StagedKeyspace(Context& context, EtcdSource& source);

  bool is_etcd_snapshot() const { return is_etcd_snapshot_; }
  const KeyspaceSummary& summary() const { return summary_; }
  const Sizes& sizes() const { return sizes_; }
  // "1 lease and 3 keys"
  std::string content_text() const;
  void for_each_item(const KeyspaceItemSink& visit) const;

 private:
  void add(const KeyspaceItem& item);
  void check_summary();

  std::shared_ptr<Scratch> items_;
  bool is_etcd_snapshot_ = false;
  KeyspaceSummary summary_;
  Sizes sizes_;
  int64_t newest_revision_ = 0;
};

}  // namespace greyctl

#endif  // GREY_CLI_ETCD_STAGED_KEYSPACE_H_
