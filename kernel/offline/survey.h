// One look at everything in a data directory.
#ifndef GREY_KERNEL_OFFLINE_SURVEY_H_
#define GREY_KERNEL_OFFLINE_SURVEY_H_

#include <set>
#include <string>

#include "offline/examination.h"
#include "offline/offline_run.h"
#include "offline/own_files.h"

namespace greyd {

struct Survey {
  std::string error;  // why nothing is known; or empty
  OwnFiles files;
  // How many replicas there are of what has the fewest; 0: nobody says. What the only one has lost
  // nobody brings back.
  uint32_t copies = 0;
  bool can_accept_loss = false;   // the plugins support repair --accept-loss
  std::set<std::string> to_mend;  // kinds of the plugins that found something to mend
  std::string engine_folder;      // to be set aside, of an engine that has not said how; or empty
  std::string loss_refusal;       // why the node cannot go on without what it has lost; or empty
};

// Asks every plugin that has files there, and tells `examination` what is found. Changes nothing.
// Blocking; on the main thread. With `loss` it is also asked whether the node can go on without
// what is lost, see grey/accepted_loss.h, and `loss` is told what that may be.
Survey survey_data_dir(const OfflineJob& job, DataDir& data_dir, Examination* examination,
                       grey::Examiner* loss = nullptr);

// Exit status of fsck for what was found: kOfflineDone, kOfflineDamaged or kOfflineBeyondRepair.
int verdict(const Survey& survey, const Examination& examination);

}  // namespace greyd

#endif  // GREY_KERNEL_OFFLINE_SURVEY_H_
