// The transport that encrypts: TLS between nodes, for clients and for whoever reads metrics.
#ifndef GREY_PLUGINS_TRANSPORT_TLS_TLS_TRANSPORT_H_
#define GREY_PLUGINS_TRANSPORT_TLS_TLS_TRANSPORT_H_

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "credential_files.h"
#include "grey/glue/plugin.h"
#include "grey/transport.h"
#include "newcomers.h"

namespace grey::tls {

// What holds on each kind of connection, all with the same credentials.
struct Rules {
  PortRules peer;
  PortRules api;  // and whatever else clients use
  PortRules grpc;
  PortRules metrics;
  PortRules dialled_peer;
  PortRules dialled_plain_peer;
};

class TlsTransport final : public PluginBase {
 public:
  explicit TlsTransport(Host* host);

  Status start(ErrorText* error) noexcept override;
  void stop(Completion* done) noexcept override;

  // Any thread.
  std::shared_ptr<const Rules> rules() const;
  Net* net() { return host()->net(); }
  Newcomers* newcomers(Loop* loop) { return newcomers_[loop->index()].get(); }

 private:
  class Layer final : public InterfaceOf<Transport> {
   public:
    explicit Layer(TlsTransport* owner) : InterfaceOf(owner), owner_(owner) {}
    Status listen(const char* purpose, const char* address, Acceptor* acceptor, Listener** out,
                  ErrorText* error) noexcept override;
    void connect(Loop* loop, const char* purpose, const char* address, uint64_t timeout_ns,
                 ConnectDone* done) noexcept override;

   private:
    TlsTransport* const owner_;
  };

  void use(std::shared_ptr<const Credentials> credentials);
  void change(std::shared_ptr<const Credentials> credentials);
  void say_what_is_open();
  bool says(const char* key, const char* value) const;

  Layer layer_;
  CredentialFiles files_;
  FailureLog failures_;
  PlainConnections plain_connections_;
  std::unique_ptr<HandshakeQueue> handshakes_;
  std::vector<std::unique_ptr<Newcomers>> newcomers_;  // one a loop
  mutable std::mutex mutex_;
  std::shared_ptr<const Rules> rules_;
};

}  // namespace grey::tls

#endif  // GREY_PLUGINS_TRANSPORT_TLS_TLS_TRANSPORT_H_
