#include "databases.h"

#include <memory>
#include <utility>

#include "call_later.h"
#include "plan.h"

namespace grey::resp {
namespace {

// Longer than a replica takes to apply the deletion.
constexpr uint64_t kRenewalDelayNs = 300'000'000;

std::string namespace_of(uint32_t database) {
  return "db" + std::to_string(database);
}

}  // namespace

std::string database_prefix(uint32_t database) {
  return database == 0 ? "" : "__" + namespace_of(database) + "__/";
}

uint32_t database_of(std::string_view key) {
  if (!key.starts_with("__db")) return 0;
  for (uint32_t database = 1; database < kDatabases; ++database) {
    if (key.starts_with(database_prefix(database))) return database;
  }
  return 0;
}

// An empty key stays empty, so that the store refuses it and the marker is out of reach.
Buffer stored_key(uint32_t database, const Buffer& key) {
  if (database == 0 || key.empty()) return key;
  return Buffer::copy_of(database_prefix(database).append(key.text()));
}

// Deletes itself when the service has responded.
struct Databases::Request final : KvNamespaceDone {
  Request(Databases* owner, uint32_t number, Done function)
      : hold(owner->context_->calls->hold()),
        reserved(&owner->reserved_.at(number)),
        callback(std::move(function)) {}

  void done(KvCode code, const char* message, KvNamespaceState state) noexcept override {
    const std::unique_ptr<Request> self(this);
    if (code == KvCode::ok && state == KvNamespaceState::reserved) *reserved = true;
    callback(code == KvCode::ok ? std::nullopt : std::optional(StoreError(code, message)), state);
  }

  const std::shared_ptr<void> hold;
  std::atomic<bool>* const reserved;
  const Done callback;
};

void Databases::inspect(Loop* loop, uint32_t database, bool stale, Done done) {
  if (is_reserved(database)) return done(std::nullopt, KvNamespaceState::reserved);
  context_->services.namespaces->inspect(loop, namespace_of(database).c_str(),
                                         stale ? KvConsistency::stale : KvConsistency::linearizable,
                                         new Request(this, database, std::move(done)));
}

void Databases::note_use(Loop* loop, uint32_t database) {
  std::atomic<bool>& due = renewal_due_.at(database);
  if (database == 0 || due || due.exchange(true)) return;
  call_later(loop, kRenewalDelayNs, [this, loop, database, hold = context_->calls->hold()] {
    renewal_due_.at(database) = false;
    const auto ignore = [](const auto& /*error*/, KvNamespaceState /*state*/) {};
    context_->services.namespaces->renew(loop, namespace_of(database).c_str(),
                                         new Request(this, database, ignore));
  });
}

void Databases::reserve(Loop* loop, uint32_t database, Done done) {
  if (is_reserved(database)) return done(std::nullopt, KvNamespaceState::reserved);
  context_->services.namespaces->reserve(loop, namespace_of(database).c_str(),
                                         new Request(this, database, std::move(done)));
}

}  // namespace grey::resp
