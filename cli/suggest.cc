#include "suggest.h"

#include <algorithm>

#include "grey/common/text.h"

namespace greyctl {

std::string nearest(std::string_view word, const std::vector<std::string>& known) {
  constexpr size_t kLongestWord = 64;  // The comparison is quadratic; nobody mistypes this much.
  if (word.size() > kLongestWord) return "";
  std::string best;
  size_t best_distance = std::max<size_t>(1, word.size() / 3) + 1;
  for (const std::string& candidate : known) {
    const size_t distance = grey::edit_distance(word, candidate);
    const bool completes = word.size() >= 2 && candidate.starts_with(word);
    if (distance < best_distance || (completes && best.empty())) {
      best = candidate;
      best_distance = std::min(distance, best_distance);
    }
  }
  return best;
}

std::string did_you_mean(std::string_view word, const std::vector<std::string>& known) {
  const std::string best = nearest(word, known);
  return best.empty() ? "" : "; did you mean '" + best + "'?";
}

}  // namespace greyctl
