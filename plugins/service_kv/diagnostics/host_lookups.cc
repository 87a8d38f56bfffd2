#include "diagnostics/host_lookups.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "grey/glue/address.h"
#include "grey/glue/ref.h"
#include "grey/glue/status.h"
#include "grey/inspection.h"

namespace grey::kv {
namespace {

constexpr uint32_t kMaxShownAddresses = 16;

bool is_ip_literal(const std::string& host) {
  in_addr ip{};
  return host.find(':') != std::string::npos || ::inet_pton(AF_INET, host.c_str(), &ip) == 1;
}

std::string ip_text(const NetAddress& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(address.is_v6 != 0 ? AF_INET6 : AF_INET, address.ip, text.data(), text.size());
  return text.data();
}

}  // namespace

// Deletes itself.
class HostLookups::Lookup final : public ResolveDone {
 public:
  Lookup(std::weak_ptr<State> state, std::string host)
      : state_(std::move(state)), host_(std::move(host)) {}

  void resolved(Status status, const NetAddress* addresses, uint32_t count) noexcept override {
    const std::unique_ptr<Lookup> self(this);
    const std::shared_ptr<State> state = state_.lock();
    if (!state) return;
    LookupFacts facts{host_, {}, status.ok() ? "" : describe(status)};
    for (const NetAddress& address : std::span(addresses, std::min(count, kMaxShownAddresses))) {
      facts.addresses.push_back(ip_text(address));
    }
    state->hosts[host_] = std::move(facts);
    state->progressed();
  }

 private:
  const std::weak_ptr<State> state_;
  const std::string host_;
};

HostLookups::HostLookups(Host* host, std::function<void()> progressed) : host_(host) {
  state_->progressed = std::move(progressed);
}

void HostLookups::look_up(const std::vector<std::string>& addresses) {
  std::erase_if(state_->hosts, [](const auto& entry) { return entry.second.has_value(); });
  Net* net = host_->net();
  if (!net) return;
  for (const std::string& address : addresses) {
    const std::string name = host_of(address);
    if (is_ip_literal(name) || !state_->hosts.try_emplace(name).second) continue;
    net->resolve(host_->loop(0), address.c_str(), new Lookup(state_, name));
  }
}

bool HostLookups::in_flight() const {
  return std::ranges::any_of(state_->hosts, [](const auto& entry) { return !entry.second; });
}

std::optional<LookupFacts> HostLookups::result(const std::string& address) const {
  const auto found = state_->hosts.find(host_of(address));
  if (found == state_->hosts.end()) return std::nullopt;
  const std::string& name = found->first;
  LookupFacts facts = found->second.value_or(LookupFacts{name, {}, "the DNS lookup timed out"});
  const auto inspection = query_interface<HostInspection>(host_);
  ErrorText problem = empty_error_text();
  if (facts.error.empty() && inspection && inspection->lookup_problem(name.c_str(), &problem)) {
    facts.error = problem.text;
  }
  return facts;
}

}  // namespace grey::kv
