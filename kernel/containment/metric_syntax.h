// The rules of Prometheus's text format. One series that breaks them fails a whole scrape.
#ifndef GREY_KERNEL_CONTAINMENT_METRIC_SYNTAX_H_
#define GREY_KERNEL_CONTAINMENT_METRIC_SYNTAX_H_

#include <span>
#include <string>
#include <string_view>

#include "grey/meter.h"

namespace greyd {

// Each returns what is wrong, or nothing.
std::string_view metric_name_problem(std::string_view name);
std::string_view metric_bounds_problem(std::span<const double> bounds);
std::string_view metric_labels_problem(std::string_view labels, grey::MetricKind kind);

// Help text as one line of UTF-8, without escape sequences. Exporters copy it unchanged.
std::string metric_help_line(std::string help);

}  // namespace greyd

#endif  // GREY_KERNEL_CONTAINMENT_METRIC_SYNTAX_H_
