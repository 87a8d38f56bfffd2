#include "import/import_report.h"

#include <utility>

namespace greyctl {

ImportReport::ImportReport(const Context& context, std::string source_name, bool skips_invalid)
    : context_(context), source_name_(std::move(source_name)), skips_invalid_(skips_invalid) {}

void ImportReport::warn(std::string warning) {
  print(warning);
  warnings_.push_back(std::move(warning));
}

void ImportReport::skip(uint64_t keys, const std::string& reason) {
  skipped_ += keys;
  if (keys > 0) warn("skipped " + keys_text(keys) + " " + reason);
}

void ImportReport::add(const ImportNotes& notes) {
  skipped_ += notes.skipped;
  for (const std::string& warning : notes.warnings) warn(warning);
}

void ImportReport::warn_about_record(const std::string& problem) {
  constexpr uint64_t kKept = 100;
  const std::string warning = source_name_ + ", " + problem;
  print(warning);
  if (++record_warnings_ <= kKept) warnings_.push_back(warning);
  if (record_warnings_ == kKept + 1) warnings_.emplace_back("more records are on standard error");
}

void ImportReport::skip_invalid(const std::string& problem) {
  ++skipped_;
  warn_about_record(problem + " (skipped)");
}

InvalidRecordSink ImportReport::invalid_record_sink() {
  if (!skips_invalid_) return nullptr;
  return [this](const std::string& problem) { skip_invalid(problem); };
}

void ImportReport::print(const std::string& warning) {
  if (progress_) progress_->clear();
  context_.err() << "greyctl: warning: " + warning + "\n";
}

}  // namespace greyctl
