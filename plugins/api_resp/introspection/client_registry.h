// The client connections of this node, on all loops, for CLIENT and INFO.
#ifndef GREY_PLUGINS_API_RESP_CLIENT_REGISTRY_H_
#define GREY_PLUGINS_API_RESP_CLIENT_REGISTRY_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "context.h"

namespace grey::resp {

class ClientEntry;
struct Command;
struct Connection;

// Clients decide by it which commands they may use.
inline constexpr std::string_view kRedisVersion = "7.2.4";

// Each loop has its own list of connections, so that a command takes no lock to update its entry.
class ClientRegistry {
 public:
  // Runs on each entry's loop.
  using Filter = std::function<bool(const ClientEntry&)>;
  // One line per connection, in order of id; nothing if they exceed the limit of a reply.
  using Listed = std::function<void(const std::optional<std::string>& lines)>;

  explicit ClientRegistry(Context* context);

  // Any thread.
  uint64_t connected() const { return connected_; }
  uint64_t accepted() const { return last_id_; }

  // `done` runs on `loop`, after this call has returned.
  void list(Loop* loop, Filter filter, Listed done);

 private:
  friend class ClientEntry;
  struct Listing;

  void continue_listing(std::shared_ptr<Listing> listing, uint32_t loop_index);

  Context* const context_;
  std::vector<std::list<const ClientEntry*>> entries_;  // by loop
  std::atomic<uint64_t> connected_{0};
  std::atomic<uint64_t> last_id_{0};
};

// Registers one connection until closed() or its destruction. On the connection's loop.
class ClientEntry {
 public:
  static constexpr size_t kMaxNameBytes = 256;

  ClientEntry(ClientRegistry* registry, Stream* stream);
  ~ClientEntry() { closed(); }
  ClientEntry(const ClientEntry&) = delete;
  ClientEntry& operator=(const ClientEntry&) = delete;

  // Of a connection or a library: it must not break a line of CLIENT LIST.
  static bool is_valid_name(std::string_view name);

  uint64_t id() const { return id_; }
  std::string_view address() const { return stream_->remote_address(); }
  const std::string& name() const { return name_; }
  void set_name(std::string name) { name_ = std::move(name); }
  void set_library_name(std::string name) { library_name_ = std::move(name); }
  void set_library_version(std::string version) { library_version_ = std::move(version); }
  bool is_subscribed() const;

  // For every parsed command. `queued_in_multi` is -1 outside MULTI.
  void update(const Connection& connection, const Command* command, int64_t queued_in_multi) {
    connection_ = &connection;
    last_command_ = command;
    queued_in_multi_ = queued_in_multi;
    last_command_ns_ = loop_->now_ns();
  }
  // The client has gone, though its commands may still run.
  void closed();

  // Its line in CLIENT LIST.
  std::string describe() const;

 private:
  std::string flags() const;

  ClientRegistry* const registry_;
  const Ref<Stream> stream_;
  Loop* const loop_;
  const uint64_t id_;
  const uint64_t opened_ns_;
  std::optional<std::list<const ClientEntry*>::iterator> position_;  // until closed()
  std::string name_;
  std::string library_name_;
  std::string library_version_;
  const Connection* connection_ = nullptr;  // null before the first update()
  const Command* last_command_ = nullptr;
  int64_t queued_in_multi_ = -1;
  uint64_t last_command_ns_;
};

}  // namespace grey::resp

#endif  // GREY_PLUGINS_API_RESP_CLIENT_REGISTRY_H_
