// Fakes of KvRanges, KvLeaseSessions, KvBackupChains and KvLatency. Each records its requests, and
// responds later, on the loop, with what the test has set.
#ifndef GREY_TESTKIT_FAKE_KV_EXTRAS_H_
#define GREY_TESTKIT_FAKE_KV_EXTRAS_H_

#include <cstring>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/kv_admission.h"
#include "grey/kv_backup_chains.h"
#include "grey/kv_lease_sessions.h"
#include "grey/kv_ranges.h"
#include "grey/testkit/extensible.h"

namespace grey::testkit {

struct FakeKvLatency final : Service<KvLatency> {
  void record(Loop*, uint64_t latency_ns) noexcept override { latencies_ns.push_back(latency_ns); }

  std::vector<uint64_t> latencies_ns;
};

// Lists and counts the page that `kv` returns. It asks the demand when that page arrives.
class FakeKvRanges final : public InterfaceOf<KvRanges> {
 public:
  FakeKvRanges(KvService* kv, Loop* loop) : InterfaceOf(kv), kv_(kv), loop_(loop) {}

  void list(const KvRangeRequest* request, KvDemand* demand, KvRangeDone* done) noexcept override {
    kv_->submit_range(loop_, request, &pages_.emplace_back(demand, done, nullptr));
  }
  void count(const KvRangeRequest* request, KvDemand* demand, KvCountDone* done) noexcept override {
    kv_->submit_range(loop_, request, &pages_.emplace_back(demand, nullptr, done));
  }
  uint32_t delete_batch_size() noexcept override { return batch_size; }

  uint32_t batch_size = 32;

 private:
  struct Page final : KvRangeDone {
    Page(KvDemand* asked, KvRangeDone* on_list, KvCountDone* on_count)
        : demand(asked), listed(on_list), counted(on_count) {}
    void done(KvCode code, const char* message, const KvItem* items, uint32_t size, bool more,
              uint64_t age_ms) noexcept override {
      if (code == KvCode::ok && demand && demand->is_wanted() == 0) {
        return done(KvCode::busy, "no longer wanted", nullptr, 0, false, kAgeUnknown);
      }
      if (listed) return listed->done(code, message, items, size, more, age_ms);
      const ByteView last = more && size != 0 ? items[size - 1].key : ByteView{};
      const KvCount result{code, message, size, last, age_ms};
      counted->counted(&result);
    }
    KvDemand* demand;
    KvRangeDone* listed;
    KvCountDone* counted;
  };

  KvService* const kv_;
  Loop* const loop_;
  std::deque<Page> pages_;
};

// Each grant gets a new lease id, unless it repeats a session's serial.
class FakeKvLeaseSessions final : public Service<KvLeaseSessions> {
 public:
  void submit(Loop* loop, const KvLeaseRequest* request, const KvSession* session,
              KvLeaseDone* done) noexcept override {
    requests.emplace_back(*request).near_key = {};
    KvLeaseResponse response{sizeof(response), code, "", {}, request->ttl_ms, request->ttl_ms, {}};
    if (request->verb != KvLeaseVerb::grant) {
      std::memcpy(response.lease, request->lease, sizeof(response.lease));
    } else if (code == KvCode::ok) {
      uint64_t id = requests.size();
      if (session->has_session != 0) {
        const std::string name = string_of({session->session_id, sizeof(session->session_id)});
        id = granted_.try_emplace({name, session->serial}, id).first->second;
      }
      std::memcpy(response.lease, &id, sizeof(id));
    }
    post(loop, [done, response] { done->done(&response); });
  }

  KvCode code = KvCode::ok;
  std::vector<KvLeaseRequest> requests;  // without near_key

 private:
  std::map<std::pair<std::string, uint64_t>, uint64_t> granted_;
};

struct FakeKvLeases final : Extensible<KvLeases> {
  FakeKvLeases() { offer(&sessions); }
  void submit(Loop* loop, const KvLeaseRequest* request, KvLeaseDone* done) noexcept override {
    const KvSession none{};
    sessions.submit(loop, request, &none, done);
  }

  FakeKvLeaseSessions sessions;
};

// Delivers its pieces, and then ends with its code.
class FakeKvBackup final : public HandedOut<KvBackup> {
 public:
  FakeKvBackup(Loop* loop, KvBackupSink* sink, std::vector<std::string> pieces, KvCode code)
      : loop_(loop), sink_(sink), pieces_(std::move(pieces)), code_(code) {}

  void next() noexcept override {
    post(loop_, [this] {
      if (is_released()) return;
      if (sent_ == pieces_.size()) return sink_->ended(code_, "");
      const Buffer piece = Buffer::copy_of(pieces_[sent_++]);
      const BufferRef bytes = piece.ref();
      sink_->piece(&bytes);
    });
  }

 private:
  Loop* const loop_;
  KvBackupSink* const sink_;
  const std::vector<std::string> pieces_;
  const KvCode code_;
  size_t sent_ = 0;
};

struct FakeKvBackupChains final : Service<KvBackupChains> {
  KvBackup* open(Loop* loop, const KvChainRequest* request, KvBackupSink* sink) noexcept override {
    requests.push_back(*request);
    const bool closes = request->verb == KvChainVerb::close;
    return &opened.emplace_back(loop, sink, closes ? std::vector<std::string>() : pieces, code);
  }

  std::vector<std::string> pieces;
  KvCode code = KvCode::ok;
  std::vector<KvChainRequest> requests;
  std::deque<FakeKvBackup> opened;
};

// A full backup also has the pieces and the code of `chains`.
struct FakeKvBackups final : Extensible<KvBackups> {
  FakeKvBackups() { offer(&chains); }
  KvBackup* open(Loop* loop, KvBackupSink* sink) noexcept override {
    return &chains.opened.emplace_back(loop, sink, chains.pieces, chains.code);
  }

  FakeKvBackupChains chains;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_FAKE_KV_EXTRAS_H_
