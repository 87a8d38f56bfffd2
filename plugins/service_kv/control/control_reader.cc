#include "control/control_reader.h"

#include <utility>

#include "shard/data_fault.h"
#include "shard/value_record.h"

namespace grey::kv {
namespace {

constexpr uint32_t kControlPageItems = 1000;
constexpr uint64_t kControlPageBytes = 1 << 20;
constexpr uint64_t kRetryNs = 20'000'000;

const std::string kFirstKey(1, static_cast<char>(kDataPrefix));
const std::string kBehindLast(1, static_cast<char>(kDataEnd));

}  // namespace

ControlReader::ControlReader(Loop* loop, Storage* storage, Read read)
    : loop_(loop),
      storage_(storage),
      read_(std::move(read)),
      timer_(Ref<Timer>::adopt(loop->make_timer(this))) {}

void ControlReader::changed() {
  if (stopped_) return;
  if (view_) {
    again_ = true;
  } else {
    timer_->arm(loop_->now_ns());  // together with what else comes in this turn
  }
}

void ControlReader::begin() {
  if (stopped_ || view_) return;
  StorageView* view = nullptr;
  const Status opened = storage_->open_view(kControlGroup, &view);
  if (is_data_fault(opened)) return read_(opened, nullptr);
  if (!opened.ok()) {
    timer_->arm(loop_->now_ns() + kRetryNs);
    return;
  }
  view_ = Ref<StorageView>::adopt(view);
  state_ = std::make_unique<ControlState>();
  uint64_t index = 0;
  view_->position(&index, &state_->term);
  from_ = kFirstKey;
  wrong_ = ok_status();
  next_page();
}

void ControlReader::next_page() {
  ScanRequest request{};
  request.struct_size = sizeof(request);
  request.partition = kControlGroup;
  request.start = view_of(from_);
  request.end = view_of(kBehindLast);
  request.max_items = kControlPageItems;
  request.max_bytes = kControlPageBytes;
  view_->submit_scan(loop_, &request, this);
}

void ControlReader::page(Status status, const ScanItem* items, uint32_t count, bool more) noexcept {
  if (stopped_) return finish(status);
  if (!status.ok()) return finish(status);
  for (uint32_t i = 0; i < count; ++i) take(items[i]);
  if (!more || count == 0) return finish(wrong_);
  from_ = string_of(items[count - 1].key);
  from_.push_back('\0');
  next_page();
}

void ControlReader::take(const ScanItem& item) {
  ValueRecord record;
  Status status = decode_value_record(item.value, &record);
  if (status.ok()) {
    status = decode_control_record(text_of(item.key).substr(1), record.value, record.revision,
                                   state_.get());
  }
  if (!status.ok() && wrong_.ok()) wrong_ = status;
}

void ControlReader::finish(Status status) {
  view_ = {};
  if (stopped_) {
    const std::function<void()> stopped = std::move(stopped_);
    stopped_ = [] {};
    stopped();
    return;
  }
  std::shared_ptr<const ControlState> state = std::move(state_);
  // The view may have been taken back, or a queue may have been full.
  const bool passes = status.code == StatusCode::expired || status.code == StatusCode::busy;
  if (passes) {
    timer_->arm(loop_->now_ns() + kRetryNs);
    return;
  }
  if (std::exchange(again_, false)) timer_->arm(loop_->now_ns());
  read_(status, state->revision == 0 || !status.ok() ? nullptr : state);
}

void ControlReader::stop(std::function<void()> done) {
  timer_ = {};
  if (!view_) {
    stopped_ = [] {};
    return done();
  }
  stopped_ = std::move(done);
}

}  // namespace grey::kv
