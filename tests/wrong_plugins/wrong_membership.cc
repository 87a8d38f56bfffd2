// Ours, which is right, and the same with one thing wrong at a time in what it says.
#include <string>
#include <vector>

#include "swim_membership.h"

namespace {

using grey::MemberHealth;
using grey::MemberState;

class WrongMembership final : public grey::PluginBase {
 public:
  explicit WrongMembership(grey::Host* host)
      : PluginBase(host),
        right_(grey::Ref<grey::Plugin>::adopt(new grey::swim::SwimMembership(host))),
        face_(this) {
    expose(grey::Membership::kInterfaceId, &face_);
    if (const char* fault = host->config()->text("fault")) fault_ = fault;
  }
  grey::Status start(grey::ErrorText* error) noexcept override { return right_->start(error); }
  void drain(grey::Completion* done) noexcept override { right_->drain(done); }
  void stop(grey::Completion* done) noexcept override {
    if (fault_ == "keeps-ticking") {
      ticker_.timer = grey::Ref<grey::Timer>::adopt(host()->loop(0)->make_timer(&ticker_));
      ticker_.loop = host()->loop(0);
      ticker_.run();
    }
    fault_ == "never-stops" ? void() : right_->stop(done);
  }

 private:
  struct Ticker final : grey::Task {
    void run() noexcept override { timer->arm(loop->now_ns() + 1'000'000'000); }
    grey::Loop* loop = nullptr;
    grey::Ref<grey::Timer> timer;
  };

  struct Members final : grey::MemberVisitor {
    void member(const MemberState* state) noexcept override { all.push_back(*state); }
    std::vector<MemberState> all;
  };

  class Face final : public grey::InterfaceOf<grey::Membership> {
   public:
    explicit Face(WrongMembership* all) : InterfaceOf(all), all_(all) {}
    void visit(grey::MemberVisitor* visitor) noexcept override {
      Members members;
      grey::query_interface<grey::Membership>(all_->right_.get())->visit(&members);
      if (all_->fault_ == "backwards") std::reverse(members.all.begin(), members.all.end());
      for (MemberState& state : members.all) all_->say(&state, visitor);
    }

   private:
    WrongMembership* const all_;
  };

  void say(MemberState* state, grey::MemberVisitor* visitor) {
    grey::Identity self{};
    self.struct_size = sizeof(self);
    host()->identity(&self);
    if (fault_ == "forgets-itself" && std::string(self.node_id) == state->node_id) return;
    if (fault_ == "buries-for-ever" && state->health == MemberHealth::dead) {
      buried_.emplace_back(state->node_id);
    }
    for (const std::string& id : buried_) {
      if (id == state->node_id) state->health = MemberHealth::dead;
    }
    if (fault_ == "invents-health") state->health = MemberHealth{3};
    if (fault_ == "panics" && ++said_ % 5000 == 0) state->health = MemberHealth::dead;
    if (fault_ == "hopes" && state->health == MemberHealth::dead)
      state->health = MemberHealth::alive;
    visitor->member(state);
  }

  const grey::Ref<grey::Plugin> right_;
  std::string fault_;
  std::vector<std::string> buried_;
  uint64_t said_ = 0;
  Ticker ticker_;
  Face face_;
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.name = "wrong",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "For the tests of greyd-plugin-check",
                        .kind = "membership",
                        .provides = {"grey.membership/1"},
                        .options = {{.name = "fault",
                                     .type = "text",
                                     .documentation = "Fault to inject. None by default."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new WrongMembership(host);
}
