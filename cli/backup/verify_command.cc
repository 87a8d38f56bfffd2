#include <algorithm>
#include <boost/json.hpp>

#include "backup/chain_writer.h"
#include "backup/repository_flags.h"
#include "backup/restore_points.h"
#include "backup/stream_check.h"
#include "backup/wording.h"
#include "encoding.h"
#include "progress_line.h"
#include "repository/in_order.h"
#include "repository/utc_time.h"
#include "snapshot_view.h"
#include "verbs/verbs.h"

namespace greyctl::backups {
namespace {

// Reads everything in a repository, and continues after corruption.
class RepositoryCheck {
 public:
  RepositoryCheck(Context& context, const Repository& repository)
      : context_(context), repository_(repository), progress_(context) {
    if (!repository.problem().empty()) problems_.push_back(repository.problem());
  }

  void check(const History& history) {
    listed_ms_ = now_ms();
    for (const Full& full : history.fulls) {
      const std::string name = object_name(full);
      backups_ += check_stream(history.cluster, full.stamp, name, load(name)) ? 1 : 0;
    }
    for (const auto& [chain, records] : history.chains) check_chain(history, chain, records);
    const std::vector<PointRange> ranges = point_ranges(history);
    for (size_t i = 0; i < ranges.size(); ++i) {
      const PointRange& range = ranges[i];
      if (range.cut_off == 0 && !range.lost_last) continue;
      std::string problem = missing_increment_text(range.until_ms);
      if (range.cut_off != 0)
        problem += ", so " + counted(range.cut_off, "later point") + " cannot be restored";
      add_problem(object_name(history.fulls[i]), problem);
    }
  }

  int print_result() {
    progress_.clear();
    if (context_.json()) {
      const boost::json::object document{{"ok", problems_.empty()},
                                         {"backups", backups_},
                                         {"increments", increments_},
                                         {"bytes", bytes_},
                                         {"problems", boost::json::value_from(problems_)}};
      context_.out() << boost::json::serialize(document) << '\n';
    } else {
      context_.out() << "Verified " << counted(backups_, "full backup") << " and "
                     << counted(increments_, "increment") << ", " << size_text(bytes_) << '\n';
      for (const std::string& problem : problems_) context_.out() << "Problem: " << problem << '\n';
    }
    if (problems_.empty()) return kDone;
    const std::string remedy = has_chains_ ? new_chain_advice(repository_.location())
                                           : "'greyctl backup run' takes a new backup";
    throw Failure(kFailed, "the repository has " + counted(problems_.size(), "problem") +
                               "; check the storage. " + remedy);
  }

 private:
  struct Loaded {
    std::string payload;
    std::string problem;
  };

  Loaded load(const std::string& name) const {
    try {
      return {repository_.get(name), ""};
    } catch (const CorruptObject& corrupt) {
      return {"", corrupt.what()};
    }
  }

  // An agent may delete a manifest, and then its pieces, while this runs.
  bool is_pruned(const std::string& name) const { return !repository_.store().get(name); }

  void add_problem(const std::string& name, const std::string& problem) {
    if (!is_pruned(name)) problems_.push_back(problem);
  }

  void check_chain(const History& history, uint64_t chain, const Records& records) {
    const auto name_at = [&](size_t i) {
      return object_name(ChainRecord{history.cluster, chain, records[i]});
    };
    const bool has_base = history.has_base(chain);
    bool had_base = has_base;
    const auto use = [&](size_t i, const Loaded& loaded) {
      had_base = had_base || !precedes_base(records[i], loaded.payload);
      if (records[i].is_increment()) {
        increments_ += check_stream(history.cluster, records[i].stamp, name_at(i), loaded) ? 1 : 0;
      } else if (!loaded.problem.empty()) {
        add_problem(name_at(i), loaded.problem);
      }
    };
    load_in_order(
        records.size(), kSmallRequests, [&](size_t i) { return load(name_at(i)); }, use);
    has_chains_ = true;
    // A chain's first increment is empty, and all that a crash during the start may leave.
    if (has_base || (records.size() == 1 && records.front().sequence == 0)) return;
    const std::string problem = no_base_text(records.front(), records.back());
    const bool is_recent = may_get_base(history, records);
    if (had_base && !is_recent) {
      return add_problem(
          name_at(0),
          problem +
              "; it was lost, or its upload was interrupted. If you cannot recover it, delete " +
              chain_directory(history.cluster, chain));
    }
    progress_.clear();
    context_.err() << "greyctl: warning: " << problem
                   << (is_recent ? "; it may still be uploading\n"
                                 : "; its upload was interrupted, so no restore point was lost\n");
  }

