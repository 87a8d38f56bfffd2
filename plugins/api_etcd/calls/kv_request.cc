#include "calls/kv_request.h"

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <utility>

#include "grey/glue/bytes.h"
#include "wire/protobuf.h"

namespace grey::etcd {

namespace {

using Verb = KvVersionedVerb;

constexpr uint32_t kMaxTxnDepth = 32;

RpcStatus missing_key() {
  return invalid_request("key is not provided");
}

RpcStatus too_many_operations() {
  return invalid_request("too many operations in txn request");
}

uint32_t flag_if(bool is_set, KvVersionedFlag flag) {
  return is_set ? uint32_t{flag} : 0;
}

template <Message kMessage>
RpcStatus take_key(const MessageView<kMessage>& view, Verb verb, KvVersionedOperation* out) {
  out->verb = verb;
  out->key = view_of(view.bytes("key"));
  if (!view.is_valid()) return malformed_request();
  return out->key.size == 0 ? missing_key() : RpcStatus{};
}

RpcStatus decode_range(std::string_view bytes, KvProgram* program) {
  constexpr uint64_t kDescend = 2;
  const MessageView<Message::range_request> view(bytes);
  KvVersionedOperation& range = program->operations.emplace_back();
  if (RpcStatus status = take_key(view, Verb::range, &range); !status.ok()) return status;
  const auto order = static_cast<uint64_t>(view.integer("sort_order"));
  const auto target = static_cast<uint64_t>(view.integer("sort_target"));
  if (order > kDescend || target > static_cast<uint64_t>(KvVersionedField::value)) {
    return invalid_request("invalid sort option");
  }
  range.end = view_of(view.bytes("range_end"));
  range.field = static_cast<KvVersionedField>(target);
  range.number = view.integer("revision");
  range.limit = static_cast<uint64_t>(std::max<int64_t>(view.integer("limit"), 0));
  range.min_mod_revision = view.integer("min_mod_revision");
  range.max_mod_revision = view.integer("max_mod_revision");
  range.min_create_revision = view.integer("min_create_revision");
  range.max_create_revision = view.integer("max_create_revision");
  const bool has_filters = (range.min_mod_revision | range.max_mod_revision |
                            range.min_create_revision | range.max_create_revision) != 0;
  range.flags = flag_if(view.flag("keys_only"), kKvKeysOnly) |
                flag_if(view.flag("count_only"), kKvCountOnly) |
                flag_if(order == kDescend, kKvDescending) |
                flag_if(order == 0 && !has_filters, kKvSortPage);
  program->is_serializable = program->is_serializable && view.flag("serializable");
  return {};
}

RpcStatus decode_put(std::string_view bytes, KvProgram* program) {
  const MessageView<Message::put_request> view(bytes);
  KvVersionedOperation& put = program->operations.emplace_back();
  if (RpcStatus status = take_key(view, Verb::put, &put); !status.ok()) return status;
  put.value = view_of(view.bytes("value"));
  put.lease = view.integer("lease");
  if (view.flag("ignore_value") && put.value.size != 0) return invalid_request("value is provided");
  if (view.flag("ignore_lease") && put.lease != 0) return invalid_request("lease is provided");
  put.flags = flag_if(view.flag("prev_kv"), kKvWithItems) |
              flag_if(view.flag("ignore_value"), kKvKeepValue) |
              flag_if(view.flag("ignore_lease"), kKvKeepLease);
  program->is_serializable = false;
  return {};
}

RpcStatus decode_delete(std::string_view bytes, KvProgram* program) {
  const MessageView<Message::delete_request> view(bytes);
  KvVersionedOperation& erase = program->operations.emplace_back();
  erase.end = view_of(view.bytes("range_end"));
  erase.flags = flag_if(view.flag("prev_kv"), kKvWithItems);
  program->is_serializable = false;
  return take_key(view, Verb::erase, &erase);
}

RpcStatus decode_compare(std::string_view bytes, KvProgram* program) {
  const MessageView<Message::compare> view(bytes);
  KvVersionedOperation& compare = program->operations.emplace_back();
  if (RpcStatus status = take_key(view, Verb::compare, &compare); !status.ok()) return status;
  const std::array operands = {view.integer("version"), view.integer("create_revision"),
                               view.integer("mod_revision"), int64_t{0}, view.integer("lease")};
  const auto target = static_cast<uint64_t>(view.integer("target"));
  const auto result = static_cast<uint64_t>(view.integer("result"));
  if (target >= operands.size() || result > static_cast<uint64_t>(KvRelation::not_equal)) {
    return {GrpcCode::invalid_argument, "unknown target or result in a compare"};
  }
  compare.field = static_cast<KvVersionedField>(target + 1);
  compare.relation = static_cast<KvRelation>(result);
  compare.end = view_of(view.bytes("range_end"));
  compare.number = operands.at(target);
  if (compare.field == KvVersionedField::value) compare.value = view_of(view.bytes("value"));
  return {};
}

RpcStatus decode_txn(std::string_view bytes, uint32_t max_ops, uint32_t depth, KvProgram* program);

RpcStatus decode_operation(std::string_view bytes, uint32_t max_ops, uint32_t depth,
                           KvProgram* program) {
  const MessageView<Message::request_op> view(bytes);
  if (!view.is_valid()) return malformed_request();
  if (view.has("request_range")) return decode_range(view.bytes("request_range"), program);
  if (view.has("request_put")) return decode_put(view.bytes("request_put"), program);
  if (view.has("request_delete_range"))
    return decode_delete(view.bytes("request_delete_range"), program);
  if (!view.has("request_txn")) return invalid_request("key not found");
  // etcd reads linearizably for a nested transaction, whatever its ranges say.
  program->is_serializable = false;
  return decode_txn(view.bytes("request_txn"), max_ops, depth + 1, program);
}

RpcStatus decode_txn(std::string_view bytes, uint32_t max_ops, uint32_t depth, KvProgram* program) {
  if (depth > kMaxTxnDepth) return too_many_operations();
  std::array<std::vector<std::string_view>, 3> parts;  // as in the schema
  size_t longest = 0;
  const bool is_valid =
      visit_fields(Message::txn_request, bytes, [&](size_t index, const FieldValue& value) {
        parts.at(index).push_back(value.bytes);
        longest = std::max(longest, parts.at(index).size());
        return longest <= max_ops;
      });
  if (!is_valid) return longest > max_ops ? too_many_operations() : malformed_request();
  std::vector<KvVersionedOperation>& operations = program->operations;
  const size_t own = operations.size();
  operations.emplace_back().verb = Verb::txn;
  std::array<uint32_t, 3> counts{};
  for (size_t part = 0; part < parts.size(); ++part) {
    const size_t before = operations.size();
    for (const std::string_view each : parts.at(part)) {
      if (operations.size() >= kMaxVersionedOperations) return too_many_operations();
      RpcStatus status =
          part == 0
              ? decode_compare(each, program)
              : decode_operation(each, max_ops - static_cast<uint32_t>(longest), depth, program);
      if (!status.ok()) return status;
    }
    counts.at(part) = static_cast<uint32_t>(operations.size() - before);
  }
  operations[own].compare_count = counts[0];
  operations[own].then_count = counts[1];
  operations[own].else_count = counts[2];
  return {};
}

using Branch = std::span<const KvVersionedOperation>;

// What a branch may write, whichever way its nested transactions go.
struct Writes {
  std::set<std::string_view> puts;
  std::vector<const KvVersionedOperation*> deletes;

