// The links between the nodes of a formed cluster, for the membership suite.
#ifndef GREY_TESTKIT_CHECK_ACQUAINTANCES_H_
#define GREY_TESTKIT_CHECK_ACQUAINTANCES_H_

#include <map>
#include <memory>
#include <vector>

#include "grey/peers.h"
#include "stage.h"

namespace grey::testkit {

// A link is up while the other process runs and the network passes both directions. Observers hear
// of a change within a second. Messages arrive in order, and are lost as often as datagrams are.
class Acquaintances {
 public:
  Acquaintances();
  ~Acquaintances();
  // For a process that starts; also makes its machine a member of the cluster. Borrowed.
  Peers* join(SimProcess* process);

 private:
  class Face;
  std::vector<std::unique_ptr<Face>> faces_;  // also of ended processes
  std::map<uint32_t, Face*> latest_;          // by node number
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_ACQUAINTANCES_H_
