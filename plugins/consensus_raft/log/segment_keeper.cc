#include "log/segment_keeper.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "grey/glue/mark.h"

namespace grey::raft {
namespace {

constexpr uint64_t kFirstSegmentSize = 1 << 20;
constexpr size_t kSpareFiles = 2;
constexpr uint64_t kSizeUnit = 64 << 10;
// A new file leaves so much of the disk: to the engine, without whose flushes no segment can go,
// and to what is small.
constexpr uint64_t kLeftFree = 8 << 20;
constexpr uint64_t kHeadroomShare = 16;  // of the free space, as a divisor
// A file that grew beyond this and several usual segments is deleted instead of reused.
constexpr uint64_t kMaxRecycledBytes = 64 << 20;

constexpr uint64_t round_up(uint64_t size) {
  return (size + kSizeUnit - 1) / kSizeUnit * kSizeUnit;
}

}  // namespace

// One piece of work for a worker: write out the next segment if there is one, store the manifest,
// remove files that are not listed in it.
struct SegmentKeeper::Job {
  Manifest manifest;
  bool prepares = false;
  SegmentInfo next;
  uint64_t min_size = 0;   // of the next segment
  uint64_t new_bytes = 0;  // that its file does not have yet
  uint64_t headroom = 0;   // wanted beyond next.size, if the disk has plenty of space

  void add_headroom(uint64_t free_bytes) {
    if (kLeftFree + (new_bytes + headroom) * kHeadroomShare > free_bytes) return;
    next.size = manifest.segments.back().size += headroom;
    new_bytes += headroom;
  }

