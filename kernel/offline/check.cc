#include "offline/check.h"

#include "host/system_clock.h"
#include "offline/offline_keys.h"
#include "offline/survey.h"

namespace greyd {
namespace {

std::string summary(int exit, const Survey& survey, const Examination& examination) {
  if (exit == kOfflineDamaged) return "corrupt: run greyctl repair before starting the node";
  if (exit == kOfflineBeyondRepair) {
    if (survey.copies != 1) return "corrupt beyond repair: see the remedies above";
    return std::string("corrupt, and no other node has a replica: restore a backup") +
           (survey.can_accept_loss ? ", or accept the data loss with greyctl repair --accept-loss"
                                   : "");
  }
  return examination.count(grey::Damage::marked) == 0
             ? "clean"
             : "nothing to repair; the node catches up from other replicas when it starts";
}

}  // namespace

int check_data_dir(const OfflineJob& job) {
  if (!job.request.arguments.empty()) {
    return job.report.end(kOfflineUsage,
                          "fsck: unexpected argument \"" + job.request.arguments[0] + "\"");
  }
  std::string error = foreign_directory(job);
  if (!error.empty()) return job.report.end(kOfflineNotDone, error);
  const std::unique_ptr<DataDir> data_dir = DataDir::hold(job.config.node.data_dir, &error);
  if (!data_dir) return job.report.end(kOfflineNotDone, error);
  if (data_dir->is_half_restored()) return job.report.end(kOfflineNotDone, kRestoreAgain);
  error = load_keys(job, *data_dir);
  if (!error.empty()) return job.report.end(kOfflineNotDone, error);
  Quarantine unused(data_dir->path(), SystemClock().wall_ms());
  Examination examination(job.report, unused);
  const Survey survey = survey_data_dir(job, *data_dir, &examination);
  if (!survey.error.empty()) return job.report.end(kOfflineNotDone, survey.error);
  const int exit = verdict(survey, examination);
  return job.report.end(exit, summary(exit, survey, examination));
}

}  // namespace greyd
