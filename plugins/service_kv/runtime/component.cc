#include "runtime/component.h"

namespace grey::kv {

Components::~Components() {
  while (!parts_.empty()) parts_.pop_back();
}

void Components::set_topology(const std::shared_ptr<const Topology>& topology) {
  for (const auto& part : parts_) part->set_topology(topology);
}

void Components::set_expelled(const std::string& why) {
  for (const auto& part : parts_) part->set_expelled(why);
}

void Components::stop(const Component::Stopped& stopped) {
  const auto one_stopped = [stopped, running = std::make_shared<size_t>(parts_.size() + 1)] {
    if (--*running == 0) stopped();
  };
  for (auto part = parts_.rbegin(); part != parts_.rend(); ++part) (*part)->stop(one_stopped);
  one_stopped();
}

}  // namespace grey::kv
