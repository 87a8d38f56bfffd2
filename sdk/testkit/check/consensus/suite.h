// The checks for plugins of kind "consensus". The rules that hold at all times are enforced by
// History, ModelMachine, Replica and Call during every check; a check only creates the conditions.
#ifndef GREY_TESTKIT_CHECK_CONSENSUS_SUITE_H_
#define GREY_TESTKIT_CHECK_CONSENSUS_SUITE_H_

#include "check/engine.h"

namespace grey::testkit::consensus {

// call_checks.cc: for every plugin.
void check_proposals(const Job& job);
void check_apply_order(const Job& job);
void check_read_index(const Job& job);
void check_status(const Job& job);
void check_groups(const Job& job);
void check_stop(const Job& job);
void check_failures(const Job& job);
// disk_checks.cc: for every plugin.
void check_durability(const Job& job);
void check_disk_faults(const Job& job);
void check_retention(const Job& job);
void check_lost_log(const Job& job);
// replication_checks.cc: for plugins that support three replicas.
void check_elections(const Job& job);
void check_quorum(const Job& job);
void check_stale_reads(const Job& job);
void check_catch_up(const Job& job);
void check_transfer(const Job& job);
// membership_checks.cc: the first two for every plugin.
void check_solo(const Job& job);
void check_replica_ids(const Job& job);
void check_reconfigure(const Job& job);
void check_removal(const Job& job);
void check_snapshots(const Job& job);
// random_check.cc: for every plugin.
void check_random_faults(const Job& job);

}  // namespace grey::testkit::consensus

#endif  // GREY_TESTKIT_CHECK_CONSENSUS_SUITE_H_
