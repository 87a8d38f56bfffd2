#include "bench/workload.h"

namespace grey::bench {
namespace {

constexpr uint64_t kPoolSlack = uint64_t{1} << 20;
constexpr char kLetters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

void append_key(uint64_t index, bool ascending, const std::string& prefix, std::string* out) {
  uint64_t number = ascending ? index : index * 2654435761u % 10'000'000'000'000u;
  char digits[13];
  for (int i = 12; i >= 0; --i, number /= 10) digits[i] = static_cast<char>('0' + number % 10);
  out->append(prefix).append(digits, sizeof digits);
}

std::string key_at(uint64_t index, const Options& options) {
  std::string key;
  append_key(index, options.ascending_keys, options.key_prefix, &key);
  return key;
}

// Redis Cluster's slot function (CRC-16/XMODEM), for keys without a hash tag.
uint32_t shard_of_key(std::string_view key, uint32_t shards) {
  constexpr uint32_t kSlots = 16384;
  uint32_t crc = 0;
  for (const char letter : key) {
    crc ^= uint32_t{static_cast<unsigned char>(letter)} << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ ((crc & 0x8000) != 0 ? 0x11021 : 0);
  }
  return crc % kSlots * shards / kSlots;
}

}  // namespace

std::string key_of(uint64_t index, const std::string& prefix) {
  std::string key;
  append_key(index, false, prefix, &key);
  return key;
}

bool spans_shards(const Options& options) {
  const uint32_t first_shard = shard_of_key(key_at(0, options), options.shards);
  for (uint64_t index = 1; index < options.keys; ++index) {
    if (shard_of_key(key_at(index, options), options.shards) != first_shard) return true;
  }
  return false;
}

// Values are windows into random text at random places, so that they differ and a store that
// compresses gains no more than it would on real data.
Workload::Workload(const Options& options, uint64_t seed, std::atomic<uint64_t>* load_cursor)
    : options_(options), random_state_(seed), load_cursor_(load_cursor) {
  value_pool_.resize(kPoolSlack + options.value_size);
  for (char& letter : value_pool_) letter = kLetters[random() % 64];
}

std::optional<Request> Workload::next() {
  if (options_.walks_keys()) {
    if (!retries_.empty()) {
      const Request request = retries_.back();
      retries_.pop_back();
      return request;
    }
    const uint64_t index = load_cursor_->fetch_add(1, std::memory_order_relaxed);
    if (index >= options_.keys) return std::nullopt;
    return Request{options_.operation == Operation::kLoad, index};
  }
  const uint64_t index = random() % options_.keys;
  const bool is_put = options_.operation == Operation::kPut ||
                      (options_.operation == Operation::kMixed && random() % 10 == 0);
  return Request{is_put, index};
}

void Workload::retry(const Request& request) {
  if (options_.walks_keys()) retries_.push_back(request);
}

void Workload::append_to(const Request& request, const Endpoint& endpoint, std::string* out) {
  if (options_.operation == Operation::kList)
    return append_listing(request.key_index, endpoint, out);
  if (options_.operation == Operation::kTxn) {
    return append_transaction(request.key_index, endpoint, out);
  }
  const bool erases = options_.operation == Operation::kErase;
  out->append(request.is_put ? "PUT" : erases ? "DELETE" : "GET").append(" /v1/kv/");
  append_key(request.key_index, options_.ascending_keys, options_.key_prefix, out);
  if (options_.misses_keys) out->back() = 'x';
  if (!request.is_put && options_.operation == Operation::kStaleGet) {
    out->append("?consistency=stale");
  }
  append_headers(endpoint, out);
  if (!request.is_put) {
    out->append("\r\n\r\n");
    return;
  }
  if (options_.is_conditional) out->append("\r\nIf-Match: *");
  out->append("\r\nContent-Length: ").append(std::to_string(options_.value_size));
  out->append("\r\n\r\n").append(random_value());
}

void Workload::append_headers(const Endpoint& endpoint, std::string* out) const {
  out->append(" HTTP/1.1\r\nHost: ").append(endpoint.text);
  if (!options_.token.empty()) out->append("\r\nAuthorization: Bearer ").append(options_.token);
}

void Workload::append_listing(uint64_t key_index, const Endpoint& endpoint,
                              std::string* out) const {
  out->append("GET /v1/kv?limit=10&prefix=").append(options_.key_prefix);
  out->append("&start=").append(key_at(key_index, options_));
  append_headers(endpoint, out);
  out->append("\r\n\r\n");
}

// Without conditions and with "abort", 200 means that both puts have committed.
void Workload::append_transaction(uint64_t key_index, const Endpoint& endpoint, std::string* out) {
  const std::string first = key_at(key_index, options_);
  const uint32_t first_shard = shard_of_key(first, options_.shards);
  std::string second = first;
  while (shard_of_key(second, options_.shards) == first_shard) {
    second = key_at(random() % options_.keys, options_);
  }
  std::string body = R"({"on_error":"abort","then":[{"put":{"key":")";
  body.append(first).append(R"(","value":")").append(random_value());
  body.append(R"("}},{"put":{"key":")");
  body.append(second).append(R"(","value":")").append(random_value()).append(R"("}}]})");
  out->append("POST /v1/txn");
  append_headers(endpoint, out);
  out->append("\r\nContent-Type: application/json\r\nContent-Length: ");
  out->append(std::to_string(body.size())).append("\r\n\r\n").append(body);
}

Workload::Verdict Workload::judge(const Request& request, int status, uint64_t body_size) const {
  const bool erases = options_.operation == Operation::kErase;
  if ((erases || options_.misses_keys) && status == 404) return Verdict::kSuccess;
  if (status < 200 || status > 299) return Verdict::kFailed;
  if (options_.operation == Operation::kTxn) return Verdict::kSuccess;
  if (options_.operation == Operation::kList) {
    return body_size > options_.value_size ? Verdict::kSuccess : Verdict::kWrongSize;
  }
  // What a write is answered with may have any body.
  if (request.is_put || erases || body_size == options_.value_size) return Verdict::kSuccess;
  return Verdict::kWrongSize;
}

// splitmix64 (Steele, Lea, Flood: "Fast splittable pseudorandom number generators").
uint64_t Workload::random() {
  uint64_t z = (random_state_ += 0x9e3779b97f4a7c15u);
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9u;
  z = (z ^ (z >> 27)) * 0x94d049bb133111ebu;
  return z ^ (z >> 31);
}

std::string_view Workload::random_value() {
  return std::string_view(value_pool_).substr(random() % kPoolSlack, options_.value_size);
}

}  // namespace grey::bench
