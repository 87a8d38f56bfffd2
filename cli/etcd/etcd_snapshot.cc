#include "etcd/etcd_snapshot.h"

#include <algorithm>
#include <array>
#include <optional>
#include <protozero/pbf_reader.hpp>
#include <utility>

#include "chain/external_sort.h"
#include "grey/glue/wire.h"
#include "import/record.h"
#include "key_progress.h"
#include "repository/digest.h"

namespace greyctl {
namespace {

using BoltPlace = BoltReader::Place;

// In the bucket "key": the revision (8, big-endian), '_', a number within it (8), and 't' for a
// deletion.
constexpr size_t kEtcdRevisionBytes = 17;

// The numbers and byte strings of a protobuf message, by field number.
struct FlatMessage {
  explicit FlatMessage(std::string_view encoded) {
    try {
      for (protozero::pbf_reader reader(encoded.data(), encoded.size()); reader.next();) {
        const uint32_t tag = reader.tag();
        const bool is_known = tag < numbers.size();
        if (is_known && reader.wire_type() == protozero::pbf_wire_type::varint) {
          numbers.at(tag) = static_cast<int64_t>(reader.get_uint64());
        } else if (is_known && reader.wire_type() == protozero::pbf_wire_type::length_delimited) {
          const protozero::data_view view = reader.get_view();
          bytes.at(tag) = {view.data(), view.size()};
        } else {
          reader.skip();
        }
      }
    } catch (const protozero::exception&) {
      throw FileError("is corrupt: a key or a lease cannot be decoded");
    }
  }

  KeyspaceItem as_item() const {
    return {bytes[1], bytes[5], numbers[2], numbers[3], numbers[4], numbers[6]};
  }

  std::array<int64_t, 7> numbers{};
  std::array<std::string_view, 7> bytes{};
};

int64_t etcd_revision_in(std::string_view bytes) {
  const bool is_deletion = bytes.size() == kEtcdRevisionBytes + 1 && bytes.back() == 't';
  if ((bytes.size() != kEtcdRevisionBytes && !is_deletion) || bytes[sizeof(int64_t)] != '_')
    throw FileError("is corrupt: a revision is malformed");
  return static_cast<int64_t>(
      __builtin_bswap64(grey::WireReader(grey::view_of(bytes)).number<uint64_t>()));
}

// etcd's keys can be too long to sort.
std::string sort_key_of(std::string_view key) {
  constexpr size_t kSortedBytes = 1024;
  if (key.size() <= kSortedBytes) return std::string(key);
  return std::string(key.substr(0, kSortedBytes)) + backups::Sha256().add(key).finish();
}

class EtcdSnapshotReader {
 public:
  EtcdSnapshotReader(const SeekableFile& file, const std::function<void(double)>& progress)
      : file_(file), progress_(progress), bolt_(file) {}

  KeyspaceSummary read(const ScratchFactory& make_scratch, const KeyspaceItemSink& sink) {
    verify_checksum();
    read_small_buckets();
    pass_latest(sort_versions(make_scratch).get(), sink);
    return std::move(summary_);
  }

 private:
  // Each of the three passes reads about the whole file.
  void show(int pass, uint64_t done, uint64_t total) const {
    progress_((pass + static_cast<double>(done) / static_cast<double>(total)) / 3);
  }

  std::string value_at(const BoltPlace& place) const {
    constexpr uint64_t kMaxRecordBytes = 64 << 20;
    if (place.size > kMaxRecordBytes) throw FileError("has a record of more than 64 MiB");
    return file_.read(place.offset, place.size);
  }

  void verify_checksum() {
    constexpr uint64_t kSectorBytes = 512;
    constexpr uint64_t kHashedBytes = 1 << 20;
    const uint64_t rest = file_.size % kSectorBytes;
    if (rest == 0) {
      summary_.warnings.emplace_back(
          "The file has no checksum, so a corrupt key or value can go unnoticed.");
      return;
    }
    if (rest != backups::kSha256Bytes) throw FileError("is truncated, or has trailing data");
    const uint64_t size = file_.size - rest;
    backups::Sha256 hash;
    for (uint64_t offset = 0; offset < size; offset += kHashedBytes) {
      hash.add(file_.read(offset, std::min(kHashedBytes, size - offset)));
      show(0, offset, size);
    }
    if (hash.finish() != file_.read(size, rest))
      throw FileError("is corrupt: its SHA-256 checksum does not match");
  }

