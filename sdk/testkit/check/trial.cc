#include "trial.h"

#include <cstring>
#include <tuple>
#include <utility>

#include "lent.h"

namespace grey::testkit {
namespace {

std::string in(uint32_t partition) {
  return " in partition " + std::to_string(partition);
}

}  // namespace

void Trial::note_state(Part& part) {
  if (!part.exists) return;
  part.past[part.index] = {part.content, part.label};
  part.past.erase(part.past.begin(), part.past.lower_bound(part.durable));
}

void Trial::open(uint32_t partition) {
  const PartitionState state = engine_->open(partition);
  const auto found = parts_.find(partition);
  if (found != parts_.end() && found->second.exists) {
    const Part& part = found->second;
    if (state.exists == 1 && state.applied_index == part.index) return;
    wrong("open_partition of an open partition did not return the position of its last batch");
  }
  if (state.exists != 0 && dropped_.contains(partition)) {
    wrong("partition " + std::to_string(partition) + " was dropped but is at index " +
          std::to_string(state.applied_index) + " again");
  }
  if (state.exists != 0 || state.applied_index != 0) {
    wrong("open_partition" + in(partition) +
          ", which is new: `exists` and the position must be 0 until the first write");
  }
  parts_[partition] = Part{};
}

void Trial::write(uint32_t partition, const Ops& ops, uint64_t steps) {
  Part& part = parts_[partition];
  const std::vector<WriteOp> given = as_given(ops);
  const WriteBatch batch = {sizeof(WriteBatch),
                            partition,
                            part.index + steps,
                            kTerm,
                            given.data(),
                            static_cast<uint32_t>(given.size()),
                            0};
  const Status status = engine_->write(batch);
  if (!status.ok()) {
    wrong("a batch" + in(partition) + " at index " + std::to_string(batch.applied_index) +
          " returned " + grey::describe(status));
  }
  part.index = batch.applied_index;
  part.exists = true;
  apply(ops, &part.content);
  part.story.note(part.index, ops);
  if (job_.keeps) note_state(part);
  for (auto& [label, unfinished] : unfinished_) {
    if (unfinished.partition == partition && unfinished.index <= part.index) {
      unfinished.passed = true;
    }
  }
}

void Trial::get(uint32_t partition, const std::string& key) {
  const Part& part = parts_[partition];
  const std::optional<std::string> found = engine_->get(partition, key);
  const auto wanted = part.content.find(key);
  const bool exists = wanted != part.content.end();
  if (found.has_value() == exists && (!exists || *found == wanted->second)) return;
  wrong("a read of " + quote(key) + in(partition) + " found " +
        (found ? quote(*found) : "nothing") + " instead of " +
        (exists ? quote(wanted->second) : "nothing") + ": it was " + part.story.of(key));
}

void Trial::check_page(const std::string& what, const Range& range, const Page& page) {
  if (!page.status.ok()) wrong(what + " returned " + grey::describe(page.status));
  uint64_t bytes = 0;
  for (const auto& [key, value] : page.items) bytes += key.size() + value.size();
  if (page.items.size() > range.max_items) {
    wrong(what + ": a page has " + std::to_string(page.items.size()) + " items");
  }
  if (bytes > range.max_bytes && page.items.size() > 1) {
    wrong(what + ": a page of several items has " + std::to_string(bytes) + " bytes");
  }
  if (page.more && page.items.empty()) {
    wrong(what + ": an empty page has `more` set, so the scan cannot continue");
  }
}

template <typename Submit>
bool Trial::read_all(const std::string& what, const Range& range, const Submit& submit,
                     Items* found) {
  std::string from = range.start, to = range.end;
  while (true) {
    Lent lent;
    ScanRequest request{};
    request.struct_size = sizeof(request);
    request.start = lent.bytes(view_of(from));
    request.end = lent.bytes(view_of(to));
    request.max_items = range.max_items;
    request.max_bytes = range.max_bytes;
    request.reverse = range.reverse ? 1 : 0;
    request.keys_only = range.keys_only ? 1 : 0;
    request.value_head = range.value_head;
    Page& page = engine_->ask_until_ready<Page>(what, [&](Page* done) {
      // An engine copies it, and does not come back to it.
      static ScanRequest given;
      given = request;
      submit(&given, done);
      std::memset(static_cast<void*>(&given), 0xDB, sizeof(given));
    });
    if (page.status.code == StatusCode::expired) return false;
    check_page(what, range, page);
    if (found->size() != 0 && page.items.empty()) {
      wrong(what + ": a page had `more` set, but the next page was empty");
    }
    found->insert(found->end(), page.items.begin(), page.items.end());
    if (!page.more) return true;
    (range.reverse ? to : from) = found->back().first + (range.reverse ? "" : std::string(1, '\0'));
  }
}

void Trial::scan(uint32_t partition, const Range& range) {
  const Part& part = parts_[partition];
  const std::string what =
      "a scan of partition " + std::to_string(partition) + ", " + describe(range);
  Items found;
  const bool there = read_all(
      what, range,
      [&](ScanRequest* request, Page* done) {
        request->partition = partition;
        engine_->storage().submit_scan(engine_->loop(), request, done);
      },
      &found);
  if (!there) wrong(what + " returned `expired`, which only views may return");
  const std::string difference = find_difference(part.content, range, found, part.story);
  if (!difference.empty()) wrong(what + ": " + difference);
}

Trial::Frozen Trial::freeze(uint32_t partition) {
  const Part& part = parts_[partition];
  StorageView* view = nullptr;
  const Status status = engine_->call_until_ready(
      "open_view", [&] { return engine_->storage().open_view(partition, &view); });
  if (!status.ok()) wrong("open_view" + in(partition) + " returned " + grey::describe(status));
  Frozen frozen{partition, part.index, Ref<StorageView>::adopt(view), part.content};
  uint64_t index = 0, term = 0;
  view->position(&index, &term);
  if (index != part.index || (index != 0 && term != kTerm)) {
    wrong("a view opened" + in(partition) + " at index " + std::to_string(part.index) + ", term " +
          std::to_string(kTerm) + ", reports index " + std::to_string(index) + ", term " +
          std::to_string(term));
  }
  return frozen;
}

bool Trial::scan(Frozen& frozen, const Range& range) {
  const std::string what = "a view of partition " + std::to_string(frozen.partition) +
                           " opened at index " + std::to_string(frozen.index) + ", now at " +
                           std::to_string(index(frozen.partition)) + ", " + describe(range);
  Items found;
  const bool there = read_all(
      what, range,
      [&](ScanRequest* request, Page* done) {
        frozen.view->submit_scan(engine_->loop(), request, done);
      },
      &found);
  if (!there) return false;
  const Story& story = parts_[frozen.partition].story;
  const std::string difference = find_difference(frozen.content, range, found, story);
  if (!difference.empty()) wrong(what + ": " + difference);
  return true;
}

void Trial::flush() {
  const Status status = engine_->flush();
  if (!status.ok()) wrong("submit_flush returned " + grey::describe(status));
  for (auto& [partition, part] : parts_) {
    if (!part.exists) continue;
    if (!job_.keeps) {
      if (engine_->storage().durable_index(partition) == 0) continue;
      wrong("the durable_index" + in(partition) +
            " must be 0 for a volatile engine, or greyd truncates the log and loses data");
      continue;
    }
    part.durable = part.index;
    note_state(part);
    check_durable(partition, "after a flush");
  }
}

void Trial::check_durable(uint32_t partition, const std::string& when) {
  const uint64_t told = engine_->storage().durable_index(partition);
  const uint64_t wanted = parts_[partition].durable;
  if (told == wanted) return;
  wrong(when + " the durable_index" + in(partition) + " is " + std::to_string(told) +
        " instead of " + std::to_string(wanted) +
        (told == 0
             ? ": greyd could never truncate its log (use --volatile for a non-persistent engine)"
             : ""));
}

void Trial::verify() {
  ErrorText error = empty_error_text();
  const Told& told = engine_->ask_until_ready<Told>("submit_verify", [&](Told* done) {
    engine_->storage().submit_verify(engine_->loop(), &error, done);
  });
  if (!told.status.ok()) {
    wrong("submit_verify returned " + grey::describe(told.status) + " (" + error.text +
          ") on intact data");
  }
}

void Trial::restart() {
  engine_.reset();
  engine_ = std::make_unique<Engine>(job_);
  for (auto& [label, unfinished] : unfinished_) unfinished.passed = false;
  std::map<uint32_t, Part> before = std::exchange(parts_, {});
  for (auto& [partition, part] : before) {
    parts_[partition] = std::move(part);
    compare_after_start(partition, engine_->open(partition));
  }
}

void Trial::expect(uint32_t partition, uint64_t index, const Content& content, const Story& story) {
  Part& part = parts_[partition];
  part.exists = index != 0;
  part.index = part.durable = index;
  part.content = content;
  part.story = story;
  scan(partition);
}

void Trial::compare_after_start(uint32_t partition, const PartitionState& state) {
  Part& part = parts_[partition];
  const std::string at = "after a restart partition " + std::to_string(partition) +
                         " is at index " + std::to_string(state.applied_index);
  if (!job_.keeps || !part.exists) {
    if (state.exists != 0) wrong(at + ", but should not exist");
    part = Part{};
    return;
  }
  if (state.applied_index < part.durable) {
    wrong(at + ", but " + std::to_string(part.durable) + " was reported durable");
  }
  const auto there = part.past.find(state.applied_index);
  if (there == part.past.end() && state.exists != 0) wrong(at + ", which is not a batch boundary");
  if (state.durable_index != state.applied_index) {
    wrong(at + ", but reports that only " + std::to_string(state.durable_index) + " is durable");
  }
  if (state.exists != 0 && state.applied_term != kTerm) {
    wrong(at + " and term " + std::to_string(state.applied_term) +
          ", but that index was written in term " + std::to_string(kTerm));
  }
  part.exists = state.exists != 0;
  part.index = part.durable = state.applied_index;
  if (there != part.past.end()) std::tie(part.content, part.label) = there->second;
  if (!part.exists) part.content.clear();
  part.past.erase(part.past.upper_bound(part.index), part.past.end());
  const std::string context = std::exchange(context_, context_ + "after a restart ");
  scan(partition);
  context_ = context;
  const std::string label = string_of(engine_->storage().import_label(partition));
  if (label != part.label) {
    wrong(at + ", and its import_label is " + quote(label) + " instead of " + quote(part.label));
  }
}

}  // namespace grey::testkit
