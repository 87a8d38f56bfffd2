// Snapshots of the model state machine. The stream is derived from the snapshot's index, so the
// writer knows every byte that it must receive.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_MODEL_SNAPSHOT_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_MODEL_SNAPSHOT_H_

#include <functional>

#include "grey/snapshot.h"
#include "site.h"

namespace grey::testkit::consensus {

Ref<SnapshotReader> make_snapshot_reader(const Site& site, AppliedState state);

// `on_end` is called once: with true when the commit takes effect, or with false when the writer is
// released without one.
Ref<SnapshotWriter> make_snapshot_writer(const Site& site, AppliedState state,
                                         uint32_t busy_percent, std::function<void(bool)> on_end);

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_MODEL_SNAPSHOT_H_