  // False if the key may be written already.
  bool add_put(std::string_view key) {
    const auto covers = [key](const KvVersionedOperation* range) {
      if (range->end.size == 0) return key == text_of(range->key);
      return key >= text_of(range->key) && key < text_of(range->end);
    };
    return puts.insert(key).second && std::ranges::none_of(deletes, covers);
  }
};

std::pair<Branch, Branch> branches_of(Branch txn) {
  const KvVersionedOperation& first = txn.front();
  return {txn.subspan(1 + first.compare_count, first.then_count),
          txn.subspan(1 + first.compare_count + first.then_count, first.else_count)};
}

// In etcd's order: a branch's own deletes, its nested transactions, and then its own puts.
bool collect_writes(Branch branch, Writes* writes) {
  std::vector<Branch> nested;
  std::vector<std::string_view> puts;
  for (size_t i = 0; i < branch.size(); ++i) {
    const KvVersionedOperation& each = branch[i];
    if (each.verb == Verb::erase) writes->deletes.push_back(&each);
    if (each.verb == Verb::put) puts.push_back(text_of(each.key));
    if (each.verb == Verb::txn) nested.push_back(branch.subspan(i));
    i += each.compare_count + each.then_count + each.else_count;
  }
  const auto add_put = [writes](std::string_view key) { return writes->add_put(key); };
  for (const Branch txn : nested) {
    const auto [then, otherwise] = branches_of(txn);
    Writes first;
    Writes second;
    if (!collect_writes(then, &first) || !collect_writes(otherwise, &second)) return false;
    first.puts.merge(second.puts);
    if (!std::ranges::all_of(first.puts, add_put)) return false;
    writes->deletes.insert(writes->deletes.end(), first.deletes.begin(), first.deletes.end());
    writes->deletes.insert(writes->deletes.end(), second.deletes.begin(), second.deletes.end());
  }
  return std::ranges::all_of(puts, add_put);
}

}  // namespace

RpcStatus decode_kv_request(Message message, std::string_view bytes, uint32_t max_txn_ops,
                            KvProgram* out) {
  if (message == Message::range_request) return decode_range(bytes, out);
  if (message == Message::put_request) return decode_put(bytes, out);
  if (message == Message::delete_request) return decode_delete(bytes, out);
  out->operations.reserve(4);
  if (RpcStatus status = decode_txn(bytes, max_txn_ops, 0, out); !status.ok()) return status;
  const auto [then, otherwise] = branches_of(out->operations);
  for (const Branch branch : {then, otherwise}) {
    Writes writes;
    if (branch.size() > 1 && !collect_writes(branch, &writes))
      return invalid_request("duplicate key given in txn request");
  }
  return {};
}

}  // namespace grey::etcd
