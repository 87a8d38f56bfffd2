#include "model_snapshot.h"

#include <algorithm>

#include "grey/glue/crc32c.h"
#include "history.h"

namespace grey::testkit::consensus {
namespace {

constexpr uint64_t kSnapshotBytes = 300'000;
constexpr uint64_t kMaxChunkBytes = 40'000;
constexpr uint64_t kChunkMs = 2;
constexpr uint64_t kCommitMs = 20;

std::string stream_of(AppliedState state) {
  return random_bytes(~state.index, kSnapshotBytes);
}

class ModelReader final : public Implements<SnapshotReader> {
 public:
  ModelReader(const Site& site, AppliedState state)
      : site_(site), state_(state), stream_(Buffer::copy_of(stream_of(state))) {}

  AppliedState state() noexcept override { return state_; }

  void read_next(uint64_t max_bytes, SnapshotChunkDone* done) noexcept override {
    site_.expect_on_loop("read_next()");
    if (std::exchange(reading_, true)) {
      site_.violated(kSnapshot, "read_next() was called before the previous call completed");
    }
    const uint64_t size =
        std::min(std::clamp<uint64_t>(max_bytes, 1, kMaxChunkBytes), stream_.size() - offset_);
    site_.after_ms(kChunkMs, [this, keep = Ref<ModelReader>::share(this), size, done] {
      const Buffer chunk = stream_.slice(offset_, size);
      const BufferRef bytes = chunk.ref();
      offset_ += size;
      reading_ = false;
      done->chunk(ok_status(), &bytes, offset_ == stream_.size());
    });
  }

  Status seek(ByteView cursor) noexcept override {
    if (reading_) site_.violated(kSnapshot, "seek() was called during read_next()");
    if (cursor.size != 0) return make_status(StatusCode::unsupported);
    offset_ = 0;
    return ok_status();
  }

 private:
  const Site site_;
  const AppliedState state_;
  const Buffer stream_;
  uint64_t offset_ = 0;
  bool reading_ = false;
};

class ModelWriter final : public Implements<SnapshotWriter> {
 public:
  ModelWriter(const Site& site, AppliedState state, uint32_t busy_percent,
              std::function<void(bool)> on_end)
      : site_(site),
        stream_(stream_of(state)),
        busy_percent_(busy_percent),
        on_end_(std::move(on_end)) {}
  ~ModelWriter() override {
    if (on_end_) on_end_(false);
  }

  void progress(SnapshotProgress* out) noexcept override { *out = {}; }

  void write(ByteView chunk, uint32_t checksum, Completion* done) noexcept override {
    begin("write()");
    site_.after_ms(kChunkMs, [this, keep = Ref<ModelWriter>::share(this), chunk, checksum, done] {
      working_ = false;
      if (site_.stage().random().chance(busy_percent_)) {
        return done->complete(make_status(StatusCode::busy));
      }
      accept(chunk, checksum);
      done->complete(ok_status());
    });
  }

  void commit(Completion* done) noexcept override {
    begin("commit()");
    if (offset_ != stream_.size()) {
      site_.violated(kSnapshot, concat("commit() was called after ", offset_, " of ",
                                       stream_.size(), " bytes"));
    }
    site_.after_ms(kCommitMs, [this, keep = Ref<ModelWriter>::share(this), done] {
      working_ = false;
      std::exchange(on_end_, nullptr)(true);
      done->complete(ok_status());
    });
  }

 private:
  void begin(const char* method) {
    site_.expect_on_loop(method);
    if (!on_end_) site_.violated(kSnapshot, concat(method, " was called after commit()"));
    if (std::exchange(working_, true)) {
      site_.violated(kSnapshot, concat(method, " was called before the previous call completed"));
    }
  }

  void accept(ByteView chunk, uint32_t checksum) {
    if (std::string_view(stream_).substr(offset_, chunk.size) != text_of(chunk)) {
      site_.violated(kSnapshot, concat("the ", chunk.size, " bytes written at offset ", offset_,
                                       " are not those that the reader returned there"));
    }
    offset_ += chunk.size;
    checksum_ = crc32c(chunk, checksum_);
    if (checksum == checksum_) return;
    site_.violated(kSnapshot, concat("write() got checksum ", checksum, ", but the CRC-32C of the ",
                                     "first ", offset_, " bytes is ", checksum_));
  }

  const Site site_;
  const std::string stream_;
  const uint32_t busy_percent_;
  std::function<void(bool)> on_end_;
  uint64_t offset_ = 0;
  uint32_t checksum_ = 0;
  bool working_ = false;
};

}  // namespace

Ref<SnapshotReader> make_snapshot_reader(const Site& site, AppliedState state) {
  return Ref<SnapshotReader>::adopt(new ModelReader(site, state));
}

Ref<SnapshotWriter> make_snapshot_writer(const Site& site, AppliedState state,
                                         uint32_t busy_percent, std::function<void(bool)> on_end) {
  return Ref<SnapshotWriter>::adopt(new ModelWriter(site, state, busy_percent, std::move(on_end)));
}

}  // namespace grey::testkit::consensus
