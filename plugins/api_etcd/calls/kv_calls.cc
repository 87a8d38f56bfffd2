#include "calls/kv_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "calls/kv_request.h"
#include "grey/kv_watch.h"

namespace grey::etcd {

namespace {

using Verb = KvVersionedVerb;
using Items = std::span<const KvVersionedItem>;

// An operation's verb, and the index behind its nested operations.
struct Shape {
  Verb verb;
  uint32_t end;
};

Items items_of(const KvVersionedResult& result) {
  return {result.items, result.item_count};
}

template <Message kResponse>
void write_items(Items items, MessageWriter<kResponse>* out,
                 typename MessageWriter<kResponse>::Name name) {
  for (const KvVersionedItem& item : items) {
    MessageWriter<Message::key_value> kv(out, name);
    write_item(item, &kv);
  }
}

// Writes the fields after the header, taking the results one by one.
class ResultWriter {
 public:
  ResultWriter(std::span<const Shape> shapes, const KvVersionedResponse& response)
      : shapes_(shapes), results_(response.results, response.result_count) {}

  void write(MessageWriter<Message::range_response>* out) {
    const KvVersionedResult& result = take();
    write_items(items_of(result), out, "kvs");
    out->integer("more", result.more);
    out->integer("count", result.count);
  }
  void write(MessageWriter<Message::put_response>* out) {
    write_items(items_of(take()), out, "prev_kv");
  }
  void write(MessageWriter<Message::delete_response>* out) {
    const KvVersionedResult& result = take();
    out->integer("deleted", result.count);
    write_items(items_of(result), out, "prev_kvs");
  }
  void write(MessageWriter<Message::txn_response>* out) {
    const KvVersionedResult& txn = take();
    out->integer("succeeded", txn.more);
    while (!results_.empty() && results_.front().operation < shapes_[txn.operation].end) {
      MessageWriter<Message::response_op> response(out, "responses");
      const Verb verb = shapes_[results_.front().operation].verb;
      if (verb == Verb::range) {
        write_nested<Message::range_response>(&response, "response_range");
      } else if (verb == Verb::put) {
        write_nested<Message::put_response>(&response, "response_put");
      } else if (verb == Verb::erase) {
        write_nested<Message::delete_response>(&response, "response_delete_range");
      } else {
        MessageWriter<Message::txn_response> nested(&response, "response_txn");
        nested.empty_message("header");
        write(&nested);
      }
    }
  }

 private:
  const KvVersionedResult& take() { return std::exchange(results_, results_.subspan(1)).front(); }

  template <Message kResponse>
  void write_nested(MessageWriter<Message::response_op>* parent,
                    FieldName<Message::response_op> name) {
    MessageWriter<kResponse> out(parent, name);
    {
      MessageWriter<Message::header> header(&out, "header");
      header.integer("revision", results_.front().revision);
    }
    write(&out);
  }

  const std::span<const Shape> shapes_;
  std::span<const KvVersionedResult> results_;
};

uint64_t response_bytes_of(const KvVersionedResponse& response) {
  constexpr uint64_t kOverheadBytes = 64;
  uint64_t bytes = 0;
  for (const KvVersionedResult& result : std::span(response.results, response.result_count)) {
    bytes += kOverheadBytes;
    for (const KvVersionedItem& item : items_of(result)) {
      bytes += kOverheadBytes + item.key.size + item.value.size;
    }
  }
  return bytes;
}

template <Message kRequest, Message kResponse>
class KvCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view request) override {
    KvProgram program;
    const RpcStatus status =
        decode_kv_request(kRequest, request, endpoint().settings.max_txn_ops, &program);
    if (!status.ok()) return finish(status);
    if constexpr (kRequest == Message::txn_request) {
      shapes_.reserve(program.operations.size());
      for (const KvVersionedOperation& each : program.operations) {
        shapes_.push_back({each.verb, static_cast<uint32_t>(shapes_.size()) + 1 +
                                          each.compare_count + each.then_count + each.else_count});
      }
    }
    if constexpr (kRequest == Message::delete_request) program.operations[0].flags |= kKvInParts;
    writes_ = std::ranges::any_of(program.operations, [](const KvVersionedOperation& each) {
      return each.verb == Verb::put || each.verb == Verb::erase;
    });
    submit(program.operations,
           program.is_serializable ? local_consistency() : KvConsistency::linearizable,
           [this](const KvVersionedResponse& response) { responded(response); });
  }

  void responded(const KvVersionedResponse& response) {
    if (response.code != KvCode::ok) return finish(status_of(response.code, response.message));
    if (writes_) endpoint().note_write(setting().loop->now_ns());
    std::string message = new_message(response_bytes_of(response));
    MessageWriter<kResponse> out(&message);
    write_header(&out, response.status.revision, response.status.term);
    ResultWriter(shapes_, response).write(&out);
    respond(std::move(message));
  }

  std::vector<Shape> shapes_;  // of a transaction
  bool writes_ = false;
};

// The space is freed in the background, also for a `physical` request.
class CompactCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view request) override {
    const MessageView<Message::compact_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    KvVersionedOperation compact = operation_of(Verb::compact);
    compact.number = view.integer("revision");
    submit({&compact, 1}, KvConsistency::linearizable,
           [this, revision = compact.number](const KvVersionedResponse& response) {
             responded(revision, response);
           });
  }

  void responded(int64_t revision, const KvVersionedResponse& response) {
    // Before its first compaction, etcd accepts one at revision 0.
    const bool is_void = revision == 0 && response.code == static_cast<KvCode>(kKvCompacted) &&
                         response.status.compacted == 0;
    if (response.code != KvCode::ok && !is_void)
      return finish(status_of(response.code, response.message));
    std::string message = new_message();
    MessageWriter<Message::header_response> out(&message);
    write_header(&out, response.status.revision, response.status.term);
    respond(std::move(message));
  }
};

}  // namespace

constexpr MakeCall kMakePut = make_call<KvCall<Message::put_request, Message::put_response>>;
constexpr MakeCall kMakeDeleteRange =
    make_call<KvCall<Message::delete_request, Message::delete_response>>;
constexpr MakeCall kMakeTxn = make_call<KvCall<Message::txn_request, Message::txn_response>>;
constexpr MakeCall kMakeCompact = make_call<CompactCall>;

}  // namespace grey::etcd
