#include "backup/view_digest.h"

#include <string>
#include <utility>

#include "grey/glue/bytes.h"
#include "grey/glue/crc32c.h"

namespace grey::kv {
namespace {

constexpr uint64_t kPageBytes = 1 << 20;
constexpr uint64_t kPageNs = 1'000'000'000 / 64;
constexpr uint64_t kBusyNs = 20'000'000;

// Deletes itself after its answer.
class Digester final : private ScanDone, private Task {
 public:
  Digester(Loop* loop, Ref<StorageView> view, const std::atomic<bool>* stop,
           std::function<void(Status, ViewDigest)> done)
      : loop_(loop),
        view_(std::move(view)),
        stop_(stop),
        done_(std::move(done)),
        timer_(Ref<Timer>::adopt(loop->make_timer(this))) {}

  void run() noexcept override {
    if (stop_->load()) return answer(make_status(StatusCode::busy));
    began_ns_ = loop_->now_ns();
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(next_);
    request.max_items = UINT32_MAX;
    request.max_bytes = kPageBytes;
    view_->submit_scan(loop_, &request, this);
  }

 private:
  void page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept override {
    if (status.code == StatusCode::busy) return timer_->arm(loop_->now_ns() + kBusyNs);
    if (!status.ok()) return answer(status);
    for (uint32_t i = 0; i < count; ++i) {
      add(items[i].key);
      add(items[i].value);
    }
    digest_.items += count;
    if (!more || count == 0) return answer(status);
    next_ = string_of(items[count - 1].key) + '\0';
    timer_->arm(began_ns_ + kPageNs);
  }

  void add(ByteView bytes) {
    const auto size = static_cast<uint32_t>(bytes.size);
    digest_.checksum =
        crc32c({reinterpret_cast<const uint8_t*>(&size), sizeof(size)}, digest_.checksum);
    digest_.checksum = crc32c(bytes, digest_.checksum);
    digest_.bytes += bytes.size;
  }

  void answer(Status status) {
    digest_.status = status_of(status.code);
    view_ = {};
    done_(status, digest_);
    delete this;
  }

  Loop* loop_;
  Ref<StorageView> view_;
  const std::atomic<bool>* stop_;
  std::function<void(Status, ViewDigest)> done_;
  Ref<Timer> timer_;
  std::string next_;
  uint64_t began_ns_ = 0;
  ViewDigest digest_;
};

}  // namespace

void digest_view(Loop* loop, Ref<StorageView> view, const std::atomic<bool>* stop,
                 std::function<void(Status, ViewDigest)> done) {
  (new Digester(loop, std::move(view), stop, std::move(done)))->run();
}

}  // namespace grey::kv
