// Keys, certificates and the like: files outside of the data directory that the configuration
// names.
#ifndef GREY_SECRETS_H_
#define GREY_SECRETS_H_

#include "grey/bytes.h"
#include "grey/object.h"
#include "grey/status.h"

namespace grey {

class SecretReader {
 public:
  virtual void content(ByteView bytes) noexcept = 0;  // of the whole file; borrowed

 protected:
  ~SecretReader() = default;
};

class SecretsObserver : public Handler {
 public:
  // A file that was read has changed, or the operator asks to read all again. On loop 0.
  virtual void on_secrets_changed() noexcept = 0;

 protected:
  ~SecretsObserver() = default;
};

// A host answers it by query(). A test host may lack it.
class Secrets : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.host.secrets/1";

  // Reads the file that the configuration names under `key`, such as "security.tls.key_file".
  // `not_found` if that has no value; every other failure fills `error` with the file's name and
  // what is wrong. Blocking; any thread. On success `reader` is called once, before this returns.
  // `key` is a key of the daemon's configuration, not a plugin option. Files are limited to 1 MiB.
  virtual Status read(const char* key, SecretReader* reader, ErrorText* error) noexcept = 0;

  // One observer, until it is replaced; null ends it. Loop 0. The process has only one, and it
  // belongs to the transport: another plugin that sets it disables certificate reloading. Set null
  // before stop() completes.
  virtual void set_observer(SecretsObserver* observer) noexcept = 0;

 protected:
  ~Secrets() = default;
};

}  // namespace grey

#endif  // GREY_SECRETS_H_
