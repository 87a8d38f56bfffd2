#include "config/suggestion.h"

#include <algorithm>

#include "grey/common/text.h"

namespace greyd {
namespace {

constexpr std::size_t kMaxComparedLength = 64;

std::string lower_case(std::string_view text) {
  std::string result(text);
  for (char& c : result) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return result;
}

}  // namespace

std::string nearest(std::string_view written, std::span<const std::string> candidates) {
  if (written.size() > kMaxComparedLength) return "";
  const std::string wanted = lower_case(written);
  std::string best;
  std::size_t best_distance = kMaxComparedLength;
  for (const std::string& candidate : candidates) {
    const std::size_t distance = grey::edit_distance(wanted, lower_case(candidate));
    const std::size_t limit = std::max<std::size_t>(1, candidate.size() / 3);
    if (distance <= limit && distance < best_distance) {
      best = candidate;
      best_distance = distance;
    }
  }
  return best;
}

}  // namespace greyd
