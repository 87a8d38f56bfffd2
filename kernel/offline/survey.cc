#include "offline/survey.h"

#include <sys/stat.h>

#include "daemon/small_file.h"
#include "grey/accepted_loss.h"
#include "grey/storage.h"
#include "offline/offline_keys.h"
#include "offline/offline_node.h"

namespace greyd {
namespace {

// Says nothing about the data, only about this attempt to read it.
bool is_passing(grey::StatusCode code) {
  return code == grey::StatusCode::busy || code == grey::StatusCode::no_space ||
         code == grey::StatusCode::permission_denied || code == grey::StatusCode::incompatible;
}

class Surveyor {
 public:
  Surveyor(const OfflineJob& job, const DataDir& data_dir, NodeIdentity* identity,
           OfflineNode* node, Examination* examination, Survey* result)
      : job_(job),
        data_dir_(data_dir),
        identity_(identity),
        node_(node),
        examination_(examination),
        result_(result) {}

  void run() {
    auto* log = node_->of<grey::LogRecord>("consensus");
    auto* record = node_->of<grey::ClusterRecord>("service");
    result_->can_accept_loss =
        node_->of<grey::LogRemains>("consensus") && node_->of<grey::LossAcceptance>("service");
    if (!ask("consensus")) return;
    if (!node_->of<grey::Maintenance>("consensus")) {
      examination_->found(grey::Damage::none, job_.config.consensus.engine,
                          "the log was not checked", "this consensus plugin has no offline check");
    }
    examine_identity(job_, data_dir_, record, log, examination_, &result_->files);
    identity_->correct(result_->files.owner);
    if (log) result_->copies = log->copies();
    grey::MemberRecord member{};
    member.struct_size = sizeof(member);
    // A damaged log may have lost the entry by which others got a replica.
    if (result_->copies <= 1 && record &&
        record->member(result_->files.owner.number, "", &member).ok()) {
      result_->copies = std::max(result_->copies, member.copies);
    }
    if (examine_storage()) ask("service");
  }

  void ask_about_loss(grey::Examiner* examiner) {
    auto* acceptance = node_->of<grey::LossAcceptance>("service");
    grey::ErrorText error = grey::empty_error_text();
    if (!acceptance) {
      result_->loss_refusal = "this service does not support --accept-loss";
    } else if (!acceptance->accept(true, examiner, &error).ok()) {
      result_->loss_refusal = error.text;
    }
  }

 private:
  // False when that plugin could not look at its files.
  bool ask(const char* kind) {
    auto* maintenance = node_->of<grey::Maintenance>(kind);
    if (!maintenance) return true;
    grey::ErrorText error = grey::empty_error_text();
    const size_t before = to_mend();
    const grey::Status status = maintenance->check(examination_, &error);
    if (to_mend() != before) result_->to_mend.insert(kind);
    if (status.ok()) return true;
    result_->error = *error.text ? std::string(error.text) : grey::describe(status);
    return false;
  }

  size_t to_mend() const {
    return examination_->count(grey::Damage::mendable) + examination_->count(grey::Damage::lost);
  }

  // A node that has not served yet has none, and one whose engine was set aside waits for a new
  // one.
  bool engine_has_folder() const {
    struct stat found {};
    const std::string path = data_dir_.path() + "/" + job_.config.storage.engine;
    return ::stat(path.c_str(), &found) == 0;
  }

  bool examine_storage() {
    if (!engine_has_folder()) return true;
    const bool mends_itself = node_->of<grey::Maintenance>("storage") != nullptr;
    if (!ask("storage")) return false;
    if (result_->to_mend.contains("storage")) return true;
    std::string error;
    grey::StatusCode code = grey::StatusCode::ok;
    if (!node_->start_storage(&error, &code)) {
      if (!is_passing(code)) return engine_is_damaged(error);
      result_->error = error;
      return false;
    }
    if (mends_itself) return true;
    examination_->progress("storage engine", 0, 0);
    grey::ErrorText text = grey::empty_error_text();
    const grey::Status status = node_->wait_for([&](grey::Completion* done) {
      node_->of<grey::Storage>("storage")->submit_verify(node_->loop(), &text, done);
    });
    if (status.ok()) return true;
    node_->hide_storage();
    error = *text.text ? std::string(text.text) : grey::describe(status);
    if (status.code != grey::StatusCode::permission_denied) return engine_is_damaged(error);
    result_->error = error;
    return false;
  }

  bool engine_is_damaged(const std::string& how) {
    const std::string& engine = job_.config.storage.engine;
    result_->engine_folder = engine;
    const bool only_copy = result_->copies == 1;
    if (!node_->of<grey::LogRecord>("consensus")) {
      // The log may have been truncated, and the service cannot find that out.
      examination_->found(
          grey::Damage::lost, engine, how,
          only_copy ? "no other node has this data"
                    : "repair quarantines the directory if other replicas can rebuild it");
      return true;
    }
    examination_->found(grey::Damage::mendable, engine, how,
                        only_copy ? "no other node has this data; repair can rebuild it only if "
                                    "the consensus log is complete"
                                  : "repair quarantines the directory; its data is rebuilt from "
                                    "the consensus log and other replicas");
    return true;
  }

  const OfflineJob& job_;
  const DataDir& data_dir_;
  NodeIdentity* identity_;
  OfflineNode* node_;
  Examination* examination_;
  Survey* result_;
};

}  // namespace

Survey survey_data_dir(const OfflineJob& job, DataDir& data_dir, Examination* examination,
                       grey::Examiner* loss) {
  Survey result;
  result.error = examine_format(job, data_dir, examination, &result.files);
  // One that cannot be read is not missing.
  if (result.error.empty()) {
    result.error = read_small_file(data_dir.path() + "/" + kIdentityName, kMaxIdentityBytes).error;
  }
  if (!result.error.empty()) return result;
  examine_key_ring(job, examination);
  KeyManager* const keys = job.encryption.keys();
  const std::unique_ptr<NodeIdentity> identity =
      NodeIdentity::known(data_dir, read_owner(data_dir), job.config, job.version);
  LogOptions quiet;
  quiet.level = grey::LogLevel::error;
  LogSink log(quiet);
  OfflineNode node({job.config, job.plugins, log, data_dir, *identity, keys, true});
  std::string error;
  (void)node.run(
      [&] {
        Surveyor surveyor(job, data_dir, identity.get(), &node, examination, &result);
        surveyor.run();
        if (loss && result.error.empty()) surveyor.ask_about_loss(loss);
        return 0;
      },
      1, &error);
  if (result.error.empty()) result.error = error;
  // Whatever a plugin concluded from a missing key, the data may be intact and must stay.
  if (const std::string missing = keys ? keys->missing_key_problem() : ""; !missing.empty()) {
    result.error += (result.error.empty() ? "" : "\n") + missing;
  }
  return result;
}

int verdict(const Survey& survey, const Examination& examination) {
  using grey::Damage;
  const size_t lost = examination.count(Damage::lost);
  const bool nobody_has_it = survey.copies == 1 && lost + examination.count(Damage::marked) != 0;
  if (nobody_has_it || examination.count(Damage::beyond_repair) != 0) return kOfflineBeyondRepair;
  return lost + examination.count(Damage::mendable) != 0 ? kOfflineDamaged : kOfflineDone;
}

}  // namespace greyd
