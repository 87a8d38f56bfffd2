// The include path of SDK 0.3. This interface is a draft and is not frozen.
#ifndef GREY_SERVICE_H_
#define GREY_SERVICE_H_

#include "grey/draft/service.h"

#endif  // GREY_SERVICE_H_
