#include "key_progress.h"

#include <utility>

namespace greyctl {
namespace {

constexpr std::chrono::seconds kTerminalDelay{1};
constexpr std::chrono::seconds kLogInterval{10};

}  // namespace

std::string keys_text(uint64_t count) {
  return std::to_string(count) + (count == 1 ? " key" : " keys");
}

KeyProgress::KeyProgress(const Context& context, std::string verb)
    : err_(context.err()),
      verb_(std::move(verb)),
      line_(err_, context.err_is_terminal()),
      due_(std::chrono::steady_clock::now() + (line_.shows() ? kTerminalDelay : kLogInterval)) {}

void KeyProgress::show(uint64_t keys, double part) {
  const auto now = std::chrono::steady_clock::now();
  if (now < due_) return;
  const std::string text = verb_ + " " + keys_text(keys) + " so far";
  if (line_.shows()) return line_.show(text, part);
  err_ << text << '\n';
  due_ = now + kLogInterval;
}

}  // namespace greyctl
