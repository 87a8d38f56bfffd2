// How a node that was away finds those who have joined meanwhile. Where one of them leads the
// control group, its links are refused, since this node does not know it: and only from that leader
// could it learn that there are others. So whoever hears of no leader asks the members it knows who
// belongs to the cluster (docs/formats/service-messages.md, 6 and 7), and begins with those that it
// has known before.
#ifndef GREY_SERVICE_KV_INTRODUCTIONS_H_
#define GREY_SERVICE_KV_INTRODUCTIONS_H_

#include <memory>

#include "cluster/known_members.h"
#include "cluster/unknown_members.h"
#include "control/control.h"
#include "runtime/component.h"

namespace grey::kv {

// Everything on loop 0.
class Introductions final : public JobComponent {
 public:
  Introductions(Host* host, Control* control, std::vector<std::string> bootstrap_peers);

  const UnknownMembers* unknown_members() const { return &unknown_; }

  void set_topology(const std::shared_ptr<const Topology>& topology) override;
  void listen(PeerRpc* rpc) override;
  void set_expelled(const std::string& why) override;
  void stop(Stopped stopped) override;

 private:
  // `info`: of the sender. False: malformed.
  bool on_message(uint32_t from, const PeerInfo* info, ByteView payload);
  Async<> check_leader();
  void ask();
  void answer(uint32_t to);

  Host* host_;
  Control* control_;
  std::shared_ptr<const Topology> topology_;
  KnownMembers known_;
  UnknownMembers unknown_;
};

}  // namespace grey::kv

#endif  // GREY_SERVICE_KV_INTRODUCTIONS_H_
