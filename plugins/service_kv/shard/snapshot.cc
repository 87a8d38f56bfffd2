#include "shard/snapshot.h"

#include <cassert>
#include <cstring>
#include <string>

#include "grey/glue/bytes.h"
#include "grey/glue/crc32c.h"
#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/glue/wire.h"
#include "shard/data_fault.h"
#include "shard/engine_backlog.h"
#include "shard/snapshot_compression.h"
#include "shard/state_machine.h"

namespace grey::kv {
namespace {

constexpr uint32_t kItemsPerChunk = 1 << 16;
constexpr uint64_t kLeastCompressedBytes = 512;  // less is not worth a task on a worker

class Reader final : public Implements<SnapshotReader>, private ScanDone {
 public:
  Reader(Loop* loop, Ref<StorageView> view, MachineObserver* observer)
      : loop_(loop),
        view_(std::move(view)),
        observer_(observer),
        compressors_(observer->feature_level() >= kCompressedSnapshotLevel ? observer->workers()
                                                                           : nullptr) {}

  AppliedState state() noexcept override {
    AppliedState state{};
    view_->position(&state.index, &state.term);
    return state;
  }

  void read_next(uint64_t max_bytes, SnapshotChunkDone* done) noexcept override {
    done_ = done;
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(next_);
    request.max_items = kItemsPerChunk;
    request.max_bytes = max_bytes;
    retain();  // until page()
    view_->submit_scan(loop_, &request, this);
  }

  // A cursor is the last key before it.
  Status seek(ByteView cursor) noexcept override {
    next_ = string_of(cursor);
    if (!next_.empty()) next_.push_back('\0');
    return ok_status();
  }

 private:
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    const auto self = Ref<Reader>::adopt(this);
    if (!status.ok()) {
      if (is_data_fault(status)) observer_->machine_failed(status);
      return deliver(status, Buffer(), false);
    }
    const Buffer chunk = encode_snapshot_chunk(items, count);
    if (count != 0) {
      next_ = string_of(items[count - 1].key);
      next_.push_back('\0');
    }
    if (!compressors_ || chunk.size() < kLeastCompressedBytes || !compress_later(chunk, !more)) {
      deliver(ok_status(), chunk, !more);
    }
  }

  // False if the workers' queue is full.
  bool compress_later(const Buffer& plain, bool last) {
    const bool taken = submit(compressors_, [this, plain, last] {
      post(loop_, [this, chunk = compress_snapshot_chunk(plain), last] {
        const auto self = Ref<Reader>::adopt(this);
        deliver(ok_status(), chunk, last);
      });
    });
    if (taken) retain();
    return taken;
  }

  void deliver(Status status, const Buffer& chunk, bool last) {
    const BufferRef bytes = chunk.ref();
    done_->chunk(status, &bytes, last);
  }

  Loop* loop_;
  Ref<StorageView> view_;
  MachineObserver* observer_;
  Workers* const compressors_;  // null: chunks stay plain
  std::string next_;
  SnapshotChunkDone* done_ = nullptr;
};

// What an import is told of its progress: offset and checksum of the stream, then the last key.
constexpr size_t kProgressHeaderBytes = 8 + 4;

class Writer final : public Implements<SnapshotWriter>, private Completion {
 public:
  // `workers` and `yields_to` may be null.
  Writer(Loop* loop, Workers* workers, Ref<StorageImport> import, AppliedState state,
         KvMachine* machine, Storage* yields_to)
      : loop_(loop),
        workers_(workers),
        import_(std::move(import)),
        state_(state),
        machine_(machine),
        yields_to_(yields_to) {
    const ByteView kept = import_->progress();
    if (kept.size < kProgressHeaderBytes) return;
    WireReader reader({kept.data, kProgressHeaderBytes});
    offset_ = reader.number<uint64_t>();
    checksum_ = reader.number<uint32_t>();
    last_key_ = string_of({kept.data + kProgressHeaderBytes, kept.size - kProgressHeaderBytes});
    any_ = true;
  }

  void progress(SnapshotProgress* out) noexcept override {
    *out = {offset_, checksum_, 0, view_of(last_key_)};
  }

  void write(ByteView chunk, uint32_t checksum, Completion* done) noexcept override {
    begin(done, false);
    if (yield_until_ns_ == 0) {
      yield_until_ns_ =
          loop_->now_ns() + plain_snapshot_chunk_bytes(chunk) * 1'000'000'000 / kBacklogCopyRate;
    }
    if (yields_to_ && loop_->now_ns() < yield_until_ns_ && has_compaction_backlog(yields_to_)) {
      GREY_MARK("snapshot: an import yields to compactions");
      return post_result(make_status(StatusCode::busy));
    }
    yield_until_ns_ = 0;
    next_ = {offset_ + chunk.size, checksum, 0, {}};
    if (!is_compressed_snapshot_chunk(chunk)) return add(chunk);
    if (!workers_) return post_result(make_status(StatusCode::unsupported, "no worker threads"));
    const bool taken = submit(workers_, [this, chunk] {
      const Status status = decompress_snapshot_chunk(chunk, &plain_);
      post(loop_, [this, status] { status.ok() ? add(plain_.view()) : complete(status); });
    });
    if (!taken) post_result(make_status(StatusCode::busy));
  }

  void commit(Completion* done) noexcept override {
    begin(done, true);
    import_->submit_commit(loop_, this);
  }

