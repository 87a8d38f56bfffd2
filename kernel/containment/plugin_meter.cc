#include "containment/plugin_meter.h"

#include <span>

#include "containment/metric_syntax.h"
#include "grey/common/text.h"
#include "grey/glue/bytes.h"

namespace greyd {
namespace {

struct DiscardingInstrument final : Borrowed<grey::Instrument> {
  void add(double /*value*/) noexcept override {}
  void set(double /*value*/) noexcept override {}
};
DiscardingInstrument discarding_instrument;

}  // namespace

grey::Object* PluginMeter::query(const char* interface_id) noexcept {
  grey::Object* own = Borrowed::query(interface_id);
  return own ? own : transient_.query(interface_id);
}

grey::Instrument* PluginMeter::create(bool is_permanent, grey::MetricKind kind, const char* name,
                                      const char* help, const char* labels, const double* bounds,
                                      uint32_t bound_count) {
  if (!name) name = "";
  if (!labels) labels = "";
  if (kind > grey::MetricKind::histogram) return refuse(name, "its kind is unknown");
  const bool has_bounds = bounds && kind == grey::MetricKind::histogram;
  for (const std::string_view problem :
       {metric_name_problem(name), metric_labels_problem(labels, kind),
        metric_bounds_problem(std::span(bounds, has_bounds ? bound_count : 0))}) {
    if (!problem.empty()) return refuse(name, problem);
  }
  const std::string help_line = metric_help_line(help ? help : "");
  const bool is_full = is_permanent && permanent_series_ >= kMaxPermanentSeries;
  const MetricRegistry::Acquired acquired = registry_->acquire(
      {kind, name, help_line.c_str(), labels, bounds, bound_count, is_permanent, !is_full});
  if (acquired.has_conflict) return refuse(name, "it conflicts with a metric that exists already");
  if (!acquired.instrument) {
    return refuse(name, "a plugin can have " + std::to_string(kMaxPermanentSeries) +
                            " series; use fewer label values, or the TransientMeter");
  }
  if (acquired.is_new && is_permanent) ++permanent_series_;
  return acquired.instrument;
}

// The labels are not shown, because they may hold users' keys.
grey::Instrument* PluginMeter::refuse(std::string_view name, std::string_view problem) {
  constexpr size_t kShownNameBytes = 100;
  const uint64_t earlier = refusals_++;
  if (earlier >= kMaxLoggedRefusals) return &discarding_instrument;
  const std::string text = "the plugin " + plugin_ + " has a series of the metric " +
                           grey::json_string(name.substr(0, kShownNameBytes)) +
                           " that is not exported: " + std::string(problem);
  log_->write(grey::LogLevel::warning, grey::view_of(text));
  if (earlier == 0) {
    notices_->set(("plugins.metrics." + plugin_).c_str(), grey::NoticeKind::problem, text.c_str());
  }
  return &discarding_instrument;
}

}  // namespace greyd
