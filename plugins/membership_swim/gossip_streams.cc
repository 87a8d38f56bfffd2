#include "gossip_streams.h"

#include <atomic>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "address.h"
#include "message.h"
#include "seals.h"

namespace grey::swim {
namespace {

constexpr uint64_t kMaxIgnoredBytes = 16 << 20;
// A member may be there a moment before the link to it is.
constexpr int kMaxStrangeMessages = 8;

}  // namespace

// What the connections share.
struct GossipStreams::Hub {
  Loop* home = nullptr;
  Received received;  // home only; null once stopped

  std::mutex mutex;  // of what is below
  std::map<uint64_t, std::shared_ptr<Connection>> connections;
  uint64_t last_id = 0;
  bool stopped = false;
  std::function<void()> done;

  // False if there are too many, or all is over. Of accepted ones the oldest that has brought
  // nothing from a member gives way.
  bool add(const std::shared_ptr<Connection>& connection);
  bool make_room(bool accepted);
  void remove(uint64_t id);
  std::shared_ptr<Connection> find(uint64_t id);
  std::shared_ptr<Connection> find_dialled(const std::string& address);
};

// On its own loop, but for what is const. Keeps itself alive through the hub's table until it ends.
class GossipStreams::Connection final : public std::enable_shared_from_this<Connection>,
                                        private StreamHandler,
                                        private ConnectDone,
                                        private Task {
 public:
  Connection(std::shared_ptr<Hub> hub, Loop* on_loop, std::string address)
      : loop(on_loop), dialled(std::move(address)), hub_(std::move(hub)) {}

  void use(Ref<Stream> stream) {
    stream_ = std::move(stream);
    timer_ = Ref<Timer>::adopt(loop->make_timer(this));
    timer_->arm(loop->now_ns() + kIdleNs);
    stream_->set_handler(this);
    for (const std::string& bytes : std::exchange(waiting_, {})) send(bytes);
  }
  void connect(Net* net) {
    connecting_ = true;
    net->connect(loop, dialled.c_str(), kDialNs, this);
  }
  // What `received` has said of the last message. On the connection's loop.
  void handled(bool from_member) {
    if (ended_) return;
    in_hand_ = false;
    if (from_member) {
      is_member = true;
      strange_messages_ = 0;
      timer_->arm(loop->now_ns() + kIdleNs);
    } else if (++strange_messages_ == kMaxStrangeMessages) {
      ignore();
    }
    take_next();
    if (!in_hand_ && !ended_) stream_->resume_reading();
  }
  void send(const std::string& bytes) {
    constexpr size_t kMostWaiting = 16;
    if (connecting_ && waiting_.size() < kMostWaiting) waiting_.push_back(bytes);
    // Who does not read gets no more.
    if (!stream_ || stream_->unsent_bytes() > kMostWaiting * kMaxDatagramBytes) return;
    const auto size = static_cast<uint16_t>(bytes.size());
    const uint8_t length[2] = {static_cast<uint8_t>(size), static_cast<uint8_t>(size >> 8)};
    (void)stream_->write({length, sizeof(length)});
    (void)stream_->write(view_of(bytes));
  }
  void end() {
    ended_ = true;
    timer_ = {};
    if (stream_) stream_->abort();
    stream_ = {};
    waiting_.clear();
    if (!connecting_) hub_->remove(id);
  }

  Loop* const loop;
  const std::string dialled;           // the address; empty for an accepted one
  uint64_t id = 0;                     // set by the hub, before anybody else sees it
  bool gives_way = false;              // the hub's
  std::atomic<bool> is_member{false};  // has sent something that counts; any thread

 private:
  void run() noexcept override { end_later(); }  // the timer
  void on_writable(Stream*) noexcept override {}
  void on_closed(Stream*, Status) noexcept override {
    stream_ = {};
    end_later();
  }
  void connected(Status status, Stream* stream) noexcept override {
    connecting_ = false;
    Ref<Stream> opened = Ref<Stream>::adopt(stream);
    if (status.ok() && !ended_) return use(std::move(opened));
    if (opened) opened->abort();
    post(loop, [self = shared_from_this()] { self->end(); });
  }
  void on_data(Stream*, ByteView bytes) noexcept override {
    if (ignoring_) {
      if ((ignored_bytes_ += bytes.size) > kMaxIgnoredBytes) end_later();
      return;
    }
    arrived_.append(text_of(bytes));
    if (!in_hand_) take_next();
    if (in_hand_) stream_->pause_reading();
  }
  void take_next() {
    if (ignoring_ || arrived_.size() < 2) return;
    const size_t size = static_cast<uint8_t>(arrived_[0]) |
                        static_cast<size_t>(static_cast<uint8_t>(arrived_[1])) << 8;
    // Looked at here: garbage is no work for the home loop.
    if (size > kMaxDatagramBytes) return ignore();
    if (arrived_.size() - 2 < size) return;
    std::string message = arrived_.substr(2, size);
    arrived_.erase(0, 2 + size);
    const ByteView bytes = view_of(message);
    if (!is_sealed(bytes) && !decode_message(bytes)) return ignore();
    in_hand_ = true;
    post(hub_->home, [self = shared_from_this(), message = std::move(message)] {
      Hub& hub = *self->hub_;
      const bool from_member = hub.received && hub.received(self->id, message);
      post(self->loop, [self, from_member] { self->handled(from_member); });
    });
  }
  // Nothing more of it counts. It ends with its time: who was cut off would dial again at once.
  void ignore() {
    ignoring_ = true;
    std::string().swap(arrived_);
    if (!dialled.empty()) end_later();
  }
  // Not inside a call of the stream's or the timer's, which end() releases.
  void end_later() {
    if (std::exchange(ended_, true)) return;
    post(loop, [self = shared_from_this()] { self->end(); });
  }

  const std::shared_ptr<Hub> hub_;
  Ref<Stream> stream_;
  Ref<Timer> timer_;
  bool connecting_ = false;
  bool ended_ = false;
  std::vector<std::string> waiting_;  // for the connection
  std::string arrived_;               // what has not been taken yet
  bool in_hand_ = false;              // a message is with `received`; reading pauses
  int strange_messages_ = 0;          // of nobody known here, one after the other
  bool ignoring_ = false;
  uint64_t ignored_bytes_ = 0;
};

bool GossipStreams::Hub::add(const std::shared_ptr<Connection>& connection) {
  const std::lock_guard lock(mutex);
  if (stopped || !make_room(connection->dialled.empty())) return false;
  connection->id = ++last_id;
  connections[connection->id] = connection;
  return true;
}

bool GossipStreams::Hub::make_room(bool accepted) {
  size_t count = 0;
  Connection* stranger = nullptr;  // the oldest
  for (const auto& [id, connection] : connections) {
    if (connection->dialled.empty() != accepted || connection->gives_way) continue;
    ++count;
    if (!stranger && !connection->is_member) stranger = connection.get();
  }
  if (count < kMaxConnections) return true;
  if (!accepted || !stranger) return false;
  stranger->gives_way = true;
  post(stranger->loop, [ending = stranger->shared_from_this()] { ending->end(); });
  return true;
}

void GossipStreams::Hub::remove(uint64_t id) {
  const std::lock_guard lock(mutex);
  connections.erase(id);
  if (stopped && connections.empty() && done) post(home, std::exchange(done, nullptr));
}

std::shared_ptr<GossipStreams::Connection> GossipStreams::Hub::find(uint64_t id) {
  const std::lock_guard lock(mutex);
  const auto found = connections.find(id);
  return found == connections.end() ? nullptr : found->second;
}

std::shared_ptr<GossipStreams::Connection> GossipStreams::Hub::find_dialled(
    const std::string& address) {
  const std::lock_guard lock(mutex);
  for (const auto& [id, connection] : connections) {
    if (connection->dialled == address) return connection;
  }
  return nullptr;
}

GossipStreams::GossipStreams(Host* host, Received received)
    : host_(host), hub_(std::make_shared<Hub>()) {
  hub_->home = host->loop(0);
  hub_->received = std::move(received);
}

GossipStreams::~GossipStreams() = default;

Status GossipStreams::listen(const char* address, ErrorText* error) {
  Listener* listener = nullptr;
  const Status status = host_->net()->listen(address, this, &listener, error);
  if (status.ok()) listener_ = Ref<Listener>::adopt(listener);
  return status;
}

void GossipStreams::on_accept(Stream* stream) noexcept {
  Ref<Stream> accepted = Ref<Stream>::adopt(stream);
  const auto connection = std::make_shared<Connection>(hub_, stream->loop(), "");
  if (hub_->add(connection)) return connection->use(std::move(accepted));
  accepted->abort();
}

void GossipStreams::dial(const NetAddress& to, const std::string& bytes) {
  const std::string address = address_text(to);
  std::shared_ptr<Connection> connection = hub_->find_dialled(address);
  if (!connection) {
    connection = std::make_shared<Connection>(hub_, hub_->home, address);
    if (!hub_->add(connection)) return;
    connection->connect(host_->net());
  }
  connection->send(bytes);
}

void GossipStreams::answer(uint64_t id, const std::string& bytes) {
  const std::shared_ptr<Connection> connection = hub_->find(id);
  if (connection) post(connection->loop, [connection, bytes] { connection->send(bytes); });
}

void GossipStreams::stop(std::function<void()> done) {
  if (listener_) listener_->close();
  listener_ = {};
  hub_->received = nullptr;
  const std::lock_guard lock(hub_->mutex);
  hub_->stopped = true;
  if (hub_->connections.empty()) return post(hub_->home, std::move(done));
  hub_->done = std::move(done);
  for (const auto& [id, connection] : hub_->connections) {
    post(connection->loop, [connection = connection] { connection->end(); });
  }
}

}  // namespace grey::swim
