#include "durable_engine.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"

namespace grey::sim {
namespace {

using Records = EnginePartition::Records;

void complete_later(Loop* loop, Completion* done, Status status = ok_status()) {
  post(loop, [done, status] { done->complete(status); });
}

// Releases `records` before the callback, whose writes would otherwise copy the whole partition.
void scan_records(std::shared_ptr<const Records> records, const ScanRequest& request,
                  ScanDone* done) {
  const std::string start = string_of(request.start);
  const std::string end = string_of(request.end);
  auto first = records->lower_bound(start);
  auto last = end.empty() ? records->end() : records->lower_bound(std::max(start, end));
  std::vector<ScanItem> items;
  uint64_t bytes = 0;
  bool has_more = false;
  while (first != last) {
    const auto& [key, stored] = request.reverse != 0 ? *--last : *first++;
    ByteView value = request.keys_only != 0 ? ByteView{} : view_of(stored);
    if (request.value_head != 0) value.size = std::min<uint64_t>(value.size, request.value_head);
    bytes += key.size() + value.size;
    has_more = !items.empty() && (items.size() >= request.max_items || bytes > request.max_bytes);
    if (has_more) break;
    items.push_back({view_of(key), value});
  }
  std::vector<uint8_t> page(bytes);
  uint8_t* next = page.data();
  for (ScanItem& item : items) {
    for (ByteView* part : {&item.key, &item.value})
      part->data = std::exchange(next, std::copy_n(part->data, part->size, next));
  }
  records.reset();
  done->page(ok_status(), items.data(), static_cast<uint32_t>(items.size()), has_more);
}

class PartitionView final : public Implements<StorageView> {
 public:
  explicit PartitionView(EnginePartition content, uint32_t page_keys = UINT32_MAX,
                         uint32_t fork_page_keys = UINT32_MAX)
      : content_(std::move(content)), page_keys_(page_keys), fork_page_keys_(fork_page_keys) {}

  void position(uint64_t* applied_index, uint64_t* applied_term) noexcept override {
    *applied_index = content_.applied_index;
    *applied_term = content_.applied_term;
  }
  void submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept override {
    constexpr uint32_t kForkPageItems = 8192;  // identifies the scans of split/fork/fork_job.cc
    ScanRequest copy = *request;
    if (copy.max_items == kForkPageItems)
      copy.max_items = std::min(copy.max_items, fork_page_keys_);
    const bool of_users = copy.end.size != 0 && copy.end.data[0] != 0;
    if (of_users) copy.max_items = std::min(copy.max_items, page_keys_);
    post(loop, [records = content_.records, copy, done]() mutable {
      scan_records(std::move(records), copy, done);
    });
  }

 private:
  EnginePartition content_;
  uint32_t page_keys_;
  uint32_t fork_page_keys_;
};

}  // namespace

class DurableEngine::Import final : public Implements<StorageImport> {
 public:
  Import(DurableEngine* engine, uint32_t partition, EnginePartition content)
      : engine_(engine), partition_(partition), content_(std::move(content)) {}

  ByteView progress() noexcept override { return {}; }
  void submit_add(Loop* loop, const ScanItem* items, uint32_t count, ByteView,
                  Completion* done) noexcept override {
    for (uint32_t i = 0; i < count; ++i) {
      content_.records->emplace(string_of(items[i].key), string_of(items[i].value));
    }
    complete_later(loop, done);
  }
  void submit_commit(Loop* loop, Completion* done) noexcept override {
    engine_->replace(partition_, content_);
    complete_later(loop, done);
  }

