// Passes a group's callbacks on to a test for as long as the test runs.
#ifndef GREY_CONSENSUS_RAFT_TESTING_RELAY_GROUP_H_
#define GREY_CONSENSUS_RAFT_TESTING_RELAY_GROUP_H_

#include "grey/consensus.h"
#include "grey/glue/ref.h"

namespace grey::raft::testing {

struct RelayState {
  // Callbacks are a test's local variables, and the fixture stops the nodes after these are gone.
  bool test_has_ended = false;
  int outstanding = 0;  // callbacks that the group has not called yet
};

// A group that forwards every call to `group`. `state` must outlive the callbacks.
Ref<Group> make_relay_group(Ref<Group> group, RelayState* state);

}  // namespace grey::raft::testing

#endif  // GREY_CONSENSUS_RAFT_TESTING_RELAY_GROUP_H_
