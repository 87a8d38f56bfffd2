// The include path before SDK 1.1, which made this header stable.
#ifndef GREY_DRAFT_SECRETS_H_
#define GREY_DRAFT_SECRETS_H_

#include "grey/secrets.h"

#endif  // GREY_DRAFT_SECRETS_H_
