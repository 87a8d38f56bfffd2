#include "introspection/slow_log.h"

#include <algorithm>
#include <utility>

#include "grey/common/client_identity.h"
#include "words.h"

namespace grey::resp {
namespace {

constexpr size_t kMaxLoggedWords = 32;
constexpr size_t kMaxLoggedWordBytes = 128;

std::string loggable_word(std::string_view word) {
  // Masking before truncation also catches a secret that straddles the limit.
  std::string text = redact_secrets(word, kMaxLoggedWordBytes);
  if (text.size() > kMaxLoggedWordBytes && text.ends_with("...")) {
    text += " (" + std::to_string(word.size() - kMaxLoggedWordBytes) + " more bytes)";
  }
  return text;
}

// A password need not look like a token, and a mistyped command may have it in any position.
bool may_carry_password(std::string_view command, const Arguments& words) {
  return command == "auth" || command == "hello" ||
         (command == "config" && words.size() > 1 && lower_case(words[1].text()) != "get");
}

}  // namespace

std::vector<std::string> SlowLog::loggable(std::string_view command, const Arguments& words) {
  const bool hidden = may_carry_password(command, words);
  const size_t kept = words.size() > kMaxLoggedWords ? kMaxLoggedWords - 1 : words.size();
  std::vector<std::string> texts;
  texts.reserve(kept + 1);
  for (size_t i = 0; i < kept; ++i) {
    texts.push_back(hidden && i != 0 ? "(redacted)" : loggable_word(words[i].text()));
  }
  if (kept < words.size()) {
    texts.push_back("... (" + std::to_string(words.size() - kept) + " more arguments)");
  }
  return texts;
}

void SlowLog::add(Entry entry) {
  const std::lock_guard lock(mutex_);
  entry.id = next_id_++;
  entries_.push_front(std::move(entry));
  if (entries_.size() > kMaxEntries) entries_.pop_back();
}

std::vector<SlowLog::Entry> SlowLog::newest(size_t count) const {
  const std::lock_guard lock(mutex_);
  const auto taken = static_cast<std::ptrdiff_t>(std::min(count, entries_.size()));
  return {entries_.begin(), entries_.begin() + taken};
}

size_t SlowLog::size() const {
  const std::lock_guard lock(mutex_);
  return entries_.size();
}

void SlowLog::clear() {
  const std::lock_guard lock(mutex_);
  entries_.clear();
}

}  // namespace grey::resp
