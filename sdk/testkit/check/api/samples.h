// The sample requests with which the checks speak an API plugin's protocol.
#ifndef GREY_TESTKIT_CHECK_API_SAMPLES_H_
#define GREY_TESTKIT_CHECK_API_SAMPLES_H_

#include <string>

namespace grey::testkit::api {

// As grey::ApiSamples.
struct Samples {
  std::string read, write, login;
};

// Fills the empty samples with those that the plugin file embeds. Returns an error, or "".
std::string complete_samples(const std::string& file, Samples* samples);

// Replaces the placeholders, or returns "" if a size does not fit its format. The key and the value
// are also valid base64.
std::string expand(std::string sample, const std::string& token = "", size_t value_bytes = 8);

}  // namespace grey::testkit::api

#endif  // GREY_TESTKIT_CHECK_API_SAMPLES_H_
