#include "import/backup_records.h"

#include <utility>

#include "backup/stream_check.h"
#include "grey/backup/part.h"
#include "grey/backup/reader.h"
#include "grey/backup/staleness.h"
#include "grey/common/reserved_keys.h"

namespace greyctl {
namespace {

class BackupRecordReader final : private grey::backup::ReaderHandler {
 public:
  explicit BackupRecordReader(const RecordSink& sink) : sink_(sink) {}

  ImportNotes read(const ByteSource& source) {
    constexpr size_t kReadBytes = 1 << 20;
    grey::backup::Reader reader(this);
    std::string piece(kReadBytes, '\0');
    while (const size_t count = source(piece.data(), piece.size())) {
      if (!reader.feed({reinterpret_cast<const uint8_t*>(piece.data()), count})) break;
    }
    if (!reader.finish()) throw FileError(reader.error());
    return std::move(notes_);
  }

 private:
  bool heading(const grey::backup::Heading& heading) override {
    notes_.taken_ms = heading.taken_ms;
    notes_.cluster = backups::id_text(heading.cluster_id);
    keyspaces_ = grey::BackupKeyspaces(heading.version);
    if (!heading.stale) return true;
    notes_.warnings = grey::backup::stale_warnings(*heading.stale);
    for (const auto& transaction : heading.stale->partial) {
      notes_.warnings.push_back("Check " + grey::backup::transaction_text(transaction) + ".");
    }
    for (const grey::backup::ShardSource& shard : heading.stale->shards) {
      if (shard.node.empty()) notes_.gap = "it is a stale backup that lacks shards";
    }
    return true;
  }

  bool part(grey::ByteView packed) override {
    grey::backup::Part part;
    if (!grey::backup::unpack_part(packed, &part)) {
      throw FileError("is corrupt: a data block cannot be decompressed");
    }
    for (const grey::backup::Item& item : part.items) {
      ImportRecord record;
      record.key.assign(reinterpret_cast<const char*>(item.key.data), item.key.size);
      record.value.assign(reinterpret_cast<const char*>(item.value.data), item.value.size);
      record.ttl_ms = item.ttl_ms;
      record.is_of_keyspace = keyspaces_.is_record(record.key, record.value);
      sink_(std::move(record));
    }
    return true;
  }

  bool end_of_shard(uint32_t, const grey::backup::Totals&) override { return true; }
  bool end(const grey::backup::Totals&) override { return true; }

  const RecordSink& sink_;
  ImportNotes notes_;
  grey::BackupKeyspaces keyspaces_;
};

}  // namespace

ImportNotes read_backup_records(const ByteSource& source, const RecordSink& sink) {
  return BackupRecordReader(sink).read(source);
}

}  // namespace greyctl
