// What a partition holds and how it is read.
#include "checks.h"
#include "trial.h"

namespace grey::testkit {

void check_reads(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  trial.get(kPartition, "a");
  trial.write(kPartition, {put("a", "1"), put("b", "")});
  for (const char* key : {"a", "b", "c", "aa"}) trial.get(kPartition, key);
  trial.write(kPartition, {put("a", "2"), erase("b"), erase("c")}, 10);
  for (const char* key : {"a", "b", "c"}) trial.get(kPartition, key);
  trial.write(kPartition, {put("large", std::string(3 << 20, 'v'))});
  trial.get(kPartition, "large");
  trial.write(kPartition, {});  // entries of the consensus itself have nothing to write
  trial.open(kPartition);
}

void check_order(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  Ops ops;
  for (const std::string& start : {std::string(), std::string("m"), std::string("\xff")}) {
    for (const char last : {'\0', '\x01', 'a', '\x7f', '\x80', '\xff'}) {
      ops.push_back(put(start + last, "1"));
      ops.push_back(put(start + last + '\0', "2"));
    }
  }
  trial.write(kPartition, ops);
  for (const Op& op : ops) trial.get(kPartition, op.key);
  trial.scan(kPartition);
  trial.scan(kPartition, {.reverse = true});
  trial.scan(kPartition, {.start = "\x7f", .end = "\xff"});
}

void check_batches(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  trial.write(kPartition, {put("a", "1"), put("b", "1"), put("c", "1"), put("d", "1")});
  trial.write(kPartition, {erase_range("b", "d")});
  trial.scan(kPartition);
  trial.write(kPartition,
              {put("x", "1"), put("x", "2"), erase("y"), put("y", "1"), put("z", "1"), erase("z")});
  trial.scan(kPartition);
  trial.write(kPartition, {put("b", "2"), erase_range("a", "e"), put("c", "3")});
  trial.scan(kPartition);
  // Nothing is in these.
  trial.write(kPartition, {erase_range("e", "a"), erase_range("c", "c"), erase_range("a", "")});
  trial.scan(kPartition);
  for (const char* key : {"a", "b", "c", "x", "y", "z"}) trial.get(kPartition, key);
}

void check_partitions(const Job& job) {
  Trial trial(job);
  trial.open(1);
  trial.open(2);
  trial.open(UINT32_MAX);
  trial.open(1);  // again, and still new
  trial.write(1, {put("k", "one")});
  trial.write(2, {put("k", "two"), put("l", "two")});
  trial.write(UINT32_MAX, {put("k", "last")});
  trial.write(2, {erase_range("a", "z")});
  for (const uint32_t partition : {1u, 2u, UINT32_MAX}) trial.scan(partition);

  const Ops ops = {put("a", "1")};
  const std::vector<WriteOp> given = as_given(ops);
  const WriteBatch batch = {sizeof(WriteBatch), 99, 1, 1, given.data(), 1, 0};
  StorageView* view = nullptr;
  const StatusCode written = trial.engine().write(batch).code;
  const StatusCode viewed =
      trial.engine()
          .call_until_ready("open_view",
                            [&] { return trial.engine().storage().open_view(99, &view); })
          .code;
  if (written != StatusCode::not_found || viewed != StatusCode::not_found) {
    trial.wrong(std::string("partition 99 was never opened: a write returned ") +
                status_name(written) + " and open_view returned " + status_name(viewed) +
                "; both must be not_found");
  }
}

void check_pages(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  trial.scan(kPartition);
  trial.write(kPartition, numbered(0, 100, "value"));
  for (const bool reverse : {false, true}) {
    trial.scan(kPartition, {.reverse = reverse, .max_items = 7});
    trial.scan(kPartition, {.reverse = reverse, .max_items = 50});
    trial.scan(kPartition, {.reverse = reverse, .max_bytes = 100});
    trial.scan(kPartition, {.reverse = reverse, .max_bytes = 1});
    trial.scan(kPartition, {.start = "k1010", .end = "k1013", .reverse = reverse});
    trial.scan(kPartition, {.start = "k10105", .end = "k1013", .reverse = reverse, .max_items = 1});
    trial.scan(kPartition, {.start = "k1013", .end = "k1010", .reverse = reverse});
    trial.scan(kPartition, {.start = "k2", .reverse = reverse});
  }
  // What does not fit begins the next page, also where a smaller one behind it would have fitted.
  Ops uneven;
  for (int i = 0; i < 100; ++i) {
    uneven.push_back(put("k" + std::to_string(1000 + i), std::string(i * 37 % 101, 'v')));
  }
  trial.write(kPartition, uneven);
  for (const bool reverse : {false, true}) {
    trial.scan(kPartition, {.reverse = reverse, .max_bytes = 150});
  }
}

void check_heads(const Job& job) {
  Trial trial(job);
  trial.open(kPartition);
  const std::string large(50'000, 'v');
  trial.write(kPartition, {put("a", large), put("b", "short"), put("c", large), put("d", "")});
  for (const bool flushed : {false, true}) {
    if (flushed) trial.flush();
    for (const bool reverse : {false, true}) {
      // What is not returned does not count: all fits into one page.
      Range range{.reverse = reverse, .max_items = 4, .max_bytes = 100};
      range.keys_only = true;
      trial.scan(kPartition, range);
      range.keys_only = false;
      range.value_head = 10;
      trial.scan(kPartition, range);
    }
  }
}

}  // namespace grey::testkit
