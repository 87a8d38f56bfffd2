#include "host/metric_registry.h"

#include <algorithm>
#include <string_view>

#include "host/metric_series.h"

namespace greyd {
namespace {

std::vector<double> default_bounds() {
  return {0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025,
          0.05,    0.1,    0.25,    0.5,    1,     2.5,    5,     10};
}

}  // namespace

struct MetricRegistry::Family {
  struct Entry {
    std::shared_ptr<MetricSeries> series;  // shared with visits in progress
    bool is_permanent = false;

    // Only the registry can give out a first reference, so this holds while its mutex is locked.
    bool is_gone() const { return !is_permanent && !(series && series->is_referenced()); }
  };

  // Returns it with a reference for the caller.
  MetricSeries* acquire(const char* labels, bool is_permanent) {
    if (entries.size() >= sweep_at_size) sweep();  // for a process that is never visited
    Entry& entry = entries[labels];
    if (entry.is_gone()) entry.series = std::make_shared<MetricSeries>(kind, labels, bounds);
    entry.is_permanent = entry.is_permanent || is_permanent;
    entry.series->retain();
    return entry.series.get();
  }

  void sweep() {
    std::erase_if(entries, [](const auto& each) { return each.second.is_gone(); });
    sweep_at_size = 2 * entries.size() + 1;
  }

  grey::MetricKind kind;
  std::string help;
  std::vector<double> bounds;
  std::map<std::string, Entry> entries;  // by labels
  size_t sweep_at_size = 1;
};

MetricRegistry::MetricRegistry() = default;
MetricRegistry::~MetricRegistry() = default;

MetricRegistry::Family& MetricRegistry::family(grey::MetricKind kind, const char* name,
                                               const char* help, const double* bounds,
                                               uint32_t bound_count) {
  auto& family = families_[name];
  if (!family) {
    family = std::make_unique<Family>();
    family->kind = kind;
    family->help = help;
    if (kind == grey::MetricKind::histogram) {
      family->bounds =
          bounds ? std::vector<double>(bounds, bounds + bound_count) : default_bounds();
    }
  }
  return *family;
}

// A histogram NAME is exported as NAME_bucket, NAME_sum and NAME_count, with the label `le`.
bool MetricRegistry::collides_with_histogram(const Request& request) const {
  const auto is_histogram = [this](std::string_view name) {
    const auto found = families_.find(std::string(name));
    return found != families_.end() && found->second->kind == grey::MetricKind::histogram;
  };
  const std::string_view name = request.name;
  const bool wants_histogram = request.kind == grey::MetricKind::histogram;
  if (families_.contains(request.name)) {
    const std::string_view labels = request.labels;
    return is_histogram(name) &&
           (labels.starts_with("le=\"") || labels.find("\",le=\"") != labels.npos);
  }
  constexpr std::string_view kSuffixes[] = {"_bucket", "_sum", "_count"};
  return std::ranges::any_of(kSuffixes, [&](std::string_view suffix) {
    if (wants_histogram && families_.contains(std::string(name).append(suffix))) return true;
    return name.ends_with(suffix) && is_histogram(name.substr(0, name.size() - suffix.size()));
  });
}

MetricRegistry::Acquired MetricRegistry::acquire(const Request& request) {
  const std::lock_guard lock(families_mutex_);
  if (collides_with_histogram(request)) return {.has_conflict = true};
  const auto existing = families_.find(request.name);
  const bool is_new =
      existing == families_.end() || !existing->second->entries.contains(request.labels);
  if (is_new && !request.may_create) return {};
  Family& found =
      family(request.kind, request.name, request.help, request.bounds, request.bound_count);
  return {found.acquire(request.labels, request.is_permanent), is_new};
}

grey::Object* MetricRegistry::MeterFace::query(const char* interface_id) noexcept {
  grey::Object* own = Borrowed::query(interface_id);
  return own ? own : registry_.transient_.query(interface_id);
}

grey::Instrument* MetricRegistry::MeterFace::instrument(grey::MetricKind kind, const char* name,
                                                        const char* help, const char* labels,
                                                        const double* bounds,
                                                        uint32_t bound_count) noexcept {
  std::lock_guard lock(registry_.families_mutex_);
  return registry_.family(kind, name, help, bounds, bound_count).acquire(labels, true);
}

grey::Instrument* MetricRegistry::TransientFace::instrument(grey::MetricKind kind, const char* name,
                                                            const char* help, const char* labels,
                                                            const double* bounds,
                                                            uint32_t bound_count) noexcept {
  std::lock_guard lock(registry_.families_mutex_);
  return registry_.family(kind, name, help, bounds, bound_count).acquire(labels, false);
}

void MetricRegistry::HubFace::visit(grey::MetricVisitor* visitor) noexcept {
  registry_.refreshers_.refresh();
  struct Shown {
    const std::string* name;
    const Family* family;
    std::vector<std::shared_ptr<const MetricSeries>> series;
  };
  // No family is ever removed, so the pointers stay good without the lock.
  std::vector<Shown> shown;
  {
    std::lock_guard lock(registry_.families_mutex_);
    for (const auto& [name, family] : registry_.families_) {
      family->sweep();
      if (family->entries.empty()) continue;
      shown.push_back({&name, family.get(), {}});
      for (const auto& [labels, entry] : family->entries) {
        shown.back().series.push_back(entry.series);
      }
    }
  }
  for (const Shown& entry : shown) {
    visitor->family(entry.family->kind, entry.name->c_str(), entry.family->help.c_str());
    for (const auto& series : entry.series) series->show(visitor);
  }
}

void MetricRegistry::HubFace::add_refresher(grey::MetricRefresher* refresher) noexcept {
  registry_.refreshers_.add(refresher);
}

void MetricRegistry::HubFace::remove_refresher(grey::MetricRefresher* refresher) noexcept {
  registry_.refreshers_.remove(refresher);
}

}  // namespace greyd
