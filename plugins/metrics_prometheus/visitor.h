// Who is connected to the metrics port.
#ifndef GREY_PLUGINS_METRICS_PROMETHEUS_VISITOR_H_
#define GREY_PLUGINS_METRICS_PROMETHEUS_VISITOR_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "grey/glue/server.h"
#include "grey/kv.h"
#include "text_maker.h"

namespace grey::prometheus {

// Is served GET and HEAD of /metrics, /healthz and /readyz, one request a connection. Nobody waits
// for a visitor: one that does not ask within kAskNs, or does not take its answer within kTakeNs,
// is cut off.
class Visitor final : public ServerSession {
 public:
  static constexpr uint64_t kAskNs = 10'000'000'000;
  static constexpr uint64_t kTakeNs = 60'000'000'000;
  static constexpr uint64_t kKeptNs = 100'000'000;  // in a crowd, without asking
  static constexpr size_t kMaxHeadBytes = 8 << 10;

  // The pointers are borrowed. Without `kv` there is no /readyz; `host` may be null too.
  Visitor(TextSource* source, KvService* kv, Stream* stream, Host* host)
      : ServerSession(stream), source_(source), kv_(kv), host_(host), since_ns_(loop()->now_ns()) {}

  // In a full house: who has been there for a while without asking goes first, then who does not
  // take its answer, then who has not asked so far.
  int dispensable() const {
    if (asked_) return answered_ ? 2 : 0;
    return can_be_spared(loop()->now_ns()) ? 3 : 1;
  }

 private:
  void received(ByteView bytes) override;
  bool half_closed() override { return asked_; }
  void check_time(uint64_t now_ns) override;
  // Not at once: who has just come is about to ask.
  bool can_be_spared(uint64_t now_ns) const override {
    return !asked_ && now_ns - since_ns_ >= kKeptNs;
  }

  class ReadinessQuery;

  void ask();
  void report_liveness();
  void ask_readiness(std::string_view query);
  // Both answer and close.
  using ServerSession::refuse;
  void refuse(const char* status);
  void answer(const char* status, const char* type, const Buffer& body);

  TextSource* const source_;
  KvService* const kv_;
  Host* const host_;
  uint64_t since_ns_;  // it has come, or been answered
  std::string head_;
  bool asked_ = false;
  bool answered_ = false;
  bool head_only_ = false;
};

// A new visitor, on its loop. When it comes to a full house, of `most` others, the most dispensable
// one gives way, and of several the one that was heard longest ago.
std::shared_ptr<Visitor> admit(Server& house, size_t most, TextSource* source, KvService* kv,
                               Stream* stream, Host* host = nullptr);

}  // namespace grey::prometheus

#endif  // GREY_PLUGINS_METRICS_PROMETHEUS_VISITOR_H_