 private:
  DurableEngine* engine_;
  uint32_t partition_;
  EnginePartition content_;
};

void DurableEngine::replace(uint32_t partition, EnginePartition content) {
  content.generation = current_[partition].generation + 1;
  if (!process_->doomed()) (*flushed_)[partition] = content;
  current_[partition] = std::move(content);
}

Object* DurableEngine::query(const char* interface_id) noexcept {
  if (std::string_view(interface_id) == StorageBacklog::kInterfaceId) return &backlog_;
  const bool wants_sizes = std::string_view(interface_id) == StorageSizes::kInterfaceId;
  return wants_sizes && !garbage_bytes.empty() ? &sizes_ : nullptr;
}

uint64_t DurableEngine::Sizes::partition_bytes(uint32_t partition) noexcept {
  uint64_t bytes = engine->garbage_bytes[partition];
  for (const auto& [key, value] : engine->records(partition)) bytes += key.size() + value.size();
  return bytes;
}

void DurableEngine::limits(StorageLimits* out) noexcept {
  out->longest_key = out->longest_value = UINT32_MAX;
}

Status DurableEngine::open_partition(uint32_t partition, PartitionState* state) noexcept {
  const EnginePartition& content = current_[partition];
  state->exists = content.applied_index != 0;
  state->generation = state->exists != 0 ? content.generation : 0;
  state->applied_index = content.applied_index;
  state->applied_term = content.applied_term;
  state->durable_index = durable_index(partition);
  return ok_status();
}

Status DurableEngine::try_write(const WriteBatch* batch) noexcept {
  if (before_write) before_write(*batch);
  EnginePartition& content = current_[batch->partition];
  if (content.records.use_count() > 1)
    content.records = std::make_shared<Records>(*content.records);
  Records& records = *content.records;
  for (uint32_t i = 0; i < batch->op_count; ++i) {
    const WriteOp& operation = batch->ops[i];
    const std::string key = string_of(operation.key);
    const std::string value = string_of(operation.value);
    if (operation.kind == WriteKind::put) {
      records[key] = value;
    } else if (operation.kind == WriteKind::erase) {
      records.erase(key);
    } else if (key < value) {
      records.erase(records.lower_bound(key), records.lower_bound(value));
    }
  }
  content.applied_index = batch->applied_index;
  content.applied_term = batch->applied_term;
  return ok_status();
}

void DurableEngine::submit_write(Loop* loop, const WriteBatch* batch, Completion* done) noexcept {
  complete_later(loop, done, try_write(batch));
}

Status DurableEngine::try_get(uint32_t partition, ByteView key, ValueSink* sink) noexcept {
  const Records& records = *current_[partition].records;
  const auto found = records.find(string_of(key));
  if (found == records.end()) return make_status(StatusCode::not_found);
  sink->value(view_of(found->second));
  return ok_status();
}

void DurableEngine::submit_get(Loop* loop, uint32_t partition, ByteView key,
                               ValueDone* done) noexcept {
  post(loop, [records = current_[partition].records, key, done] {
    const auto found = records->find(string_of(key));
    if (found == records->end()) return done->got(make_status(StatusCode::not_found), {});
    done->got(ok_status(), view_of(found->second));
  });
}

void DurableEngine::submit_scan(Loop* loop, const ScanRequest* request, ScanDone* done) noexcept {
  constexpr uint32_t kCopyPageItems = 2048;  // identifies the scans of split/parent_pages.cc
  const uint32_t page_keys = request->max_items == kCopyPageItems ? copy_page_keys : UINT32_MAX;
  make_ref<PartitionView>(current_[request->partition], page_keys)
      ->submit_scan(loop, request, done);
}

Status DurableEngine::open_view(uint32_t partition, StorageView** out) noexcept {
  *out = make_ref<PartitionView>(current_[partition], view_page_keys, copy_page_keys).detach();
  return ok_status();
}

Status DurableEngine::begin_import(uint32_t partition, uint64_t applied_index,
                                   uint64_t applied_term, ByteView label,
                                   StorageImport** out) noexcept {
  backlog_.calls += 8;  // starts or ends a backlog, which an import is too short to wait for
  const EnginePartition empty{
      .applied_index = applied_index, .applied_term = applied_term, .label = string_of(label)};
  *out = make_ref<Import>(this, partition, empty).detach();
  return ok_status();
}

ByteView DurableEngine::import_label(uint32_t partition) noexcept {
  return view_of(current_[partition].label);
}

void DurableEngine::submit_flush(Loop* loop, Completion* done) noexcept {
  post(loop, [this, done] {
    if (!process_->doomed()) *flushed_ = current_;
    done->complete(ok_status());
  });
}

uint64_t DurableEngine::durable_index(uint32_t partition) noexcept {
  return (*flushed_)[partition].applied_index;
}

void DurableEngine::submit_drop(Loop* loop, uint32_t partition, Completion* done) noexcept {
  replace(partition, {});
  complete_later(loop, done);
}

void DurableEngine::statistics(StorageStatistics* out) noexcept {
  *out = {out->struct_size, 0, 0, 0, 0, 0};
  for (const auto& [number, content] : current_) out->live_keys += content.records->size();
}

void DurableEngine::submit_verify(Loop* loop, ErrorText*, Completion* done) noexcept {
  complete_later(loop, done);
}

}  // namespace grey::sim
