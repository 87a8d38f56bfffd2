#include <algorithm>
#include <boost/json.hpp>
#include <filesystem>

#include "backup/chain_writer.h"
#include "backup/repository_flags.h"
#include "backup/restore_points.h"
#include "backup/stream_check.h"
#include "backup/wording.h"
#include "chain/chain_merge.h"
#include "clock.h"
#include "duration.h"
#include "encoding.h"
#include "progress_line.h"
#include "replaced_file.h"
#include "repository/in_order.h"
#include "repository/utc_time.h"
#include "snapshot_view.h"
#include "verbs/verbs.h"

namespace greyctl::backups {
namespace {

uint64_t wanted_time_ms(const Context& context) {
  const auto text = context.flag("at");
  if (!text) return now_ms() + kClockSkewMs;
  if (const auto time_ms = parse_rfc3339(*text)) return *time_ms;
  const auto age = parse_duration(*text);
  if (age && static_cast<uint64_t>(age->count()) < now_ms()) {
    return now_ms() - static_cast<uint64_t>(age->count());
  }
  throw Failure(kUsage,
                "--at must be a time with a zone, like 2026-03-01T14:05:00Z or "
                "2026-03-01T15:05:00+01:00, or an age like 10m, not '" +
                    escape_for_display(*text) + "'");
}

// A restore gives a cluster a new id, so ids normally follow each other in time. If they overlap,
// two clusters have used the repository at once, and the newest point may be the wrong one's.
void check_cluster_choice(Context& context, const std::vector<RestorePoint>& points,
                          const std::vector<History>& histories, const RestorePoint& chosen) {
  const std::string& cluster = chosen.full.cluster;
  const Full& first = std::ranges::find(histories, cluster, &History::cluster)->fulls.front();
  for (const RestorePoint& other : points) {
    if (other.full.cluster == cluster || other.unchanged_until_ms < first.stamp.time_ms) continue;
    throw Failure(kFailed, "the clusters " + cluster_text(cluster) + " and " +
                               cluster_text(other.full.cluster) +
                               " have both stored backups in this period; select one with "
                               "--cluster-id");
  }
  if (histories.size() == 1) return;
  context.err() << "greyctl: warning: the repository has backups of " << histories.size()
                << " clusters; using " << cluster_text(cluster) << " (see --cluster-id)\n";
}

uint64_t newest_stamp_ms(const History& history) {
  uint64_t newest_ms = history.fulls.back().stamp.time_ms;
  for (const auto& [chain, records] : history.chains) {
    for (const Record& record : records) newest_ms = std::max(newest_ms, record.stamp.time_ms);
  }
  return newest_ms;
}

// A point from a wrong clock must not pass for the newest, but this machine's may be the wrong one.
void check_future_times(Context& context, uint64_t at_ms, uint64_t newest_ms) {
  constexpr uint64_t kLongestLeadMs = uint64_t{5} * 60'000;
  if (context.has("at") && at_ms > std::max(now_ms() + kLongestLeadMs, newest_ms)) {
    throw Failure(kUsage, "--at " + utc_text(at_ms) + " is in the future; it is now " +
                              utc_text(now_ms()) +
                              ". Check the time zone, or omit --at for the newest point");
  }
  if (context.has("at") || !is_in_future(newest_ms)) return;
  context.err() << "greyctl: warning: ignoring points that are dated in the future; if this "
                   "machine's clock is wrong, pass --at "
                << utc_text(newest_ms) << '\n';
}

void warn_of_unusable_increments(Context& context, const History& history, uint64_t after_ms,
                                 uint64_t at_ms) {
  const auto is_better = [&](const Record& record) {
    return record.stamp.time_ms > after_ms && record.stamp.time_ms <= at_ms;
  };
  for (const auto& [chain, records] : history.chains) {
    if (history.has_base(chain) || std::ranges::none_of(records, is_better)) continue;
    context.err() << "greyctl: warning: using an older point, because "
                  << no_base_text(records.front(), records.back()) << '\n';
  }
}

Failure broken_chain_failure(const Repository& repository, const std::string& problem,
                             uint64_t intact_ms) {
  return {kFailed, problem + ". " + new_chain_advice(repository.location()) +
                       ". The last intact point is --at " + utc_text(intact_ms)};
}

RestorePoint choose_point(Context& context, const Repository& repository, uint64_t at_ms) {
  std::vector<History> histories = selected_histories(context, repository);
  if (histories.empty()) {
    throw Failure(kFailed, escape_for_display(repository.location()) + " has no backups" +
                               (context.has("cluster-id") ? " of that cluster" : ""));
  }
  std::vector<RestorePoint> points;
  uint64_t oldest_ms = kLatest;
  uint64_t newest_ms = 0;
  for (History& history : histories) {
    oldest_ms = std::min(oldest_ms, history.fulls.front().stamp.time_ms);
    list_all_chains(repository.store(), history);
    newest_ms = std::max(newest_ms, newest_stamp_ms(history));
    if (auto point = last_point(history, at_ms)) points.push_back(std::move(*point));
  }
  check_future_times(context, at_ms, newest_ms);
  if (points.empty()) {
    throw Failure(kFailed, "there is no restore point at or before " + utc_text(at_ms) +
                               "; the oldest is " + utc_text(oldest_ms));
  }
  const RestorePoint& chosen = *std::ranges::max_element(points, {}, &RestorePoint::time_ms);
  check_cluster_choice(context, points, histories, chosen);
  if (chosen.cut_off_ms) {
    throw broken_chain_failure(repository,
                               "the point " + utc_text(*chosen.cut_off_ms) +
                                   " cannot be restored, because an earlier increment is missing",
                               chosen.time_ms);
  }
  for (const History& history : histories) {
    warn_of_unusable_increments(context, history, chosen.time_ms, at_ms);
  }
  return chosen;
}

// Empty if the point is as close to the wanted time as a working continuous backup gets.
std::string gap_warning(const RestorePoint& point, const Manifest& manifest, uint64_t at_ms) {
  const uint64_t wanted_ms = std::min(at_ms, now_ms());
  if (point.lost_next && at_ms > point.unchanged_until_ms) {
    return missing_increment_text(point.time_ms) + ", and so are its changes";
  }
  constexpr uint64_t kLeastDelayMs = 5000;  // An upload may take longer than a short interval.
  const uint64_t delay_ms = std::max(2 * manifest.interval_ms, kLeastDelayMs);
  // Until an increment ends an idle period, its note is renewed only once a minute.
  const uint64_t note_age_ms = point.has_next ? 0 : kUnchangedNoteMs;
  const uint64_t tolerance_ms = point.ends_chain ? 0 : note_age_ms + delay_ms;
  if (wanted_ms <= point.unchanged_until_ms + tolerance_ms) return "";
  const std::chrono::milliseconds gap(wanted_ms - point.unchanged_until_ms);
  return "the repository has nothing from the " + duration_text(gap) + " before " +
         utc_text(wanted_ms) + (point.ends_chain ? ", because the chain ended" : "") +
         "; changes made in that time are missing";
}

// Writes the point as an ordinary backup.
void assemble_point(const Repository& repository, const RestorePoint& point,
                    const Manifest& manifest, const std::string& scratch_directory,
                    ProgressLine& progress, const StreamWriter& output) {
  const Full& full = point.full;
  uint64_t done = 0;
  const auto read_full = [&](const StreamWriter& write) {
    repository.read_stream(full.cluster, full.stamp, manifest, [&](std::string_view bytes) {
      write(bytes);
      done += bytes.size();
      progress.show("Reading the full backup, " + size_text(done),
                    static_cast<double>(done) / static_cast<double>(manifest.bytes));
    });
  };
  if (!full.anchor) return read_full(output);
  ChainMerge merge(scratch_files(scratch_directory), output);
  const StreamWriter feed = [&merge](std::string_view bytes) { merge.feed(bytes); };
  const Records& increments = point.increments;
  const auto load = [&](size_t i) {
    return repository.manifest(
        object_name(ChainRecord{full.cluster, full.anchor->chain, increments[i]}));
  };
  uint64_t intact_ms = full.stamp.time_ms;
  const auto use = [&](size_t i, const Manifest& increment) {
    repository.read_stream(full.cluster, increments[i].stamp, increment, feed);
    merge.end_file();
    intact_ms = increments[i].stamp.time_ms;
    progress.show("Reading " + counted(increments.size(), "increment"),
                  static_cast<double>(i + 1) / static_cast<double>(increments.size()));
  };
  try {
    load_in_order(increments.size(), kSmallRequests, load, use);
  } catch (const CorruptObject& corrupt) {
    throw broken_chain_failure(repository, corrupt.what(), intact_ms);
  }
  read_full(feed);
  merge.end_file();
}

std::string scratch_directory_for(const Context& context, const std::string& output) {
  const char* configured = context.variable("TMPDIR");
  if (configured != nullptr && *configured != '\0') return configured;
  return output == "-" ? "/var/tmp" : std::filesystem::absolute(output).parent_path().string();
}

int backup_fetch(Context& context) {
  const std::string output = context.flag("output").value_or("");
  if (output.empty()) {
    throw Failure(kUsage, "specify --output FILE, or --output - for standard output");
  }
  const uint64_t at_ms = wanted_time_ms(context);
  const Repository repository = open_repository(context, "from", Repository::IfAbsent::read);
  const RestorePoint point = choose_point(context, repository, at_ms);
  const Manifest manifest = repository.manifest(object_name(point.full));
  // The newest of a series of plain backups is expected to be old.
  const bool expects_gap = !context.has("at") && !point.full.anchor;
  const std::string warning = expects_gap ? "" : gap_warning(point, manifest, at_ms);
  if (!warning.empty()) context.err() << "greyctl: warning: " << warning << '\n';

  std::optional<ReplacedFile> file;
  if (output != "-") file.emplace(output);
  StreamCheck check("the fetched backup");
  uint64_t size = 0;
  ProgressLine progress(context.err(), context.err_is_terminal());
  assemble_point(repository, point, manifest, scratch_directory_for(context, output), progress,
                 [&](std::string_view bytes) {
                   check.feed(bytes);
                   size += bytes.size();
                   if (file) return file->write(bytes);
                   context.out().write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
                   if (!context.out()) throw Failure(kFailed, "cannot write to standard output");
                 });
  const uint64_t keys = check.finish();
  if (file) file->commit();
  progress.clear();

  std::ostream& out = file ? context.out() : context.err();
  if (context.json()) {
    boost::json::object document{{"file", output},
                                 {"taken_at_ms", point.time_ms},
                                 {"cluster_id", cluster_text(point.full.cluster)},
                                 {"increments", point.increments.size()},
                                 {"keys", keys},
                                 {"file_bytes", size}};
    if (!warning.empty()) document["warning"] = warning;
    out << boost::json::serialize(document) << '\n';
  } else {
    out << "Wrote the restore point " << utc_text(point.time_ms) << " to "
        << (file ? escape_for_display(output) : "standard output") << ": " << counted(keys, "key")
        << ", " << size_text(size) << '\n';
  }
  return kDone;
}

}  // namespace
}  // namespace greyctl::backups

namespace greyctl {

Command backup_fetch_command() {
  std::vector<Flag> flags = backups::reader_flags();
  flags.push_back({"at", "TIME",
                   "use the last restore point at or before this RFC 3339\n"
                   "time, or an age like 10m (default: the newest)"});
  flags.push_back({"output", "FILE", "output file; - for stdout"});
  return {.words = {"backup", "fetch"},
          .arguments = "",
          .summary = "Write a restore point from a repository as a backup file",
          .details =
              "Use the file with 'kv import' to restore keys into a running cluster, or with\n"
              "'snapshot restore' to create a new one. FILE is replaced only when it is complete\n"
              "and verified. Large changes are sorted in TMPDIR, or else beside FILE. It needs no\n"
              "cluster.",
          .flags = flags,
          .examples = {{"greyctl backup fetch --from s3://backups/grey --output grey.snap",
                        "the newest restore point"},
                       {"greyctl backup fetch --from /mnt/grey --at 2026-03-01T14:05:00Z --output "
                        "old.snap",
                        "the state before a mistake"}},
          .run = backups::backup_fetch};
}

}  // namespace greyctl
