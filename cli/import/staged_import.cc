#include "import/staged_import.h"

#include <boost/json/serialize.hpp>
#include <optional>
#include <utility>

#include "api_failure.h"
#include "backup/cluster_identity.h"
#include "backup/wording.h"
#include "encoding.h"
#include "grey/common/base64.h"
#include "grey/common/keyspace_names.h"
#include "import/namespaces.h"
#include "import/sorted_records.h"
#include "json_view.h"
#include "verbs/kv_range.h"

namespace greyctl {
namespace {

constexpr size_t kKeySortBytes = 16 << 20;

// /tmp is often memory.
ScratchFactory staging_files(const Context& context) {
  const char* directory = context.variable("TMPDIR");
  return scratch_files(directory != nullptr && *directory != '\0' ? directory : "/var/tmp");
}

class StagedImport {
 public:
  StagedImport(Context& context, const ImportOptions& options, ImportReport& report)
      : context_(context),
        options_(options),
        report_(report),
        records_(staging_files(context)),
        input_keys_(staging_files(context), kKeySortBytes),
        extra_keys_(staging_files(context)) {}

  // Everything that precedes the first write.
  void prepare(ImportSource& source, RecordFilter& filter) {
    const ImportNotes notes = stage(source, filter);
    taken_ms_ = notes.taken_ms;
    source_name_ = source.name();
    check_cluster(notes.cluster);
    const std::string no_keys = "has no keys with " + import_prefix_text(options_.prefix);
    if (options_.replace && !notes.gap.empty()) {
      throw Failure(kFailed, "--replace needs complete input, but " + notes.gap);
    }
    if (options_.is_restore && staged_ == 0) {
      filter.finish();
      throw Failure(kFailed, source.name() + " " + no_keys +
                                 "; check --prefix, and pass a time before the mistake as --at");
    }
    if (options_.replace && staged_ == 0) {
      throw Failure(kFailed, source.name() + " " + no_keys +
                                 "; to delete all of them, use greyctl kv del --prefix");
    }
    filter.finish();
    report_.add(notes);
    if (staged_ == 0 && !options_.prefix.empty()) report_.warn("the input " + no_keys);
    if (staged_ > 0 && !options_.skip_invalid) check_longest_key();
    if (options_.replace) find_extra_keys();
    check_writes();
    if (options_.dry_run) return;
    confirm(source);
    record_in_audit_log();
  }

  ImportCounts apply() {
    const ImportCounts counts = options_.dry_run ? planned_ : write();
    report_.skip(counts.leased, "with a live lease");
    report_.skip(counts.markers, "that reserve a prefix, such as a Redis database's");
    report_.skip(counts.contended, "that other clients kept writing; stop them and import again");
    if (staged_ > 0 && !has_marker_) check_namespace();
    return counts;
  }

 private:
  ImportNotes stage(ImportSource& source, RecordFilter& filter) {
    const std::string_view reserved = namespace_of(options_.destination);
    uint64_t read = 0;
    report_.begin_phase("Read");
    return source.read(options_, report_, [&](ImportRecord record) {
      report_.progress(++read, source.part());
      if (!filter.admit(&record)) return;
      ++staged_;
      records_.add(record);
      if (options_.replace) input_keys_.add(record.key, "");
      if (record.key == reserved && is_namespace_marker(record.key, record.value)) {
        has_marker_ = true;
      }
      if (record.key.size() > longest_key_.size()) longest_key_ = std::move(record.key);
    });
  }

  // With --replace, a wrong repository or endpoint would delete keys that no backup there holds.
  void check_cluster(const std::string& cluster) {
    const std::string other = backups::other_cluster_warning(context_.api(), cluster);
    if (other.empty()) return;
    if (options_.is_restore && options_.replace && !context_.has("cluster-id")) {
      throw Failure(kFailed, other + "; to use --replace anyway, pass --cluster-id " +
                                 backups::cluster_text(cluster));
    }
    report_.warn(other);
  }

