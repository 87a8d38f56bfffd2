// The release that these headers belong to. The build and the packages read it from this file.
// Plugin compatibility depends on the SDK version in grey/plugin.h, not on this one.
#ifndef GREY_VERSION_H_
#define GREY_VERSION_H_

#define GREY_RELEASE_VERSION "0.5.0"

#endif  // GREY_VERSION_H_
