// All metrics of the process: makes instruments, and shows them to an exporter.
#ifndef GREY_KERNEL_HOST_METRIC_REGISTRY_H_
#define GREY_KERNEL_HOST_METRIC_REGISTRY_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "grey/meter.h"
#include "grey/transient_meter.h"
#include "host/borrowed.h"
#include "host/refresher_list.h"

namespace greyd {

class MetricSeries;

// Families come in order of names, series in order of labels. A series of the Meter lives as long
// as the registry, so its labels must come from small sets. One of the TransientMeter goes with its
// last reference. A gauge that is set to NaN is not shown.
// Any thread.
class MetricRegistry {
 public:
  MetricRegistry();
  ~MetricRegistry();
  MetricRegistry(const MetricRegistry&) = delete;
  MetricRegistry& operator=(const MetricRegistry&) = delete;

  grey::Meter* meter() { return &meter_; }
  grey::MetricsHub* hub() { return &hub_; }
  const RefresherList* refreshers() const { return &refreshers_; }

  // The arguments of Meter::instrument().
  struct Request {
    grey::MetricKind kind;
    const char* name;
    const char* help;
    const char* labels;
    const double* bounds;
    uint32_t bound_count;
    bool is_permanent;
    bool may_create;
  };
  struct Acquired {
    grey::Instrument* instrument = nullptr;  // with a reference for the caller
    bool is_new = false;
    bool has_conflict = false;
  };
  // Like Meter::instrument(), but it returns no instrument if the series is missing and may not be
  // created, or if its lines would collide with those of a histogram.
  Acquired acquire(const Request& request);

 private:
  struct Family;

  class MeterFace final : public Borrowed<grey::Meter> {
   public:
    explicit MeterFace(MetricRegistry& registry) : registry_(registry) {}
    grey::Object* query(const char* interface_id) noexcept override;
    grey::Instrument* instrument(grey::MetricKind kind, const char* name, const char* help,
                                 const char* labels, const double* bounds,
                                 uint32_t bound_count) noexcept override;

   private:
    MetricRegistry& registry_;
  };

  class TransientFace final : public Borrowed<grey::TransientMeter> {
   public:
    explicit TransientFace(MetricRegistry& registry) : registry_(registry) {}
    grey::Instrument* instrument(grey::MetricKind kind, const char* name, const char* help,
                                 const char* labels, const double* bounds,
                                 uint32_t bound_count) noexcept override;

   private:
    MetricRegistry& registry_;
  };

  // A refresher is not called any more once remove_refresher() has returned, and must neither add
  // nor remove refreshers while it is called. A visitor may use the meter.
  class HubFace final : public Borrowed<grey::MetricsHub> {
   public:
    explicit HubFace(MetricRegistry& registry) : registry_(registry) {}
    void visit(grey::MetricVisitor* visitor) noexcept override;
    void add_refresher(grey::MetricRefresher* refresher) noexcept override;
    void remove_refresher(grey::MetricRefresher* refresher) noexcept override;

   private:
    MetricRegistry& registry_;
  };

  // Needs families_mutex_.
  Family& family(grey::MetricKind kind, const char* name, const char* help, const double* bounds,
                 uint32_t bound_count);
  bool collides_with_histogram(const Request& request) const;  // likewise

  MeterFace meter_{*this};
  TransientFace transient_{*this};
  HubFace hub_{*this};
  std::mutex families_mutex_;
  std::map<std::string, std::unique_ptr<Family>> families_;
  RefresherList refreshers_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_HOST_METRIC_REGISTRY_H_
