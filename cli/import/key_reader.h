// Reads many keys in batches.
#ifndef GREY_CLI_IMPORT_KEY_READER_H_
#define GREY_CLI_IMPORT_KEY_READER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api.h"
#include "failure.h"

namespace greyctl {

struct KeyState {
  std::string revision;  // Empty if the key is missing or was not read.
  std::string value;
  uint64_t ttl_ms = 0;
  std::optional<Failure> refusal;  // Why the cluster did not read it.
  bool is_too_long = false;        // The reason for the refusal is limits.key.
};

using KeyVisitor = std::function<void(size_t index, const KeyState&)>;

// Visits each key once, in order. Retries transient errors, and then throws Failure.
void read_keys(Api& api, const std::vector<std::string>& keys, const KeyVisitor& visit);

// The member "ttl" of a response's item in milliseconds, or 0.
uint64_t ttl_ms_of(const boost::json::value& item);

// Whether the cluster refused a request for its size.
bool is_size_refusal(const Failure& failure);

}  // namespace greyctl

#endif  // GREY_CLI_IMPORT_KEY_READER_H_
