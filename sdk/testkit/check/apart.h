// Work in a process of its own: whatever an engine does there, it can be told.
#ifndef GREY_TESTKIT_CHECK_APART_H_
#define GREY_TESTKIT_CHECK_APART_H_

#include <functional>
#include <string>

#include "notes.h"

namespace grey::testkit {

struct Ending {
  enum class Kind { fine, wrong, skipped, killed, note } kind;
  std::string text;  // why it is wrong, or skipped
};

// Runs `work` in a child of this process, which must have one thread only, and waits. After
// `limit_ms` the child is killed: that is `killed` with `on_purpose`, and wrong otherwise.
// `on_wait` is called ten times a second; false ends it, as if the time were over.
Ending run_apart(
    Notes& notes, const std::function<void()>& work, uint64_t limit_ms, bool on_purpose = false,
    const std::function<bool()>& on_wait = [] { return true; });

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_APART_H_
