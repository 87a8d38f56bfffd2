#include "offline/repair.h"

#include "grey/accepted_loss.h"
#include "grey/glue/finding.h"
#include "host/system_clock.h"
#include "offline/offline_keys.h"
#include "offline/offline_node.h"
#include "offline/survey.h"

namespace greyd {
namespace {

struct Wish {
  bool dry_run = false;
  bool accept_loss = false;
};

// What a plugin has said of a failure.
std::string words_of(const grey::ErrorText& error, grey::Status status) {
  return *error.text ? std::string(error.text) : grey::describe(status);
}

// Lets the plugins mend what is theirs. Empty, or what went wrong.
std::string mend_plugins(OfflineNode& node, const Survey& survey, const Wish& wish,
                         Examination* examination) {
  for (const char* kind : {"consensus", "storage", "service"}) {
    auto* maintenance = node.of<grey::Maintenance>(kind);
    if (!maintenance || !survey.to_mend.contains(kind)) continue;
    grey::ErrorText error = grey::empty_error_text();
    // What can still be read counts only where nobody has better.
    auto* salvage = wish.accept_loss ? node.of<grey::Salvage>(kind) : nullptr;
    const grey::Status status =
        salvage ? salvage->salvage(examination, &error) : maintenance->repair(examination, &error);
    if (status.ok()) continue;
    const std::string why = examination->problem();
    if (!why.empty()) return why;
    return words_of(error, status);
  }
  if (survey.engine_folder.empty() || examination->set_aside(survey.engine_folder.c_str()).ok()) {
    return "";
  }
  return examination->problem();
}

// Lets the node go on without what is lost. Empty, or what went wrong.
std::string accept_loss(OfflineNode& node, Examination* examination) {
  std::string problem;
  if (!node.start_storage(&problem)) return problem;
  grey::ErrorText error = grey::empty_error_text();
  const grey::Status status =
      node.of<grey::LossAcceptance>("service")->accept(false, examination, &error);
  return status.ok() ? "" : words_of(error, status);
}

std::string mend(const OfflineJob& job, DataDir& data_dir, const Survey& survey, const Wish& wish,
                 Examination* examination) {
  examination->begin_to_mend();
  std::string error = mend_own_files(data_dir, survey.files, examination);
  KeyManager* const keys = job.encryption.keys();
  if (error.empty() && keys) error = keys->heal();
  if (!error.empty()) return error;
  const std::unique_ptr<NodeIdentity> identity =
      NodeIdentity::known(data_dir, survey.files.owner, job.config, job.version);
  LogOptions quiet;
  quiet.level = grey::LogLevel::error;
  LogSink log(quiet);
  OfflineNode node({job.config, job.plugins, log, data_dir, *identity, keys, false});
  std::string fault;
  (void)node.run(
      [&] {
        error = mend_plugins(node, survey, wish, examination);
        if (error.empty() && wish.accept_loss) error = accept_loss(node, examination);
        return 0;
      },
      1, &fault);
  return error.empty() ? fault : error;
}

std::string read_wish(const std::vector<std::string>& arguments, Wish* wish) {
  for (const std::string& argument : arguments) {
    if (argument != "dry-run" && argument != "accept-loss") {
      return "repair takes \"dry-run\" and \"accept-loss\", not \"" + argument + "\"";
    }
    (argument == "dry-run" ? wish->dry_run : wish->accept_loss) = true;
  }
  return "";
}

// Why nothing can be done, or empty. Without a loss there is none to be accepted.
std::string refusal(const Survey& survey, const Examination& examination, Wish* wish) {
  const bool beyond = verdict(survey, examination) == kOfflineBeyondRepair;
  if (wish->accept_loss && !survey.loss_refusal.empty()) return survey.loss_refusal;
  if (examination.count(grey::Damage::beyond_repair) != 0) return "see the remedies above";
  if (beyond && !wish->accept_loss) {
    return std::string("no other node has the lost data; restore a backup") +
           (survey.can_accept_loss ? ", or accept the loss with greyctl repair --accept-loss" : "");
  }
  wish->accept_loss = beyond;
  return "";
}

// Without an identity, the plugins were checked as those of a node that has joined no cluster.
std::string mend_as_member(const OfflineJob& job, DataDir& data_dir, Quarantine& quarantine) {
  Examination examination(job.report, quarantine);
  const Survey survey = survey_data_dir(job, data_dir, &examination, nullptr);
  if (!survey.error.empty() || verdict(survey, examination) == kOfflineDone) return survey.error;
  Wish wish;
  const std::string refused = refusal(survey, examination, &wish);
  return refused.empty() ? mend(job, data_dir, survey, wish, &examination) : refused;
}

}  // namespace

int repair_data_dir(const OfflineJob& job) {
  Wish wish;
  std::string error = read_wish(job.request.arguments, &wish);
  if (!error.empty()) return job.report.end(kOfflineUsage, error);
  error = foreign_directory(job);
  if (!error.empty()) return job.report.end(kOfflineNotDone, error);
  const std::unique_ptr<DataDir> data_dir = DataDir::hold(job.config.node.data_dir, &error);
  if (!data_dir) return job.report.end(kOfflineNotDone, error);
  if (data_dir->is_half_restored()) return job.report.end(kOfflineNotDone, kRestoreAgain);
  error = load_keys(job, *data_dir);
  if (!error.empty()) return job.report.end(kOfflineNotDone, error);
  Quarantine quarantine(data_dir->path(), SystemClock().wall_ms());
  Examination examination(job.report, quarantine);
  // What is really missing is known, and told, when the rest has been put together.
  grey::SilentExaminer silent;
  grey::Examiner* loss = wish.dry_run ? static_cast<grey::Examiner*>(&examination) : &silent;
  const Survey survey =
      survey_data_dir(job, *data_dir, &examination, wish.accept_loss ? loss : nullptr);
  if (!survey.error.empty()) return job.report.end(kOfflineNotDone, survey.error);
  if (verdict(survey, examination) == kOfflineDone) {
    return job.report.end(kOfflineDone, "there is nothing to repair; the node may be started");
  }
  error = refusal(survey, examination, &wish);
  if (!error.empty()) return job.report.end(kOfflineDamaged, "nothing was changed: " + error);
  if (wish.dry_run) {
    return job.report.end(kOfflineDone, "nothing was changed; repair would do this");
  }
  const bool gains_identity = read_owner(*data_dir).number == 0 && survey.files.owner.number != 0;
  error = mend(job, *data_dir, survey, wish, &examination);
  if (error.empty() && gains_identity && !wish.accept_loss) {
    error = mend_as_member(job, *data_dir, quarantine);
  }
  const std::string unsaved = quarantine.finish();
  if (error.empty()) error = unsaved;
  if (!error.empty()) return job.report.end(kOfflineDamaged, "repair is incomplete: " + error);
  const std::string folder = quarantine.folder();
  return job.report.end(kOfflineDone,
                        std::string("repaired; the node may be started") +
                            (wish.accept_loss ? " and will serve the remaining data" : "") +
                            (folder.empty() ? ""
                                            : "; the quarantine with the original files is in " +
                                                  data_dir->path() + "/" + folder));
}

}  // namespace greyd