  void read_small_buckets() {
    bolt_.read_bucket("meta", [this](std::string_view key, const BoltPlace& value) {
      if (key != "finishedCompactRev" && key != "scheduledCompactRev") return;
      summary_.revision = std::max(summary_.revision, etcd_revision_in(value_at(value)));
    });
    // etcd also restarts a lease whose TTL is not positive with a short one.
    bolt_.read_bucket("lease", [this](std::string_view /*key*/, const BoltPlace& value) {
      const FlatMessage lease(value_at(value));
      if (lease.numbers[1] == 0) throw FileError("is corrupt: a lease has no id");
      summary_.leases[lease.numbers[1]] = std::max<int64_t>(lease.numbers[2], 1);
    });
    bolt_.read_bucket("authUsers", [this](std::string_view, const BoltPlace&) {
      summary_.has_access_control = true;
    });
  }

  // By key, and then by revision. The value is the version's place, or empty for a deletion.
  RecordSource sort_versions(const ScratchFactory& make_scratch) {
    constexpr size_t kVersionSortBytes = 16 << 20;
    ExternalSort sort(make_scratch, kVersionSortBytes);
    uint64_t read_bytes = 0;
    const bool is_etcd = bolt_.read_bucket("key", [&](std::string_view id, const BoltPlace& value) {
      summary_.revision = std::max(summary_.revision, etcd_revision_in(id));
      const std::string encoded = value_at(value);
      const std::string_view key = FlatMessage(encoded).as_item().key;
      show(1, read_bytes += value.size, file_.size);
      const bool is_deletion = id.size() != kEtcdRevisionBytes;
      if (key.empty() && (is_deletion || encoded.empty())) return;  // it only raises the revision
      std::string place;
      if (!is_deletion) {
        for (const uint64_t each : {value.offset, value.size})
          grey::WireWriter(&place).number(each);
      }
      sort.add(sort_key_of(key), place);
      ++versions_;
    });
    if (!is_etcd) throw FileError("is a bbolt database, but not that of etcd");
    return sort.finish();
  }

  void pass_latest(RecordReader* versions, const KeyspaceItemSink& sink) {
    uint64_t done = 0;
    uint64_t detached_keys = 0;
    for (std::optional<SortRecord> next = versions->next(); next;) {
      const std::string key(next->key);
      const std::string place(next->value);
      next = versions->next();
      show(2, ++done, versions_);
      if ((next && next->key == key) || place.empty()) continue;
      grey::WireReader reader(grey::view_of(place));
      const std::string encoded = value_at({reader.number<uint64_t>(), reader.number<uint64_t>()});
      KeyspaceItem item = FlatMessage(encoded).as_item();
      // etcd serves such a key, and never deletes it.
      if (item.lease != 0 && !summary_.leases.contains(item.lease)) {
        item.lease = 0;
        ++detached_keys;
      }
      sink(item);
    }
    if (detached_keys == 0) return;
    summary_.warnings.push_back("The file lacks the lease of " + keys_text(detached_keys) +
                                ", which will not expire.");
  }

  const SeekableFile& file_;
  const std::function<void(double)>& progress_;
  BoltReader bolt_;
  KeyspaceSummary summary_;
  uint64_t versions_ = 0;
};

}  // namespace

KeyspaceSummary read_etcd_snapshot(const SeekableFile& file, const ScratchFactory& make_scratch,
                                   const KeyspaceItemSink& sink,
                                   const std::function<void(double)>& progress) {
  return EtcdSnapshotReader(file, progress).read(make_scratch, sink);
}

}  // namespace greyctl
