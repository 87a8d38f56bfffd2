#include "log/entry_reader.h"

#include <utility>

#include "grey/glue/crc32c.h"
#include "grey/glue/mark.h"
#include "grey/glue/plugin.h"

namespace grey::raft {
namespace {

constexpr uint64_t kSpanLimit = 1 << 20;

// The entries of one run between `first` and `last`, appended to `out`. False when the bytes are
// not what was written.
bool parse_run(const EntryRun& run, ByteView bytes, LogIndex first, LogIndex last,
               RunCipher* cipher, std::vector<Entry>* out) {
  if (crc32c(bytes) != run.crc) return false;
  std::vector<uint8_t> buffer;
  WireReader stored(bytes);
  if (const auto outer = next_record(&stored); outer && outer->type == RecordType::encrypted_run) {
    GREY_MARK("encryption: entries are read back");
    const Result<ByteView> records = cipher->decrypt(*outer, run.generation, run.offset, &buffer);
    if (!records.ok()) return false;
    bytes = records.value();
  }
  WireReader reader(bytes);
  while (const std::optional<RecordView> record = next_record(&reader)) {
    std::optional<Entry> entry = get_entry(record->body);
    if (!entry) return false;
    if (entry->index >= first && entry->index <= last) out->push_back(std::move(*entry));
  }
  return reader.done();
}

}  // namespace

// A read in parts: runs that stand close together in one segment come with one read of the file.
struct EntryReader::Read final : public Completion {
  LaneGroup* group;
  LogIndex first;
  LogIndex last;
  uint64_t max_bytes;
  EntriesRead done;
  std::vector<FoundRun> runs;
  size_t at = 0;     // the run that is read next
  size_t until = 0;  // behind the last run of this part
  Ref<File> file;    // keeps the segment's file open
  std::vector<uint8_t> bytes;
  uint64_t got = 0;
  std::vector<Entry> entries;
  std::function<void(Status)> part_done;

  void complete(Status status) noexcept override {
    const std::function<void(Status)> function = std::move(part_done);
    function(status);
  }
  Status parse(RunCipher* cipher) {
    const uint64_t base = runs[at].run.offset;
    for (; at < until; ++at) {
      const auto& [run, last_of_run] = runs[at];
      if (run.offset - base + run.size > got) {
        return make_status(StatusCode::corruption, "a log segment is truncated");
      }
      const ByteView records{bytes.data() + (run.offset - base), run.size};
      if (!parse_run(run, records, first, last_of_run, cipher, &entries)) {
        return make_status(StatusCode::corruption, "log entries are corrupt on disk");
      }
    }
    return ok_status();
  }
};

void EntryReader::read(LaneGroup* group, LogIndex first, LogIndex last, uint64_t max_bytes,
                       EntriesRead done) {
  auto read = std::make_shared<Read>();
  read->group = group;
  read->first = first;
  read->last = last;
  read->max_bytes = max_bytes;
  read->done = std::move(done);
  locate(read);
}

// Where the entries stand now, from the first one on.
void EntryReader::locate(const std::shared_ptr<Read>& read) {
  read->runs = read->group->runs.find(read->first, read->last, read->max_bytes);
  read->at = 0;
  read->entries.clear();
  if (read->runs.empty()) return end_without(read);
  read_part(read);
}

void EntryReader::end_without(const std::shared_ptr<Read>& read) {
  post(lane_->loop,
       [read] { read->done(make_status(StatusCode::not_found, "no longer in the log"), {}); });
}

void EntryReader::read_part(const std::shared_ptr<Read>& read) {
  const EntryRun& from = read->runs[read->at].run;
  const Segment* segment = lane_->keeper.find(from.generation);
  if (!segment && read->at != 0) return locate(read);
  if (!segment) return end_without(read);
  uint64_t end = from.offset + from.size;
  read->until = read->at + 1;
  while (read->until < read->runs.size()) {
    const EntryRun& run = read->runs[read->until].run;
    const bool close = run.generation == from.generation && run.offset >= end &&
                       run.offset + run.size - from.offset <= kSpanLimit;
    if (!close) break;
    end = run.offset + run.size;
    ++read->until;
  }
  read->bytes.resize(end - from.offset);
  read->file = segment->file;
  ++under_way_;
  read->part_done = [this, read, generation = from.generation](Status status) {
    --under_way_;
    part_read(read, generation, status);
    lane_->ended();
  };
  read->file->submit_read(from.offset, read->bytes.data(), read->bytes.size(), &read->got,
                          read.get());
}

void EntryReader::part_read(const std::shared_ptr<Read>& read, uint64_t generation, Status status) {
  if (!lane_->keeper.find(generation)) {
    // Its file may be in use again by now. What the log still holds was carried forward.
    GREY_MARK("lane: a segment was dropped while it was read");
    return locate(read);
  }
  if (status.ok()) status = read->parse(&lane_->cipher);
  if (status.ok() && read->at < read->runs.size()) return read_part(read);
  if (status.ok() && read->entries.empty()) {
    status = make_status(StatusCode::corruption, "log entries are missing");
  }
  // What was acknowledged is not there any more, or cannot be told from what is.
  if (!status.ok()) {
    GREY_MARK("lane: entries that were written cannot be read back");
    lane_->fail(status);
  }
  const EntriesRead done = std::move(read->done);
  done(status, std::move(read->entries));
}

}  // namespace grey::raft
