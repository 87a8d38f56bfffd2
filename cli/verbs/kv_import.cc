#include <boost/json/serialize.hpp>
#include <optional>

#include "api_failure.h"
#include "context.h"
#include "encoding.h"
#include "failure.h"
#include "import/batch_writer.h"
#include "import/json_records.h"
#include "import/leased_keys.h"
#include "import/redis_records.h"
#include "input_file.h"
#include "key_progress.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// A file or a Redis server, as the command line names it.
class ImportSource {
 public:
  explicit ImportSource(const Context& context) {
    const std::string format = context.flag("input-format").value_or("auto");
    const auto known = parse_import_format(format);
    if (!known) {
      throw Failure(kUsage, "the input format must be auto, jsonl, scan, etcd or consul, not '" +
                                escape_for_display(format) + "'");
    }
    format_ = *known;
    const std::string source = input_argument(context, "pass a file, a Redis URL, or - for stdin");
    if (source.find("://") == std::string::npos) {
      file_.emplace(context, source);
      return;
    }
    if (format_ != ImportFormat::detect) throw Failure(kUsage, "a Redis URL has no input format");
    redis_ = parse_redis_url(source);
    const char* password = context.variable("REDISCLI_AUTH");
    if (redis_.password.empty() && password != nullptr) redis_.password = password;
  }

  std::string name() const { return file_ ? file_->name() : redis_.name(); }
  double part() const { return file_ ? file_->part() : -1; }

  ImportNotes read(const RecordSink& sink) {
    if (!file_) return read_redis_records(redis_, sink);
    return read_json_records([this](char* into, size_t size) { return file_->read(into, size); },
                             format_, sink);
  }

 private:
  ImportFormat format_ = ImportFormat::detect;
  std::optional<InputFile> file_;
  RedisUrl redis_;
};

// A failure of the cluster, with the record to continue from.
Failure interrupted_import(const Failure& failure, const ImportSource& source,
                           const BatchWriter& writer) {
  const bool may_have_written = writer.written() > 0 || writer.is_uncertain();
  std::string message = may_have_written ? without_no_change_claim(failure) : failure.what();
  if (const ImportRecord* record = writer.first_pending()) {
    const std::string position = record->position.empty() ? "" : record->position + ", ";
    message = source.name() + ", " + position + key_text(record->key) + ": " + message;
  }
  message += ". Imported " + keys_text(writer.written());
  if (writer.written() > 0) message += ", including all records before this one";
  if (writer.is_uncertain()) message += "; unacknowledged records may also have been written";
  return Failure(may_have_written ? kFailed : failure.exit_code(), message);
}

struct ImportResult {
  uint64_t keys = 0;
  ImportNotes notes;
};

// Without a writer, it only reads.
ImportResult import_records(const Context& context, ImportSource& source, BatchWriter* writer) {
  KeyProgress progress(context, writer != nullptr ? "Imported" : "Checked");
  ImportResult result;
  uint64_t lock_keys = 0;
  std::string error;
  try {
    result.notes = source.read([&](ImportRecord record) {
      if (is_lock_key(record.key, record.ttl_ms)) {
        ++lock_keys;
        return;
      }
      ++result.keys;
      if (writer != nullptr) writer->add(std::move(record));
      progress.show(writer != nullptr ? writer->written() : result.keys, source.part());
    });
  } catch (const SourceError& failure) {
    error = source.name() + ", " + failure.what();
  }
  if (writer != nullptr) writer->flush();
  if (lock_keys > 0) {
    result.notes.skipped += lock_keys;
    result.notes.warnings.push_back("skipped " + keys_text(lock_keys) +
                                    " of locks or elections, which belong to a contender's lease");
  }
  if (writer != nullptr && writer->detached() > 0) {
    result.notes.warnings.push_back("detached the lease of " + keys_text(writer->detached()) +
                                    ", because the value in base64 exceeds limits.batch");
  }
  if (error.empty()) return result;
  if (!error.ends_with('?')) error += '.';
  throw SourceError(error + (writer == nullptr || result.keys == 0
                                 ? " Nothing was imported"
                                 : " Imported " + keys_text(result.keys) + " before this error"));
}

ImportResult run_import(Context& context) {
  ImportSource source(context);
  std::optional<BatchWriter> writer;
  if (!context.has("dry-run")) writer.emplace(context.api());
  try {
    return import_records(context, source, writer ? &*writer : nullptr);
  } catch (const SourceError& error) {
    throw Failure(kFailed, error.what());
  } catch (const Failure& failure) {
    if (!writer) throw;
    throw interrupted_import(failure, source, *writer);
  }
}

int kv_import(Context& context) {
  const auto [keys, notes] = run_import(context);
  const bool is_dry_run = context.has("dry-run");
  for (const std::string& warning : notes.warnings) {
    context.err() << "greyctl: warning: " << warning << '\n';
  }
  if (context.json()) {
    const boost::json::object result = {
        {is_dry_run ? "would_import" : "imported", keys},
        {"skipped", notes.skipped},
        {"warnings", boost::json::array(notes.warnings.begin(), notes.warnings.end())}};
    context.out() << boost::json::serialize(result) << '\n';
  } else {
    context.out() << (is_dry_run ? "Would import " : "Imported ") << keys_text(keys)
                  << (notes.skipped > 0 ? ", skipped " + std::to_string(notes.skipped) : "")
                  << '\n';
  }
  return kDone;
}

}  // namespace

Command kv_import_command() {
  return {
      .words = {"kv", "import"},
      .arguments = "[FILE | URL]",
      .max_arguments = 1,
      .summary = "Load keys from an export, etcd, Consul or a Redis server",
      .details =
          "Reads FILE or standard input: the output of kv export, kv scan -o json,\n"
          "etcdctl get -w json or consul kv export. With a URL, it copies the strings of a\n"
          "Redis database: redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]. The password\n"
          "may be in REDISCLI_AUTH instead.\n"
          "Existing keys are overwritten. The import is not atomic: it stops at the first\n"
          "bad record, reports its line and how many keys were written, and exits 1.",
      .flags = {{.name = "input-format",
                 .value = "NAME",
                 .help = "auto (default), jsonl, scan, etcd or consul; --format\nalso takes these"},
                {.name = "dry-run", .value = "", .help = "parse the input without writing"}},
      .examples = {{"greyctl kv import config.jsonl", "load an export"},
                   {"greyctl kv import <(etcdctl get '' --prefix -w json)", "copy from etcd"},
                   {"greyctl kv import redis://cache.internal:6379/0", "copy from Redis"}},
      .run = kv_import};
}

}  // namespace greyctl
