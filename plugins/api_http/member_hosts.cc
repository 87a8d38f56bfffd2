#include "member_hosts.h"

#include <strings.h>

#include <algorithm>

namespace grey::http {
namespace {

std::string_view without_final_dot(std::string_view name) {
  return name.ends_with('.') ? name.substr(0, name.size() - 1) : name;
}

}  // namespace

void MemberHosts::set_own_address(std::string_view address) {
  set(0, address);
}

bool MemberHosts::contains(std::string_view name) const {
  name = without_final_dot(name);
  if (name.empty()) return false;
  const std::shared_lock lock(mutex_);
  return std::any_of(names_.begin(), names_.end(), [name](const auto& entry) {
    const std::string& known = entry.second;
    return known.size() == name.size() && strncasecmp(known.data(), name.data(), name.size()) == 0;
  });
}

void MemberHosts::on_peer_up(const PeerInfo* info) noexcept {
  if (info->number != 0) set(info->number, info->api_address);
}

// A removed member's name may pass to a new owner.
void MemberHosts::on_peer_down(uint32_t number, PeerDown /*reason*/) noexcept {
  const std::lock_guard lock(mutex_);
  if (number != 0) names_.erase(number);
}

void MemberHosts::set(uint32_t number, std::string_view address) {
  const std::lock_guard lock(mutex_);
  names_[number] = without_final_dot(address.substr(0, address.rfind(':')));
}

}  // namespace grey::http
