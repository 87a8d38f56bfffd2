#include "import/import_source.h"

#include <filesystem>
#include <utility>

#include "encoding.h"
#include "failure.h"
#include "import/backup_records.h"
#include "import/file_type.h"
#include "import/redis_records.h"

namespace greyctl {

ImportSource::ImportSource(const Context& context) {
  const std::string format = context.flag("input-format").value_or("auto");
  const auto json_format = parse_import_format(format);
  is_backup_ = format == "backup";
  if (!json_format && !is_backup_) {
    throw Failure(kUsage,
                  "the input format must be auto, backup, jsonl, scan, etcd or consul, not '" +
                      escape_for_display(format) + "'");
  }
  format_ = json_format.value_or(ImportFormat::detect);
  const std::string source = input_argument(context, "pass a file, a Redis URL, or - for stdin");
  std::error_code ignored;
  const bool is_directory = source != "-" && std::filesystem::is_directory(source, ignored);
  if (is_directory || source.starts_with("s3://")) {
    const std::string shown = escape_for_display(source);
    throw Failure(is_directory ? kFailed : kUsage,
                  shown + (is_directory ? " is a directory" : " is not a file") +
                      "; if it is a backup repository, run 'greyctl backup fetch --from " + shown +
                      " --output FILE' and import FILE, or use 'greyctl backup restore'");
  }
  if (source.starts_with("./") || source.find("://") == std::string::npos) {
    file_.emplace(context, source);
    name_ = file_->name();
    bytes_ = [this](char* into, size_t size) { return file_->read(into, size); };
    const std::string head = peek_bytes(&bytes_, kFileHeadBytes);
    is_empty_ = head.empty();
    if (format == "auto") is_backup_ = is_backup_head(head);
    return;
  }
  if (format != "auto") throw Failure(kUsage, "a Redis URL has no input format");
  redis_ = parse_redis_url(source);
  name_ = redis_.name();
  const char* password = context.variable("REDISCLI_AUTH");
  if (redis_.password.empty() && password != nullptr) redis_.password = password;
}

ImportSource::ImportSource(std::string name, ByteSource backup)
    : name_(std::move(name)), is_backup_(true), bytes_(std::move(backup)) {}

ImportNotes ImportSource::read(const ImportOptions& options, ImportReport& report,
                               const RecordSink& sink) {
  const InvalidRecordSink skip = report.invalid_record_sink();
  try {
    if (!bytes_) return read_redis_records(redis_, options.prefix, sink, skip);
    if (is_empty_ && options.needs_staging) {
      throw FileError("is empty; did the command that wrote it fail?");
    }
    if (is_backup_) return read_backup_records(bytes_, sink);
    return read_json_records(std::move(bytes_), format_, sink, skip);
  } catch (const FileError& error) {
    throw SourceError(name() + " " + error.what());
  } catch (const SourceError& error) {
    throw SourceError(name() + ", " + error.what());
  }
}

}  // namespace greyctl
