// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_CERTIFICATE_H_
#define GREY_DRAFT_CERTIFICATE_H_

#include "grey/certificate.h"

#endif  // GREY_DRAFT_CERTIFICATE_H_
