#include "backup/point_fetch.h"

#include <algorithm>

#include "backup/chain_writer.h"
#include "backup/cluster_identity.h"
#include "backup/repository_flags.h"
#include "backup/stream_check.h"
#include "backup/wording.h"
#include "chain/chain_merge.h"
#include "clock.h"
#include "duration.h"
#include "encoding.h"
#include "progress_line.h"
#include "repository/in_order.h"
#include "repository/utc_time.h"
#include "snapshot_view.h"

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

// The newest backup may be that of a staging cluster with the same settings, so age decides
// nothing.
History choose_history(Context& context, const Repository& repository) {
  std::vector<History> histories = selected_histories(context, repository);
  if (histories.empty()) {
    throw Failure(kFailed, escape_for_display(repository.location()) + " has no backups" +
                               (context.has("cluster-id") ? " of that cluster" : ""));
  }
  if (histories.size() == 1) return std::move(histories.front());
  std::string message = "the repository has backups of " + counted(histories.size(), "cluster");
  try {
    const std::string own = cluster_id_of(context.api());
    const auto found = std::ranges::find(histories, own, &History::cluster);
    if (found != histories.end()) {
      context.err() << "greyctl: warning: " << message << "; using the endpoint's, "
                    << cluster_text(own) << " (see --cluster-id)\n";
      return std::move(*found);
    }
    message += ", but none of the endpoint's, " + cluster_text(own);
  } catch (const Failure& failure) {
    message += std::string(", and the endpoint's is unknown (") + failure.what() + ")";
  }
  message += "; select one with --cluster-id:";
  for (const History& history : histories) {
    message += "\n  " + cluster_text(history.cluster) + "  last full backup " +
               utc_text(history.fulls.back().stamp.time_ms);
  }
  throw Failure(kFailed, message);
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

RestorePoint choose_point(Context& context, const Repository& repository, const History& history,
                          uint64_t at_ms) {
  check_future_times(context, at_ms, newest_stamp_ms(history));
  const std::optional<RestorePoint> point = last_point(history, at_ms);
  if (!point) {
    throw Failure(kFailed, "there is no restore point at or before " + utc_text(at_ms) +
                               "; the oldest is " + utc_text(history.fulls.front().stamp.time_ms));
  }
  if (point->cut_off_ms) {
    throw broken_chain_failure(repository,
                               "the point " + utc_text(*point->cut_off_ms) +
                                   " cannot be restored, because an earlier increment is missing",
                               point->time_ms);
  }
  warn_of_unusable_increments(context, history, point->time_ms, at_ms);
  return *point;
}

// The time that another base must lead to. A base's own point exists nowhere else, so the increment
// just before it has to do.
uint64_t substitute_time_ms(const History& history, const RestorePoint& point) {
  if (!point.increments.empty()) return point.time_ms;
  for (const Record& record : history.records_of(point.full)) {
    if (record.stamp.id == point.full.anchor->id) return record.stamp.time_ms;
  }
  return point.time_ms;
}

// Empty if the point is as close to the wanted time as a working continuous backup gets.
std::string gap_warning(const RestorePoint& point, const Manifest& manifest, uint64_t at_ms,
                        bool is_time_given) {
  // The newest of a series of plain backups is expected to be old.
  if (!is_time_given && !point.full.anchor) return "";
  const uint64_t wanted_ms = std::min(at_ms, now_ms());
  if (point.lost_next && at_ms > point.unchanged_until_ms) {
    return missing_increment_text(point.time_ms) + ", and so are its changes";
  }
  constexpr uint64_t kLeastDelayMs = 5000;  // An upload may take longer than a short interval.
  const uint64_t delay_ms = std::max(2 * manifest.interval_ms, kLeastDelayMs);
  // Until an increment ends an idle period, its note is renewed only once a minute. A stopped
  // agent looks the same, which an operator who asks for a particular time must know.
  const uint64_t note_age_ms = point.has_next || is_time_given ? 0 : kUnchangedNoteMs;
  const uint64_t tolerance_ms = point.ends_chain ? 0 : note_age_ms + delay_ms;
  if (wanted_ms <= point.unchanged_until_ms + tolerance_ms) return "";
  const std::chrono::milliseconds gap(wanted_ms - point.unchanged_until_ms);
  return "the repository has nothing from the " + duration_text(gap) + " before " +
         utc_text(wanted_ms) + (point.ends_chain ? ", because the chain ended" : "") +
         "; any changes made in that time are missing";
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
  } catch (const UnreadableObject& unreadable) {
    throw broken_chain_failure(repository, unreadable.what(), intact_ms);
  }
  read_full(feed);
  merge.end_file();
}

