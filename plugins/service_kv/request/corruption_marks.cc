#include "request/corruption_marks.h"

#include <charconv>
#include <string>
#include <string_view>

#include "grey/draft/consensus.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr char kMarkDirectory[] = "service_kv";
constexpr std::string_view kMarkPrefix = "corrupt-";

struct MarkCollector final : FileVisitor {
  void entry(const char* name, uint64_t /*size*/, bool /*is_directory*/) noexcept override {
    std::string_view text = name;
    if (!text.starts_with(kMarkPrefix)) return;
    text.remove_prefix(kMarkPrefix.size());
    uint32_t group = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), group);
    if (error == std::errc() && *end == '\0') groups.insert(group);
  }
  std::set<uint32_t> groups;
};

// Best effort, since the disk is failing: without the file, the next failed read marks it again.
void store_mark(Files* files, uint32_t group, bool marked) {
  const std::string path =
      std::string(kMarkDirectory) + "/" + std::string(kMarkPrefix) + std::to_string(group);
  File* file = nullptr;
  const Status status =
      marked ? files->open(path.c_str(), kFileCreate, &file) : files->remove(path.c_str());
  if (file) file->release();
  if (status.ok()) (void)files->sync_directory(kMarkDirectory);
}

std::string marked_name(uint32_t group) {
  return group == kControlGroup ? "control group"
                                : "shard " + std::to_string(shard_of_group(group));
}

}  // namespace

CorruptionMarks::CorruptionMarks(Host* host) : host_(host) {
  const auto make = [host](MetricKind kind, const char* name, const char* help) {
    return Ref<Instrument>::adopt(host->meter()->instrument(kind, name, help, "", nullptr, 0));
  };
  current_ = make(MetricKind::gauge, "grey_kv_corrupt_replicas",
                  "Replicas on this node that are corrupt or unreadable and not yet rebuilt.");
  total_ = make(MetricKind::counter, "grey_kv_corruptions_total",
                "Times that a replica on this node was found corrupt or unreadable.");
  MarkCollector found;
  (void)host->files()->list(kMarkDirectory, &found);  // a new node has no such directory
  state_->groups = found.groups;
  current_->add(static_cast<double>(found.groups.size()));
}

void CorruptionMarks::add(uint32_t group, Status fault) {
  if (!change(group, true)) return;
  total_->add(1);
  log_line(host_, LogLevel::error, marked_name(group),
           ": the replica on this node is corrupt or unreadable (", describe(fault),
           "). Check the disk; greyctl cluster status shows whether the replica is being rebuilt "
           "or needs greyctl repair");
}

void CorruptionMarks::remove(uint32_t group, const char* reason) {
  if (!change(group, false)) return;
  log_line(host_, LogLevel::info, marked_name(group), ": the corrupt replica on this node ",
           reason);
}

bool CorruptionMarks::change(uint32_t group, bool marked) {
  {
    const std::lock_guard lock(state_->mutex);
    const bool changed =
        marked ? state_->groups.insert(group).second : state_->groups.erase(group) != 0;
    if (!changed) return false;
  }
  current_->add(marked ? 1 : -1);
  // Workers run in any order, so each one stores the latest value.
  (void)submit(host_->workers(), [state = state_, files = host_->files(), group] {
    const std::lock_guard file_lock(state->file_mutex);
    std::unique_lock lock(state->mutex);
    const bool latest = state->groups.contains(group);
    lock.unlock();
    store_mark(files, group, latest);
  });
  return true;
}

bool CorruptionMarks::contains(uint32_t group) const {
  const std::lock_guard lock(state_->mutex);
  return state_->groups.contains(group);
}

std::set<uint32_t> CorruptionMarks::groups() const {
  const std::lock_guard lock(state_->mutex);
  return state_->groups;
}

}  // namespace grey::kv
