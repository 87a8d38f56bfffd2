#include "encryption/key_journal.h"

#include <filesystem>
#include <sstream>
#include <utility>

namespace greyd {
namespace {

constexpr std::string_view kJournalHeading = "grey-key-changes 1\n";
constexpr size_t kMaxJournalBytes = 1 << 20;

std::string journal_line(const RingChange& change) {
  return std::to_string(change.generation) + " " + change.operation + " " + change.description +
         "\n";
}

}  // namespace

KeyJournal::KeyJournal(std::string data_dir, Write write)
    : data_dir_(std::move(data_dir)), write_(std::move(write)) {}

std::string KeyJournal::load(uint64_t generation) {
  const std::lock_guard lock(mutex_);
  changes_.clear();
  const std::string path = data_dir_ + "/" + kKeyJournalName;
  const SmallFile file = read_small_file(path, kMaxJournalBytes);
  if (!file.exists || !file.error.empty()) return file.error;
  if (!file.content.starts_with(kJournalHeading)) return path + " is corrupt";
  std::istringstream lines(file.content.substr(kJournalHeading.size()));
  RingChange change;
  while (lines >> change.generation >> change.operation >> std::ws &&
         std::getline(lines, change.description)) {
    if (change.generation <= generation) changes_.push_back(change);
  }
  return lines.eof() ? "" : path + " is corrupt";
}

std::string KeyJournal::begin(RingChange change) {
  const std::lock_guard lock(mutex_);
  if (changes_.size() >= kMaxJournalEntries) changes_.erase(changes_.begin());
  begun_ = std::move(change);
  return store();
}

// An abandoned change may stay in the file: begin() replaces that before the ring changes again.
void KeyJournal::end(bool has_taken_effect) {
  const std::lock_guard lock(mutex_);
  if (begun_ && has_taken_effect) changes_.push_back(*begun_);
  begun_.reset();
}

std::vector<RingChange> KeyJournal::changes() {
  const std::lock_guard lock(mutex_);
  return changes_;
}

std::string KeyJournal::acknowledge(uint64_t generation) {
  const std::lock_guard lock(mutex_);
  std::erase_if(changes_, [=](const RingChange& each) { return each.generation <= generation; });
  return store();
}

std::string KeyJournal::store() {
  if (changes_.empty() && !begun_) {
    const std::string path = data_dir_ + "/" + kKeyJournalName;
    std::error_code error;
    std::filesystem::remove(path, error);
    return error ? "cannot remove " + path + ": " + error.message() : "";
  }
  std::string text(kJournalHeading);
  for (const RingChange& change : changes_) text += journal_line(change);
  if (begun_) text += journal_line(*begun_);
  return write_(data_dir_, kKeyJournalName, text, kSmallFileMode);
}

}  // namespace greyd
