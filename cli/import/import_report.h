// The progress and the warnings of kv import, on standard error.
#ifndef GREY_CLI_IMPORT_IMPORT_REPORT_H_
#define GREY_CLI_IMPORT_IMPORT_REPORT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "context.h"
#include "import/record.h"
#include "key_progress.h"

namespace greyctl {

class ImportReport {
 public:
  ImportReport(const Context& context, std::string source_name, bool skips_invalid);

  // As KeyProgress, for each phase.
  void begin_phase(std::string verb) { progress_.emplace(context_, std::move(verb)); }
  void progress(uint64_t keys, double part) { progress_->show(keys, part); }
  void end_phase() { progress_.reset(); }

  // Prints the warning, and keeps it for the JSON output.
  void warn(std::string warning);
  // Counts `keys` as skipped, and warns "skipped N keys REASON" if there are any.
  void skip(uint64_t keys, const std::string& reason);
  void add(const ImportNotes& notes);

  // Both print a problem that begins with the record's position, and keep only the first few.
  void warn_about_record(const std::string& problem);
  void skip_invalid(const std::string& problem);
  // Calls skip_invalid(). Empty without --skip-invalid.
  InvalidRecordSink invalid_record_sink();

  uint64_t skipped() const { return skipped_; }
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  void print(const std::string& warning);

  const Context& context_;
  const std::string source_name_;
  const bool skips_invalid_;
  std::optional<KeyProgress> progress_;
  std::vector<std::string> warnings_;
  uint64_t record_warnings_ = 0;
  uint64_t skipped_ = 0;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_IMPORT_REPORT_H_
