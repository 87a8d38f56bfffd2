#include "prefix_listing.h"

#include <utility>

#include "grey/glue/bytes.h"
#include "single_response.h"

namespace grey::sim {
namespace {

constexpr uint64_t kListingTimeoutMs = 1'000;

// Deletes itself.
class PendingListing final : private KvRangeDone {
 public:
  PendingListing(const std::string& prefix, ListingResponder done)
      : start_(prefix), end_(prefix + '\xff'), done_(std::move(done)) {}

  void submit(KvService* service, Loop* loop) {
    KvRangeRequest request{};
    request.struct_size = sizeof(request);
    request.start = view_of(start_);
    request.end = view_of(end_);
    request.limit = 10'000;
    request.max_bytes = 8 << 20;
    request.deadline_ns = loop->now_ns() + kListingTimeoutMs * testkit::kMillisecondNs;
    service->submit_range(loop, &request, this);
  }

 private:
  void done(KvCode code, const char*, const KvItem* items, uint32_t count, bool more,
            uint64_t) noexcept override {
    StoreContent content;
    for (uint32_t i = 0; i < count; ++i) {
      const std::string key = string_of(items[i].key);
      content[key] = {KvEventType::put, key, items[i].revision, string_of(items[i].value)};
    }
    done_(code == KvCode::ok && !more ? std::optional(content) : std::nullopt);
    delete this;
  }

  const std::string start_;
  const std::string end_;
  const ListingResponder done_;
};

}  // namespace

void list_prefix(SimCluster* cluster, testkit::SimRandom* random, const std::string& prefix,
                 ListingResponder done) {
  SimDaemon* daemon = cluster->any_daemon(random);
  const auto respond = expect_response(cluster, daemon, kListingTimeoutMs + 200, std::move(done));
  if (!daemon) return;
  daemon->on_service([prefix, respond](Loop* loop, KvService* service) {
    if (!service) return respond(std::nullopt);
    (new PendingListing(prefix, respond))->submit(service, loop);
  });
}

}  // namespace grey::sim
