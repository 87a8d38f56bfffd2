#include "request/corruption_marks.h"

#include <array>
#include <charconv>
#include <string>
#include <string_view>

#include "grey/consensus.h"
#include "layout/placement.h"

namespace grey::kv {
namespace {

constexpr char kMarkDirectory[] = "service_kv";
// In the order of ReplicaMark.
constexpr std::array<std::string_view, 4> kMarkPrefixes = {"corrupt-", "differs-", "outvoted-",
                                                           "replacing-"};

struct MarkCollector final : FileVisitor {
  void entry(const char* name, uint64_t /*size*/, bool /*is_directory*/) noexcept override {
    for (size_t mark = 0; mark < kMarkPrefixes.size(); ++mark) {
      std::string_view text = name;
      if (!text.starts_with(kMarkPrefixes.at(mark))) continue;
      text.remove_prefix(kMarkPrefixes.at(mark).size());
      uint32_t group = 0;
      const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), group);
      if (error == std::errc() && *end == '\0')
        marks.emplace(group, static_cast<ReplicaMark>(mark));
    }
  }
  std::set<std::pair<uint32_t, ReplicaMark>> marks;
};

// Best effort, since the disk may be failing: the next failed read or verify marks it again.
void store_mark(Files* files, uint32_t group, ReplicaMark mark, bool marked) {
  const std::string prefix(kMarkPrefixes.at(static_cast<size_t>(mark)));
  const std::string path = std::string(kMarkDirectory) + "/" + prefix + std::to_string(group);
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
  state_->marks = found.marks;
  current_->add(static_cast<double>(groups().size()));
}

void CorruptionMarks::add(uint32_t group, Status fault) {
  if (!set(group, ReplicaMark::corrupt, true)) return;
  current_->add(1);
  total_->add(1);
  log_line(host_, LogLevel::error, marked_name(group),
           ": the replica on this node is corrupt or unreadable (", describe(fault),
           "). Check the disk; greyctl cluster status shows whether the replica is being rebuilt "
           "or needs greyctl repair");
}

void CorruptionMarks::remove(uint32_t group, const char* reason) {
  if (!set(group, ReplicaMark::corrupt, false)) return;
  current_->add(-1);
  log_line(host_, LogLevel::info, marked_name(group), ": the corrupt replica on this node ",
           reason);
}

bool CorruptionMarks::set(uint32_t group, ReplicaMark mark, bool marked) {
  {
    const std::lock_guard lock(state_->mutex);
    const bool changed = marked ? state_->marks.emplace(group, mark).second
                                : state_->marks.erase({group, mark}) != 0;
    if (!changed) return false;
  }
  // Workers run in any order, so each one stores the latest value.
  (void)submit(host_->workers(), [state = state_, files = host_->files(), group, mark] {
    const std::lock_guard file_lock(state->file_mutex);
    std::unique_lock lock(state->mutex);
    const bool latest = state->marks.contains({group, mark});
    lock.unlock();
    store_mark(files, group, mark, latest);
  });
  return true;
}

bool CorruptionMarks::contains(uint32_t group, ReplicaMark mark) const {
  const std::lock_guard lock(state_->mutex);
  return state_->marks.contains({group, mark});
}

std::set<uint32_t> CorruptionMarks::groups(ReplicaMark mark) const {
  const std::lock_guard lock(state_->mutex);
  std::set<uint32_t> found;
  for (const auto& [group, its_mark] : state_->marks) {
    if (its_mark == mark) found.insert(group);
  }
  return found;
}

}  // namespace grey::kv
