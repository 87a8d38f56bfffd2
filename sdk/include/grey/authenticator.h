// The plugin kind "authenticator": turns a token that Grey has not issued into a name and groups.
// Permissions stay in Grey's roles, which are granted to user:NAME and group:NAME. Since SDK 1.3.
#ifndef GREY_AUTHENTICATOR_H_
#define GREY_AUTHENTICATOR_H_

#include <cstdint>

#include "grey/bytes.h"
#include "grey/object.h"

namespace grey {

// The service refuses a longer token without asking an authenticator.
inline constexpr uint32_t kMaxExternalTokenBytes = 16 << 10;
// Of a user's or group's name, which must also be UTF-8 without control characters.
inline constexpr uint32_t kMaxExternalNameBytes = 512;
inline constexpr uint32_t kMaxExternalGroups = 1024;

enum class AuthOutcome : uint32_t {
  unrecognized = 0,  // the token is not meant for this plugin, so the next one is asked
  accepted = 1,
  rejected = 2,
  unavailable = 3,  // it cannot be verified now, and the client should retry
};

// Grows at the end only. Everything is borrowed until done() returns.
struct AuthResult {
  uint32_t struct_size;
  AuthOutcome outcome;
  // Unless it is accepted: the reason, for the client and the audit log. It may be empty or null,
  // and must not contain the token.
  const char* message;
  ByteView name;
  const ByteView* groups;
  uint64_t group_count;
  uint64_t expires_ms;  // Unix time; 0: never
};

class AuthDone : public Handler {
 public:
  // Once, on loop 0, never inside authenticate().
  virtual void done(const AuthResult* result) noexcept = 0;

 protected:
  ~AuthDone() = default;
};

// An authenticator starts before the service, so its descriptor has no `needs`. The service never
// passes it a token that starts with "grey_". It caches an accepted token for a minute and any
// other result for two seconds, and asks again while the token is in use.
class Authenticator : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.authenticator/1";

  // Called on loop 0, with up to 1,024 calls outstanding. `token` is untrusted input, and is
  // borrowed until the call returns. A client waits four seconds for the result; a later one is
  // still cached. After drain(), finish all calls promptly, because the service waits for them.
  virtual void authenticate(ByteView token, AuthDone* done) noexcept = 0;

 protected:
  ~Authenticator() = default;
};

}  // namespace grey

#endif  // GREY_AUTHENTICATOR_H_
