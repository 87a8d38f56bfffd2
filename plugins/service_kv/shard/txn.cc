#include "shard/txn.h"

#include <algorithm>

#include "grey/glue/wire.h"
#include "grey/kv_batching.h"
#include "shard/command_type.h"

namespace grey::kv {
namespace {

constexpr uint8_t kTxnVersion = 1;
constexpr uint64_t kTxnHeaderBytes = 4;
// The kind that encodes a get of a version. As a flag it would require a stamp.
constexpr uint8_t kVersionGetKind = 6;
// The flags byte is full, so the watch flags are the two highest bits of the kind.
constexpr uint32_t kWatchFlagsShift = 11;
constexpr uint8_t kKindMask = 0x3f;
static_assert(kKvIfUnwatched >> kWatchFlagsShift == 0x40 && kKvInOrder >> kWatchFlagsShift == 0x80);

bool is_sound(const TxnOperation& operation) {
  if (operation.key.size == 0) return false;
  const bool stores_value = verb_traits(operation.verb).stores_value;
  if (operation.lease != kNoLease && (!stores_value || operation.ttl_ms != 0)) return false;
  if (operation.verb == TxnVerb::add) return operation.value.size == sizeof(int64_t);
  return stores_value || operation.value.size == 0;
}

struct ByteCounter {
  using value_type = uint8_t;
  void append(const uint8_t* /*data*/, uint64_t size) { bytes += size; }
  uint64_t bytes = 0;
};

template <typename Bytes>
void put_operations(const std::vector<TxnOperation>& operations, WireWriter<Bytes>* writer) {
  for (const TxnOperation& operation : operations) {
    const uint32_t kind =
        operation.gets_version ? kVersionGetKind : static_cast<uint8_t>(operation.verb);
    const uint32_t watch_bits = (operation.flags & kKvWatchFlags) >> kWatchFlagsShift;
    writer->number(static_cast<uint8_t>(kind | watch_bits));
    writer->number(static_cast<uint8_t>(operation.flags));
    writer->number(operation.ttl_ms);
    writer->raw(view_of_lease(operation.lease));
    writer->bytes(operation.key);
    const bool has_most = verb_traits(operation.verb).rewrites_value;
    const uint64_t head_bytes = has_most ? sizeof(operation.most) : 0;
    writer->number(static_cast<uint32_t>(head_bytes + operation.value.size));
    if (head_bytes != 0) writer->number(operation.most);
    writer->raw(operation.value);
  }
}

template <typename Bytes>
void put_txn(const Txn& txn, Bytes* out) {
  WireWriter writer(out);
  writer.number(static_cast<uint8_t>(CommandType::txn));
  writer.number(kTxnVersion);
  writer.number(txn.is_stamped() ? kStamped : uint8_t{0});
  writer.number(static_cast<uint8_t>(txn.puts_blindly));
  if (txn.is_stamped()) writer.number(txn.stamp);
  writer.number(static_cast<uint32_t>(txn.compares.size()));
  writer.number(static_cast<uint32_t>(txn.then.size()));
  writer.number(static_cast<uint32_t>(txn.otherwise.size()));
  for (const TxnCompare& compare : txn.compares) {
    writer.number(static_cast<uint8_t>(compare.kind));
    writer.number(compare.revision);
    writer.bytes(compare.key);
    writer.bytes(compare.value);
  }
  put_operations(txn.then, &writer);
  put_operations(txn.otherwise, &writer);
}

// False: something that only a newer build knows.
bool take_operations(uint32_t count, WireReader* reader, std::vector<TxnOperation>* out) {
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    TxnOperation operation;
    const uint32_t kind = reader->number<uint8_t>();
    const auto verb = static_cast<uint8_t>(kind & kKindMask);
    const auto flags = reader->number<uint8_t>();
    operation.ttl_ms = reader->number<uint64_t>();
    operation.lease = read_lease_id(reader);
    operation.gets_version = verb == kVersionGetKind;
    operation.verb = operation.gets_version ? TxnVerb::get : static_cast<TxnVerb>(verb);
    operation.flags = flags | ((kind << kWatchFlagsShift) & kKvWatchFlags);
    operation.key = reader->bytes();
    operation.value = reader->bytes();
    if (verb > kVersionGetKind || (flags & ~verb_traits(operation.verb).flags) != 0 ||
        (operation.verb == TxnVerb::get && kind != verb)) {
      return false;
    }
    if (verb_traits(operation.verb).rewrites_value) {
      WireReader value(operation.value);
      operation.most = value.number<uint64_t>();
      operation.value = value.rest();
      if (!value.ok()) reader->spoil();
    }
    if (!is_sound(operation)) reader->spoil();
    out->push_back(operation);
  }
  return true;
}

void take_compares(uint32_t count, WireReader* reader, std::vector<TxnCompare>* out) {
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    TxnCompare compare;
    const auto kind = reader->number<uint8_t>();
    compare.kind = static_cast<CompareKind>(kind);
    compare.revision = reader->number<uint64_t>();
    compare.key = reader->bytes();
    compare.value = reader->bytes();
    if (kind < static_cast<uint8_t>(CompareKind::revision_is) ||
        kind > static_cast<uint8_t>(CompareKind::version_is) || compare.key.size == 0) {
      reader->spoil();
    }
    out->push_back(compare);
  }
}

}  // namespace

bool Txn::erases_neighbours() const {
  constexpr size_t kFewestErases = 12;  // their gets cost as much as a scan
  const auto erases = [](const TxnOperation& each) { return each.verb == TxnVerb::erase; };
  const auto key_of = [](const TxnOperation& each) { return text_of(each.key); };
  return then.size() >= kFewestErases && compares.empty() && otherwise.empty() &&
         std::ranges::all_of(then, erases) && std::ranges::is_sorted(then, {}, key_of);
}

