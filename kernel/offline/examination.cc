#include "offline/examination.h"

namespace greyd {
namespace {

const char* name_of(grey::Damage damage) {
  switch (damage) {
    case grey::Damage::none:
      return "none";
    case grey::Damage::mendable:
      return "mendable";
    case grey::Damage::lost:
      return "lost";
    case grey::Damage::marked:
      return "marked";
    default:
      return "beyond_repair";
  }
}

}  // namespace

void Examination::found(grey::Damage damage, const std::string& path, const std::string& meaning,
                        const std::string& remedy, uint64_t offset) {
  const std::lock_guard lock(mutex_);
  if (mends_ && damage != grey::Damage::none) return;  // it was told before
  ++counts_[damage];
  JsonLine line("finding");
  line.text("damage", name_of(damage)).text("file", path);
  if (offset != grey::kWholeFile) line.number("offset", offset);
  report_.say(line.text("meaning", meaning).text("remedy", remedy));
  const std::string place = offset == grey::kWholeFile ? "" : ", offset " + std::to_string(offset);
  quarantine_.note(path + place + ": " + meaning + "\n  " + remedy);
}

size_t Examination::count(grey::Damage damage) const {
  const std::lock_guard lock(mutex_);
  const auto found = counts_.find(damage);
  return found == counts_.end() ? 0 : found->second;
}

void Examination::begin_to_mend() {
  const std::lock_guard lock(mutex_);
  mends_ = true;
}

void Examination::progress(const char* what, uint64_t done, uint64_t total) noexcept {
  report_.progress(what, done, total);
}

void Examination::found(const grey::Finding* finding) noexcept {
  found(finding->damage, finding->path, finding->meaning, finding->remedy, finding->offset);
}

grey::Status Examination::set_aside(const char* path) noexcept {
  return put(&Quarantine::move, path);
}

grey::Status Examination::keep_copy(const char* path) noexcept {
  return put(&Quarantine::copy, path);
}

grey::Status Examination::put(std::string (Quarantine::*how)(const std::string&),
                              const char* path) {
  const std::lock_guard lock(mutex_);
  if (!mends_) {
    return grey::make_status(grey::StatusCode::failed_precondition,
                             "cannot modify files during a check");
  }
  const std::string error = (quarantine_.*how)(path);
  if (error.empty()) return grey::ok_status();
  problem_ = error;
  return grey::make_status(grey::StatusCode::io_error, "cannot quarantine the file");
}

std::string Examination::problem() const {
  const std::lock_guard lock(mutex_);
  return problem_;
}

}  // namespace greyd
