// Sends each node's audit events to its syslog daemon. Enable it on all nodes:
//   plugins: {extension: [audit_syslog]}
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <deque>
#include <memory>
#include <string>
#include <system_error>

#include "grey/glue/extension_plugin.h"

namespace {

constexpr size_t kMaxQueuedEvents = 4096;
constexpr char kHeader[] = "<86>grey-audit: ";  // the facility authpriv, and the level info

// Blocks for at most a second. Returns errno, or 0.
int send_to_syslog(const std::string& path, const std::string& message) {
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return errno;
  const timeval timeout{1, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
  sockaddr_un address{AF_UNIX, {}};
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  const ssize_t sent = ::sendto(socket, message.data(), message.size(), 0,
                                reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  const int error = sent < 0 ? errno : 0;
  ::close(socket);
  return error;
}

class AuditSyslog final : public grey::ExtensionPlugin {
 public:
  using ExtensionPlugin::ExtensionPlugin;

 private:
  void on_start() override { subscribe_to_audit(); }

  void on_audit_event(std::string_view json) override {
    if (queue_.size() == kMaxQueuedEvents) return report_problem("audit events are being dropped");
    queue_.push_back(kHeader + std::string(json));
    if (queue_.size() == 1) send_first();
  }

  void send_first() {
    const std::string path = host()->config()->text("socket");
    const auto error = std::make_shared<int>(0);
    const auto work = [=, message = queue_.front()] { *error = send_to_syslog(path, message); };
    if (!run_blocking(work, [this, error] { sent(*error); })) sent(EAGAIN);
  }

  void sent(int error) {
    if (error != 0) {
      report_problem("cannot send to syslog: " + std::generic_category().message(error));
      return after(1000, [this] { send_first(); });
    }
    report_problem("");
    queue_.pop_front();
    if (!queue_.empty()) send_first();
  }

  std::deque<std::string> queue_;
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.flags = grey::kOwnsIo,
                        .name = "audit_syslog",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "Sends audit events to syslog",
                        .kind = "extension",
                        .needs = {"grey.kv/1"},
                        .options = {{.name = "socket",
                                     .type = "path public",
                                     .default_text = "/dev/log",
                                     .documentation = "The syslog daemon's datagram socket."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new AuditSyslog(host, grey_plugin_descriptor.name);
}
