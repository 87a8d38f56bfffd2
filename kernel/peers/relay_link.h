// One loop's substitute for a direct link that is down: a session through a third member.
//
// Plugins rely on a link to deliver in order, and to report on_peer_down whenever it loses a
// message. The destination therefore ends the session at the first gap, and a direct link that
// returns holds its messages back until the session's last one is acknowledged.
#ifndef GREY_KERNEL_PEERS_RELAY_LINK_H_
#define GREY_KERNEL_PEERS_RELAY_LINK_H_

#include <cstdint>
#include <string>

#include "grey/glue/ref.h"
#include "grey/peers.h"
#include "peers/relay_message.h"

namespace greyd {

class LoopLinks;

// All calls on its loop.
class RelayLink final : private grey::Task {
 public:
  RelayLink(LoopLinks* links, uint32_t number);

  // Abandons the current session and looks for a relay. Observers are not notified.
  void search();
  // Abandons the current session or search. Observers are not notified.
  void stop();
  // The direct link is up. Returns true if it must hold its messages back while draining().
  bool drain();

  bool up() const { return state_ == State::up; }
  bool draining() const { return state_ == State::draining; }
  bool searching() const { return state_ == State::searching; }
  const grey::PeerInfo& info() const { return info_; }

  // As Peers::send. Only while up().
  grey::Status send(uint32_t channel, uint32_t route, const grey::ByteView* parts, uint32_t count);
  // An ack or broken message that came through the member `via`.
  void on_response(uint32_t via, const RelayMessage& message);
  // The direct link to another member is down.
  void on_relay_down(uint32_t via);

 private:
  enum class State { idle, searching, up, draining };

  void run() noexcept override;  // every beat, unless idle
  void reset(State state);
  void ping(uint32_t via);
  void on_ack(uint32_t via, const RelayMessage& message);
  void fail();
  void report(bool relayed);
  RelayHeader header(RelayKind kind) const;

  LoopLinks* const links_;
  const uint32_t number_;
  grey::Ref<grey::Timer> timer_;
  State state_ = State::idle;
  uint64_t session_;
  uint32_t via_ = 0;
  size_t next_candidate_ = 0;
  uint64_t sent_ = 0;  // this and the next two are offsets, see RelayHeader
  uint64_t pinged_ = 0;
  uint64_t acknowledged_ = 0;
  uint32_t silent_beats_ = 0;
  uint32_t beats_up_ = 0;
  bool reported_ = false;
  std::string hello_;  // from the last ack
  grey::PeerInfo info_ = {};
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_RELAY_LINK_H_
