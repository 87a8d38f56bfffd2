// Lets the service tell consensus that a group cannot have lost anything on this node.
#ifndef GREY_COMMON_NEW_GROUP_H_
#define GREY_COMMON_NEW_GROUP_H_

#include <cstdint>

namespace grey {

// A flag in GroupOptions::reserved, which a plugin may ignore. The group was created after this
// process had started, so a log that was corrupt before then never held a vote or an entry of it.
inline constexpr uint32_t kGroupIsNew = 1;

}  // namespace grey

#endif  // GREY_COMMON_NEW_GROUP_H_