bool Txn::puts() const {
  const auto put = [](const TxnOperation& operation) { return verb_traits(operation.verb).puts(); };
  return std::any_of(then.begin(), then.end(), put) ||
         std::any_of(otherwise.begin(), otherwise.end(), put);
}

bool Txn::only_reads() const {
  const auto get = [](const TxnOperation& operation) { return operation.verb == TxnVerb::get; };
  return std::all_of(then.begin(), then.end(), get) &&
         std::all_of(otherwise.begin(), otherwise.end(), get);
}

bool needs_time_level(const TxnOperation& operation) {
  return operation.ttl_ms != 0 || (operation.flags & ~kKvWatchFlags) != 0 ||
         operation.verb > TxnVerb::erase || operation.lease != kNoLease;
}

bool Txn::is_stamped() const {
  return std::any_of(then.begin(), then.end(), needs_time_level) ||
         std::any_of(otherwise.begin(), otherwise.end(), needs_time_level);
}

bool Txn::needs_txn_level() const {
  const auto newer = [](const TxnCompare& each) { return each.kind >= CompareKind::at_least; };
  const auto uses_newer = [](const TxnOperation& each) {
    return each.gets_version || each.lease != kNoLease;
  };
  return std::ranges::any_of(compares, newer) || std::ranges::any_of(then, uses_newer) ||
         std::ranges::any_of(otherwise, uses_newer);
}

Buffer encode_txn(const Txn& txn) {
  ByteCounter counter;
  put_txn(txn, &counter);
  Buffer encoded = Buffer::allocate(counter.bytes);
  WireMemory memory(encoded.mutable_data());
  put_txn(txn, &memory);
  return encoded;
}

bool is_txn(ByteView command) {
  return has_type(command, CommandType::txn);
}

uint64_t txn_stamp_offset(ByteView command) {
  const bool has_one = is_txn(command) && command.size >= kTxnHeaderBytes + sizeof(ShardTime) &&
                       command.data[2] == kStamped;
  return has_one ? kTxnHeaderBytes : 0;
}

Status decode_txn(ByteView bytes, Txn* out) {
  *out = Txn{};
  WireReader reader(bytes);
  reader.number<uint8_t>();
  const auto version = reader.number<uint8_t>();
  const auto flags = reader.number<uint8_t>();
  const auto is_blind = reader.number<uint8_t>();
  out->puts_blindly = is_blind != 0;
  if (flags == kStamped) out->stamp = reader.number<uint64_t>();
  const auto compares = reader.number<uint32_t>();
  const auto then = reader.number<uint32_t>();
  const auto otherwise = reader.number<uint32_t>();
  const Status newer =
      make_status(StatusCode::incompatible,
                  "the log contains a transaction from a newer version; upgrade this node");
  if (reader.ok() && (version != kTxnVersion || (flags | kStamped) != kStamped || is_blind > 1))
    return newer;
  take_compares(compares, &reader, &out->compares);
  if (!take_operations(then, &reader, &out->then) ||
      !take_operations(otherwise, &reader, &out->otherwise)) {
    return newer;
  }
  if (reader.done() && out->is_stamped() == (flags == kStamped)) return ok_status();
  return make_status(StatusCode::corruption, "malformed transaction");
}

size_t encoded_size(const std::vector<TxnOutcome>& outcomes) {
  constexpr size_t kFixedBytes = sizeof(uint8_t) + 2 * sizeof(uint64_t) + sizeof(uint32_t);
  size_t bytes = sizeof(uint32_t);
  for (const TxnOutcome& outcome : outcomes) bytes += kFixedBytes + outcome.value.size;
  return bytes;
}

void write_outcomes(const std::vector<TxnOutcome>& outcomes, WireWriter<WireMemory>* writer) {
  writer->number(static_cast<uint32_t>(outcomes.size()));
  for (const TxnOutcome& outcome : outcomes) {
    writer->number(static_cast<uint8_t>(outcome.code));
    writer->number(outcome.revision);
    writer->number(outcome.ttl_ms);
    writer->bytes(outcome.value);
  }
}

std::vector<TxnOutcome> read_outcomes(WireReader* reader) {
  std::vector<TxnOutcome> outcomes;
  const auto count = reader->number<uint32_t>();
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    TxnOutcome& outcome = outcomes.emplace_back();
    outcome.code = static_cast<KvCode>(reader->number<uint8_t>());
    outcome.revision = reader->number<uint64_t>();
    outcome.ttl_ms = reader->number<uint64_t>();
    outcome.value = reader->bytes();
    if (outcome.code > KvCode::internal) reader->spoil();
  }
  return outcomes;
}

Buffer encode_txn_result(const TxnResult& result) {
  Buffer encoded = Buffer::allocate(2 * sizeof(uint8_t) + encoded_size(result.outcomes));
  WireMemory memory(encoded.mutable_data());
  WireWriter writer(&memory);
  writer.number(static_cast<uint8_t>(result.succeeded ? 1 : 2));
  writer.number(uint8_t{0});  // repeated
  write_outcomes(result.outcomes, &writer);
  return encoded;
}

bool decode_txn_result(ByteView bytes, TxnResult* out) {
  WireReader reader(bytes);
  const auto branch = reader.number<uint8_t>();
  reader.number<uint8_t>();
  *out = {branch == 1, read_outcomes(&reader)};
  return reader.done() && (branch == 1 || branch == 2);
}

}  // namespace grey::kv