  static bool precedes_base(const Record& record, const std::string& payload) {
    if (record.kind == Record::Kind::unchanged) return payload == kAwaitsBaseNote;
    // An agent that finds its base missing ends the chain with the name of the manifest.
    if (record.kind == Record::Kind::ended) return payload.find(" full/") == std::string::npos;
    const auto manifest = parse_manifest(payload);
    return manifest && manifest->awaits_base;
  }

  // An agent that uploads a chain's first base keeps extending that chain, and no other.
  bool may_get_base(const History& history, const Records& records) const {
    const uint64_t last_ms = records.back().stamp.time_ms;
    const auto is_later = [last_ms](const auto& chain) {
      return chain.second.front().stamp.time_ms > last_ms;
    };
    return std::ranges::none_of(history.chains, is_later) &&
           listed_ms_ < last_ms + 2 * (kUnchangedNoteMs + interval_ms_);
  }

  bool check_stream(const std::string& cluster, const Stamp& stamp, const std::string& name,
                    const Loaded& loaded) {
    if (!loaded.problem.empty()) return add_problem(name, loaded.problem), false;
    try {
      const auto manifest = parse_manifest(loaded.payload);
      if (!manifest) throw CorruptObject(name, "is corrupt: invalid manifest");
      interval_ms_ = manifest->interval_ms;
      StreamCheck stream(name);
      repository_.read_stream(cluster, stamp, *manifest, [&](std::string_view bytes) {
        stream.feed(bytes);
        bytes_ += bytes.size();
        progress_.show("Verifying " + utc_text(stamp.time_ms) + ", " + size_text(bytes_), -1);
      });
      stream.finish();
    } catch (const CorruptObject& corrupt) {
      return add_problem(name, corrupt.what()), false;
    }
    return true;
  }

  Context& context_;
  const Repository& repository_;
  ProgressLine progress_;
  uint64_t backups_ = 0;
  uint64_t increments_ = 0;
  uint64_t bytes_ = 0;
  uint64_t listed_ms_ = 0;
  uint64_t interval_ms_ = 0;  // Of the last manifest read.
  bool has_chains_ = false;
  std::vector<std::string> problems_;
};

int backup_verify(Context& context) {
  const Repository repository = open_repository(context, "from", Repository::IfAbsent::read);
  std::vector<History> histories = selected_histories(context, repository);
  if (histories.empty()) {
    throw Failure(kFailed, escape_for_display(repository.location()) + " has no backups");
  }
  RepositoryCheck check(context, repository);
  for (History& history : histories) {
    list_all_chains(repository.store(), history);
    check.check(history);
    history.chains.clear();
  }
  return check.print_result();
}

}  // namespace
}  // namespace greyctl::backups

namespace greyctl {

Command backup_verify_command() {
  return {
      .words = {"backup", "verify"},
      .arguments = "",
      .summary = "Read every backup in a repository and check it",
      .details =
          "Checks each object's checksum or authentication tag, the format of each backup, and\n"
          "that no increment is missing. Exits 1 if there is a problem, or no backup. It needs\n"
          "no cluster, and may run beside an agent.",
      .flags = backups::reader_flags(),
      .examples = {{"greyctl backup verify --from s3://backups/grey", "check all backups"}},
      .run = backups::backup_verify};
}

}  // namespace greyctl
