#include "ports/listen_host.h"

#include <arpa/inet.h>

#include <array>
#include <cerrno>
#include <span>
#include <utility>

namespace grey::etcd {

namespace {

std::string numeric_host(const NetAddress& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(address.is_v6 != 0 ? AF_INET6 : AF_INET, address.ip, text.data(), text.size());
  if (address.is_v6 == 0) return text.data();
  const std::string zone = address.zone == 0 ? "" : '%' + std::to_string(address.zone);
  return '[' + std::string(text.data()) + zone + ']';
}

}  // namespace

// Deletes itself. It can outlive its ListenHost.
struct ListenHost::Lookup final : ResolveDone {
  void resolved(Status status, const NetAddress* addresses, uint32_t count) noexcept override {
    const std::unique_ptr<Lookup> self(this);
    const std::shared_ptr<Result> out = result.lock();
    if (!out) return;
    out->is_pending = false;
    out->error = status.ok() ? "" : describe(status);
    if (!status.ok()) return;
    for (const NetAddress& each : std::span(addresses, count)) {
      out->hosts.push_back(numeric_host(each));
    }
    out->resolved();
  }

  std::weak_ptr<Result> result;
};

ListenHost::ListenHost(Host* host, const std::string& address, std::function<void()> resolved)
    : host_(host), name_(address.substr(0, address.rfind(':'))) {
  result_->resolved = std::move(resolved);
  in_addr ignored{};
  if (name_.starts_with('[') || inet_pton(AF_INET, name_.c_str(), &ignored) == 1) {
    result_->hosts = {name_};
  }
}

bool ListenHost::prepare() {
  if (result_->hosts.empty() && !std::exchange(result_->is_pending, true)) {
    auto* lookup = new Lookup;
    lookup->result = result_;
    host_->net()->resolve(host_->loop(0), address_of(1).c_str(), lookup);
  }
  return !result_->hosts.empty() || !result_->error.empty();
}

std::string ListenHost::listen(Server* server, uint16_t port) {
  std::string problem = "cannot resolve " + name_ + ": " + result_->error;
  for (const std::string& each : result_->hosts) {
    ErrorText reason = empty_error_text();
    const Status status = server->listen("grpc", each + ':' + std::to_string(port), &reason);
    if (status.ok()) return "";
    problem = reason.text;
    // Some of a name's addresses may not be this machine's.
    if (status.os_error != EADDRNOTAVAIL && status.os_error != EAFNOSUPPORT) break;
  }
  return problem;
}

}  // namespace grey::etcd
