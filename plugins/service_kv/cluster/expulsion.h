// The end of this node's membership. Who was removed or given up is refused by every member, and
// serves nothing from then on. That stands in the data directory (docs/formats/genesis.md), so it
// also holds after a restart in which no member can be asked.
#ifndef GREY_SERVICE_KV_EXPULSION_H_
#define GREY_SERVICE_KV_EXPULSION_H_

#include <functional>
#include <string>

#include "grey/host.h"
#include "grey/peer_directory.h"
#include "runtime/component.h"

namespace grey::kv {

inline constexpr char kExpulsionPath[] = "service_kv/removed";

// Everything on loop 0.
class Expulsion final : public Component, private ExpulsionObserver {
 public:
  // Once, with a sentence that says why, and what to do.
  using Expelled = std::function<void(const std::string& why)>;

  Expulsion(Host* host, Expelled expelled);

  // Whether an earlier run has been expelled; `expelled` is then called inside. May block.
  bool start();
  // It is so, by the word of a member or of the control state.
  void expel(const std::string& why);
  bool expelled() const { return expelled_; }
  void stop(Stopped stopped) override;

 private:
  void on_expelled(const char* why) noexcept override { expel(why); }
  void end(const std::string& why);

  Host* host_;
  const Expelled on_end_;
  bool expelled_ = false;
  bool observing_ = false;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_EXPULSION_H_
