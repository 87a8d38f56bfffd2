// One loop's link to one node: dials, says hello, sends; dials again whenever it ends, or when
// nothing has come back for too long although the other side answers whatever it receives.
#ifndef GREY_KERNEL_PEERS_OUTBOUND_LINK_H_
#define GREY_KERNEL_PEERS_OUTBOUND_LINK_H_

#include <string>
#include <vector>

#include "grey/certificate.h"
#include "grey/peers.h"
#include "grey/transport.h"
#include "peers/frame.h"
#include "peers/heartbeat_reserve.h"
#include "peers/peer_links.h"

namespace greyd {

// All on its loop.
class OutboundLink final : private grey::StreamHandler,
                           private grey::ConnectDone,
                           private grey::RenewalHandler,
                           private grey::Task {
 public:
  OutboundLink(LoopLinks* links, uint32_t number, std::string address);
  ~OutboundLink();

  void dial();

  // While it is a spare, nobody hears of it, and it is not sent on: it is to take the place of
  // another link once it is up.
  void make_spare() { spare_ = true; }
  bool holds_back() const { return holds_back_; }
  // Takes that place. What it is given to send waits until go_on(), so that it does not overtake
  // what the other link still sends.
  void take_place();
  void go_on();

  // The node is alive, in its run `boot_nonce`: dials now if it waits for its next attempt, or if
  // the link is one to an earlier run.
  void hurry(uint64_t boot_nonce);
  // Ends what there is and dials again.
  void reset();
  // What is known of the node has changed: an open link must still lead to it.
  void check_instance();
  // Records the node's current process. Returns true if another one was known before.
  bool note_process(const grey::PeerInfo& info);
  // Says hello again on an open stream.
  void greet();
  // Says goodbye, closes and stays closed.
  void retire();
  // Of a retired one: does not wait for what it still sends.
  void cut() { drop_stream(); }
  uint64_t unsent_bytes() const { return stream_ ? stream_->unsent_bytes() : 0; }

  bool up() const { return state_ == State::up; }
  bool rejected() const {
    return told_down_ && told_reason_ == grey::PeerDown::rejected && !unverified_;
  }
  // The last dial was refused only because the other side could not call this node back.
  bool unverified() const { return unverified_; }
  // At the address is somebody, and it is not this node.
  bool found_another() const {
    const auto is = [this](grey::PeerDown reason) { return told_down_ && told_reason_ == reason; };
    return is(grey::PeerDown::another) || is(grey::PeerDown::rejected);
  }
  // Whether nothing is left that could still call back.
  bool idle() const { return state_ == State::retired && !connecting_ && !stream_; }
  uint32_t number() const { return number_; }
  const std::string& address() const { return address_; }
  const grey::PeerInfo& info() const { return info_; }

  grey::Status send(uint32_t channel, uint32_t route, const grey::ByteView* parts, uint32_t count);

 private:
  // outside: the other side answers, but has not found this process to be a node (yet).
  enum class State { waiting, connecting, greeting, outside, up, self, retired };

  void run() noexcept override;  // the timer: next attempt, hello took too long, or a beat
  void connected(grey::Status status, grey::Stream* stream) noexcept override;
  void on_data(grey::Stream* stream, grey::ByteView bytes) noexcept override;
  void on_writable(grey::Stream*) noexcept override {}
  void on_closed(grey::Stream* stream, grey::Status status) noexcept override;
  void* extension(const char* interface_id) noexcept override;
  void on_renewal_wanted() noexcept override;

  void on_frame(const FrameHeader& header, const grey::Buffer& payload);
  void on_ack(const Hello& hello);
  void on_outside(const grey::PeerInfo& info, const grey::PeerInfo& own);
  bool has_other_end() const;
  void reject(const std::string& why, grey::PeerDown reason = grey::PeerDown::rejected,
              bool unverified = false);
  void beat();
  void show_unsent();
  void write(const FrameHeader& header, const grey::ByteView* parts, uint32_t count);
  void write_frame(const grey::Buffer& frame);
  // Tells the observers (once per change) and plans the next attempt.
  void down(grey::PeerDown reason, bool at_once);
  void drop_stream();

  LoopLinks* const links_;
  const uint32_t number_;
  const std::string address_;
  State state_ = State::waiting;
  bool connecting_ = false;  // a connect is under way and will call connected()
  grey::Ref<grey::Stream> stream_;
  grey::Ref<grey::Timer> timer_;
  FrameReader reader_;
  grey::PeerInfo info_ = {};   // of the last accepted hello
  bool heard_ = false;         // since the last beat
  uint32_t silent_beats_ = 0;  // one after the other
  bool steady_ = false;        // up for a beat at least: worth a redial without back-off
  uint64_t backoff_ns_ = 0;
  bool told_down_ = false;
  bool unverified_ = false;
  grey::Ref<grey::Instrument> queue_bytes_;  // of all loops' links to this node
  uint64_t shown_bytes_ = 0;                 // this link's part of it
  grey::PeerDown told_reason_ = grey::PeerDown::closed;
  std::string rejected_;  // why, the last time; "": there is a link
  bool spare_ = false;
  bool holds_back_ = false;
  std::vector<grey::Buffer> held_back_;
  uint64_t held_bytes_ = 0;
  HeartbeatReserve reserve_;
  uint32_t held_beats_ = 0;    // since the link before this one has sent anything
  uint64_t left_to_send_ = 0;  // by that one, at the last beat
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_OUTBOUND_LINK_H_
