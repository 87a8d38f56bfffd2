// The common name of a client's certificate, for access control. Since SDK 1.3.
#ifndef GREY_CERTIFICATE_SUBJECT_H_
#define GREY_CERTIFICATE_SUBJECT_H_

#include "grey/object.h"

namespace grey {

// Obtain it with query() on a PeerCertificate. If a transport does not provide it, grants to
// `cn:NAME` match none of its clients. Any thread may call it.
class CertificateSubject : public Object {
 public:
  static constexpr char kInterfaceId[] = "grey.certificate_subject/1";

  // UTF-8, with its original case. It is null-terminated and lives as long as the object. It is
  // empty unless the subject has exactly one common name, which contains no zero byte.
  virtual const char* common_name() noexcept = 0;

 protected:
  ~CertificateSubject() = default;
};

}  // namespace grey

#endif  // GREY_CERTIFICATE_SUBJECT_H_