void add_fetch_warning(Context& context, FetchedPoint& fetched, const std::string& warning) {
  if (warning.empty()) return;
  context.err() << "greyctl: warning: " << warning << '\n';
  fetched.warnings.push_back(warning);
}

std::string substitution_text(const RestorePoint& substitute, uint64_t wanted_ms) {
  std::string text = "using the full backup of " + utc_text(substitute.full.stamp.time_ms);
  if (substitute.unchanged_until_ms < wanted_ms) {
    text += ", which lacks any changes from " + utc_text(substitute.unchanged_until_ms) + " to " +
            utc_text(wanted_ms);
  }
  return text;
}

// Sets the counts of `fetched`. Throws UnreadableObject only for the full backup.
void write_point(Context& context, const Repository& repository, const Manifest& manifest,
                 const FetchTarget& target, FetchedPoint& fetched) {
  if (target.begin) target.begin();
  StreamCheck check("the fetched backup");
  ProgressLine progress(context.err(), context.err_is_terminal());
  fetched.bytes = 0;
  assemble_point(repository, fetched.point, manifest, target.scratch_directory, progress,
                 [&](std::string_view bytes) {
                   check.feed(bytes);
                   fetched.bytes += bytes.size();
                   target.write(bytes);
                 });
  fetched.keys = check.finish();
}

}  // namespace

std::vector<Flag> point_flags() {
  std::vector<Flag> flags = reader_flags();
  flags.push_back({"at", "TIME",
                   "use the last restore point at or before this RFC 3339\n"
                   "time, or an age like 10m (default: the newest)"});
  return flags;
}

std::string scratch_directory_or(const Context& context, const std::string& fallback) {
  const char* configured = context.variable("TMPDIR");
  return configured != nullptr && *configured != '\0' ? configured : fallback;
}

FetchedPoint fetch_point(Context& context, const FetchTarget& target) {
  const uint64_t at_ms = wanted_time_ms(context);
  const Repository repository = open_repository(context, "from", Repository::IfAbsent::read);
  History history = choose_history(context, repository);
  list_all_chains(repository.store(), history);
  FetchedPoint fetched{choose_point(context, repository, history, at_ms)};
  const uint64_t wanted_ms = fetched.point.time_ms;
  const uint64_t needed_ms = substitute_time_ms(history, fetched.point);
  while (true) {
    const Full full = fetched.point.full;
    std::erase_if(history.fulls, [&full](const Full& each) { return each.stamp == full.stamp; });
    const std::optional<RestorePoint> older = last_point(history, at_ms);
    const bool has_substitute = older && older->unchanged_until_ms >= needed_ms;
    try {
      const Manifest manifest = repository.manifest(object_name(full));
      // A pipe cannot be rewound, so damage must show before the first byte.
      if (has_substitute && !target.begin) {
        repository.read_stream(full.cluster, full.stamp, manifest, [](std::string_view) {});
      }
      write_point(context, repository, manifest, target, fetched);
      add_fetch_warning(context, fetched,
                        gap_warning(fetched.point, manifest, at_ms, context.has("at")));
      return fetched;
    } catch (const UnreadableObject& unreadable) {
      if (!older) throw;
      const std::string problem = unreadable.what();
      if (!has_substitute) {
        throw Failure(kFailed, problem + ". The last point that does not need it is --at " +
                                   utc_text(older->time_ms));
      }
      if (!target.begin && fetched.bytes != 0) throw;
      add_fetch_warning(context, fetched, problem + "; " + substitution_text(*older, wanted_ms));
      fetched.point = *older;
    }
  }
}

}  // namespace greyctl::backups
