#include <boost/json/serialize.hpp>
#include <optional>

#include "api_failure.h"
#include "context.h"
#include "failure.h"
#include "import/import_pipeline.h"
#include "import/staged_import.h"
#include "verbs/verbs.h"

namespace greyctl {
namespace {

// A failure of the cluster, with the record to continue from.
Failure interrupted_import(const Failure& failure, const ImportSource& source,
                           const ImportPipeline& writer) {
  const bool may_have_written = writer.written() > 0 || writer.is_uncertain();
  std::string message = may_have_written ? without_no_change_claim(failure) : failure.what();
  if (const ImportRecord* record = writer.first_pending()) {
    message = source.name() + ", " + record_text(*record) + ": " + message;
  }
  message += ". Imported " + keys_text(writer.written());
  if (writer.written() > 0) message += ", including all records before this one";
  if (writer.is_uncertain()) message += "; unacknowledged records may also have been written";
  return Failure(may_have_written ? kFailed : failure.exit_code(), message);
}

// Writes each record as it is read, and returns their number. Without a writer, it only reads.
uint64_t import_records(const ImportOptions& options, ImportSource& source, RecordFilter& filter,
                        ImportReport& report, ImportPipeline* writer) {
  report.begin_phase(writer != nullptr ? "Imported" : "Checked");
  uint64_t keys = 0;
  ImportNotes notes;
  std::string error;
  try {
    notes = source.read(options, report, [&](ImportRecord record) {
      if (!filter.admit(&record)) return;
      ++keys;
      if (writer != nullptr) writer->add(std::move(record));
      report.progress(writer != nullptr ? writer->written() : keys, source.part());
    });
  } catch (const SourceError& failure) {
    error = as_sentence(failure.what());
  }
  if (writer != nullptr) {
    writer->flush();
    keys = writer->written();
  }
  if (!error.empty()) {
    throw SourceError(error + (writer == nullptr || keys == 0
                                   ? " Nothing was imported"
                                   : " Imported " + keys_text(keys) + " before this error"));
  }
  report.add(notes);
  filter.finish();
  if (writer != nullptr && writer->detached() > 0) {
    report.warn("detached the lease of " + keys_text(writer->detached()) +
                ", because the value in base64 exceeds limits.batch");
  }
  return keys;
}

uint64_t run_streaming_import(Context& context, const ImportOptions& options, ImportSource& source,
                              RecordFilter& filter, ImportReport& report) {
  std::optional<ImportPipeline> writer;
  if (!options.dry_run) writer.emplace(context.api(), report.invalid_record_sink());
  try {
    return import_records(options, source, filter, report, writer ? &*writer : nullptr);
  } catch (const SourceError& error) {
    throw Failure(kFailed, error.what());
  } catch (const Failure& failure) {
    if (!writer) throw;
    throw interrupted_import(failure, source, *writer);
  }
}

// Only a staged import has `counts`.
void print_import_result(Context& context, const ImportReport& report, uint64_t keys,
                         const std::optional<ImportCounts>& counts) {
  const bool is_dry_run = context.has("dry-run");
  if (context.json()) {
    boost::json::object result;
    result[is_dry_run ? "would_import" : "imported"] = keys;
    if (counts) {
      result["added"] = counts->added;
      result["changed"] = counts->changed;
      result["deleted"] = counts->deleted;
      result["unchanged"] = counts->unchanged;
    }
    result["skipped"] = report.skipped();
    result["warnings"] = boost::json::array(report.warnings().begin(), report.warnings().end());
    context.out() << boost::json::serialize(result) << '\n';
    return;
  }
  context.out() << (counts ? import_counts_text(*counts, is_dry_run)
                           : (is_dry_run ? "Would import " : "Imported ") + keys_text(keys));
  if (report.skipped() > 0) {
    context.out() << (counts && is_dry_run ? ", skip " : ", skipped ") << report.skipped();
  }
  context.out() << '\n';
}

int kv_import(Context& context) {
  const ImportOptions options(context);
  ImportSource source(context);
  ImportReport report(context, source.name(), options.skip_invalid);
  const bool is_staged = source.is_backup() || options.needs_staging;
  RecordFilter filter(options, report, is_staged || !options.dry_run ? &context.api() : nullptr);
  std::optional<ImportCounts> counts;
  if (is_staged) counts = run_staged_import(context, options, source, filter, report);
  const uint64_t keys = counts ? counts->added + counts->changed
                               : run_streaming_import(context, options, source, filter, report);
  report.end_phase();
  context.set_changed(keys != 0 || (counts && counts->deleted != 0));
  print_import_result(context, report, keys, counts);
  if (counts && counts->contended > 0) {
    throw Failure(kFailed, "the import is incomplete, because other clients kept writing " +
                               keys_text(counts->contended));
  }
  // Such a dry run is about one cluster, whose limits may be higher. Its warnings must suffice.
  if (!counts && filter.oversized() > 0) {
    throw Failure(kFailed, "the default size limits would reject " + keys_text(filter.oversized()) +
                               "; raise the cluster's limits, or pass --skip-invalid");
  }
  return kDone;
}

}  // namespace

Command kv_import_command() {
  return {
      .words = {"kv", "import"},
      .arguments = "[FILE | URL]",
      .max_arguments = 1,
      .summary = "Load keys from a backup, an export, etcd, Consul or a Redis server",
      .details =
          "Reads FILE or standard input: a backup, or the output of kv export, kv scan\n"
          "-o json, etcdctl get -w json or consul kv export. With a URL, it copies the\n"
          "strings of a Redis database: redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE].\n"
          "The password may be in REDISCLI_AUTH instead.\n"
          "Existing keys are overwritten. The import is not atomic: it stops at the first\n"
          "bad record, reports its line and how many keys were written, and exits 1.\n"
          "With a backup, --prefix, --into, --if-absent or --replace, it first verifies the\n"
          "whole input, sorts it in TMPDIR (default: /var/tmp), and checks permissions,\n"
          "limits, quotas and disk space. It then writes only the keys that differ, and\n"
          "never overwrites or deletes a key with a live lease.",
      .flags =
          {{.name = "prefix", .value = "TEXT", .help = "import only the keys with this prefix"},
           {.name = "into", .value = "TEXT", .help = "replace --prefix with TEXT in each key"},
           {.name = "if-absent", .value = "", .help = "leave existing keys unchanged"},
           {.name = "replace",
            .value = "",
            .help = "also delete the prefix's keys that the input lacks"},
           {.name = "yes", .value = "", .help = "do not ask before deleting", .letter = 'y'},
           {.name = "skip-invalid",
            .value = "",
            .help = "report malformed and oversized records, and continue"},
           {.name = "rename-reserved",
            .value = "",
            .help = "import keys under __keyspace__/{, which the etcd API\nreserves, under "
                    "__renamed__/{"},
           {.name = "input-format",
            .value = "NAME",
            .help =
                "auto (default), backup, jsonl, scan, etcd or consul;\n--format also takes these",
            .choices = {.words = {"auto", "backup", "jsonl", "scan", "etcd", "consul"}}},
           skip_space_check_flag(),
           {.name = "dry-run",
            .value = "",
            .help = "check the input and count, without writing; reports\n"
                    "records that exceed the size limits"}},
      .examples = {{"greyctl kv import config.jsonl", "load an export"},
                   {"greyctl kv import grey.snap --prefix app/ --if-absent",
                    "bring back deleted keys from a backup"},
                   {"greyctl kv import grey.snap --prefix app/ --replace --dry-run",
                    "count what a rollback of the prefix would add, change and delete"},
                   {"etcdctl get '' --prefix -w json > etcd.json && greyctl kv import etcd.json",
                    "copy from etcd"},
                   {"greyctl kv import redis://cache.internal:6379/0", "copy from Redis"}},
      .run = kv_import};
}

}  // namespace greyctl
