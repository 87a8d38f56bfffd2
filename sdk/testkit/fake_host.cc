#include "grey/testkit/fake_host.h"

#include <algorithm>
#include <chrono>
#include <random>

#include "grey/glue/sized.h"

namespace grey::testkit {

// A timer of FakeLoop.
class FakeTimer final : public Implements<Timer> {
 public:
  FakeTimer(FakeLoop* loop, Task* task) : loop_(loop), task_(task) {}
  void arm(uint64_t deadline_ns) noexcept override {
    cancel();
    loop_->timers_.emplace(deadline_ns, this);
  }
  void cancel() noexcept override {
    for (auto it = loop_->timers_.begin(); it != loop_->timers_.end(); ++it) {
      if (it->second != this) continue;
      loop_->timers_.erase(it);
      return;
    }
  }
  Task* task() { return task_; }

 protected:
  ~FakeTimer() override { cancel(); }

 private:
  FakeLoop* loop_;
  Task* task_;
};

uint64_t FakeLoop::now_ns() noexcept {
  return static_cast<uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count());
}

void FakeLoop::post(Task* task) noexcept {
  std::lock_guard lock(mutex_);
  posted_.push_back(task);
  changed_.notify_one();
}

void FakeLoop::defer(TurnPhase phase, Task* task) noexcept {
  deferred_[static_cast<uint32_t>(phase)].push_back(task);
}

Timer* FakeLoop::make_timer(Task* task) noexcept {
  return new FakeTimer(this, task);
}

void FakeLoop::turn() {
  std::deque<Task*> ready;
  {
    std::lock_guard lock(mutex_);
    ready.swap(posted_);
  }
  for (Task* task : ready) task->run();
  while (!timers_.empty() && timers_.begin()->first <= now_ns()) {
    FakeTimer* timer = timers_.begin()->second;
    timers_.erase(timers_.begin());
    timer->task()->run();
  }
  for (uint32_t phase = 0; phase < 3;) {
    if (deferred_[phase].empty()) {
      ++phase;
      continue;
    }
    Task* task = deferred_[phase].front();
    deferred_[phase].pop_front();
    task->run();
    phase = 0;
  }
}

bool FakeLoop::run_until(const std::function<bool()>& done, uint64_t timeout_ms) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(timeout_ms);
  while (true) {
    turn();
    if (done()) return true;
    const auto left = deadline - std::chrono::steady_clock::now();
    if (left.count() < 0) return false;
    std::unique_lock lock(mutex_);
    if (!posted_.empty()) continue;
    const std::chrono::nanoseconds slice = std::chrono::milliseconds(timers_.empty() ? 50 : 1);
    changed_.wait_for(lock, std::min<std::chrono::nanoseconds>(left, slice));
  }
}

void FakeLoop::expire_timers() {
  std::multimap<uint64_t, FakeTimer*> expired;
  for (const auto& entry : timers_) expired.emplace(0, entry.second);
  timers_ = std::move(expired);
}

FakeWorkers::FakeWorkers() {
  for (int i = 0; i < 2; ++i) {
    threads_.emplace_back([this] {
      std::unique_lock lock(mutex_);
      while (true) {
        changed_.wait(lock, [this] { return stopped_ || !tasks_.empty(); });
        if (tasks_.empty()) return;
        Task* task = tasks_.front();
        tasks_.pop_front();
        lock.unlock();
        task->run();
        lock.lock();
      }
    });
  }
}

FakeWorkers::~FakeWorkers() {
  {
    std::lock_guard lock(mutex_);
    stopped_ = true;
    changed_.notify_all();
  }
  for (std::thread& thread : threads_) thread.join();
}

bool FakeWorkers::submit(Task* task) noexcept {
  if (full) return false;
  std::lock_guard lock(mutex_);
  tasks_.push_back(task);
  changed_.notify_one();
  return true;
}

namespace {

class FakeClock final : public Service<Clock> {
 public:
  uint64_t monotonic_ns() noexcept override {
    return static_cast<uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count());
  }
  uint64_t wall_ms() noexcept override {
    return static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(
                                     std::chrono::system_clock::now().time_since_epoch())
                                     .count());
  }
};

class FakeRandom final : public Service<Random> {
 public:
  uint64_t next() noexcept override {
    std::lock_guard lock(mutex_);
    return engine_();
  }

 private:
  std::mutex mutex_;
  std::mt19937_64 engine_{1};
};

class FakeLog final : public Service<Log> {
 public:
  explicit FakeLog(FakeHost* host) : host_(host) {}
  bool enabled(LogLevel level) noexcept override { return level >= LogLevel::warning; }
  void write(LogLevel level, ByteView message) noexcept override {
    if (!enabled(level)) return;
    if (host_->on_log) return host_->on_log(text_of(message));
    std::fprintf(stderr, "%s\n", string_of(message).c_str());
  }

 private:
  FakeHost* host_;
};

class FakeInstrument final : public Implements<Instrument> {
 public:
  void add(double) noexcept override {}
  void set(double) noexcept override {}
};

class FakeMeter final : public Service<Meter> {
 public:
  Instrument* instrument(MetricKind, const char*, const char*, const char*, const double*,
                         uint32_t) noexcept override {
    return new FakeInstrument();
  }
};

class FakeConfig final : public TextConfig {
 public:
  explicit FakeConfig(Settings* settings) : settings_(settings) {}
  const char* text(const char* key) noexcept override {
    const auto found = settings_->find(key);
    return found == settings_->end() ? nullptr : found->second.c_str();
  }

 private:
  Settings* settings_;
};

}  // namespace

struct FakeHost::Parts {
  explicit Parts(FakeHost* host) : log(host), config(&host->settings) {}
  FakeClock clock;
  FakeRandom random;
  FakeLog log;
  FakeMeter meter;
  FakeConfig config;
  Identity identity = {};
};

FakeHost::FakeHost(const std::string& folder)
    : files_(&loop_, folder),
      net_(&loop_),
      transport_(&net_),
      parts_(std::make_unique<Parts>(this)) {
  interfaces[Transport::kInterfaceId] = &transport_;
  parts_->identity.struct_size = sizeof(Identity);
  parts_->identity.boot_nonce = 1;
  std::strcpy(parts_->identity.node_id, "node-1");
}

FakeHost::FakeHost(const PluginDescriptor& descriptor) : FakeHost() {
  settings = default_options(descriptor);
}

FakeHost::~FakeHost() = default;

Clock* FakeHost::clock() noexcept {
  return &parts_->clock;
}
Random* FakeHost::random() noexcept {
  return &parts_->random;
}
Log* FakeHost::log() noexcept {
  return &parts_->log;
}
ConfigView* FakeHost::config() noexcept {
  return &parts_->config;
}
Meter* FakeHost::meter() noexcept {
  return &parts_->meter;
}

Object* FakeHost::query(const char* interface_id) noexcept {
  const auto found = abilities.find(interface_id);
  return found == abilities.end() ? nullptr : found->second;
}

Object* FakeHost::interface_of(const char* interface_id) noexcept {
  auto it = interfaces.find(interface_id);
  return it == interfaces.end() ? nullptr : it->second;
}

void FakeHost::identity(Identity* out) noexcept {
  fill_struct(out, parts_->identity);
}

Status FakeHost::join_cluster(const uint8_t cluster_id[16], uint32_t number) noexcept {
  std::memcpy(parts_->identity.cluster_id, cluster_id, 16);
  parts_->identity.number = number;
  return ok_status();
}

}  // namespace grey::testkit
