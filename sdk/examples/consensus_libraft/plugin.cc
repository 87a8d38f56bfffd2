// A consensus plugin that replicates with Canonical's C Raft library. See README.md.
#include "grey/fixed_membership.h"
#include "groups.h"

namespace libraft {
namespace {

class ConsensusPlugin final : public grey::PluginBase {
 public:
  explicit ConsensusPlugin(grey::Host* host) : PluginBase(host), groups_(this, host) {
    expose(grey::Consensus::kInterfaceId, &groups_);
    expose(grey::FixedMembership::kInterfaceId, &fixed_);
  }

  Status start(grey::ErrorText* error) noexcept override { return groups_.start(error); }
  void stop(grey::Completion* done) noexcept override { groups_.stop(done); }

 private:
  struct Fixed final : grey::InterfaceOf<grey::FixedMembership> {
    using InterfaceOf::InterfaceOf;
    const char* reason() noexcept override { return kFixedMembership; }
  };

  Groups groups_;
  Fixed fixed_{this};
};

}  // namespace
}  // namespace libraft

GREY_PLUGIN_DESCRIPTOR(
    {.name = "libraft",
     .version = "1.0.0",
     .license = "Apache-2.0",
     .summary = "Example: replication by libraft, with fixed membership",
     .kind = "consensus",
     .provides = {"grey.consensus/1"},
     .options = {{.name = "log_size",
                  .type = "size",
                  .default_text = "4MiB",
                  .allowed = "4KiB..1GiB",
                  .documentation = "Growth of a group's log after which the storage engine is "
                                   "flushed and the log is compacted."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new libraft::ConsensusPlugin(host);
}
