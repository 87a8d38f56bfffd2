// The TransientMeter of a test host.
#ifndef GREY_SERVICE_KV_TESTING_TRANSIENT_SUMS_H_
#define GREY_SERVICE_KV_TESTING_TRANSIENT_SUMS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "grey/testkit/service.h"
#include "grey/transient_meter.h"

namespace grey::kv::testing {

// Erases a series from `metrics` with its last reference.
class TransientSums final : public testkit::Service<TransientMeter> {
 public:
  explicit TransientSums(std::map<std::string, double>* metrics) : metrics_(metrics) {}
  Instrument* instrument(MetricKind, const char* name, const char*, const char* labels,
                         const double*, uint32_t) noexcept override {
    const std::string key = std::string(name) + "{" + labels + "}";
    Series& series = series_.try_emplace(key, metrics_, key).first->second;
    series.retain();
    return &series;
  }

 private:
  struct Series final : testkit::Service<Instrument> {
    Series(std::map<std::string, double>* all, std::string name)
        : metrics(all), key(std::move(name)) {}
    void retain() noexcept override {
      if (references++ == 0) (*metrics)[key] = 0;
    }
    void release() noexcept override {
      if (--references == 0) metrics->erase(key);
    }
    void add(double value) noexcept override { (*metrics)[key] += value; }
    void set(double value) noexcept override { (*metrics)[key] = value; }

    std::map<std::string, double>* metrics;
    std::string key;
    uint32_t references = 0;
  };

  std::map<std::string, double>* metrics_;
  std::map<std::string, Series> series_;
};

}  // namespace grey::kv::testing

#endif  // GREY_SERVICE_KV_TESTING_TRANSIENT_SUMS_H_