 private:
  class Posted final : public Task {
   public:
    explicit Posted(Writer* writer) : writer_(writer) {}
    void run() noexcept override { writer_->complete(status); }
    Status status = ok_status();

   private:
    Writer* writer_;
  };

  void begin(Completion* done, bool committing) {
    done_ = done;
    committing_ = committing;
    retain();  // until complete()
  }
  void add(ByteView plain) {
    Status status = decode_snapshot_chunk(plain, &items_);
    std::string_view last = last_key_;
    bool any = any_;
    for (const ScanItem& item : items_) {
      if (!status.ok()) break;
      if (any && text_of(item.key) <= last) {
        status = make_status(StatusCode::corruption, "a snapshot's keys are not in order");
      }
      last = text_of(item.key);
      any = true;
    }
    next_.cursor = view_of(last);
    if (!status.ok() || items_.empty()) return post_result(status);
    note_.clear();
    WireWriter note(&note_);
    note.number<uint64_t>(next_.offset);
    note.number<uint32_t>(next_.checksum);
    note.raw(next_.cursor);
    import_->submit_add(loop_, items_.data(), static_cast<uint32_t>(items_.size()),
                        {note_.data(), note_.size()}, this);
  }
  void post_result(Status status) {
    posted_.status = status;
    loop_->post(&posted_);
  }
  // What was being written is. The cursor lies in the chunk, which is still there.
  void take_over() {
    offset_ = next_.offset;
    checksum_ = next_.checksum;
    any_ = any_ || !items_.empty();
    if (!items_.empty()) last_key_ = string_of(next_.cursor);
  }
  void complete(Status status) noexcept override {
    const auto self = Ref<Writer>::adopt(this);
    if (committing_ && status.ok()) machine_->installed(state_);
    if (!committing_ && status.ok()) take_over();
    items_.clear();
    plain_ = {};
    done_->complete(status);
  }

  Loop* loop_;
  Workers* const workers_;
  Ref<StorageImport> import_;
  const AppliedState state_;
  KvMachine* machine_;
  Storage* const yields_to_;
  uint64_t yield_until_ns_ = 0;  // of the chunk that waits
  Posted posted_{this};
  Buffer plain_;  // of a compressed chunk
  std::vector<ScanItem> items_;
  SnapshotProgress next_{};    // of the chunk that is being written
  std::vector<uint8_t> note_;  // the same, as the import keeps it
  uint64_t offset_ = 0;
  uint32_t checksum_ = 0;
  std::string last_key_;
  bool any_ = false;
  bool committing_ = false;
  Completion* done_ = nullptr;
};

}  // namespace

Status open_snapshot_reader(Loop* loop, Storage* storage, uint32_t partition,
                            MachineObserver* observer, SnapshotReader** out) {
  StorageView* view = nullptr;
  const Status status = storage->open_view(partition, &view);
  if (is_data_fault(status)) observer->machine_failed(status);
  if (!status.ok()) return status;
  *out = make_ref<Reader>(loop, Ref<StorageView>::adopt(view), observer).detach();
  return status;
}

Status open_snapshot_writer(Loop* loop, Workers* workers, Storage* storage, uint32_t partition,
                            AppliedState state, ByteView label, KvMachine* machine, bool yields,
                            SnapshotWriter** out) {
  StorageImport* import = nullptr;
  const Status status = storage->begin_import(partition, state.index, state.term, label, &import);
  if (!status.ok()) return status;
  Storage* engine = yields ? storage : nullptr;
  *out = make_ref<Writer>(loop, workers, Ref<StorageImport>::adopt(import), state, machine, engine)
             .detach();
  return status;
}

Buffer encode_snapshot_chunk(const ScanItem* items, uint32_t count) {
  uint64_t size = 1 + 4 + 4;
  for (uint32_t i = 0; i < count; ++i) size += 4 + items[i].key.size + 4 + items[i].value.size;
  Buffer chunk = Buffer::allocate(size);
  WireMemory memory(chunk.mutable_data());
  WireWriter writer(&memory);
  writer.number<uint8_t>(kSnapshotChunkVersion);
  writer.number<uint32_t>(count);
  for (uint32_t i = 0; i < count; ++i) {
    writer.bytes(items[i].key);
    writer.bytes(items[i].value);
  }
  writer.number<uint32_t>(crc32c({chunk.data(), size - 4}));
  assert(memory.at() == chunk.data() + size);
  return chunk;
}

Status decode_snapshot_chunk(ByteView chunk, std::vector<ScanItem>* items) {
  items->clear();
  if (chunk.size < 4) return make_status(StatusCode::corruption, "truncated snapshot chunk");
  const ByteView body{chunk.data, chunk.size - 4};
  if (WireReader({chunk.data + body.size, 4}).number<uint32_t>() != crc32c(body)) {
    return make_status(StatusCode::corruption, "a snapshot chunk has a bad checksum");
  }
  WireReader reader(body);
  if (reader.number<uint8_t>() != kSnapshotChunkVersion) {
    return make_status(StatusCode::incompatible,
                       "unsupported snapshot chunk version; upgrade this node");
  }
  const uint32_t count = reader.number<uint32_t>();
  for (uint32_t i = 0; i < count && reader.ok(); ++i) {
    ScanItem item{};
    item.key = reader.bytes();
    item.value = reader.bytes();
    if (reader.ok()) items->push_back(item);
  }
  if (reader.done()) return ok_status();
  items->clear();
  return make_status(StatusCode::corruption, "malformed snapshot chunk");
}

}  // namespace grey::kv