  // --into can lengthen a key beyond limits.key, which only the cluster knows.
  void check_longest_key() {
    read_keys(context_.api(), {longest_key_}, [this](size_t, const KeyState& state) {
      if (!state.refusal) return;
      throw Failure(kFailed, "cannot compare " + key_text(longest_key_) +
                                 " with the cluster's: " + state.refusal->what());
    });
  }

  // Merges two ascending sequences: the input's keys and the cluster's.
  void find_extra_keys() {
    const RecordSource input = input_keys_.finish();
    std::optional<SortRecord> wanted = input->next();
    RangePages pages(
        context_.api(),
        "&prefix=" + percent_encode(options_.destination) + "&keys_only=true&limit=10000",
        RangePages::Retries::yes);
    uint64_t listed = 0;
    report_.begin_phase("Listed");
    while (const auto page = pages.next()) {
      for (const boost::json::value& item : array_field(page->document, "items")) {
        const std::string key = bytes_field(item, "key");
        while (wanted && wanted->key < key) wanted = input->next();
        ++listed;
        if (wanted && wanted->key == key) continue;
        extra_keys_.add({.key = key, .value = "", .position = ""});
        ++extra_;
      }
      report_.progress(listed, -1);
    }
    report_.end_phase();
  }

  // This is the dry run, and the real run begins with it.
  void check_writes() {
    ConditionalWriter planner(context_.api(), options_, report_, taken_ms_, &check_);
    report_.begin_phase("Compared");
    pass_records(planner);
    report_.end_phase();
    check_.finish(report_);
    planned_ = planner.counts();
  }

  ImportCounts write() {
    ConditionalWriter writer(context_.api(), options_, report_, taken_ms_);
    report_.begin_phase("Processed");
    try {
      pass_records(writer);
    } catch (const Failure& failure) {
      throw interrupted(failure, writer);
    }
    return writer.counts();
  }

  void record_in_audit_log() {
    Api& api = context_.api();
    const boost::json::object body{{"prefix_base64", grey::to_base64(options_.destination)},
                                   {"source", escape_for_display(source_name_)},
                                   {"replace", options_.replace}};
    try {
      api.call_with_retries({.method = "POST",
                             .target = "/v1/restores?" + api.timeout_parameter(),
                             .headers = {{"Content-Type", "application/json"}},
                             .body = boost::json::serialize(body)});
    } catch (const ResponseFailure& failure) {
      // An import without changes needs no write permission, and the denial is audited.
      if (failure.is_denial() && planned_.added + planned_.changed + planned_.deleted == 0) return;
      if (failure.status() != 404 && failure.status() != 501) throw;
      report_.warn("this is not audited, because the endpoint runs a release before 0.5.0");
    }
  }

  void confirm(const ImportSource& source) {
    if (context_.has("yes")) return;
    const bool confirms_restore = options_.is_restore && context_.in_is_terminal();
    if (!confirms_restore && extra_ == 0) return;
    confirms_restore ? confirm_restore(source) : confirm_deletion();
    check_.finish(report_);  // The operator may have taken long to reply.
  }

  void confirm_deletion() {
    const std::string keys = "up to " + keys_text(extra_) + " with " +
                             import_prefix_text(options_.destination) + " that the input lacks";
    if (!context_.in_is_terminal()) {
      return report_.warn("deleting " + keys + "; --yes hides this warning");
    }
    ask("Import, and delete " + keys);
  }

  void confirm_restore(const ImportSource& source) {
    ask("Restore " + keys_text(staged_) + " with " + import_prefix_text(options_.destination) +
        " from " + source.name() + (options_.if_absent ? "" : ", overwriting newer values") +
        (extra_ == 0 ? "" : ", and delete up to " + keys_text(extra_)));
  }

