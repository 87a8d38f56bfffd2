// One plugin's access to the metrics. It keeps series that would spoil a scrape out of the hub.
#ifndef GREY_KERNEL_CONTAINMENT_PLUGIN_METER_H_
#define GREY_KERNEL_CONTAINMENT_PLUGIN_METER_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "grey/host.h"
#include "grey/notices.h"
#include "grey/transient_meter.h"
#include "host/borrowed.h"
#include "host/metric_registry.h"

namespace greyd {

// A refused series gets an instrument that discards its values. Any thread.
class PluginMeter final : public Borrowed<grey::Meter> {
 public:
  // Series of the Meter are never removed, so labels made from keys would exhaust the memory.
  static constexpr uint64_t kMaxPermanentSeries = 20'000;
  static constexpr uint64_t kMaxLoggedRefusals = 10;

  // The pointers are borrowed.
  PluginMeter(std::string plugin, MetricRegistry* registry, grey::Log* log, grey::Notices* notices)
      : plugin_(std::move(plugin)), registry_(registry), log_(log), notices_(notices) {}

  grey::Object* query(const char* interface_id) noexcept override;
  grey::Instrument* instrument(grey::MetricKind kind, const char* name, const char* help,
                               const char* labels, const double* bounds,
                               uint32_t bound_count) noexcept override {
    return create(true, kind, name, help, labels, bounds, bound_count);
  }

 private:
  struct Transient final : Borrowed<grey::TransientMeter> {
    explicit Transient(PluginMeter* owner) : meter(owner) {}
    grey::Instrument* instrument(grey::MetricKind kind, const char* name, const char* help,
                                 const char* labels, const double* bounds,
                                 uint32_t bound_count) noexcept override {
      return meter->create(false, kind, name, help, labels, bounds, bound_count);
    }
    PluginMeter* meter;
  };

  grey::Instrument* create(bool is_permanent, grey::MetricKind kind, const char* name,
                           const char* help, const char* labels, const double* bounds,
                           uint32_t bound_count);
  grey::Instrument* refuse(std::string_view name, std::string_view problem);

  const std::string plugin_;
  MetricRegistry* const registry_;
  grey::Log* const log_;
  grey::Notices* const notices_;
  Transient transient_{this};
  std::atomic<uint64_t> permanent_series_{0};
  std::atomic<uint64_t> refusals_{0};
};

}  // namespace greyd

#endif  // GREY_KERNEL_CONTAINMENT_PLUGIN_METER_H_
