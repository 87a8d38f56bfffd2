#include "etcd/staged_keyspace.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

#include "chain/external_sort.h"
#include "etcd/backup_keyspace.h"
#include "etcd/etcd_snapshot.h"
#include "grey/glue/wire.h"
#include "import/file_type.h"
#include "input_file.h"
#include "key_progress.h"

namespace greyctl {
namespace {

// It needs no file while it is small.
class SpillingScratch final : public Scratch {
 public:
  explicit SpillingScratch(ScratchFactory make_file) : make_file_(std::move(make_file)) {}

  void append(std::string_view bytes) override {
    constexpr size_t kMaxHeldBytes = 8 << 20;
    if (!file_ && held_.size() + bytes.size() > kMaxHeldBytes) {
      file_ = make_file_();
      file_->append(std::exchange(held_, {}));
    }
    file_ ? file_->append(bytes) : void(held_.append(bytes));
  }
  void read(uint64_t offset, size_t size, char* out) override {
    file_ ? file_->read(offset, size, out) : void(held_.copy(out, size, offset));
  }
  uint64_t size() const override { return file_ ? file_->size() : held_.size(); }

 private:
  const ScratchFactory make_file_;
  std::string held_;
  std::shared_ptr<Scratch> file_;
};

// /tmp is often memory.
ScratchFactory restore_scratch(const Context& context) {
  const char* directory = context.variable("TMPDIR");
  return [make_file =
              scratch_files(directory != nullptr && *directory != '\0' ? directory : "/var/tmp")] {
    return std::make_shared<SpillingScratch>(make_file);
  };
}

// Anything but a regular file is copied from `source` first.
SeekableFile open_seekable(const std::string& path, const ByteSource& source,
                           const ScratchFactory& make_scratch) {
  std::error_code error;
  const uint64_t size = std::filesystem::file_size(path, error);
  if (path != "-" && !error) {
    const auto file = std::make_shared<std::ifstream>();
    file->rdbuf()->pubsetbuf(nullptr, 0);
    file->open(path, std::ios::binary);
    const auto read = [file](uint64_t offset, size_t bytes, char* out) {
      file->seekg(static_cast<std::streamoff>(offset));
      if (!file->read(out, static_cast<std::streamsize>(bytes)))
        throw FileError("cannot be read at byte " + std::to_string(offset));
    };
    return {read, size};
  }
  const std::shared_ptr<Scratch> copy = make_scratch();
  std::string piece(size_t{1} << 20, '\0');
  while (const size_t count = source(piece.data(), piece.size()))
    copy->append({piece.data(), count});
  return {std::bind_front(&Scratch::read, copy), copy->size()};
}

}  // namespace

StagedKeyspace::StagedKeyspace(Context& context, const std::string& path, const std::string& name) {
  const ScratchFactory make_scratch = restore_scratch(context);
  items_ = make_scratch();
  InputFile input(context, path);
  KeyProgress progress(context, "Verified");
  const auto show = [&](double part) { progress.show(sizes_.keys, part); };
  const KeyspaceItemSink sink = [&](const KeyspaceItem& item) { add(item); };
  ByteSource source = [&](char* into, size_t size) {
    show(input.part());
    return input.read(into, size);
  };
  try {
    const std::string head = peek_bytes(&source, kFileHeadBytes);
    is_etcd_snapshot_ = is_bolt_head(head);
    if (is_etcd_snapshot_) {
      summary_ =
          read_etcd_snapshot(open_seekable(path, source, make_scratch), make_scratch, sink, show);
    } else if (is_backup_head(head)) {
      summary_ = read_backup_keyspace(source, name, sink);
    } else {
      throw FileError(
          "is neither a Grey backup nor an etcd snapshot. Decompress or decrypt it first, or get "
          "it from a repository with greyctl backup fetch");
    }
    check_summary();
  } catch (const FileError& error) {
    throw Failure(kFailed, input.name() + " " + error.what() + "; nothing was changed");
  }
}

StagedKeyspace::StagedKeyspace(Context& context, EtcdSource& source)
    : items_(restore_scratch(context)()) {
  KeyProgress progress(context, "Read");
  try {
    summary_ = source.read([this](const KeyspaceItem& item) { add(item); },
                           [&](double part) { progress.show(sizes_.keys, part); });
    check_summary();
  } catch (const FileError& error) {
    throw Failure(kFailed, std::string("etcd ") + error.what() + "; nothing was changed");
  }
}

std::string StagedKeyspace::content_text() const {
  const size_t leases = summary_.leases.size();
  return std::to_string(leases) + (leases == 1 ? " lease and " : " leases and ") +
         keys_text(sizes_.keys);
}

void StagedKeyspace::add(const KeyspaceItem& item) {
  if (item.key.empty() || item.version < 1 || item.create_revision < 1 ||
      item.mod_revision < item.create_revision) {
    throw FileError("is corrupt: the " + key_text(item.key) + " has invalid revisions");
  }
  const auto note = [&item](uint64_t bytes, Largest* largest) {
    if (bytes > largest->bytes) *largest = {bytes, std::string(item.key)};
  };
  note(item.key.size() + static_cast<size_t>(std::ranges::count(item.key, '\0')), &sizes_.key);
  note(item.value.size(), &sizes_.value);
  const uint64_t bytes = item.key.size() + item.value.size();
  ++sizes_.keys;
  sizes_.key_bytes += item.key.size();
  sizes_.bytes += bytes;
  sizes_.largest_item_bytes = std::max(sizes_.largest_item_bytes, bytes);
  newest_revision_ = std::max(newest_revision_, item.mod_revision);
  std::string head;
  grey::WireWriter writer(&head);
  for (const int64_t each : {item.create_revision, item.mod_revision, item.version, item.lease}) {
    writer.number(static_cast<uint64_t>(each));
  }
  append_record({head.append(item.key), item.value}, items_.get());
}

void StagedKeyspace::check_summary() {
  // With the headroom of an import, it stays within what the cluster accepts.
  constexpr int64_t kMaxSourceRevision = int64_t{1} << 59;
  summary_.revision = std::max(summary_.revision, newest_revision_);
  if (summary_.revision > kMaxSourceRevision) throw FileError("has a revision above 2^59");
  if (summary_.leases.contains(0)) throw FileError("is corrupt: it has a lease without an id");
}

void StagedKeyspace::for_each_item(const KeyspaceItemSink& visit) const {
  const RecordSource records = read_records(items_, {0, items_->size()});
  while (const std::optional<SortRecord> record = records->next()) {
    grey::WireReader reader(grey::view_of(record->key));
    KeyspaceItem item{{}, record->value};
    for (int64_t* each : {&item.create_revision, &item.mod_revision, &item.version, &item.lease}) {
      *each = static_cast<int64_t>(reader.number<uint64_t>());
    }
    item.key = grey::text_of(reader.rest());
    visit(item);
  }
}

}  // namespace greyctl
