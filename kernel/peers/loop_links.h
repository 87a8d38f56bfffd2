// All links of one loop, and who wants to hear of them.
#ifndef GREY_KERNEL_PEERS_LOOP_LINKS_H_
#define GREY_KERNEL_PEERS_LOOP_LINKS_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "peers/callback.h"
#include "peers/inbound_link.h"
#include "peers/outbound_link.h"
#include "peers/peer_links.h"
#include "peers/probe.h"
#include "peers/relay_link.h"
#include "peers/relay_service.h"

namespace greyd {

// All on its loop.
class LoopLinks final : private grey::Task {
 public:
  LoopLinks(PeerLinks* owner, grey::Loop* loop);
  ~LoopLinks();

  PeerLinks& owner() { return *owner_; }
  grey::Loop* loop() { return loop_; }

  void assign(uint32_t number, const std::string& address);  // empty: forget
  void start_dialling();
  void reset(uint32_t number);
  // Resets the links to nodes that this one no longer accepts.
  void check_instances();
  void hurry(uint32_t number, uint64_t boot_nonce);
  // Opens another link to the node and moves over to it. Nothing is overtaken, and nothing is lost
  // as long as the former link gets rid of what it has.
  void renew(uint32_t number);
  void probe(const std::string& address, grey::ProbeDone* done);
  void accept(grey::Stream* stream);  // takes over the reference
  void greet_all();
  // Some claims have been settled: links that wait for that go on, those of refuted ones end.
  void claims_settled();
  // Asks at the node's address who is there. Loop 0 only.
  void call_back(uint32_t number);
  // Whether the node may be elsewhere than where it is dialled. `answered`: somebody answers there.
  bool may_have_moved(uint32_t number, bool answered) const;
  // Says goodbye on all links; `done` when none is left.
  void stop(std::function<void()> done);

  void add_observer(grey::PeerObserver* observer);
  void remove_observer(grey::PeerObserver* observer);

  grey::Status send(uint32_t number, uint32_t channel, uint32_t route, const grey::ByteView* parts,
                    uint32_t count);

  // Called by the links.
  void direct_up(OutboundLink* link);
  // Observers are notified unless a relayed link already stands in for the direct one.
  void direct_down(uint32_t number, grey::PeerDown reason);
  void relayed_up(const grey::PeerInfo& info);
  bool is_relayed(uint32_t number) const;
  // Whether the last direct dial reached the node, and one side did not accept the other.
  bool is_rejected(uint32_t number) const;
  // A message from a verified node, on its direct link or through a relay.
  void deliver(const std::shared_ptr<const grey::PeerInfo>& from, uint32_t channel, uint32_t route,
               grey::Buffer payload);
  RelayService& relay_service() { return relay_service_; }
  void on_relay_response(uint32_t via, const RelayMessage& message);
  // Sends on kChannelRelay of the direct link to `number`.
  grey::Status send_to_relay(uint32_t number, const RelayHeader& header,
                             const grey::ByteView* parts, uint32_t count);
  std::vector<uint32_t> directly_linked() const;
  void tell_up(const grey::PeerInfo& info);
  void tell_down(uint32_t number, grey::PeerDown reason);
  void self_found(uint32_t number);
  void bury(InboundLink* link);
  void bury(Probe* probe);
  bool has_room_for(const Claim* claim) const;  // for one more link of that process
  void link_ended();
  void replace_by_spare(uint32_t number);
  void drop_spare(uint32_t number);
  void cut_retired(uint32_t number);
  uint64_t left_to_send(uint32_t number) const;  // by retired ones

  // At most a few lines a second, whatever strangers send; what was left out is counted.
  template <typename... Parts>
  void log(grey::LogLevel level, const Parts&... parts) {
    if (!may_log()) return;
    std::string line;
    (grey::append_part(line, parts), ...);
    if (unlogged_ != 0) line += " (" + std::to_string(unlogged_) + " similar messages suppressed)";
    unlogged_ = 0;
    owner_->world().log->write(level, grey::view_of(line));
  }

 private:
  void run() noexcept override;  // the timer: links that did not close in time are cut
  bool may_log();
  void check_stopped();
  void retire(std::unique_ptr<OutboundLink> link);
  void make_room();
  RelayLink* relayed_link(uint32_t number) const;  // null if the node never needed one
  void tell_present(grey::PeerObserver* observer);

  // Calls `action` for each inbound link that there is now. It may end links: those stay until the
  // next turn, and take no notice.
  template <typename Action>
  void for_each_inbound(Action action) {
    std::vector<InboundLink*> links;
    for (const auto& link : inbound_) links.push_back(link.get());
    for (InboundLink* link : links) action(*link);
  }
  // Calls `action` for each observer, which may remove itself or others.
  template <typename Action>
  void for_each_observer(Action action) {
    const auto observers = observers_;
    for (grey::PeerObserver* observer : observers) {
      if (is_registered(observer)) action(*observer);
    }
  }
  bool is_registered(grey::PeerObserver* observer) const;

  PeerLinks* const owner_;
  grey::Loop* const loop_;
  std::map<uint32_t, std::unique_ptr<OutboundLink>> outbound_;
  std::map<uint32_t, std::unique_ptr<OutboundLink>> spares_;  // of links that are being renewed
  std::set<uint32_t> to_renew_again_;
  std::map<uint32_t, std::unique_ptr<RelayLink>> relayed_;
  RelayService relay_service_{this};
  std::vector<std::unique_ptr<OutboundLink>> retired_;
  std::vector<std::unique_ptr<InboundLink>> inbound_;
  std::map<uint32_t, std::unique_ptr<Callback>> callbacks_;  // of nodes somebody claimed to be
  std::vector<std::unique_ptr<Probe>> probes_;
  std::vector<grey::PeerObserver*> observers_;
  uint32_t self_number_ = 0;
  uint64_t log_second_ = 0;
  uint32_t logged_ = 0;    // in that second
  uint64_t unlogged_ = 0;  // since the last line
  bool dialling_ = false;
  bool stopping_ = false;
  std::function<void()> stopped_;
  grey::Ref<grey::Timer> stop_timer_;
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_LOOP_LINKS_H_
