// Keeps the other nodes' addresses across restarts (docs/formats/data-directory.md), so that
// MemberList has those of a node that is down.
#ifndef GREY_PLUGINS_API_ETCD_MEMBERS_ADDRESS_FILE_H_
#define GREY_PLUGINS_API_ETCD_MEMBERS_ADDRESS_FILE_H_

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "grey/host.h"

namespace grey::etcd {

inline constexpr char kAddressFilePath[] = "api_etcd/members";

// On loop 0.
class AddressFile {
 public:
  explicit AddressFile(Host* host) : host_(host), state_(std::make_shared<State>(host)) {}

  // Blocking. Empty if it is missing or unreadable.
  std::string load() const;
  // Replaces the content in the background.
  void save(std::string bytes);
  // Repeats a save that has failed.
  void retry();
  // Blocking. It completes the last save, and ends the use of the host.
  void close();

 private:
  struct State {
    explicit State(Host* owner) : host(owner) {}
    void write_pending();

    std::mutex write_mutex;  // guards the file and the next two
    Host* host;              // null once it is closed
    bool has_warned = false;
    std::mutex mutex;  // guards the next two
    std::optional<std::string> pending;
    bool has_worker = false;
  };

  Host* const host_;
  const std::shared_ptr<State> state_;
};

}  // namespace grey::etcd

#endif  // GREY_PLUGINS_API_ETCD_MEMBERS_ADDRESS_FILE_H_
