// A link that another process dialled: finds out who that is, hands a member's messages out, and
// lets the other side see that its bytes arrive.
//
// What a hello says counts once the process at the node's recorded address has confirmed it (see
// Claims). Until then the other side is an outsider: it may say hello, ask, and be told whether
// there is a cluster, and nothing that it sends reaches anybody.
#ifndef GREY_KERNEL_PEERS_INBOUND_LINK_H_
#define GREY_KERNEL_PEERS_INBOUND_LINK_H_

#include <memory>
#include <string>

#include "grey/host.h"
#include "grey/peers.h"
#include "grey/transport.h"
#include "peers/claims.h"
#include "peers/frame.h"

namespace greyd {

class LoopLinks;

// All on its loop.
class InboundLink final : private grey::StreamHandler, private grey::Task {
 public:
  // Takes over the caller's reference to `stream`.
  InboundLink(LoopLinks* links, grey::Stream* stream);
  ~InboundLink();

  // Answers the other side's hello with ours, now or again after our identity, our directory or
  // what is known of the other side has changed; when the two do not fit, says why and closes.
  // Nothing while there is no hello.
  void acknowledge();
  // The node that the other side calls itself was asked, if that is what this link waits for.
  void claim_settled();
  void retire();  // says goodbye and closes

  bool from_node() const { return info_ != nullptr; }  // which it has proven to be
  bool is_of(const Claim* claim) const { return claim_.get() == claim; }
  // Also one that was known by another number before this node joined a cluster.
  bool may_be(uint32_t number) const {
    return !info_ || info_->number == number || (claim_ && claim_->number == number);
  }
  void end();  // aborts, and has itself destroyed later

 private:
  void run() noexcept override;  // the timer: no hello or no proof in time, or a beat
  void on_data(grey::Stream* stream, grey::ByteView bytes) noexcept override;
  void on_writable(grey::Stream*) noexcept override {}
  void on_closed(grey::Stream* stream, grey::Status status) noexcept override;

  void on_frame(const FrameHeader& header, grey::Buffer payload);
  bool take(const FrameHeader& header, grey::Buffer payload);
  bool on_hello(grey::ByteView payload);
  bool on_ask(grey::ByteView payload);
  void judge(uint32_t number, const grey::PeerInfo& own);
  void accept(const grey::PeerInfo& own);
  void welcome_outsider(const grey::PeerInfo& own);
  void refuse(const Refusal& why);
  void deliver(const FrameHeader& header, grey::Buffer payload);
  void beat();
  void report_if_foreign();
  bool hold_frame();
  void answer_alive();
  void write(FrameType type, const std::string& bytes);
  void arm(uint64_t after_ns);
  void close_because(grey::LogLevel level, const char* why);

  LoopLinks* const links_;
  grey::Ref<grey::Stream> stream_;
  grey::Ref<grey::Timer> timer_;
  FrameReader reader_;
  bool retired_ = false;
  bool member_ = false;
  bool doubted_ = false;          // it was proven once, and is to be again
  bool outsider_ = false;         // has been told so, and may stay
  uint64_t outsider_bytes_ = 0;   // received from who is no proven node
  uint32_t outsider_beats_ = 0;   // for so long it has stayed
  Hello hello_;                   // the last one; boot nonce 0 until it came
  std::shared_ptr<Claim> claim_;  // of that hello
  bool heard_ = false;            // since the last beat
  uint32_t silent_beats_ = 0;     // one after the other
  uint64_t answer_ns_ = 0;        // from when on arriving bytes are answered
  uint64_t frame_began_ns_ = 0;   // of a frame of which not all has come; else 0
  uint64_t held_bytes_ = 0;       // for that frame, as told to PeerLinks
  // Null unless the claim was proven. Shared with messages on their way to other loops.
  std::shared_ptr<const grey::PeerInfo> info_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_INBOUND_LINK_H_
