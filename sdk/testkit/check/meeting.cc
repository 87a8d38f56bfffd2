#include "meeting.h"

#include "grey/glue/status.h"
#include "testing/test_authority.h"

namespace grey::testkit {
namespace {

constexpr uint64_t kTimeoutMs = 5000;
constexpr uint64_t kGraceMs = 1000;  // within which a time-out has to be told

}  // namespace

Dial::Dial(Stage* stage, uint32_t from, const char* purpose, const std::string& address,
           uint64_t timeout_ms, uint32_t loop)
    : stage_(stage),
      what_(std::string("connect(\"") + purpose + "\", \"" + address + "\", " +
            std::to_string(timeout_ms) + " ms)"),
      latest_ms_(stage->now_ms() + timeout_ms + kGraceMs),
      loop_(stage->loop(from, loop)),
      end_(std::make_unique<StreamEnd>(stage, from, "the client side")) {
  stage->notes().asks(what_);
  const Ref<Transport> transport = stage->get<Transport>(from);
  stage->on_loop(
      from,
      [&] {
        transport->connect(loop_, purpose, address.c_str(), timeout_ms * kMillisecondNs, this);
        asking_ = false;
      },
      loop);
}

void Dial::connected(Status status, Stream* stream) noexcept {
  Notes& notes = stage_->notes();
  status_ = status;
  if (asking_) notes.wrong(what_ + " completed synchronously");
  if (++times_ > 1) notes.wrong(what_ + " completed twice");
  if (!loop_->is_current()) notes.wrong(what_ + " completed on the wrong loop");
  if (status.ok() != (stream != nullptr)) {
    notes.wrong(what_ + " completed with " + describe(status) + " and " + (stream ? "a" : "no") +
                " stream");
  }
  if (stream) end_->take(stream);
}

StatusCode Dial::wait() {
  const uint64_t left_ms = latest_ms_ - std::min(latest_ms_, stage_->now_ms());
  if (!stage_->run_until([this] { return answered(); }, left_ms / 1000 + 1)) {
    stage_->notes().wrong(what_ + ": did not complete within its timeout");
  }
  return status_.code;
}

Door::Door(Stage* stage, const char* purpose) : stage_(stage) {
  stage->notes().asks(std::string("listen(\"") + purpose + "\", \"" + kAddress + "\")");
  stage->on_loop(1, [&] {
    Listener* made = nullptr;
    ErrorText error = empty_error_text();
    const Status status = stage->get<Transport>(1)->listen(purpose, kAddress, this, &made, &error);
    if (!status.ok() || !made) {
      stage->notes().wrong("listen() on a free address returned " + describe(status) + ": " +
                           error.text);
    }
    listener_ = Ref<Listener>::adopt(made);
  });
}

Door::~Door() {
  if (!stage_->runs(1)) return;
  close();
  ends_.clear();
  stage_->on_loop(1, [this] { listener_ = {}; });
}

void Door::close() {
  if (closed_) return;
  stage_->on_loop(1, [this] { listener_->close(); });
  closed_ = true;
}

void Door::on_accept(Stream* stream) noexcept {
  if (closed_)
    stage_->notes().wrong("on_accept was called after the listener's close() had returned");
  ends_.push_back(std::make_unique<StreamEnd>(stage_, 1, "the server side"));
  if (strangers_) ends_.back()->take_any_text();
  ends_.back()->take(stream);
}

void give_certificates(SimProcess* process) {
  static credentials::TestAuthority authority("Grey CA");
  const credentials::TestPair pair =
      authority.issue({.common_name = process->node()->name() + ".grey.internal"});
  auto& files = process->node()->secrets();
  files["security.tls.cert_file"] = pair.certificate;
  files["security.tls.key_file"] = pair.key;
  files["security.tls.ca_file"] = authority.certificate();
  process->settings["security.mtls.enabled"] = "true";
  process->settings["security.mtls.verify_client"] = "true";
}

Pair::Pair(Stage* stage, Door* door, const char* purpose, uint32_t loop)
    : dial_(stage, 2, purpose, Door::kAddress, kTimeoutMs, loop) {
  const size_t before = door->count();
  const StatusCode code = dial_.wait();
  if (code != StatusCode::ok) {
    stage->notes().wrong(std::string("connect() to a listener returned ") + status_name(code));
  }
  // Who dialled may have to say something first.
  here().write(1, false);
  stage->run_until([&] { return door->count() != before && door->last().read() == 1; }, 10);
  if (door->count() == before) {
    stage->notes().wrong("connect() succeeded, but the listener got no on_accept");
  }
  there_ = &door->last();
}

}  // namespace grey::testkit
