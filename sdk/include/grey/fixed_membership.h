// Declares that a consensus plugin cannot change the members of its groups.
#ifndef GREY_FIXED_MEMBERSHIP_H_
#define GREY_FIXED_MEMBERSHIP_H_

#include "grey/object.h"

namespace grey {

// An optional interface of Consensus: the service queries that object for it. Some operations take
// effect before Group::reconfigure() can return `unsupported`: removing a member, readmitting
// a wiped node and changing the replication factor. With this interface, the service refuses them.
class FixedMembership : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.consensus.fixed_membership/1";

  // The explanation for the operator, as a string literal. Any thread.
  virtual const char* reason() noexcept = 0;

 protected:
  ~FixedMembership() = default;
};

}  // namespace grey

#endif  // GREY_FIXED_MEMBERSHIP_H_
