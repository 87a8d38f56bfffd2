// What an operator ought to know of this node, as long as it holds. It stands in the cluster's
// status, with the node's name.
#ifndef GREY_NOTICES_H_
#define GREY_NOTICES_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// Frozen.
enum class NoticeKind : uint32_t {
  notice = 0,   // true, and meant so: "clients need no certificate"
  problem = 1,  // something is to be done, and the text says what
  fact = 2,     // for programs: a JSON object, in the list of members under its topic
};

class NoticeVisitor {
 public:
  // Both texts are borrowed until the call returns. Must not call Notices.
  virtual void notice(NoticeKind kind, const char* topic, const char* text) noexcept = 0;

 protected:
  ~NoticeVisitor() = default;
};

// A host answers it by query(). Any thread. A test host may lack it.
class Notices : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.notices/1";

  // In place of what was said under `topic`, a name such as "tls.reload"; null or "" takes it back.
  // Both texts are UTF-8 and are copied. All plugins share the topics, so begin them with the
  // plugin's name. A notice stays until it is withdrawn or the process ends. The cluster's status
  // shows at most 64 per node.
  virtual void set(const char* topic, NoticeKind kind, const char* text) noexcept = 0;

  // Everything that is said now, in order of topic.
  virtual void visit(NoticeVisitor* visitor) noexcept = 0;

 protected:
  ~Notices() = default;
};

}  // namespace grey

#endif  // GREY_NOTICES_H_
