// The steps of a bootstrap that only a node with a restored backup takes.
#include <algorithm>

#include "backup/restored_file.h"
#include "cluster/genesis.h"
#include "grey/glue/plugin.h"

namespace grey::kv {

// A backup was laid out for the settings that were in the YAML then.
Status Genesis::load_restored(ErrorText* error) {
  RestoredFile file;
  const Status status = load_restored_file(host_->files(), &file);
  if (status.code == StatusCode::not_found) return ok_status();
  if (!status.ok()) {
    set_error(error, "cannot read the restore record in the data directory: " + describe(status) +
                         "; restore again");
    return status;
  }
  restored_number_ = file.number;
  restored_revisions_ = file.revisions;
  data_state_ = DataState::unprepared;
  settings_.restored = file.settings.restored;
  if (settings_ == file.settings) return ok_status();
  set_error(error, "the restored snapshot has different settings; " +
                       describe_difference(file.settings, settings_) +
                       "; revert the settings, or restore again on all bootstrap peers");
  return make_status(StatusCode::failed_precondition);
}

RevisionStart Genesis::agreed_revisions() const {
  if (!restored_revisions_) return {};
  RestoredRevisions restored = *restored_revisions_;
  uint64_t now_ms = host_->clock()->wall_ms();
  for (const auto& [number, peer] : peers_) {
    now_ms = std::max(now_ms, peer.revisions.wall_ms);
    restored.minimum = std::max(restored.minimum, peer.revisions.minimum);
  }
  return revisions_after_restore(restored, now_ms);
}

// Returns true once the engine's data fits the record. The timer repeats whatever waits for that.
bool Genesis::prepare_data() {
  if (data_state_ == DataState::unprepared && may_write_ && timer_) {
    data_state_ = DataState::preparing;
    data_->prepare(*record_, [this](Status status) {
      data_state_ = status.ok() ? DataState::ready : DataState::unprepared;
      write_error_.clear();
      if (!status.ok()) not_written("cannot prepare the restored data: " + describe(status));
    });
  }
  return data_state_ == DataState::ready;
}

}  // namespace grey::kv
