// Who has heard of whom, in place of the links between nodes.
#ifndef GREY_TESTKIT_CHECK_ACQUAINTANCES_H_
#define GREY_TESTKIT_CHECK_ACQUAINTANCES_H_

#include <memory>
#include <vector>

#include "grey/peers.h"
#include "stage.h"

namespace grey::testkit {

// Every process hears of every other one that was ever started, with the addresses of its machine,
// and never that one is gone: to find that out is the plugin's work. No messages go.
class Acquaintances {
 public:
  Acquaintances();
  ~Acquaintances();
  // For a process that starts. Borrowed.
  Peers* join(SimProcess* process);

 private:
  class Face;
  std::vector<std::unique_ptr<Face>> faces_;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_ACQUAINTANCES_H_
