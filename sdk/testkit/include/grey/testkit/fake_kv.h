// A key-value service for tests of client APIs.
#ifndef GREY_TESTKIT_FAKE_KV_H_
#define GREY_TESTKIT_FAKE_KV_H_

#include <algorithm>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/kv.h"
#include "grey/kv_txn.h"
#include "grey/testkit/extensible.h"
#include "grey/testkit/fake_host.h"

namespace grey::testkit {

// Answers with what the test set, and keeps what it was asked.
class FakeKv final : public Extensible<KvService> {
 public:
  void submit(Loop* loop, const KvRequest* request, KvDone* done) noexcept override {
    requests.push_back(*request);
    revisions.emplace_back(request->revisions, request->revisions + request->revision_count);
    keys.push_back(string_of(view_of(request->key)));
    values.push_back(string_of(view_of(request->value)));
    most_under_way = std::max(most_under_way, ++under_way_);
    auto answer = [this, done] {
      --under_way_;
      KvResponse response = {};
      response.struct_size = sizeof(response);
      response.code = code;
      response.revision = 12;
      response.age_ms = 34;
      response.message = "because";
      const Buffer bytes = Buffer::copy_of(value);
      response.value = bytes.ref();
      done->done(&response);
    };
    if (hold) {
      held.push_back(answer);
    } else {
      post(loop, answer);
    }
  }
  void submit_range(Loop* loop, const KvRangeRequest* request,
                    KvRangeDone* done) noexcept override {
    ranges.push_back(*request);
    starts.push_back(string_of(request->start));
    ends.push_back(string_of(request->end));
    post(loop, [this, done, is_refused = ranges.size() > served_ranges] {
      if (is_refused) return done->done(range_refusal, "because", nullptr, 0, false, 0);
      const KvItem items[] = {{view_of("a"), view_of("1"), 5, 0},
                              {view_of("a\xff"), view_of("\xff"), 6, 0}};
      done->done(KvCode::ok, "", items, 2, true, range_age_ms);
    });
  }
  void document(Loop* loop, const char* name, KvDocumentDone* done) noexcept override {
    documents.push_back(name);
    post(loop, [done] { done->done(200, view_of("{}")); });
  }
  void act(Loop* loop, const char* name, ByteView, uint64_t deadline_ns,
           KvDocumentDone* done) noexcept override {
    act_deadline_ns = deadline_ns;
    documents.push_back(name);
    post(loop, [done] { done->done(501, view_of("{}")); });
  }

  KvCode code = KvCode::ok;
  uint64_t act_deadline_ns = 0;
  uint64_t range_age_ms = 56;
  size_t served_ranges = SIZE_MAX;  // later ones fail with `range_refusal`
  KvCode range_refusal = KvCode::busy;
  std::string value = "bytes";
  size_t most_under_way = 0;
  bool hold = false;  // answers wait in `held` until the test calls or posts them
  std::deque<std::function<void()>> held;
  std::vector<KvRequest> requests;
  std::vector<std::vector<uint64_t>> revisions;  // of their conditions
  std::vector<std::string> keys, values, starts, ends, documents;
  std::vector<KvRangeRequest> ranges;

 private:
  size_t under_way_ = 0;
};

// Likewise; `asked` has a line for each compare and operation: its branch, kind or verb, key and
// the rest.
class FakeTxns final : public Service<KvTxns> {
 public:
  void submit(Loop* loop, const KvTxnRequest* request, KvTxnDone* done) noexcept override {
    for (uint32_t i = 0; i < request->compare_count; ++i) {
      const KvCompare& compare = request->compares[i];
      asked += "if " + std::to_string(static_cast<uint32_t>(compare.kind)) + " " +
               string_of(view_of(compare.key)) + " " + std::to_string(compare.revision) + " " +
               string_of(view_of(compare.value)) + "\n";
    }
    add("then ", request->then_operations, request->then_count);
    add("else ", request->else_operations, request->else_count);
    post(loop, [this, done] {
      done->done(code, "because", held ? 1 : 0, results.data(),
                 static_cast<uint32_t>(results.size()));
    });
  }
  void add(const char* branch, const KvTxnOperation* operations, uint32_t count) {
    for (uint32_t i = 0; i < count; ++i) {
      asked += branch + std::to_string(static_cast<uint32_t>(operations[i].verb)) + " " +
               string_of(view_of(operations[i].key)) + " " +
               string_of(view_of(operations[i].value)) + "\n";
    }
  }

  KvCode code = KvCode::ok;
  bool held = true;
  std::vector<KvTxnResult> results;
  std::string asked;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_FAKE_KV_H_
