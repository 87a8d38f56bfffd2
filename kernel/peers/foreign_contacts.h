// Passes contacts with unknown nodes from the links, on any loop, to the observers on loop 0.
#ifndef GREY_KERNEL_PEERS_FOREIGN_CONTACTS_H_
#define GREY_KERNEL_PEERS_FOREIGN_CONTACTS_H_

#include <string>

#include "grey/foreign_peers.h"
#include "grey/glue/plugin.h"

namespace greyd {

class ForeignContacts final : public grey::InterfaceOf<grey::ForeignPeers> {
 public:
  ForeignContacts(grey::Object* owner, grey::Loop* loop) : InterfaceOf(owner), loop_(loop) {}

  void set_observer(grey::ForeignPeerObserver* observer) noexcept override { observer_ = observer; }
  void set_member_observer(grey::UnknownMemberObserver* observer) noexcept override {
    member_observer_ = observer;
  }

  void report_unknown_member(const grey::PeerInfo& caller) {
    grey::post(loop_, [this, caller] {
      if (member_observer_) member_observer_->on_unknown_member(&caller);
    });
  }

  void report_caller(const grey::PeerInfo& caller) {
    grey::post(loop_, [this, caller] {
      if (observer_) observer_->on_foreign_caller(&caller);
    });
  }

  void report_callee(uint32_t number, const std::string& address) {
    grey::post(loop_, [this, number, address] {
      if (observer_) observer_->on_foreign_callee(number, address.c_str());
    });
  }

 private:
  grey::Loop* loop_;
  grey::ForeignPeerObserver* observer_ = nullptr;
  grey::UnknownMemberObserver* member_observer_ = nullptr;
};

}  // namespace greyd

#endif  // GREY_KERNEL_PEERS_FOREIGN_CONTACTS_H_
