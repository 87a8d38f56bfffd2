// A state machine that remembers every command, as a list, and what of it is durable. Its engine
// part outlives the process, like the disk.
#ifndef GREY_CONSENSUS_RAFT_TESTING_TEST_MACHINE_H_
#define GREY_CONSENSUS_RAFT_TESTING_TEST_MACHINE_H_

#include <string>
#include <utility>
#include <vector>

#include "grey/consensus.h"
#include "grey/glue/plugin.h"
#include "grey/state_serving.h"
#include "grey/state_size.h"
#include "testing/test_engine.h"

namespace grey::raft::testing {

class TestMachine final : public StateMachine, private StateSize, private StateServing {
 public:
  TestMachine(Loop* loop, TestEngine* engine) : loop_(loop), engine_(engine) {}

  const std::vector<std::string>& commands() const { return engine_->now.commands; }
  uint32_t changes = 0;
  uint32_t installs = 0;
  uint32_t flushes = 0;
  uint64_t resumed_at = 0;  // bytes that the last install began with
  bool slow = false;        // apply answers later
  bool hold = false;        // apply looks at its entries and answers when let_go() is called
  void let_go() {
    hold = false;
    if (Completion* held = std::exchange(held_, nullptr)) {
      held->complete(take_in(held_entries_, held_count_));
    }
  }

  void* extension(const char* interface_id) noexcept override {
    const std::string_view id = interface_id;
    if (id == StateServing::kInterfaceId) return static_cast<StateServing*>(this);
    const bool has_it = id == StateSize::kInterfaceId && engine_->state_bytes != 0;
    return has_it ? static_cast<StateSize*>(this) : nullptr;
  }
  AppliedState applied() noexcept override { return engine_->now.applied; }

  Status apply(const CommittedEntry* entries, uint32_t count, Completion* later) noexcept override {
    if (hold) {
      held_entries_ = entries;
      held_count_ = count;
      held_ = later;
      return make_status(StatusCode::would_block);
    }
    const Status status = take_in(entries, count);
    if (!slow || !status.ok()) return status;
    post(loop_, [later] { later->complete(ok_status()); });
    return make_status(StatusCode::would_block);
  }

  Status take_in(const CommittedEntry* entries, uint32_t count) {
    for (uint32_t i = 0; i < count; ++i) {
      const CommittedEntry& entry = entries[i];
      if (entry.index != engine_->now.applied.index + 1 || installing_) {
        return make_status(StatusCode::corruption, "a gap, or an apply during an install");
      }
      engine_->now.applied = {entry.index, entry.term};
      if (entry.payload.size != 0)
        engine_->now.commands.push_back(string_of(view_of(entry.payload)));
    }
    if (engine_->keep_all) engine_->durable = engine_->now;
    return ok_status();
  }

  uint64_t durable_index() noexcept override { return engine_->durable.applied.index; }
  void make_durable(Completion* done) noexcept override {
    ++flushes;
    const Status status = engine_->flush;
    if (status.ok() && !engine_->keep_nothing) engine_->durable = engine_->now;
    answer(done, status);
  }

  Status open_snapshot(SnapshotReader** out) noexcept override {
    if (is_busy()) return make_status(StatusCode::busy);
    *out = new Reader(loop_, engine_);
    return ok_status();
  }
  Status begin_install(AppliedState state, ByteView label, SnapshotWriter** out) noexcept override {
    if (is_busy()) return make_status(StatusCode::busy);
    installing_ = true;
    TestEngine::Import& import = engine_->import;
    const bool same = import.state.index == state.index && import.state.term == state.term &&
                      import.label == text_of(label);
    if (!same) import = {state, string_of(label), "", 0};
    resumed_at = import.bytes.size();
    *out = new Writer(this);
    return ok_status();
  }
  ByteView installed_label() noexcept override { return view_of(engine_->now.label); }
  void group_changed() noexcept override { ++changes; }
  // What begins with "plain" has a result that depends on nothing.
  bool foretell(const CommittedEntry* entry) noexcept override {
    return text_of(view_of(entry->payload)).starts_with("plain");
  }

 private:
  uint64_t state_bytes() noexcept override { return engine_->state_bytes; }
  bool is_serving() noexcept override { return engine_->is_serving; }
  bool is_busy() {
    if (engine_->busy == 0) return false;
    --engine_->busy;
    return true;
  }

