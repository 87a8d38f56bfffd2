// The files of security.tls, as they are now: read at the start, and again when they change.
#ifndef GREY_PLUGINS_TRANSPORT_TLS_CREDENTIAL_FILES_H_
#define GREY_PLUGINS_TRANSPORT_TLS_CREDENTIAL_FILES_H_

#include <functional>
#include <memory>
#include <string>

#include "grey/credentials/credentials.h"
#include "grey/glue/plugin.h"
#include "grey/glue/ref.h"
#include "grey/host.h"
#include "grey/notices.h"
#include "grey/secrets.h"

namespace grey::tls {

using credentials::Credentials;

// Files that cannot be used change nothing: what was read before stays in force, and the node's
// notices, its log and a counter tell.
class CredentialFiles final : private SecretsObserver {
 public:
  using Changed = std::function<void(std::shared_ptr<const Credentials>)>;

  explicit CredentialFiles(Host* host);

  // Null with `error` filled when a file is missing or wrong. Blocking; any thread.
  std::shared_ptr<const Credentials> read(std::string* error);

  // Calls `changed` on loop 0 with what has been read anew. Loop 0, after read(), with its result.
  void watch(const Credentials& now, Changed changed);
  // No more calls; `done` when no worker reads any more. Loop 0.
  void stop(std::function<void()> done);

 private:
  void on_secrets_changed() noexcept override;
  void reload();
  void reloaded(std::shared_ptr<const Credentials> credentials, const std::string& error);
  bool is_for_this_node(const Credentials& credentials) const;
  static std::string facts_of(const Credentials& credentials);
  void show(const Credentials& credentials);
  void look_at_expiry();
  void show_expiry(const char* file, uint64_t expires_ms);
  void say(const char* topic, const std::string& text);

  Host* const host_;
  const Ref<Secrets> secrets_;
  const Ref<Notices> notices_;  // null: the host has none
  const Ref<Instrument> failures_;
  Changed changed_;
  bool reading_ = false;
  bool again_ = false;  // there was a change while a worker was reading
  std::function<void()> stopped_;

  Credentials::Expiring expiring_;
  uint64_t revocations_expire_ms_ = 0;
  FunctionTask look_task_{[this] { look_at_expiry(); }};
  Ref<Timer> timer_;
};

}  // namespace grey::tls

#endif  // GREY_PLUGINS_TRANSPORT_TLS_CREDENTIAL_FILES_H_
