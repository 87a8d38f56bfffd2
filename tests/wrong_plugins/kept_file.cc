// How the partitions get into the file, and out of it.
#include <vector>

#include "grey/glue/crc32c.h"
#include "grey/glue/ref.h"
#include "grey/glue/wire.h"
#include "grey/offline.h"
#include "kept_storage.h"

namespace grey::kept {
namespace {

// Puts all partitions into an image, one after the other; then tells, and ends.
class Collecting final : private ScanDone {
 public:
  using Done = std::function<void(std::string, std::map<uint32_t, uint64_t>)>;

  Collecting(KeptStorage* all, std::vector<uint32_t> partitions, Done done)
      : all_(all), partitions_(std::move(partitions)), done_(std::move(done)) {}

  void go_on() {
    if (partitions_.empty()) {
      WireWriter writer(&image_);
      writer.number(crc32c(view_of(image_)));
      done_(std::move(image_), std::move(indexes_));
      delete this;
      return;
    }
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.partition = partitions_.back();
    request.max_items = UINT32_MAX;
    request.max_bytes = UINT64_MAX;
    all_->inner().submit_scan(all_->loop(), &request, this);
  }

 private:
  void page(Status, const ScanItem* items, uint32_t count, bool) noexcept override {
    const uint32_t partition = partitions_.back();
    partitions_.pop_back();
    const PartitionState state = all_->state_of(partition);
    indexes_[partition] = state.applied_index;
    WireWriter writer(&image_);
    writer.number(partition);
    writer.number(state.generation);
    // Where the position is not written together with the data it runs ahead of it.
    writer.number(state.applied_index + (all_->has("position-apart") ? 1 : 0));
    writer.number(all_->has("loses-term") ? 0 : state.applied_term);
    writer.bytes(all_->has("loses-label") ? ByteView{nullptr, 0} : all_->label_of(partition));
    std::vector<ScanItem> kept(items, items + count);
    if (all_->has("forgets-keys") && count > 10) kept.erase(kept.begin() + 5);
    if (all_->has("tears-batches")) {
      std::erase_if(kept, [&](const ScanItem& item) {
        return text_of(item.key) == all_->last_of_batch(partition);
      });
    }
    const std::string& refused = all_->refused_key(partition);
    if (!refused.empty()) kept.push_back({view_of(refused), view_of(refused)});
    writer.number(static_cast<uint32_t>(kept.size()));
    for (const ScanItem& item : kept) {
      writer.bytes(item.key);
      writer.bytes(item.value);
    }
    go_on();
  }

  KeptStorage* all_;
  std::vector<uint32_t> partitions_;
  std::string image_;
  std::map<uint32_t, uint64_t> indexes_;
  const Done done_;
};

bool has_valid_checksum(ByteView image) {
  if (image.size < 4) return false;
  const ByteView body{image.data, image.size - 4};
  return WireReader({body.data + body.size, 4}).number<uint32_t>() == crc32c(body);
}

}  // namespace

Status KeptStorage::read_file(std::string* image) {
  File* raw = nullptr;
  Status status = host()->files()->open(path().c_str(), kFileReadOnly, &raw);
  if (!status.ok()) return status;
  const Ref<File> file = Ref<File>::adopt(raw);
  uint64_t size = 0;
  status = file->size(&size);
  image->resize(size);
  return status.ok() ? file->read(0, reinterpret_cast<uint8_t*>(image->data()), size, &size)
                     : status;
}

bool KeptStorage::file_is_corrupt() {
  std::string image;
  return read_file(&image).ok() && !has_valid_checksum(view_of(image));
}

bool KeptStorage::take_in(ByteView image) {
  if (!has_valid_checksum(image)) return false;
  const ByteView body{image.data, image.size - 4};
  for (WireReader reader(body); reader.remaining() != 0;) {
    const uint32_t partition = reader.number<uint32_t>();
    Part& part = parts_[partition];
    part.generations = reader.number<uint64_t>();
    part.durable_index = reader.number<uint64_t>();
    const uint64_t term = reader.number<uint64_t>();
    part.label = reader.text();
    std::vector<WriteOp> ops;
    for (uint32_t count = reader.number<uint32_t>(); count != 0 && reader.ok(); --count) {
      const ByteView key = reader.bytes();
      ops.push_back({WriteKind::put, 0, key, reader.bytes()});
    }
    if (!reader.ok()) return false;
    PartitionState ignored{};
    (void)inner_->open_partition(partition, &ignored);
    const WriteBatch batch = {sizeof(WriteBatch),
                              partition,
                              part.durable_index,
                              term,
                              ops.data(),
                              static_cast<uint32_t>(ops.size()),
                              0};
    if (part.durable_index != 0) (void)inner_->try_write(&batch);
  }
  return true;
}

Status KeptStorage::start(ErrorText* error) noexcept {
  if (const char* fault = host()->config()->text("fault")) fault_ = fault;
  if (has("wrong-home")) home_ = "books";
  const auto offline = query_interface<OfflineHost>(host());
  const bool may_write = !offline || !offline->read_only() || has("ignores-read-only");
  Status status = may_write ? host()->files()->make_directory(home_.c_str()) : ok_status();
  std::string image;
  if (status.ok()) status = read_file(&image);
  if (status.code == StatusCode::not_found) return may_write ? ok_status() : status;
  if (status.ok() && !take_in(view_of(image))) status = make_status(StatusCode::corruption);
  if (!status.ok()) set_error(error, "the file " + path() + " cannot be read");
  started_ = status.ok();
  return status;
}

Status KeptStorage::write_file(const std::string& image) {
  File* raw = nullptr;
  const std::string new_file = path() + ".new";
  Status status = host()->files()->open(new_file.c_str(), kFileCreate, &raw);
  if (!status.ok()) return status;
  {
    const Ref<File> file = Ref<File>::adopt(raw);
    status = file->truncate(0);
    if (status.ok()) status = file->write(0, view_of(image));
    if (status.ok() && !has("never-syncs")) status = file->sync();
  }
  if (status.ok()) status = host()->files()->rename(new_file.c_str(), path().c_str());
  if (status.ok() && !has("never-syncs")) status = host()->files()->sync_directory(home_.c_str());
  if (!status.ok()) (void)host()->files()->remove(new_file.c_str());
  return status;
}

void KeptStorage::save(std::function<void(Status)> done) {
  std::vector<uint32_t> partitions;
  for (const auto& [partition, part] : parts_) partitions.push_back(partition);
  saving_ = true;
  auto* collecting =
      new Collecting(this, std::move(partitions),
                     [this, done = std::move(done), bytes = unsaved_bytes_](
                         const std::string& image, const auto& indexes) {
                       Status status = write_file(image);
                       saving_ = false;
                       full_ = !status.ok();
                       if (status.ok()) unsaved_bytes_ -= bytes;
                       if (has("unheard-errors")) status = ok_status();
                       for (const auto& [partition, index] : indexes) {
                         if (!status.ok()) break;
                         parts_[partition].durable_index =
                             has("claims-younger") ? state_of(partition).applied_index : index;
                       }
                       done(status);
                     });
  collecting->go_on();
}

}  // namespace grey::kept