  // Commands, each with its length in front.
  class Reader final : public Implements<SnapshotReader> {
   public:
    Reader(Loop* loop, TestEngine* engine)
        : loop_(loop), engine_(engine), state_(engine->now.applied) {
      for (const std::string& command : engine->now.commands) {
        const auto size = static_cast<uint32_t>(command.size());
        bytes_.append(reinterpret_cast<const char*>(&size), sizeof(size)).append(command);
      }
    }
    AppliedState state() noexcept override { return state_; }
    void read_next(uint64_t max_bytes, SnapshotChunkDone* done) noexcept override {
      const auto refuse = [this, done](StatusCode why) {
        post(loop_, [done, why] { done->chunk(make_status(why), nullptr, false); });
      };
      if (engine_->busy > 0) {
        --engine_->busy;
        return refuse(StatusCode::busy);
      }
      if (engine_->revoke_views) return refuse(StatusCode::expired);
      const uint64_t at = offset_;
      offset_ = std::min<uint64_t>(bytes_.size(), offset_ + max_bytes);
      retain();
      post(loop_, [this, at, end = offset_, done] {
        const Buffer chunk = Buffer::copy_of(std::string_view(bytes_).substr(at, end - at));
        const BufferRef ref = chunk.ref();
        done->chunk(ok_status(), &ref, end == bytes_.size());
        release();
      });
    }
    // A cursor is the offset as text.
    Status seek(ByteView cursor) noexcept override {
      offset_ = cursor.size == 0 ? 0 : std::stoull(string_of(cursor));
      return ok_status();
    }

   private:
    Loop* loop_;
    TestEngine* engine_;
    AppliedState state_;
    std::string bytes_;
    uint64_t offset_ = 0;
  };

  class Writer final : public Implements<SnapshotWriter> {
   public:
    explicit Writer(TestMachine* machine) : machine_(machine), engine_(*machine->engine_) {
      const uint64_t offset = engine_.import.bytes.size();
      if (offset != 0) cursor_ = std::to_string(offset);
    }
    void progress(SnapshotProgress* out) noexcept override {
      *out = {engine_.import.bytes.size(), engine_.import.checksum, 0, view_of(cursor_)};
    }
    void write(ByteView chunk, uint32_t checksum, Completion* done) noexcept override {
      const bool full = engine_.import.bytes.size() >= engine_.room;
      if (full || engine_.busy > 0) {
        if (!full) --engine_.busy;
        return machine_->answer(done, make_status(full ? StatusCode::no_space : StatusCode::busy));
      }
      engine_.import.bytes.append(text_of(chunk));
      engine_.import.checksum = checksum;
      if (engine_.keep_imports) engine_.durable_import = engine_.import;
      if (engine_.stops(InstallStep::importing)) return;
      if (engine_.held_write) return void(*engine_.held_write = done);
      machine_->answer(done, ok_status());
    }
    void commit(Completion* done) noexcept override {
      if (engine_.stops(InstallStep::imported)) return;
      const std::string& bytes = engine_.import.bytes;
      TestEngine::State fresh{engine_.import.state, {}, engine_.import.label};
      for (size_t at = 0; at < bytes.size();) {
        uint32_t size;
        std::memcpy(&size, bytes.data() + at, sizeof(size));
        fresh.commands.push_back(bytes.substr(at + sizeof(size), size));
        at += sizeof(size) + size;
      }
      engine_.now = fresh;
      engine_.import = {};
      if (engine_.fail_commit) return machine_->answer(done, make_status(StatusCode::io_error));
      if (engine_.stops(InstallStep::switched)) return;
      engine_.durable = fresh;
      engine_.durable_import = {};
      if (engine_.stops(InstallStep::flushed)) return;
      ++machine_->installs;
      machine_->answer(done, ok_status());
    }

   protected:
    ~Writer() override { machine_->installing_ = false; }

   private:
    TestMachine* machine_;
    TestEngine& engine_;
    std::string cursor_;
  };

  void answer(Completion* done, Status status) {
    post(loop_, [done, status] { done->complete(status); });
  }

  Loop* loop_;
  TestEngine* engine_;
  bool installing_ = false;
  Completion* held_ = nullptr;  // of the apply that is held
  const CommittedEntry* held_entries_ = nullptr;
  uint32_t held_count_ = 0;
};

}  // namespace grey::raft::testing

#endif  // GREY_CONSENSUS_RAFT_TESTING_TEST_MACHINE_H_
