// Who is at the other end of an encrypted stream, as an authority has vouched for it.
#ifndef GREY_CERTIFICATE_H_
#define GREY_CERTIFICATE_H_

#include <cstdint>

#include "grey/object.h"

namespace grey {

// Answered by query() of a Stream whose other side has shown a certificate, and only if the
// transport has verified it. All text is terminated and lives as long as the object. Any thread.
class PeerCertificate : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.certificate/1";

  // DNS names in lower case and IP addresses; without a DNS name the common name, too. What the
  // names may do is for the one to say who asks. `index` must be below name_count().
  virtual uint32_t name_count() noexcept = 0;
  virtual const char* name(uint32_t index) noexcept = 0;

  virtual const char* issuer() noexcept = 0;
  virtual uint64_t expires_ms() noexcept = 0;         // since 1970
  virtual const uint8_t* fingerprint() noexcept = 0;  // 32 bytes: SHA-256 of the certificate

 protected:
  ~PeerCertificate() = default;
};

// Answered by query() of a Stream that is encrypted, whether or not the other side has shown a
// certificate. It has no methods.
class EncryptedStream : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.encrypted_stream/1";

 protected:
  ~EncryptedStream() = default;
};

// An extension of the StreamHandler that has dialled: what was shown on the stream when it was
// opened has been replaced, and the other side may soon believe it no more. Who opens another
// stream by then loses nothing. A transport gets it from Handler::extension(), which may return
// null.
class RenewalHandler {
 public:
  static constexpr char kInterfaceId[] = "grey.renewal/1";

  virtual void on_renewal_wanted() noexcept = 0;  // on the stream's loop

 protected:
  ~RenewalHandler() = default;
};

}  // namespace grey

#endif  // GREY_CERTIFICATE_H_
