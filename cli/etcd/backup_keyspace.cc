#include "etcd/backup_keyspace.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "grey/common/reserved_keys.h"
#include "grey/glue/wire.h"
#include "import/backup_records.h"

namespace greyctl {
namespace {

// The records are described in docs/formats/keyspaces.md. A backup has a keyspace's state first,
// then its leases, and then its keys.
class BackupKeyspaceReader {
 public:
  BackupKeyspaceReader(const std::string& name, const KeyspaceItemSink& sink)
      : name_(name), root_(grey::keyspace_root(name)), sink_(sink) {}

  KeyspaceSummary read(const ByteSource& source) {
    ImportNotes notes = read_backup_records(source, [this](const ImportRecord& record) {
      if (record.is_of_keyspace) add(record);
    });
    if (phase_ == kDeleted) {
      throw FileError("has no keyspace " + name_ + (notes.gap.empty() ? "" : "; " + notes.gap) +
                      (others_.empty() ? "" : "; it has " + others_));
    }
    if (phase_ != kActive) {
      throw FileError("was taken while the keyspace " + name_ +
                      " was being imported or deleted; use an earlier or later backup");
    }
    summary_.taken_ms = notes.taken_ms;
    summary_.cluster = notes.cluster;
    summary_.warnings = std::move(notes.warnings);
    return std::move(summary_);
  }

 private:
  static constexpr uint8_t kDeleted = 0;
  static constexpr uint8_t kActive = 1;

  void add(const ImportRecord& record) {
    constexpr size_t kListedNameBytes = 300;
    constexpr uint64_t kMsPerSecond = 1000;
    const std::string_view root = grey::keyspace_root_of(record.key);
    const std::string_view rest = std::string_view(record.key).substr(root.size());
    grey::WireReader reader(grey::view_of(record.value));
    if (rest.empty()) {
      reader.number<uint8_t>();
      const auto phase = reader.number<uint8_t>();
      if (root == root_) {
        phase_ = phase;
        summary_.revision = static_cast<int64_t>(reader.number<uint64_t>());
      } else if (phase == kActive && others_.size() < kListedNameBytes) {
        others_.append(others_.empty() ? "" : ", ").append(grey::keyspace_name(root));
      }
    } else if (root != root_ || phase_ != kActive) {
      return;
    } else if (rest.front() == '#') {
      const auto id = grey::WireReader(grey::view_of(rest.substr(1))).number<uint64_t>();
      summary_.leases[static_cast<int64_t>(__builtin_bswap64(id))] =
          static_cast<int64_t>((std::max<uint64_t>(record.ttl_ms, 1) - 1) / kMsPerSecond + 1);
    } else {
      add_key(rest.substr(1), &reader);
    }
  }

  void add_key(std::string_view key, grey::WireReader* reader) {
    KeyspaceItem item{key, {}};
    for (int64_t* each : {&item.create_revision, &item.mod_revision, &item.version, &item.lease}) {
      *each = static_cast<int64_t>(reader->number<uint64_t>());
    }
    item.value = grey::text_of(reader->rest());
    if (!reader->ok()) throw FileError("is corrupt: the " + key_text(key) + " is too short");
    // Its lease had ended, and the cluster was deleting the keys.
    if (item.lease != 0 && !summary_.leases.contains(item.lease)) {
      ++summary_.expired_keys;
      return;
    }
    sink_(item);
  }

  const std::string name_;
  const std::string root_;
  const KeyspaceItemSink& sink_;
  uint8_t phase_ = kDeleted;
  std::string others_;  // the names of the other keyspaces
  KeyspaceSummary summary_;
};

}  // namespace

KeyspaceSummary read_backup_keyspace(const ByteSource& source, const std::string& name,
                                     const KeyspaceItemSink& sink) {
  return BackupKeyspaceReader(name, sink).read(source);
}

}  // namespace greyctl
