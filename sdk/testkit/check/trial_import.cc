// The part of a trial that replaces or removes a partition.
#include "lent.h"
#include "trial.h"

namespace grey::testkit {
namespace {

std::string about(const Trial::Import& import) {
  return "an import into partition " + std::to_string(import.partition) + " at index " +
         std::to_string(import.index);
}

}  // namespace

Trial::Import Trial::begin_import(uint32_t partition, uint64_t index, const std::string& label) {
  Import import{partition, index, label, {}};
  StorageImport* handle = nullptr;
  const Status status = engine_->call_until_ready("begin_import", [&] {
    Lent lent;
    return engine_->storage().begin_import(partition, index, kTerm, lent.bytes(view_of(label)),
                                           &handle);
  });
  if (!status.ok()) wrong("begin_import returned " + grey::describe(status));
  import.handle = Ref<StorageImport>::adopt(handle);
  const std::string kept = string_of(handle->progress());
  const auto earlier = unfinished_.find(label);
  if (kept.empty()) return import;
  const std::string begins = about(import) + " resumes with progress " + quote(kept);
  const size_t adds = std::strtoull(kept.c_str(), nullptr, 10);
  if (earlier == unfinished_.end() || adds >= earlier->second.states.size()) {
    wrong(begins + ", which was never recorded for this position and label");
  }
  if (earlier->second.passed) {
    wrong(
        begins +
        ": the partition has since reached that index or was dropped, so the import must restart");
  }
  const auto first = earlier->second.states.begin();
  import.states.assign(first, first + static_cast<ptrdiff_t>(adds) + 1);
  return import;
}

void Trial::expect_import(const Import& import) {
  unfinished_[import.label] = {import.partition, import.index, import.states};
}

void Trial::add(Import& import, const Ops& puts) {
  Lent lent;
  std::vector<ScanItem> items;
  for (const Op& op : puts) items.push_back({view_of(op.key), view_of(op.value)});
  items = lent.items(items.data(), items.size());
  const std::string progress = std::to_string(import.states.size());
  const Told& told = engine_->ask_until_ready<Told>("submit_add", [&](Told* done) {
    import.handle->submit_add(engine_->loop(), items.data(), static_cast<uint32_t>(items.size()),
                              lent.bytes(view_of(progress)), done);
  });
  if (!told.status.ok()) wrong(about(import) + ": an add returned " + grey::describe(told.status));
  import.states.push_back(import.states.back());
  apply(puts, &import.states.back());
  parts_[import.partition].story.note_import(puts);
  unfinished_[import.label] = {import.partition, import.index, import.states};
}

void Trial::commit(Import& import) {
  const Told& told = engine_->ask_until_ready<Told>(
      "submit_commit", [&](Told* done) { import.handle->submit_commit(engine_->loop(), done); });
  if (!told.status.ok())
    wrong(about(import) + ": the commit returned " + grey::describe(told.status));
  import.handle = {};
  unfinished_.erase(import.label);
  Part& part = parts_[import.partition];
  const uint64_t generation = part.generation;
  part.exists = true;
  part.index = import.index;
  part.content = import.states.back();
  part.label = import.label;
  part.story = {};
  Ops puts;
  for (const auto& [key, value] : part.content) puts.push_back(put(key, value));
  part.story.note(import.index, puts);
  if (job_.keeps) {
    part.durable = import.index;
    note_state(part);
    check_durable(import.partition, "after the commit of an import");
  }
  const PartitionState state = engine_->open(import.partition);
  if (state.applied_index != import.index || state.applied_term != kTerm) {
    wrong(about(import) + ": after the commit the partition is at index " +
          std::to_string(state.applied_index) + ", term " + std::to_string(state.applied_term));
  }
  if (state.generation <= generation) {
    wrong(about(import) + ": the commit did not increase the generation");
  }
  part.generation = state.generation;
  const std::string label = string_of(engine_->storage().import_label(import.partition));
  if (label != import.label) {
    wrong(about(import) + ": import_label is " + quote(label) + " instead of " +
          quote(import.label));
  }
}

void Trial::drop(uint32_t partition) {
  const Told& told = engine_->ask_until_ready<Told>("submit_drop", [&](Told* done) {
    engine_->storage().submit_drop(engine_->loop(), partition, done);
  });
  if (!told.status.ok()) wrong("submit_drop returned " + grey::describe(told.status));
  parts_.erase(partition);
  dropped_.insert(partition);
  for (auto& [label, unfinished] : unfinished_) {
    unfinished.passed = unfinished.passed || unfinished.partition == partition;
  }
}

}  // namespace grey::testkit