  void ask(const std::string& question) {
    context_.err() << question << "? [y/N] " << std::flush;
    std::string reply;
    std::getline(context_.in(), reply);
    if (reply != "y" && reply != "Y" && reply != "yes") throw Failure(kFailed, "cancelled");
  }

  void pass_records(ConditionalWriter& writer) {
    uint64_t done = 0;
    const auto advance = [&] {
      ++done;
      report_.progress(done, static_cast<double>(done) / static_cast<double>(staged_ + extra_));
    };
    const auto put = [&](ImportRecord record) {
      writer.put(std::move(record));
      advance();
    };
    const auto erase = [&](ImportRecord record) {
      writer.erase(std::move(record.key));
      advance();
    };
    records_.for_each(put);
    writer.flush();
    extra_keys_.for_each(erase);
    writer.flush();
  }

  Failure interrupted(const Failure& failure, const ConditionalWriter& writer) const {
    const ImportCounts& counts = writer.counts();
    const bool has_written = counts.added + counts.changed + counts.deleted > 0;
    if (!has_written && !writer.is_uncertain()) {
      return {failure.exit_code(), without_no_change_claim(failure) + ". Nothing was imported"};
    }
    // By then, the same age or the newest point would be other data.
    const std::string remedy = options_.is_restore ? "repeat it with " + source_name_ + " as --at"
                                                   : "run the import again";
    return {kFailed, without_no_change_claim(failure) + ". " + import_counts_text(counts, false) +
                         " before this error" +
                         (writer.is_uncertain() ? ", and possibly more" : "") +
                         "; once its cause is resolved, " + remedy + " to finish it"};
  }

  // A client API refuses to reserve a namespace that already has keys.
  void check_namespace() {
    const std::string marker(namespace_of(options_.destination));
    if (marker.empty() || grey::kKeyspacesBegin.starts_with(marker)) return;
    try {
      read_keys(context_.api(), {marker}, [&](size_t, const KeyState& state) {
        if (state.refusal || is_namespace_marker(marker, state.value)) return;
        report_.warn("the prefix " + marker + " is not reserved, so Redis clients cannot " +
                     "select its database; run: greyctl kv put " + marker + " reserved");
      });
    } catch (const Failure& failure) {
      report_.warn("cannot check whether " + marker + " is reserved: " + failure.what());
    }
  }

  Context& context_;
  const ImportOptions& options_;
  ImportReport& report_;
  SortedRecords records_;
  ExternalSort input_keys_;   // Only for --replace.
  SortedRecords extra_keys_;  // In the cluster, but not in the input.
  ImportCheck check_{context_};
  ImportCounts planned_;
  uint64_t staged_ = 0;
  uint64_t extra_ = 0;
  uint64_t taken_ms_ = 0;
  std::string source_name_;
  std::string longest_key_;
  bool has_marker_ = false;  // The input reserves the destination's namespace.
};

}  // namespace

ImportCounts run_staged_import(Context& context, const ImportOptions& options, ImportSource& source,
                               RecordFilter& filter, ImportReport& report) {
  StagedImport staged(context, options, report);
  try {
    staged.prepare(source, filter);
  } catch (const SourceError& error) {
    throw Failure(kFailed, as_sentence(error.what()) + " Nothing was imported");
  } catch (const Failure& failure) {
    throw Failure(failure.exit_code(), without_no_change_claim(failure) + ". Nothing was imported");
  }
  return staged.apply();
}

std::string import_counts_text(const ImportCounts& counts, bool is_dry_run) {
  return (is_dry_run ? "Would add " : "Added ") + keys_text(counts.added) +
         (is_dry_run ? ", change " : ", changed ") + std::to_string(counts.changed) +
         (is_dry_run ? ", delete " : ", deleted ") + std::to_string(counts.deleted) +
         (is_dry_run ? ", leave " : ", left ") + std::to_string(counts.unchanged) + " unchanged";
}

}  // namespace greyctl
