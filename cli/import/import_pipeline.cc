#include "import/import_pipeline.h"

#include <algorithm>
#include <future>
#include <string>
#include <utility>

#include "import/batch_writer.h"

namespace greyctl {
namespace {

constexpr size_t kGatheredRecords = 4000;
constexpr size_t kGatheredBytes = 512 << 10;  // Of keys and values.

// A collision only makes a batch wait.
std::vector<size_t> sorted_key_hashes(const std::vector<ImportRecord>& records) {
  std::vector<size_t> hashes;
  hashes.reserve(records.size());
  for (const ImportRecord& record : records) hashes.push_back(std::hash<std::string>()(record.key));
  std::ranges::sort(hashes);
  return hashes;
}

bool share_a_hash(const std::vector<size_t>& first, const std::vector<size_t>& second) {
  return std::ranges::any_of(
      first, [&second](size_t hash) { return std::ranges::binary_search(second, hash); });
}

}  // namespace

// A connection and the batch that it is writing, on a thread of its own.
struct ImportPipeline::Lane {
  Lane(const Api& original, bool skips)
      : api(original.clone(original.timeout(), original.stop_token())),
        writer(*api, skips ? [this](const std::string& problem) { skipped.push_back(problem); }
                           : InvalidRecordSink()) {}

  const std::unique_ptr<Api> api;
  std::vector<std::string> skipped;
  BatchWriter writer;
  std::vector<size_t> key_hashes;
  std::future<void> work;  // Last, because its destructor waits for the thread.
};

ImportPipeline::ImportPipeline(Api& api, InvalidRecordSink skip)
    : api_(api), skip_(std::move(skip)) {}

ImportPipeline::~ImportPipeline() = default;

void ImportPipeline::add(ImportRecord record) {
  const size_t bytes = record.key.size() + record.value.size();
  if (gathered_.size() == kGatheredRecords || gathered_bytes_ + bytes > kGatheredBytes) send();
  gathered_bytes_ += bytes;
  gathered_.push_back(std::move(record));
}

void ImportPipeline::flush() {
  send();
  while (!in_flight_.empty()) finish_oldest();
}

void ImportPipeline::send() {
  if (gathered_.empty()) return;
  std::vector<size_t> hashes = sorted_key_hashes(gathered_);
  const auto shares_a_key = [&hashes](const Lane* lane) {
    return share_a_hash(hashes, lane->key_hashes);
  };
  while (in_flight_.size() == kBatchesInFlight || std::ranges::any_of(in_flight_, shares_a_key)) {
    finish_oldest();
  }
  const Sizes before = largest_sent_;
  for (const ImportRecord& record : gathered_) {
    largest_sent_.key = std::max(largest_sent_.key, record.key.size());
    largest_sent_.value = std::max(largest_sent_.value, record.value.size());
  }
  const bool is_first = lanes_.empty();
  if (is_first) add_lane(api_);
  Lane* lane = in_flight_.emplace_back(idle_.back());
  idle_.pop_back();
  lane->key_hashes = std::move(hashes);
  gathered_bytes_ = 0;
  lane->work =
      std::async(std::launch::async, [lane, records = std::exchange(gathered_, {})]() mutable {
        lane->writer.write(std::move(records));
      });
  // The import stops at a record that exceeds a size limit, so nothing may overtake a possible one.
  const bool may_be_too_large =
      largest_sent_.key > before.key || largest_sent_.value > before.value;
  while ((is_first || may_be_too_large) && !in_flight_.empty()) finish_oldest();
  // The other lanes start at an endpoint that has responded.
  while (lanes_.size() < kBatchesInFlight) add_lane(*lane->api);
}

void ImportPipeline::add_lane(const Api& original) {
  idle_.push_back(lanes_.emplace_back(std::make_unique<Lane>(original, skip_ != nullptr)).get());
}

// Returns what the batch has thrown, or null.
std::exception_ptr ImportPipeline::await_oldest() {
  Lane* lane = in_flight_.front();
  in_flight_.pop_front();
  std::exception_ptr failure;
  try {
    lane->work.get();
    idle_.push_back(lane);
  } catch (...) {
    failure = std::current_exception();
  }
  const BatchWriter::Counts counts = lane->writer.take_counts();
  written_ += counts.written;
  detached_ += counts.detached;
  is_uncertain_ = is_uncertain_ || lane->writer.is_uncertain();
  if (first_pending_ == nullptr) first_pending_ = lane->writer.first_pending();
  for (const std::string& problem : std::exchange(lane->skipped, {})) skip_(problem);
  return failure;
}

void ImportPipeline::finish_oldest() {
  const std::exception_ptr failure = await_oldest();
  if (!failure) return;
  while (!in_flight_.empty()) await_oldest();
  std::rethrow_exception(failure);
}

}  // namespace greyctl
