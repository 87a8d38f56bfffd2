#include "containment/metric_syntax.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <set>
#include <utility>

#include "grey/common/text.h"

namespace greyd {
namespace {

constexpr size_t kMaxMetricNameBytes = 200;
constexpr size_t kMaxLabelBytes = 16 << 10;
constexpr size_t kMaxHelpBytes = 1 << 10;
constexpr size_t kMaxBounds = 200;

bool is_identifier(std::string_view name, bool allows_colons) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto is_allowed = [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_digit(c) || c == '_' ||
           (c == ':' && allows_colons);
  };
  return !name.empty() && !is_digit(name.front()) && std::ranges::all_of(name, is_allowed);
}

// The position of the quote that ends the value at the start of `text`, or npos.
size_t closing_quote(std::string_view text) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') return i;
    if (text[i] == '\\') ++i;
  }
  return std::string_view::npos;
}

}  // namespace

std::string_view metric_name_problem(std::string_view name) {
  if (name.size() <= kMaxMetricNameBytes && is_identifier(name, true)) return {};
  return "a name has at most 200 letters, digits, underscores and colons, and starts with no digit";
}

std::string_view metric_bounds_problem(std::span<const double> bounds) {
  const bool is_valid =
      bounds.size() <= kMaxBounds &&
      std::ranges::all_of(bounds, [](double bound) { return std::isfinite(bound); }) &&
      std::ranges::adjacent_find(bounds, std::greater_equal{}) == bounds.end();
  return is_valid ? "" : "a histogram has at most 200 bounds, which are finite and ascending";
}

std::string_view metric_labels_problem(std::string_view labels, grey::MetricKind kind) {
  constexpr std::string_view kMalformed = R"(labels have the form name="value",other="value")";
  if (labels.size() > kMaxLabelBytes) return "its labels exceed 16 KiB";
  if (!grey::is_utf8(labels)) return "its labels are not UTF-8";
  std::set<std::string_view> names;
  while (!labels.empty()) {
    const std::string_view name = labels.substr(0, labels.find("=\""));
    if (name.size() == labels.size() || !is_identifier(name, false)) return kMalformed;
    if (name.starts_with("__") || (name == "le" && kind == grey::MetricKind::histogram)) {
      return "it uses a reserved label name";
    }
    if (!names.insert(name).second) return "it repeats a label";
    labels.remove_prefix(name.size() + 2);
    const size_t end = closing_quote(labels);
    if (end == std::string_view::npos) return kMalformed;
    labels.remove_prefix(end + 1);
    if (labels.empty()) break;
    if (labels.front() != ',' || labels.size() == 1) return kMalformed;
    labels.remove_prefix(1);
  }
  return {};
}

std::string metric_help_line(std::string help) {
  help.resize(std::min(help.size(), kMaxHelpBytes));
  std::ranges::replace_if(
      help, [](unsigned char c) { return c < ' ' || c == '\\'; }, ' ');
  return grey::to_utf8(std::move(help));
}

}  // namespace greyd
