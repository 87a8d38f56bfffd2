#include "point_reads/lookup_trace.h"

#include <utility>

namespace grey::rocks {
namespace {

thread_local LookupTrace* current_trace = nullptr;

class TracedTable final : public rocksdb::FSRandomAccessFileWrapper {
 public:
  TracedTable(std::unique_ptr<rocksdb::FSRandomAccessFile> file, std::string name,
              std::shared_ptr<const TableLayouts> layouts)
      : FSRandomAccessFileWrapper(file.get()),
        file_(std::move(file)),
        name_(std::move(name)),
        layouts_(std::move(layouts)) {}

  rocksdb::IOStatus Read(uint64_t offset, size_t size, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override {
    LookupTrace* trace = current_trace;
    if (!trace || trace->has_stopped) {
      return file_->Read(offset, size, options, result, scratch, debug);
    }
    trace->has_read = true;
    const BlockUse use = layouts_->use_of(name_, offset);
    // RocksDB continues without a filter that it cannot read.
    if (use == BlockUse::skipped_filter) return rocksdb::IOStatus::Busy();
    rocksdb::IOStatus status = file_->Read(offset, size, options, result, scratch, debug);
    trace->has_stopped = !status.ok();
    if (status.IsBusy() && use == BlockUse::plain_data) {
      trace->stopped_at = DataBlock{file_, offset, size};
    }
    return status;
  }

 private:
  const std::shared_ptr<rocksdb::FSRandomAccessFile> file_;
  const std::string name_;
  const std::shared_ptr<const TableLayouts> layouts_;
};

class TracedFiles final : public rocksdb::FileSystemWrapper {
 public:
  TracedFiles(const std::shared_ptr<rocksdb::FileSystem>& target,
              std::shared_ptr<const TableLayouts> layouts)
      : FileSystemWrapper(target), layouts_(std::move(layouts)) {}
  const char* Name() const override { return "grey.lookup_trace"; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    if (!status.ok()) return status;
    *file =
        std::make_unique<TracedTable>(std::move(*file), path.substr(path.rfind('/') + 1), layouts_);
    return status;
  }

 private:
  const std::shared_ptr<const TableLayouts> layouts_;
};

}  // namespace

std::string_view DataBlock::read(std::string* buffer) const {
  const auto table = file.lock();
  if (!table) return {};
  if (buffer->size() < size) buffer->resize(size);
  rocksdb::Slice bytes;
  if (!table->Read(offset, size, {}, &bytes, buffer->data(), nullptr).ok()) return {};
  if (bytes.size() != size) return {};
  if (bytes.data() != buffer->data()) buffer->assign(bytes.data(), size);  // outlives `table`
  return {buffer->data(), size};
}

LookupTrace::LookupTrace() {
  current_trace = this;
}

LookupTrace::~LookupTrace() {
  current_trace = nullptr;
}

std::shared_ptr<rocksdb::FileSystem> with_lookup_trace(
    const std::shared_ptr<rocksdb::FileSystem>& target,
    std::shared_ptr<const TableLayouts> layouts) {
  return std::make_shared<TracedFiles>(target, std::move(layouts));
}

}  // namespace grey::rocks
