#include "paged_writes.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace grey::http {
namespace {

constexpr uint64_t kWritePageBytes = 256 << 10;
constexpr uint64_t kLargestPagedWrite = 16 << 10;  // larger ones gain little

}  // namespace

// The context stays valid until the last write has had its response.
class PagedWrites::Page final : private KvTransactionDone {
 public:
  Page(const ApiContext* context, Loop* loop, KvBatching* batching, uint64_t deadline_ns)
      : context_(context), loop_(loop), batching_(batching), deadline_ns_(deadline_ns) {}

  // Returns whether the page is full.
  bool add(const KvRequest& request, KvDone* done) {
    writes_.push_back(
        {request.operation, request.ttl_ms, Buffer(request.key), Buffer(request.value), done});
    bytes_ += request.key.size + request.value.size;
    // A transaction may have twice the largest value.
    return writes_.size() == kMaxTxnParts ||
           bytes_ >= std::min(kWritePageBytes, context_->max_value_bytes);
  }

  static void submit(std::unique_ptr<Page> page) {
    if (page->writes_.size() == 1) return page->submit_singly();
    page.release()->submit_transaction();
  }

 private:
  struct Write {
    KvOperation operation;
    uint64_t ttl_ms;
    Buffer key;
    Buffer value;
    KvDone* done;
  };

  void submit_transaction() {
    std::vector<KvTxnOperation> operations;
    operations.reserve(writes_.size());
    for (const Write& write : writes_) {
      const auto verb = static_cast<KvTxnVerb>(write.operation);
      operations.push_back(
          {verb, kKvInOrder, write.ttl_ms, {}, write.key.ref(), write.value.ref()});
    }
    operations.front().flags |= kKvWithoutLocks;  // the shard may have split meanwhile
    KvTxnRequest request = {};
    request.struct_size = sizeof(request);
    request.deadline_ns = deadline_ns_;
    request.then_operations = operations.data();
    request.then_count = static_cast<uint32_t>(operations.size());
    KvTxnOptions options = {};
    options.struct_size = sizeof(options);
    options.request_count = operations.size();
    context_->txns->submit(loop_, &request, &options, this);
  }

  void submit_singly() {
    for (const Write& write : writes_) {
      KvRequest request = {};
      request.struct_size = sizeof(request);
      request.operation = write.operation;
      request.ttl_ms = write.ttl_ms;
      request.deadline_ns = deadline_ns_;
      request.key = write.key.ref();
      request.value = write.value.ref();
      context_->kv->submit(loop_, &request, write.done);
    }
  }

  void done(const KvTxnResponse* outcome) noexcept override {
    const std::unique_ptr<Page> self(this);
    const bool was_admitted = outcome->code == KvCode::ok || outcome->code == KvCode::no_space ||
                              outcome->code == KvCode::too_large;
    const bool has_run = outcome->code == KvCode::ok && outcome->held != 0 &&
                         outcome->result_count == writes_.size();
    if (!has_run && outcome->code != KvCode::unknown_outcome) {
      if (was_admitted) batching_->refund(writes_.size());
      return submit_singly();
    }
    for (size_t i = 0; i < writes_.size(); ++i) {
      KvResponse response = {};
      response.struct_size = sizeof(response);
      response.code = has_run ? outcome->results[i].code : outcome->code;
      response.revision = has_run ? outcome->results[i].revision : 0;
      response.message = has_run ? "" : outcome->message;
      writes_[i].done->done(&response);
    }
  }

  const ApiContext* const context_;
  Loop* const loop_;
  KvBatching* const batching_;
  const uint64_t deadline_ns_;
  std::vector<Write> writes_;
  uint64_t bytes_ = 0;
};

PagedWrites::PagedWrites(const ApiContext* context, Loop* loop)
    : context_(context),
      loop_(loop),
      batching_(context->txns ? query_interface<KvBatching>(context->txns) : Ref<KvBatching>()) {}

PagedWrites::~PagedWrites() = default;

bool PagedWrites::forms_pages() const {
  return batching_ && batching_->has_watch_flags() != 0;
}

void PagedWrites::add(const KvRequest& request, KvDone* done) {
  if (!forms_pages() || request.key.size + request.value.size > kLargestPagedWrite) {
    return context_->kv->submit(loop_, &request, done);
  }
  const auto entry = pages_.try_emplace(batching_->shard_of(view_of(request.key))).first;
  std::unique_ptr<Page>& page = entry->second;
  if (!page) page = std::make_unique<Page>(context_, loop_, batching_.get(), request.deadline_ns);
  if (page->add(request, done)) Page::submit(std::move(pages_.extract(entry).mapped()));
}

void PagedWrites::submit() {
  for (auto& [shard, page] : std::exchange(pages_, {})) Page::submit(std::move(page));
}

}  // namespace grey::http
