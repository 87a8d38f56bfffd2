// Fakes of KvVersioned, KvKeyspaceProbe and KvKeyspacePorts. Each copies its requests, and responds
// with what the test has set. Whatever a response points to must stay valid until it is delivered.
#ifndef GREY_TESTKIT_FAKE_KEYSPACES_H_
#define GREY_TESTKIT_FAKE_KEYSPACES_H_

#include <deque>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/plugin.h"
#include "grey/kv_keyspace_ports.h"
#include "grey/kv_keyspace_probe.h"
#include "grey/kv_versioned.h"
#include "grey/testkit/extensible.h"

namespace grey::testkit {

// The test drives it with open(), deliver() and end(), which do nothing once it is over.
class FakeKvVersionedWatch final : public HandedOut<KvVersionedWatch> {
 public:
  FakeKvVersionedWatch(const KvVersionedWatchRequest& asked, KvVersionedWatcher* watcher)
      : request(asked), watcher_(watcher) {}

  void resume() noexcept override { is_paused = false; }
  int64_t progress() noexcept override { return is_open_ && !is_paused ? status.revision : 0; }
  uint64_t silent_ms() noexcept override { return silence_ms; }

  void open() {
    is_open_ = true;
    if (!is_over()) watcher_->opened(&status);
  }
  // Whether the watcher has accepted them. A refusal pauses the watch.
  bool deliver(std::span<const KvVersionedEvent> events) {
    if (is_over() || is_paused) return false;
    is_paused = !watcher_->events(events.data(), events.size(), &status);
    return !is_paused;
  }
  void end(KvCode code, const char* message = "") {
    if (!is_over()) std::exchange(watcher_, nullptr)->ended(code, message, &status);
  }

  const KvVersionedWatchRequest request;
  KvKeyspaceStatus status{};
  uint64_t silence_ms = 0;
  bool is_paused = false;

 private:
  bool is_over() const { return is_released() || !watcher_; }

  KvVersionedWatcher* watcher_;
  bool is_open_ = false;
};

class FakeKvVersioned final : public Service<KvVersioned> {
 public:
  bool is_serving(Loop*) noexcept override { return serves; }
  void submit(Loop* loop, const KvVersionedRequest* request,
              KvVersionedDone* done) noexcept override {
    auto& operations = operations_.emplace_back(request->operations,
                                                request->operations + request->operation_count);
    for (KvVersionedOperation& each : operations) keep({&each.key, &each.end, &each.value});
    requests.emplace_back(*request).operations = operations.data();
    keep({&requests.back().keyspace});
    post(loop, [done, copy = response] { done->done(&copy); });
  }
  KvVersionedWatch* watch(Loop*, const KvVersionedWatchRequest* request,
                          KvVersionedWatcher* watcher) noexcept override {
    KvVersionedWatchRequest copy = *request;
    keep({&copy.keyspace, &copy.key, &copy.end});
    return &watches.emplace_back(copy, watcher);
  }

  bool serves = true;
  KvVersionedResponse response{sizeof(response), KvCode::ok, "", {}, nullptr, 0, 0, 0};
  std::vector<KvVersionedRequest> requests;
  std::deque<FakeKvVersionedWatch> watches;

 private:
  void keep(std::initializer_list<ByteView*> views) {
    for (ByteView* view : views) *view = view_of(bytes_.emplace_back(text_of(*view)));
  }

  std::deque<std::string> bytes_;
  std::deque<std::vector<KvVersionedOperation>> operations_;
};

class FakeKvKeyspaceProbe final : public Service<KvKeyspaceProbe> {
 public:
  FakeKvKeyspaceProbe() {
    report.struct_size = sizeof(report);
    report.message = "";
  }
  void probe(Loop* loop, const KvProbeRequest* request, KvProbeDone* done) noexcept override {
    requests.emplace_back(*request).keyspace =
        view_of(names_.emplace_back(text_of(request->keyspace)));
    post(loop, [done, copy = report] { done->done(&copy); });
  }

  KvKeyspaceReport report{};
  std::vector<KvProbeRequest> requests;

 private:
  std::deque<std::string> names_;
};

class FakeKvKeyspacePorts final : public Service<KvKeyspacePorts> {
 public:
  struct Reported {
    std::string keyspace, address, error;
    bool is_configured;
  };

  void set_observer(KvKeyspacePortObserver* observer) noexcept override {
    observer_ = observer;
    notify();
  }
  void report(const KvKeyspaceListener* listeners, uint32_t count) noexcept override {
    reported.clear();
    for (const KvKeyspaceListener& each : std::span(listeners, count)) {
      reported.push_back({each.keyspace, each.address, each.error, each.is_configured != 0});
    }
  }

  // Replaces the ports, by keyspace, and calls the observer.
  void assign(std::map<std::string, uint32_t> ports) {
    ports_ = std::move(ports);
    notify();
  }

  std::vector<Reported> reported;

 private:
  void notify() {
    std::vector<KvKeyspacePort> ports;
    ports.reserve(ports_.size());
    for (const auto& [keyspace, port] : ports_) ports.push_back({keyspace.c_str(), port, 0});
    if (observer_) observer_->ports_changed(ports.data(), static_cast<uint32_t>(ports.size()));
  }

  std::map<std::string, uint32_t> ports_;
  KvKeyspacePortObserver* observer_ = nullptr;
};

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_FAKE_KEYSPACES_H_
