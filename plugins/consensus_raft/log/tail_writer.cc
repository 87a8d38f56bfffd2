#include "log/tail_writer.h"

#include <utility>

#include "log/manifest.h"

namespace grey::raft {
namespace {

constexpr uint64_t kIdleNs = 50'000'000;
constexpr uint64_t kPauseNs = 10'000'000;

}  // namespace

TailWriter::TailWriter(LaneContext* lane)
    : lane_(lane),
      write_done_([this](Status status) { written(status); }),
      timer_task_([this] { look(); }) {}

Status TailWriter::open(const TailRecord& synced, uint64_t serial) {
  Files* files = lane_->host->files();
  const std::string path = tail_path(lane_->options.folder);
  const Status status = write_out(files, lane_->options.folder, path, kTailFileSize);
  if (!status.ok()) return status;
  File* file = nullptr;
  if (const Status opened = files->open(path.c_str(), 0, &file); !opened.ok()) return opened;
  file_ = Ref<File>::adopt(file);
  newest_ = synced;
  newest_.serial = serial;
  for (int slot = 0; slot < 2; ++slot) {
    const uint64_t offset = next_record();
    if (const Status written = file->write(offset, view_); !written.ok()) return written;
    if (const Status done = file->sync(); !done.ok()) return done;
  }
  return ok_status();
}

void TailWriter::attach() {
  timer_ = Ref<Timer>::adopt(lane_->loop->make_timer(&timer_task_));
}

void TailWriter::note(const TailRecord& synced) {
  const uint64_t serial = newest_.serial;
  newest_ = synced;
  newest_.serial = serial;
  due_ = true;
  look();
}

uint64_t TailWriter::next_record() {
  ++newest_.serial;
  written_term_ = newest_.max_term;
  due_ = false;
  encode_tail(newest_, lane_->keeper.salt(), bytes_);
  return tail_offset(newest_.serial);
}

// Writes what is due, or waits until it is. One write at a time, the newest position wins.
void TailWriter::look() {
  if (under_way_ || lane_->failed) return;
  const uint64_t now = lane_->loop->now_ns();
  const bool at_once = lane_->closing || written_term_ != newest_.max_term;
  if (due_ && (at_once || now >= next_ns_)) return write(false);
  if (due_) return timer_->arm(next_ns_);
  if (!unsynced_) return;
  if (now >= sync_at_ns_) return write(true);
  timer_->arm(sync_at_ns_);
}

void TailWriter::write(bool sync) {
  const uint64_t offset = next_record();
  under_way_ = true;
  unsynced_ = !sync;
  next_ns_ = lane_->loop->now_ns() + kPauseNs;
  file_->submit_write(offset, &view_, 1, sync ? kWriteSync : 0, &write_done_);
}

void TailWriter::written(Status status) {
  under_way_ = false;
  sync_at_ns_ = lane_->loop->now_ns() + kIdleNs;
  if (status.code == StatusCode::no_space && !lane_->closing) {
    // A full copy-on-write file system. The retry uses the same slot, so the other stays intact.
    --newest_.serial;
    due_ = true;
    next_ns_ = sync_at_ns_;
  } else if (!status.ok()) {
    lane_->fail(status);
  }
  look();
  lane_->ended();
}

bool TailWriter::settle() {
  if (under_way_) return false;
  if (due_ || unsynced_) {
    write(!due_);
    return false;
  }
  timer_->cancel();
  return true;
}

}  // namespace grey::raft
