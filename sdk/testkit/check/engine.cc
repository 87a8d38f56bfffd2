#include "engine.h"

#include "grey/glue/status.h"
#include "lent.h"

namespace grey::testkit {
namespace {

constexpr size_t kRemembered = 64;

struct Sink final : ValueSink {
  void value(ByteView bytes) noexcept override {
    found = string_of(bytes);
    ++times;
  }
  std::optional<std::string> found;
  int times = 0;
};

}  // namespace

std::string quote(std::string_view bytes) {
  constexpr size_t kShown = 40;
  constexpr char kDigits[] = "0123456789abcdef";
  std::string text = "\"";
  for (const char c : bytes.substr(0, kShown)) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte >= ' ' && byte < 0x7F) {
      text.push_back(c);
    } else {
      text.append("\\x").append(1, kDigits[byte >> 4]).append(1, kDigits[byte & 15]);
    }
  }
  text.push_back('"');
  if (bytes.size() <= kShown) return text;
  return text.insert(text.size() - 1, "...") + " (" + std::to_string(bytes.size()) + " bytes)";
}

bool provides(const Job& job, std::string_view interface_id) {
  for (const char* provided : job.plugin.descriptor->provides) {
    if (provided == interface_id) return true;
  }
  return false;
}

Engine::Engine(const Job& job) : job_(job), host_(job.folder) {
  host_.settings = job.plugin.options(job.settings);
  host_.on_log = [notes = job.notes](std::string_view line) { notes->log(line); };
  if (job.data_keys) host_.abilities[DataKeys::kInterfaceId] = job.data_keys;
  notes().asks("grey_plugin_create");
  ErrorText error = empty_error_text();
  plugin_ = Ref<Plugin>::adopt(job.plugin.create(&host_, &error));
  if (!plugin_) notes().wrong("cannot create the plugin: " + std::string(error.text));
  notes().asks("start()");
  const Status status = plugin_->start(&error);
  if (!status.ok()) {
    notes().wrong("start() returned " + describe(status) + ": " +
                  (error.text[0] != '\0' ? error.text : "ErrorText is empty"));
  }
  storage_ = query_interface<Storage>(plugin_.get());
  if (!storage_) {
    notes().wrong(std::string("the plugin's query() does not return ") + Storage::kInterfaceId +
                  ": expose() it in the constructor");
  }
}

Engine::~Engine() {
  ask<Told>("stop()", [this](Told* told) {
    told->asking = false;  // this one may
    plugin_->stop(told);
  });
  storage_ = {};
  plugin_ = {};
}

void Engine::wait(const std::string& what, Answer& answer) {
  if (!host_.fake_loop().run_until([&] { return answer.times != 0; }, job_.patience_ms)) {
    notes().wrong(what + ": did not complete within " + std::to_string(job_.patience_ms / 1000) +
                  " s");
  }
  for (const auto& earlier : answers_) {
    if (earlier->fault) notes().wrong(what + ": this or an earlier call " + earlier->fault);
  }
  while (answers_.size() > kRemembered) answers_.pop_front();
}

PartitionState Engine::open(uint32_t partition) {
  const std::string what = "open_partition(" + std::to_string(partition) + ")";
  notes().asks(what);
  PartitionState state{};
  state.struct_size = sizeof(state);
  const Status status = storage_->open_partition(partition, &state);
  if (!status.ok()) notes().wrong(what + " returned " + describe(status));
  return state;
}

Status Engine::call_until_ready(const std::string& what, const std::function<Status()>& call) {
  notes().asks(what);
  const uint64_t end_ns = host_.clock()->monotonic_ns() + job_.patience_ms * 1'000'000;
  Status status = call();
  while (status.code == StatusCode::busy) {
    if (host_.clock()->monotonic_ns() > end_ns) {
      notes().wrong(what + ": the engine has been `busy` for " +
                    std::to_string(job_.patience_ms / 1000) + " s");
    }
    (void)host_.fake_loop().run_until([] { return false; }, 1);  // a moment
    status = call();
  }
  return status;
}

Status Engine::write(const WriteBatch& given) {
  const std::string what = "a batch of " + std::to_string(given.op_count) + " for partition " +
                           std::to_string(given.partition) + " at index " +
                           std::to_string(given.applied_index);
  Lent lent;
  const std::vector<WriteOp> ops = lent.ops(given);
  WriteBatch batch = given;
  batch.ops = ops.data();
  const Status status =
      call_until_ready(what + " (try_write)", [&] { return storage_->try_write(&batch); });
  if (status.code != StatusCode::would_block) return status;
  return call_until_ready(what + " (submit_write)", [&] {
    return ask<Told>(what + " (submit_write)",
                     [&](Told* told) { storage_->submit_write(loop(), &batch, told); })
        .status;
  });
}

std::optional<std::string> Engine::get(uint32_t partition, const std::string& key) {
  const std::string what = "a read of " + quote(key) + " in partition " + std::to_string(partition);
  notes().asks(what + " (try_get)");
  Lent lent;
  const ByteView wanted = lent.bytes(view_of(key));
  Sink sink;
  const Status status = storage_->try_get(partition, wanted, &sink);
  if (status.code != StatusCode::would_block) {
    if (sink.times != (status.ok() ? 1 : 0)) {
      notes().wrong(what + ": try_get returned " + describe(status) + " and delivered " +
                    std::to_string(sink.times) + " values");
    }
    if (!status.ok() && status.code != StatusCode::not_found) {
      notes().wrong(what + " returned " + describe(status));
    }
    return sink.found;
  }
  const Value& value = ask_until_ready<Value>(what + " (submit_get)", [&](Value* done) {
    storage_->submit_get(loop(), partition, wanted, done);
  });
  if (value.status.ok()) return value.value;
  if (value.status.code == StatusCode::not_found) return std::nullopt;
  notes().wrong(what + " returned " + describe(value.status));
}

Status Engine::flush() {
  return ask_until_ready<Told>("submit_flush",
                               [this](Told* told) { storage_->submit_flush(loop(), told); })
      .status;
}

StorageLimits Engine::limits() {
  notes().asks("limits");
  StorageLimits limits{};
  limits.struct_size = sizeof(limits);
  storage_->limits(&limits);
  return limits;
}

}  // namespace grey::testkit