  // What there is of the file will do when it cannot grow. False when that is too little.
  bool take_as_it_is() {
    const uint64_t there = next.size - new_bytes;
    if (there == 0 || there < min_size) return false;
    next.size = manifest.segments.back().size = there;
    new_bytes = 0;
    return true;
  }
  std::vector<uint32_t> removes;
  std::vector<SegmentInfo> leaving;  // listed no more once the manifest is stored
  Status status = ok_status();       // of the next segment, or else of the manifest
  bool stored = false;               // the manifest
  Ref<File> file;
};

Status SegmentKeeper::create(uint32_t lane, uint64_t salt) {
  Status status = host_->files()->make_directory(folder_.c_str());
  if (!status.ok()) return status;
  const size_t slash = folder_.rfind('/');
  const std::string parent = slash == std::string::npos ? "" : folder_.substr(0, slash);
  status = host_->files()->sync_directory(parent.c_str());
  if (!status.ok()) return status;
  manifest_ = Manifest{};
  manifest_.lane = lane;
  manifest_.salt = salt;
  status = prepare_blocking(0);
  if (!status.ok()) return status;
  segments_.push_back(std::move(*next_));
  next_.reset();
  return ok_status();
}

Status SegmentKeeper::adopt(Manifest manifest, size_t current, bool damaged) {
  for (const SegmentInfo& info : manifest.segments)
    next_file_ = std::max(next_file_, info.file + 1);
  for (size_t i = 0; i < manifest.segments.size(); ++i) {
    const SegmentInfo& info = manifest.segments[i];
    files_.track(info);
    if (i <= current) {
      Result<Ref<File>> file = open_segment(info.file);
      if (file.status().code == StatusCode::not_found) {
        // Lost. It was read as one without anything in it, and so it is made again.
        const std::string path = segment_path(folder_, info.file);
        const Status made = write_out(host_->files(), folder_, path, info.size);
        if (!made.ok()) return made;
        file = open_segment(info.file);
      }
      if (!file.ok()) return file.status();
      segments_.push_back({info, std::move(file).value()});
    } else {
      (damaged ? damaged_ : free_).push_back(info);
    }
  }
  manifest_ = std::move(manifest);
  manifest_.segments.clear();
  remove_orphans();
  return ok_status();
}

// Files that no manifest lists: left over by a crash or by a preparation that failed.
void SegmentKeeper::remove_orphans() {
  struct Names final : public FileVisitor {
    std::vector<std::string> names;
    void entry(const char* name, uint64_t, bool is_directory) noexcept override {
      if (!is_directory) names.emplace_back(name);
    }
  } found;
  // What stays only takes room.
  (void)host_->files()->list(folder_.c_str(), &found);
  std::vector<std::string> listed;
  for (const Segment& segment : segments_) {
    listed.push_back(segment_path(folder_, segment.info.file));
  }
  for (const auto* list : {&damaged_, &free_}) {
    for (const SegmentInfo& info : *list) listed.push_back(segment_path(folder_, info.file));
  }
  for (const std::string& name : found.names) {
    const std::string path = folder_ + "/" + name;
    if (name.rfind("segment-", 0) != 0) continue;
    if (std::find(listed.begin(), listed.end(), path) == listed.end()) {
      GREY_MARK("segments: a file that no manifest lists is removed");
      files_.remove(path);
    }
  }
}

Status SegmentKeeper::set_aside() {
  const std::vector<SegmentInfo> aside = std::exchange(damaged_, {});
  segments_.push_back(std::move(*next_));
  next_.reset();
  Status status = store_manifest(host_->files(), folder_, manifest_with(nullptr));
  if (!status.ok()) return status;
  for (const SegmentInfo& info : aside) {
    status = files_.set_aside(info);
    if (!status.ok() && status.code != StatusCode::not_found) return status;
  }
  return host_->files()->sync_directory(folder_.c_str());
}

Status SegmentKeeper::prepare_blocking(uint64_t min_size) {
  uint64_t new_bytes = 0;
  const SegmentInfo info = choose(min_size, &new_bytes);
  Status status = files_.prepare(info);
  if (!status.ok()) return status;
  status = store_manifest(host_->files(), folder_, manifest_with(&info));
  if (!status.ok()) return status;
  Result<Ref<File>> file = open_segment(info.file);
  if (!file.ok()) return file.status();
  next_ = std::make_unique<Segment>(Segment{info, std::move(file).value()});
  return ok_status();
}

void SegmentKeeper::attach(Loop* loop, std::function<void(Status)> ready) {
  loop_ = loop;
  ready_ = std::move(ready);
}

const Segment* SegmentKeeper::find(uint64_t generation) const {
  for (const Segment& segment : segments_) {
    if (segment.info.generation == generation) return &segment;
  }
  return nullptr;
}

uint64_t SegmentKeeper::used_bytes() const {
  uint64_t bytes = 0;
  for (const Segment& segment : segments_) bytes += segment.info.size;
  return bytes;
}

void SegmentKeeper::advance() {
  segments_.push_back(std::move(*next_));
  next_.reset();
  prepare(0);
}

void SegmentKeeper::prepare(uint64_t min_size) {
  wanted_size_ = std::max({wanted_size_, min_size, uint64_t{1}});
  start_job();
}

void SegmentKeeper::drop_oldest(size_t count) {
  for (size_t i = 0; i < count && segments_.size() > 1; ++i) {
    leaving_.push_back(segments_.front().info);
    segments_.pop_front();
    drop_wanted_ = true;
  }
  start_job();
}

void SegmentKeeper::remove_spare_files() {
  // A job that replaces the next segment makes it a spare while the stored manifest still lists it.
  if (busy_ || !next_ || wanted_size_ > next_->info.size || free_.empty()) return;
  spares_unwanted_ = drop_wanted_ = true;
  start_job();
}

bool SegmentKeeper::has_outdated(const std::vector<SegmentInfo>& files) const {
  return std::ranges::any_of(files, [this](const SegmentInfo& info) { return is_outdated(info); });
}

bool SegmentKeeper::is_up_to_date() const {
  return !busy_ && unremoved_.empty() && !has_outdated(free_) && !has_outdated(leaving_) &&
         !has_outdated(manifest_with(next_ ? &next_->info : nullptr).segments);
}

void SegmentKeeper::replace_outdated_spares() {
  if (busy_ || !next_) return;
  if (is_outdated(next_->info)) {
    free_.push_back(next_->info);
    next_.reset();
    prepare(free_.back().size);  // the writer may already count on that much space
  } else if (has_outdated(free_)) {
    GREY_MARK("encryption: outdated spare files are deleted");
    remove_spare_files();
  }
}

// Small at first, so that an idle data directory stays small, doubling up to the size configured.
uint64_t SegmentKeeper::usual_size() const {
  uint64_t size = std::min(segment_size_, kFirstSegmentSize);
  if (!segments_.empty()) size = std::min(segment_size_, 2 * segments_.back().info.size);
  return std::max(size, kSizeUnit);
}

// The file and the life of the next segment. A file is used again only once no stored manifest
// lists it under an earlier generation.
SegmentInfo SegmentKeeper::choose(uint64_t min_size, uint64_t* new_bytes) {
  SegmentInfo info;
  info.generation = manifest_.next_generation++;
  info.oldest_key = active_key();
  info.size = round_up(std::max(usual_size(), min_size));
  *new_bytes = info.size;
  if (free_.empty()) {
    info.file = next_file_++;
    return info;
  }
  GREY_MARK("segments: a file used again");
  const auto largest =
      std::max_element(free_.begin(), free_.end(),
                       [](const SegmentInfo& a, const SegmentInfo& b) { return a.size < b.size; });
  info.file = largest->file;
  info.size = std::max(info.size, largest->size);
  *new_bytes = info.size - largest->size;
  free_.erase(largest);
  return info;
}

Manifest SegmentKeeper::manifest_with(const SegmentInfo* next) const {
  Manifest manifest = manifest_;
  for (const Segment& segment : segments_) manifest.segments.push_back(segment.info);
  manifest.segments.insert(manifest.segments.end(), damaged_.begin(), damaged_.end());
  if (next) manifest.segments.push_back(*next);
  return manifest;
}

void SegmentKeeper::start_job() {
  if (busy_ || closing_ || !loop_) return;
  if (next_ && next_->info.size >= wanted_size_) wanted_size_ = 0;
  if (wanted_size_ == 0 && !drop_wanted_) return;
  auto job = std::make_shared<Job>();
  job->removes = std::exchange(unremoved_, {});
  if (wanted_size_ != 0) {
    if (next_) GREY_MARK("segments: the next one is too small for what waits");
    if (next_) {  // too small for what waits
      free_.push_back(next_->info);
      next_.reset();
    }
    job->prepares = true;
    job->min_size = wanted_size_;
    job->next = choose(wanted_size_, &job->new_bytes);
    // The batch grows while it waits. It would outgrow one exact fit after another.
    const bool enlarges = wanted_size_ > usual_size();
    if (enlarges && has_enlarged_) {
      job->headroom = std::max(round_up(2 * wanted_size_), job->next.size) - job->next.size;
    }
    has_enlarged_ = enlarges;
  }
  const size_t spares = std::exchange(spares_unwanted_, false) ? 0 : kSpareFiles;
  while (free_.size() > spares) {
    job->removes.push_back(free_.back().file);
    free_.pop_back();
  }
  const SegmentInfo* next = job->prepares ? &job->next : next_ ? &next_->info : nullptr;
  job->manifest = manifest_with(next);
  job->leaving = std::exchange(leaving_, {});
  busy_ = true;
  wanted_size_ = 0;
  drop_wanted_ = false;
  const bool taken = submit(host_->workers(), [this, job] {
    carry_out(job.get());
    post(loop_, [this, job] { job_done(job); });
  });
  if (taken) return;
  // The workers' queue is full: as if the disk had no room, the lane asks again.
  job->status = make_status(StatusCode::busy);
  unremoved_ = std::move(job->removes);
  post(loop_, [this, job] { job_done(job); });
}

// On a worker.
void SegmentKeeper::carry_out(Job* job) {
  Files* files = host_->files();
  if (job->prepares) {
    // Asked first, so that a disk that is nearly full is not filled to the brim by each attempt.
    uint64_t free = 0;
    job->status = files->free_bytes(&free);
    if (job->status.ok()) job->add_headroom(free);
    if (job->status.ok() && job->new_bytes != 0 && job->new_bytes + kLeftFree > free &&
        !job->take_as_it_is()) {
      job->status = make_status(StatusCode::no_space, "cannot allocate a log segment", ENOSPC);
    }
    if (job->status.ok()) job->status = files_.prepare(job->next);
  }
  // What is let go of may be what the next segment needs.
  const bool only_drops = job->status.code == StatusCode::no_space && !job->leaving.empty();
  if (only_drops) job->manifest.segments.pop_back();
  if (job->status.ok() || only_drops) {
    const Status status = store_manifest(files, folder_, job->manifest);
    job->stored = status.ok();
    if (!status.ok()) job->status = status;
  }
  if (job->status.ok() && job->prepares) {
    Result<Ref<File>> file = open_segment(job->next.file);
    job->status = file.status();
    if (file.ok()) job->file = std::move(file).value();
  }
  if (!job->status.ok() && job->prepares && job->new_bytes == job->next.size) {
    // Nobody has anything in it, and what of it was written lacks elsewhere.
    job->removes.push_back(job->next.file);
  }
  for (const uint32_t file : job->removes) files_.remove(segment_path(folder_, file));
}

void SegmentKeeper::close(std::function<void()> done) {
  closing_ = true;
  if (!busy_) return done();
  closed_ = std::move(done);
}

void SegmentKeeper::job_done(const std::shared_ptr<Job>& job) {
  busy_ = false;
  const bool freed = job->stored && !job->leaving.empty();
  std::vector<SegmentInfo>& left = job->stored ? free_ : leaving_;
  left.insert(left.end(), job->leaving.begin(), job->leaving.end());
  // If the next segment exists, only repeating the failed job tells the lane that space is back.
  drop_wanted_ = !leaving_.empty() || (next_ && !job->stored);
  // An idle lane starts no other job that would delete them.
  if (freed && free_.size() > kSpareFiles) drop_wanted_ = true;
  if (freed && job->status.ok()) discard_oversized_spares();
  if (job->status.ok()) {
    if (job->prepares) {
      next_ = std::make_unique<Segment>(Segment{job->next, std::move(job->file)});
    }
  } else {
    GREY_MARK("segments: the next one could not be made");
    // Nothing of it counts: it is asked for again, with another generation.
    const uint64_t old_bytes = job->next.size - job->new_bytes;
    if (job->prepares && old_bytes != 0) {
      // Without a key, because it may not have been zeroed.
      free_.push_back({job->next.generation, old_bytes, job->next.file});
    }
  }
  if (closing_) {
    if (closed_) std::exchange(closed_, nullptr)();
    return;
  }
  if (freed && !job->status.ok()) return prepare(job->min_size);
  if (next_ || !job->status.ok()) ready_(job->status);
  if (job->status.ok()) start_job();
}

// They would count against the log's budget in every turn, and each start would read them whole.
void SegmentKeeper::discard_oversized_spares() {
  const uint64_t max_bytes = std::max(kMaxRecycledBytes, 4 * segment_size_);
  std::erase_if(free_, [this, max_bytes](const SegmentInfo& spare) {
    if (spare.size <= max_bytes) return false;
    unremoved_.push_back(spare.file);
    drop_wanted_ = true;
    return true;
  });
}

Result<Ref<File>> SegmentKeeper::open_segment(uint32_t file) {
  File* raw = nullptr;
  const Status status = host_->files()->open(segment_path(folder_, file).c_str(), 0, &raw);
  if (!status.ok()) return status;
  return Ref<File>::adopt(raw);
}

}  // namespace grey::raft
