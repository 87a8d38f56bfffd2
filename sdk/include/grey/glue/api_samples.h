// Sample requests that an API plugin embeds for `greyctl plugin test`. greyd ignores them.
#ifndef GREY_GLUE_API_SAMPLES_H_
#define GREY_GLUE_API_SAMPLES_H_

namespace grey {

inline constexpr char kApiSamplesSection[] = ".grey.samples";

// Each is the first thing that a client sends on a connection, or empty. The checks replace {key},
// {value}, {token} and sizes such as {value_size:be32}; see "Testing an API plugin" in the manual.
// Zero bytes at the end must be written as {nul}. Grows at the end only.
struct ApiSamples {
  char read[512] = {};   // reads {key}; it is also sent repeatedly
  char write[512] = {};  // stores {value} under {key}
  // Presents {token}, and is followed by `write`. If each request carries the token, it is a write.
  char login[512] = {};
};

}  // namespace grey

// Use it once, at namespace scope: GREY_API_SAMPLES({.read = "GET {key}\n", ...});
#define GREY_API_SAMPLES(...)                 \
  [[gnu::section(".grey.samples"), gnu::used, \
    gnu::retain]] constexpr grey::ApiSamples kGreyApiSamples = __VA_ARGS__

#endif  // GREY_GLUE_API_SAMPLES_H_
