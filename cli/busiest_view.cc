#include "busiest_view.h"

#include <iomanip>
#include <sstream>

#include "doctor/documents.h"
#include "encoding.h"
#include "json_view.h"

namespace greyctl {

std::optional<std::string> busy_key_name(const boost::json::value& key) {
  const std::optional<std::string> bytes = optional_bytes_field(key, "key");
  if (!bytes) return std::nullopt;
  return escape_for_display(*bytes) + (is_true(key, "truncated") ? "..." : "");
}

double total_rate(const boost::json::value& entry) {
  return doctor::number_at(entry, "reads_per_s").value_or(0) +
         doctor::number_at(entry, "writes_per_s").value_or(0);
}

std::string rate_text(double per_second) {
  std::ostringstream text;
  text << std::fixed << std::setprecision(per_second > 0 && per_second < 9.95 ? 1 : 0)
       << per_second;
  return text.str();
}

}  // namespace greyctl
