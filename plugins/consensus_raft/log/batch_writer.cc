#include "log/batch_writer.h"

#include <algorithm>
#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/mark.h"

namespace grey::raft {
namespace {

constexpr uint64_t kBusyEntries = 16;  // of a batch: so many calls wait at one time
constexpr uint64_t kWriteAgainNs = 200'000'000;
constexpr uint64_t kRewriteNs = 50'000'000;  // well below an election timeout: not a hung disk
// The part of a segment that is kept from each AppendFor, see has_room().
constexpr uint64_t kKeptParts[] = {4, 8, 16};

}  // namespace

void put_segment_header(const LaneContext& lane, const SegmentStart& start, ByteWriter* out) {
  put_segment_start(start, out);
  if (lane.lost) put_lost(*lane.lost, out);
  for (const auto& [number, group] : lane.groups) put_group_state(number, group->state, out);
}

BatchWriter::BatchWriter(LaneContext* lane, Hooks hooks)
    : lane_(lane),
      hooks_(std::move(hooks)),
      write_done_([this](Status status) { written(status); }),
      submit_task_([this] {
        deferred_ = false;
        submit();
      }),
      timer_task_([this] { on_timer(); }) {}

void BatchWriter::go_on_at(const LogEnd& end) {
  end_ = synced_ = end;
  synced_generation_ = lane_->keeper.current().info.generation;
  segment_bytes_ = lane_->keeper.current().info.size;
  publish();
}

void BatchWriter::attach() {
  timer_ = Ref<Timer>::adopt(lane_->loop->make_timer(&timer_task_));
  rewrite_timer_ = Ref<Timer>::adopt(lane_->loop->make_timer(&rewrite_task_));
  lane_->keeper.attach(lane_->loop, [this](Status status) { segment_ready(status); });
  lane_->keeper.prepare(0);
}

// --- Gathering

void BatchWriter::add_entries(LaneGroup* group, const std::vector<Entry>& entries) {
  const uint64_t begin = gathering_.body_size();
  EntryRun run =
      lane_->cipher.put_run(group->number, RecordType::entry, entries, &gathering_.bytes);
  run.offset = begin;
  gathering_.runs.push_back({group, run});
  gathering_.entries += entries.size();
  ++group->pending_runs;
}

void BatchWriter::add_carried(LaneGroup* group, ByteView records, EntryRun run, bool last) {
  run.offset = gathering_.body_size();
  gathering_.bytes.put_bytes(records);
  gathering_.runs.push_back({group, run, true, last});
}

void BatchWriter::add_drop() {
  ++pending_drops_;
  ++gathering_.drops;
}

void BatchWriter::gathered() {
  if (gathering_.empty()) return;
  if (gathering_.since_ns == 0) gathering_.since_ns = lane_->loop->now_ns();
  publish();
  look_again();
}

void BatchWriter::look_again() {
  if (deferred_ || under_way_) return;
  deferred_ = true;
  lane_->loop->defer(TurnPhase::log, &submit_task_);
}

void BatchWriter::roll() {
  if (std::exchange(roll_wanted_, true)) return;
  add_notice({});
  gathered();
}

void BatchWriter::forget_entries(LaneGroup* group) {
  for (GatheredBatch* batch : {&gathering_, &writing_}) {
    std::erase_if(batch->runs,
                  [group](const PendingRun& pending) { return pending.group == group; });
  }
  group->pending_runs = 0;
}

void BatchWriter::forget_notices(LaneGroup* group) {
  for (GatheredBatch* batch : {&gathering_, &writing_}) {
    for (Notice& notice : batch->notices) {
      if (notice.group == group) notice.sequence = 0;
    }
  }
}

void BatchWriter::publish() {
  waiting_since_ns_.store(under_way_ ? writing_.since_ns : gathering_.since_ns,
                          std::memory_order_relaxed);
  filled_bytes_.store(end_.offset + gathering_.bytes.size(), std::memory_order_relaxed);
}

// Each step of the disk is timed alone, because a batch can wait for several on a working disk.
void BatchWriter::restart_wait() {
  if (gathering_.since_ns != 0) gathering_.since_ns = lane_->loop->now_ns();
}

uint64_t BatchWriter::take_sync_ns(uint64_t long_ns) {
  const uint64_t mean_ns = syncs_ == 0 ? 0 : std::max<uint64_t>(syncs_total_ns_ / syncs_, 1);
  syncs_ = syncs_total_ns_ = 0;
  if (!under_way_ || write_refused_) return mean_ns;
  const uint64_t running_ns = lane_->loop->now_ns() - writing_.since_ns;
  return running_ns >= long_ns ? std::max(mean_ns, running_ns) : mean_ns;
}

// --- Writing

void BatchWriter::submit() {
  if (lane_->failed || under_way_) return;
  if (lane_->loop->now_ns() < next_write_ns_ && !lane_->closing) return arm_timer(next_write_ns_);
  hooks_.before();
  if (!gathering_.empty() && make_room()) seal_and_write();
}

// Whether the gathered batch fits into the current segment, if need be after going on to the next.
bool BatchWriter::make_room() {
  SegmentKeeper& keeper = lane_->keeper;
  const bool begun = end_.offset != 0;
  const uint64_t extent = batch_extent(gathering_.body_size());
  const bool fits = begun && end_.offset + extent <= keeper.current().info.size;
  if (fits && !roll_wanted_) return true;
  const SegmentStart here{keeper.current().info.generation, end_.offset, end_.crc};
  GatheredBatch header;
  put_segment_header(*lane_, begun ? here : SegmentStart{}, &header.bytes);
  const uint64_t with_header = extent + header.bytes.size();
  const bool rolls = std::exchange(roll_wanted_, false) && keeper.ready_size() >= with_header;
  if (fits && !rolls) return true;
  if (rolls) GREY_MARK("encryption: a rewrite ends a segment early");
  if (begun || rolls || with_header > keeper.current().info.size) {
    if (keeper.ready_size() < with_header) {
      keeper.prepare(with_header);
      arm_timer(lane_->loop->now_ns() + kWriteAgainNs);
      return false;
    }
    header.clear();
    put_segment_header(*lane_, here, &header.bytes);
    keeper.advance();
    segment_bytes_ = keeper.current().info.size;
    end_ = {0, seed_crc(keeper.key()), 0};
    lane_->show_used_bytes();
  }
  const uint64_t shift = header.body_size();
  header.bytes.put_bytes(gathering_.bytes.view_from(kBatchHeaderSize));
  gathering_.bytes.swap(header.bytes);
  for (PendingRun& pending : gathering_.runs) pending.run.offset += shift;
  return true;
}

// Not earlier, because the position of a run is authenticated.
void BatchWriter::encrypt_runs() {
  lane_->cipher.encrypt_batch(lane_->keeper.key().generation, end_.offset, &writing_.bytes);
  const uint8_t* body = writing_.bytes.data() + kBatchHeaderSize;
  for (PendingRun& pending : writing_.runs) {
    pending.run.crc = crc32c({body + pending.run.offset, pending.run.size});
  }
}

void BatchWriter::seal_and_write() {
  std::swap(gathering_, writing_);
  gathering_.clear();
  writing_.since_ns = lane_->loop->now_ns();
  const bool busy = writing_.entries >= kBusyEntries;
  next_write_ns_ = busy ? writing_.since_ns + lane_->options.commit_delay_ns : 0;
  if (lane_->cipher.enabled()) encrypt_runs();
  const uint32_t crc =
      seal_batch(lane_->keeper.key(), end_.crc, end_.entries, lane_->max_term, &writing_.bytes);
  const uint64_t offset = end_.offset;
  for (PendingRun& pending : writing_.runs) {
    pending.run.generation = lane_->keeper.current().info.generation;
    pending.run.offset += offset + kBatchHeaderSize;
  }
  end_ = {offset + align_batch(writing_.bytes.size()), crc, end_.entries + writing_.entries};
  observe(lane_->metrics.batch_bytes, static_cast<double>(writing_.bytes.size()));
  observe(lane_->metrics.batch_entries, static_cast<double>(writing_.entries));
  under_way_ = true;
  write_view_ = writing_.bytes.view();
  write_offset_ = offset;
  write_batch();
}

void BatchWriter::write_batch() {
  if (lane_->failed) return written(ok_status());
  writing_.since_ns = lane_->loop->now_ns();
  publish();
  lane_->keeper.current().file->submit_write(write_offset_, &write_view_, 1, kWriteSync,
                                             &write_done_);
}

// A copy-on-write file system needs new blocks even for a preallocated segment. Repeating only a
// failed sync would prove nothing, but this batch is all that is unsynced, and all of it is written
// again.
void BatchWriter::wait_for_space(Status status) {
  if (!write_refused_.exchange(true)) {
    log_line(lane_->host, LogLevel::warning, "log lane ", lane_->options.lane,
             " is waiting for disk space: ", describe(status));
  }
  rewrite_timer_->arm(lane_->loop->now_ns() + kRewriteNs);
}

void BatchWriter::written(Status status) {
  if (status.code == StatusCode::no_space && !lane_->closing) return wait_for_space(status);
  under_way_ = false;
  if (write_refused_) write_refused_ = false;
  restart_wait();
  publish();
  if (!status.ok()) lane_->fail(status);
  if (lane_->failed) {
    writing_.clear();
    return lane_->ended();
  }
  const uint64_t sync_ns = lane_->loop->now_ns() - writing_.since_ns;
  observe(lane_->metrics.sync_seconds, static_cast<double>(sync_ns) * 1e-9);
  ++syncs_;
  syncs_total_ns_ += sync_ns;
  synced_ = end_;
  synced_generation_ = lane_->keeper.current().info.generation;
  finish_batch();
  hooks_.after();
  gathered();
}

void BatchWriter::finish_batch() {
  for (const PendingRun& pending : writing_.runs) take_in(pending);
  std::vector<Notice> notices = std::move(writing_.notices);
  const size_t drops = writing_.drops;
  writing_.clear();
  for (Notice& notice : notices) {
    if (notice.done) notice.done();
    if (notice.sequence != 0 && notice.group->client) {
      notice.group->client->log_persisted(notice.sequence);
    }
  }
  notices.clear();
  writing_.notices = std::move(notices);
  if (drops == 0) return;
  pending_drops_ -= drops;
  lane_->keeper.drop_oldest(drops);
  lane_->show_used_bytes();
}

void BatchWriter::take_in(const PendingRun& pending) {
  LaneGroup& group = *pending.group;
  if (!pending.carried) {
    --group.pending_runs;
    return group.runs.append(pending.run);
  }
  group.carried.append(pending.run);
  if (!pending.ends_carry) return;
  // Where the log has let go of its beginning since, segments may be gone in which the first of
  // them stand; what is left of it stays where it was.
  const bool whole = !group.runs.empty() && group.runs.front().first <= group.carried.front().first;
  for (const EntryRun& run : group.carried.all()) {
    if (whole) group.runs.append(run);
  }
  group.carried.clear();
}

void BatchWriter::stop() {
  gathering_.clear();
  if (!under_way_) writing_.clear();  // else the disk still reads it
  publish();
  if (timer_) timer_->cancel();
}

TailRecord BatchWriter::synced() const {
  return {0, synced_generation_, synced_.offset, synced_.crc, synced_.entries, lane_->max_term};
}

// --- Room

void BatchWriter::segment_ready(Status status) {
  if (lane_->failed) return;
  if (status.ok()) {
    retry_at_ns_ = 0;
    if (short_of_space_.exchange(false)) {
      GREY_MARK("space: a lane has room again");
      log_line(lane_->host, LogLevel::info, "log lane ", lane_->options.lane,
               " has disk space again");
    } else {
      // Not on a full disk, where a segment that is too small for the batch is no progress.
      restart_wait();
      publish();
    }
    return look_again();
  }
  // Nothing is known any more of what a failed write or sync has left.
  if (status.code != StatusCode::no_space && status.code != StatusCode::busy) {
    return lane_->fail(status);
  }
  // A full queue of the workers passes at once. A process without file descriptors may be so for as
  // long as a disk is full, and then the same holds for what is left of the segment.
  const bool passes = status.code == StatusCode::busy && status.os_error == 0;
  if (!passes && !short_of_space_.exchange(true)) {
    log_line(lane_->host, LogLevel::warning, "log lane ", lane_->options.lane,
             " cannot allocate the next segment: ", describe(status));
  }
  if (give_up_at_close()) return lane_->ended();
  retry_at_ns_ = lane_->loop->now_ns() + kWriteAgainNs;
  arm_timer(retry_at_ns_);
  hooks_.wants_room();
}

// Nobody was told of what waits for a segment that cannot be made, and a process that is to end
// does not wait for the disk to have room.
bool BatchWriter::give_up_at_close() {
  const bool fits = end_.offset + batch_extent(gathering_.body_size()) <=
                    lane_->keeper.segments().back().info.size;
  if (!lane_->closing || !short_of_space_ || under_way_ || fits) return false;
  GREY_MARK("space: closed with writes that have no room");
  gathering_.clear();
  return true;
}

bool BatchWriter::has_room(uint64_t bytes, AppendFor purpose) const {
  if (write_refused_) return false;
  if (!short_of_space_) return true;
  const uint64_t size = segment_bytes_;
  const uint64_t kept = size / kKeptParts[static_cast<size_t>(purpose)];
  return filled_bytes_ + bytes + kept <= size;
}

// A ready segment keeps the room that the current one need not, and its header takes a part of it.
bool BatchWriter::has_room_now(uint64_t bytes) const {
  const uint64_t extent = batch_extent(gathering_.body_size() + bytes);
  const uint64_t here = lane_->keeper.segments().back().info.size;
  const uint64_t ready = lane_->keeper.ready_size();
  if (end_.offset + extent + (ready == 0 ? here / kKeptParts[0] : 0) <= here) return true;
  return ready != 0 && extent + ready / kKeptParts[0] <= ready;
}

void BatchWriter::want_room(uint64_t bytes) {
  lane_->keeper.prepare(2 * batch_extent(gathering_.body_size() + bytes));
}

void BatchWriter::on_timer() {
  if (lane_->failed) return;
  if (retry_at_ns_ != 0 && lane_->loop->now_ns() >= retry_at_ns_) {
    retry_at_ns_ = 0;
    lane_->keeper.prepare(0);
    hooks_.wants_room();
  }
  look_again();
  if (retry_at_ns_ != 0) arm_timer(retry_at_ns_);
}

void BatchWriter::arm_timer(uint64_t deadline_ns) {
  timer_->arm(retry_at_ns_ != 0 ? std::min(retry_at_ns_, deadline_ns) : deadline_ns);
}

}  // namespace grey::raft
