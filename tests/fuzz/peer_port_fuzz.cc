// The nodes' port of a member: any bytes as a stranger's first words, behind a stranger's hello,
// and from another member. What strangers say reaches no plugin and disturbs no link.
#include <cstdlib>
#include <cstring>
#include <list>
#include <memory>
#include <string>

#include "grey/glue/plugin.h"
#include "grey/peers.h"
#include "grey/testkit/plain_transport.h"
#include "grey/testkit/sim_network.h"
#include "grey/testkit/sim_node.h"
#include "grey/testkit/sim_process.h"
#include "peers/peer_links.h"

namespace {

using namespace grey;           // NOLINT: one small file
using namespace grey::testkit;  // NOLINT
using greyd::FrameHeader;
using greyd::FrameType;

constexpr uint8_t kCluster = 9;
constexpr greyd::Token kToken = {8, 1, 8, 2, 8, 3};  // node 2's, which nobody else knows

std::string frame(FrameType type, ByteView payload) {
  return std::string(greyd::encode_frame({type, kChannelService, 0}, &payload, 1).text());
}

std::string hello(uint32_t number, uint8_t cluster, const greyd::Token& token = {}) {
  greyd::Hello said;
  said.info.number = number;
  said.info.boot_nonce = said.info.instance_uuid[0] = 7;
  said.info.cluster_id[0] = cluster;
  said.token = token;
  return greyd::encode_hello(said);
}

// A connection whose other end is node 1's. Answers as node 2 does.
class Wire final : public StreamHandler, public ConnectDone {
 public:
  explicit Wire(std::string first_words = "") : first_words_(std::move(first_words)) {}
  void take(Stream* stream) {
    stream_ = Ref<Stream>::adopt(stream);
    stream_->set_handler(this);
    (void)stream_->write(view_of(first_words_));
  }
  void connected(Status, Stream* stream) noexcept override {
    if (stream) take(stream);
  }
  void on_data(Stream*, ByteView bytes) noexcept override {
    (void)reader_.feed(bytes, [this](const FrameHeader& header, const Buffer& payload) {
      if (header.type == FrameType::hello) {
        say(frame(FrameType::hello_ack, view_of(hello(2, kCluster))));
      } else if (header.type == FrameType::ask) {
        vouch(payload.view());
      }
    });
  }
  void on_writable(Stream*) noexcept override {}
  void on_closed(Stream*, Status) noexcept override { stream_ = {}; }

 private:
  void vouch(ByteView question) {
    greyd::TokenList asked;
    if (!greyd::decode_tokens(question, &asked)) std::abort();
    std::erase_if(asked.tokens, [](const greyd::Token& token) { return token != kToken; });
    say(frame(FrameType::vouch, view_of(greyd::encode_tokens(asked))));
  }
  void say(const std::string& bytes) { (void)stream_->write(view_of(bytes)); }

  const std::string first_words_;
  Ref<Stream> stream_;
  greyd::FrameReader reader_;
};

// Node 1 runs the links, node 2 is a hand-made member, node 3 is anybody.
class Scene final : private PeerHandler, private PeerObserver, private Acceptor {
 public:
  Scene() {
    for (uint32_t number = 1; number <= 3; ++number) {
      nodes_.emplace_back(&world_, &network_, number);
      hosts_.push_back(nodes_.back().boot(1)->make_host("fuzz", {}));
    }
    (void)hosts_[1]->net()->listen("0.0.0.0:9080", this, &listener_, nullptr);
    transport_ = std::make_unique<PlainTransport>(hosts_[0]->net());
    greyd::PeerLinksWorld world;
    world.loops = {hosts_[0]->loop(0)};
    world.transport = transport_.get();
    world.random = hosts_[0]->random();
    world.log = hosts_[0]->log();
    world.meter = hosts_[0]->meter();
    world.secret = [] { return greyd::Token{2}; };
    world.identity = [](Identity* out) {
      out->number = 1;
      out->boot_nonce = 5;
      out->cluster_id[0] = kCluster;
    };
    links_ = make_ref<greyd::PeerLinks>(std::move(world),
                                        greyd::PeerLinksOptions{.listen_address = "0.0.0.0:9080"});
    on(1, [this] {
      links_->assign(2, "10.0.0.2:9080", "node-2", nullptr);
      links_->set_handler(kChannelService, this);
      links_->add_observer(hosts_[0]->loop(0), this);
      if (!links_->start(nullptr).ok()) std::abort();
    });
    if (!up_) std::abort();
  }
  ~Scene() {
    on(1, [this] {
      links_->remove_observer(hosts_[0]->loop(0), this);
      links_->stop(completion([](Status) {}));
    });
    listener_->release();
    world_.run_until(world_.now_ns() + 2 * kSecondNs);
    links_ = {};
    wires_.clear();
    world_.drop_events();
    for (SimNode& node : nodes_) node.retire();
  }

  void say(const std::string& words) {
    on(3, [&] {
      wires_.emplace_back(words);
      hosts_[2]->net()->connect(hosts_[2]->loop(0), "10.0.0.1:9080", kSecondNs, &wires_.back());
    });
  }
  void expect_undisturbed() const {
    if (heard_ != 0 || downs_ != 0) std::abort();
  }

 private:
  void on(uint32_t number, const std::function<void()>& action) {
    post(hosts_[number - 1]->loop(0), action);
    world_.run_until(world_.now_ns() + 20 * kMillisecondNs);
  }
  void on_accept(Stream* stream) noexcept override {
    wires_.emplace_back();
    wires_.back().take(stream);
  }
  uint32_t loop_of(uint32_t) noexcept override { return 0; }
  void on_message(uint32_t, uint32_t, const BufferRef*, const PeerInfo*) noexcept override {
    ++heard_;
  }
  void on_peer_up(const PeerInfo*) noexcept override { up_ = true; }
  void on_peer_down(uint32_t, PeerDown) noexcept override { ++downs_; }
  void on_self(uint32_t) noexcept override { std::abort(); }

  SimWorld world_{1};
  SimNetwork network_{&world_};
  std::list<SimNode> nodes_;
  std::vector<SimHost*> hosts_;
  std::unique_ptr<PlainTransport> transport_;
  Listener* listener_ = nullptr;
  std::list<Wire> wires_;
  Ref<greyd::PeerLinks> links_;
  bool up_ = false;
  int heard_ = 0;
  int downs_ = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string noise(reinterpret_cast<const char*>(data), size);
  // The same as the payload of a whole frame.
  const std::string framed = frame(static_cast<FrameType>(1 + data[0] % 7), {data + 1, size - 1});
  Scene scene;
  for (const std::string& said : {noise, framed}) {
    scene.say(said);
    scene.say(frame(FrameType::hello, view_of(hello(0, 0))) + said);
    scene.say(frame(FrameType::hello, view_of(hello(2, kCluster))) + said);
    scene.expect_undisturbed();
  }
  for (const std::string& said : {noise, framed}) {
    scene.say(frame(FrameType::hello, view_of(hello(2, kCluster, kToken))));
    scene.say(frame(FrameType::hello, view_of(hello(2, kCluster, kToken))) + said);
  }
  return 0;
}
