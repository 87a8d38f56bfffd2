// What the user of greyd-plugin-check asks for.
#ifndef GREY_TESTKIT_CHECK_COMMAND_LINE_H_
#define GREY_TESTKIT_CHECK_COMMAND_LINE_H_

#include <string>
#include <vector>

#include "checks.h"

namespace grey::testkit {

struct Wish {
  Job job;
  const Suite* suite = nullptr;
  std::vector<std::string> only;
  api::Samples given_samples;  // by flags; the job also has the embedded ones
  bool list = false;
  bool json = false;
};

// Empty, or what is wrong with the words.
std::string read_words(int argc, char** argv, Wish* wish);

// Loads the plugin, and checks what is asked of it against its descriptor. Empty, or what is wrong.
std::string load(Wish* wish);

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_COMMAND_LINE_H_
