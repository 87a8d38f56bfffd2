// What an etcd client sends, as protobuf and as JSON. The first byte selects the message. A request
// that the plugin accepts must be a command that every replica can decode.
#include <boost/json/parse.hpp>
#include <cstdlib>

#include "calls/kv_request.h"
#include "member_directory.h"
#include "monitoring/health_checks.h"
#include "shard/txn_table.h"
#include "shard/versioned/erased_deletions.h"
#include "shard/versioned/keyspace_command.h"
#include "shard/versioned/keyspace_keys.h"
#include "shard/versioned/keyspace_reply.h"
#include "wire/json_mapping.h"
#include "wire/json_reader.h"
#include "wire/protobuf.h"

namespace grey::etcd {
namespace {

constexpr uint32_t kMaxTxnOps = 128;
constexpr std::string_view kRoot = "__keyspace__/{a}";

void require(bool condition) {
  if (!condition) std::abort();
}

void decode_request(Message message, std::string_view bytes) {
  (void)visit_fields(message, bytes, [](size_t, const FieldValue&) { return true; });
  if (message != Message::range_request && message != Message::put_request &&
      message != Message::delete_request && message != Message::txn_request) {
    return;
  }
  KvProgram program;
  if (!decode_kv_request(message, bytes, kMaxTxnOps, &program).ok()) return;
  const Buffer encoded = kv::encode_keyspace_command(kRoot, program.operations);
  kv::KeyspaceCommand command;
  require(kv::decode_keyspace_command(encoded.view(), &command));
  require(command.operations.size() == program.operations.size());
}

void decode_json(Message message, std::string_view text) {
  std::string bytes;
  if (!protobuf_from_json(message, &text, &bytes).empty()) return;
  require(visit_fields(message, bytes, [](size_t, const FieldValue&) { return true; }));
  decode_request(message, bytes);
  std::string again;
  append_json(message, bytes, &again);
  boost::system::error_code error;
  (void)boost::json::parse(again, error);
  require(!error);
}

// What other nodes send, and what the engine stores.
void decode_internal(std::string_view bytes) {
  (void)decode_announcement(view_of(bytes));
  (void)decode_member_addresses("", view_of(bytes));
  (void)HealthQuery(bytes).evaluate(KvKeyspaceReport{}, false);
  kv::KeyspaceCommand command;
  (void)kv::decode_keyspace_command(view_of(bytes), &command);
  (void)kv::keyspace_command_head(view_of(bytes));
  (void)kv::KeyspaceReply().decode(Buffer::copy_of(view_of(bytes)));
  kv::KeyspaceState state;
  (void)kv::decode_keyspace_state(bytes, {}, &state);
  kv::ErasedDeletions deletions;
  (void)deletions.decode(bytes);
  kv::Version version;
  (void)kv::decode_version(bytes, &version);
  (void)kv::decode_change_key(kRoot, bytes);
  std::string key;
  int64_t revision = 0;
  (void)kv::decode_old_version_key(bytes, &key, &revision);
  require(kv::decode_old_version_key(kv::old_version_key(bytes, 7), &key, &revision));
  require(key == bytes && revision == 7);
}

}  // namespace
}  // namespace grey::etcd

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace etcd = grey::etcd;
  if (size == 0) return 0;
  const auto message = static_cast<etcd::Message>(data[0] % std::size(etcd::schema::kMessages));
  const std::string_view input = grey::text_of(grey::ByteView{data + 1, size - 1});
  etcd::decode_request(message, input);
  etcd::decode_json(message, input);
  etcd::decode_internal(input);
  return 0;
}
