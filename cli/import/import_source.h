// The input of kv import.
#ifndef GREY_CLI_IMPORT_IMPORT_SOURCE_H_
#define GREY_CLI_IMPORT_IMPORT_SOURCE_H_

#include <optional>
#include <string>

#include "context.h"
#include "import/import_options.h"
#include "import/import_report.h"
#include "import/json_records.h"
#include "import/redis_url.h"
#include "input_file.h"

namespace greyctl {

// A file or a Redis server, as the command line names it.
class ImportSource {
 public:
  // Reads the beginning of a file to detect a backup. Throws Failure.
  explicit ImportSource(const Context& context);
  // A backup that is not in a named file.
  ImportSource(std::string name, ByteSource backup);

  std::string name() const { return name_; }
  double part() const { return file_ ? file_->part() : -1; }
  bool is_backup() const { return is_backup_; }

  // Call it once. Throws SourceError, with a message that begins with name().
  ImportNotes read(const ImportOptions& options, ImportReport& report, const RecordSink& sink);

 private:
  std::string name_;
  ImportFormat format_ = ImportFormat::detect;
  bool is_backup_ = false;
  bool is_empty_ = false;
  std::optional<InputFile> file_;
  ByteSource bytes_;  // Empty for a Redis server.
  RedisUrl redis_;
};

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_IMPORT_SOURCE_H_
