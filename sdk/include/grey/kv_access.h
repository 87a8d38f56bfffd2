// Access control for client APIs. A plugin exchanges its client's credentials for a caller, and
// sends that client's requests to the caller's interfaces. The service enforces the rules.
//
// The interfaces that the host hands out act as the identity `anonymous`. They report a denial as
// KvCode::bad_request, because plugins built for SDK 1.0 know no other codes.
#ifndef GREY_KV_ACCESS_H_
#define GREY_KV_ACCESS_H_

#include <cstdint>

#include "grey/certificate.h"
#include "grey/kv.h"

namespace grey {

// Values of KvCode that only a caller's interfaces return. Nothing was read or written.
enum KvAccessCode : uint32_t {
  kKvUnauthenticated = 14,  // no credentials, or wrong, expired or revoked ones
  kKvForbidden = 15,        // the identity lacks the permission
};

enum class KvAccessMode : uint32_t {
  off = 0,
  audit_only = 1,  // denials are recorded, but the requests are served
  enforced = 2,
};

enum class KvPermission : uint32_t {
  none = 0,     // granted even with bad credentials, for health checks
  connect = 1,  // valid credentials, or a role for `anonymous`
  read_key = 2,
  write_key = 3,
  cluster_read = 4,
  cluster_write = 5,
  read_all = 6,  // every key, as for a backup
  admin = 7,     // manage access control and read the audit log
};

// Grows at the end only. Everything is borrowed until sign_in() returns.
struct KvCredentials {
  uint32_t struct_size;
  uint32_t encrypted;            // 1: the connection uses TLS
  const char* remote_address;    // as Stream::remote_address()
  const char* local_address;     // as StreamEndpoint::local_address(); null: unknown
  PeerCertificate* certificate;  // null: the client has shown none
  uint32_t has_token;            // 1: the token decides the identity, even if it is invalid
  uint32_t reserved;
  ByteView token;
  ByteView token_name;  // if not empty, the token must have this name
};

// Grows at the end only.
struct KvCheck {
  uint32_t struct_size;
  KvPermission permission;
  const char* operation;  // for the audit log
  ByteView key;           // for read_key and write_key
  // 1: the plugin serves the request itself. 0: it only wants to refuse early, and the service will
  // decide again; the check then passes unless the denial is certain.
  uint32_t is_final;
  uint32_t reserved;
};

// One client's identity. Its rights follow the current rules, so expiry and revocation apply to it.
//
// query() also answers KvService and the interfaces for transactions, backups, watches and leases.
// They share its reference count. Requests for one key are ordered only among callers with one
// remote address. Use the interfaces and these methods only on the loop that was passed to
// sign_in(). Like those of the service, they must not be called after the plugin has stopped.
class KvCaller : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_caller/1";

  // `ok`, a KvAccessCode, or `starting` while the node loads the rules. A denial is audited.
  // `message` stays valid until the next call.
  virtual KvCode check(const KvCheck* check, const char** message) noexcept = 0;
  virtual KvAccessMode mode() noexcept = 0;
  // Such as "token:app" or "cert:web-1"; "anonymous" without credentials; "unknown" with invalid
  // ones, whatever the mode. Valid until the next call.
  virtual const char* identity() noexcept = 0;

 protected:
  ~KvCaller() = default;
};

// An optional interface of KvService: query that object for it.
class KvAccess : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.kv_access/1";

  // Returns a caller with one reference, also for invalid credentials. `loop` is the current one.
  virtual KvCaller* sign_in(Loop* loop, const KvCredentials* credentials) noexcept = 0;

 protected:
  ~KvAccess() = default;
};

}  // namespace grey

#endif  // GREY_KV_ACCESS_H_
