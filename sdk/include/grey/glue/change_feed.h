// An extension that passes the changes of a key prefix to deliver(), at least once. It runs on one
// node at a time, and stores its watch position in the key plugin/{NAME}/position.
//
// Changes to one key arrive in order, except that a failover repeats the latest ones. Without a
// usable position, the feed sends a `reset` and then all existing keys. That happens at the first
// start, after a restore, and after an outage that outlasts the watch history.
#ifndef GREY_GLUE_CHANGE_FEED_H_
#define GREY_GLUE_CHANGE_FEED_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "grey/glue/extension_plugin.h"
#include "grey/kv_watch.h"

namespace grey {

struct KeyChange {
  // After `reset`, deletions may have been missed. `synced` follows the last existing key.
  enum class Type { put, erase, expired, reset, synced };

  Type type = Type::put;
  std::string key = {};
  std::string value = {};  // of a put
  uint64_t revision = 0;   // increases for each key
};

// It watches the prefix in the plugin's option `prefix`, or else all keys. Keys that start with
// "plugin/{" are the extensions' own state, and are left out.
class ChangeFeedPlugin : public ExtensionPlugin, private KvWatcher {
 public:
  using ExtensionPlugin::ExtensionPlugin;

 protected:
  // Runs on a worker thread, one call at a time, and may block for a bounded time. Return "" once
  // the changes are safe at their destination, or else the reason; they are then offered again.
  virtual std::string deliver(const std::vector<KeyChange>& changes) = 0;

  // An override of one of these must also call it.
  void on_start() override {
    request_activation();
    tick();
  }
  void on_active() override { term_ = std::make_shared<Term>(); }
  void on_standby() override {
    on_stop();
    report_problem("", "feed");
  }
  void on_stop() override {
    if (term_) term_->watch = {};
    term_ = nullptr;
  }

 private:
  static constexpr uint64_t kTickMs = 250;
  static constexpr uint64_t kRetryNs = 2'000'000'000;
  static constexpr uint64_t kSaveNs = 1'000'000'000;
  // The position also advances without changes, and an old one would leave the watch history.
  static constexpr uint64_t kIdleSaveNs = 30'000'000'000;
  static constexpr uint64_t kSlowDeliveryNs = 30'000'000'000;
  static constexpr size_t kMaxQueuedBytes = 1 << 20;

  struct Batch {
    std::vector<KeyChange> changes;
    std::string position;  // after these changes; empty during the initial listing
    std::string failure;
  };
  // The state of one period as the active node.
  struct Term {
    bool is_loaded = false;
    bool is_requesting = false;  // it is loading or saving the position
    Ref<KvWatch> watch;
    bool is_paused = false;
    std::vector<KeyChange> queued;
    size_t queued_bytes = 0;
    std::shared_ptr<Batch> batch;  // being delivered, or waiting for another attempt
    std::string received;          // the positions after `queued`, after the last delivery,
    std::string delivered;         // and in the key
    std::string saved;
    uint64_t open_at_ns = 0;
    uint64_t deliver_at_ns = 0;
    uint64_t saved_ns = 0;
    bool has_unsaved_changes = false;
    std::string watch_problem;
    std::string delivery_problem;
    std::string position_problem;
  };

  void tick() {
    after(kTickMs, [this] { tick(); });
    if (!term_) return;
    if (!term_->is_loaded) return load_position();
    if (!term_->watch && loop()->now_ns() >= term_->open_at_ns) open_watch();
    deliver_next();
    save_position();
    if (is_delivering_ && loop()->now_ns() >= delivery_began_ns_ + kSlowDeliveryNs) {
      term_->delivery_problem = "a delivery has been blocked for more than 30 s";
    }
    const Term& term = *term_;
    report_problem(!term.watch_problem.empty()      ? term.watch_problem
                   : !term.delivery_problem.empty() ? term.delivery_problem
                                                    : term.position_problem,
                   "feed");
  }

  void load_position() {
    if (std::exchange(term_->is_requesting, true)) return;
    get(own_prefix() + "position", [term = term_](const KvResponse& response) {
      term->is_requesting = false;
      term->is_loaded = response.code == KvCode::ok || response.code == KvCode::not_found;
      if (response.code == KvCode::ok) term->saved = text_of(response.value);
      term->received = term->delivered = term->saved;
    });
  }

  void save_position() {
    const uint64_t now_ns = loop()->now_ns();
    const uint64_t interval_ns = term_->has_unsaved_changes ? kSaveNs : kIdleSaveNs;
    if (term_->delivered == term_->saved || now_ns < term_->saved_ns + interval_ns) return;
    if (std::exchange(term_->is_requesting, true)) return;
    term_->saved_ns = now_ns;
    term_->has_unsaved_changes = false;
    put_if_active(own_prefix() + "position", term_->delivered,
                  [term = term_, position = term_->delivered](KvCode code, const std::string& why) {
                    term->is_requesting = false;
                    term->position_problem.clear();
                    if (code == KvCode::ok) term->saved = position;
                    if (code == KvCode::ok || code == KvCode::condition_failed) return;
                    term->has_unsaved_changes = true;
                    term->position_problem = "cannot save the watch position: " + why;
                  });
  }

  void open_watch() {
    const char* prefix = host()->config()->text("prefix");
    const uint32_t flags = kKvWatchPrefix | (term_->received.empty() ? kKvWatchInitial : 0U);
    const KvWatchRequest request{sizeof(request), flags, view_of(prefix ? prefix : ""),
                                 view_of(term_->received), 0};
    term_->is_paused = false;
    term_->watch = Ref<KvWatch>::adopt(query<KvWatches>()->open(loop(), &request, this));
  }

  void opened() noexcept override {
    term_->watch_problem.clear();
    if (term_->received.empty()) term_->queued.push_back({KeyChange::Type::reset});
  }
  void synced() noexcept override { term_->queued.push_back({KeyChange::Type::synced}); }

  bool events(const KvEventBatch* batch) noexcept override {
    if (term_->queued_bytes >= kMaxQueuedBytes) {
      term_->is_paused = true;
      return false;
    }
    const bool was_empty = term_->queued_bytes == 0;
    for (const KvEvent& event : std::span(batch->events, batch->count)) {
      if (text_of(event.key).starts_with("plugin/{")) continue;
      const KeyChange::Type type = event.type == KvEventType::put     ? KeyChange::Type::put
                                   : event.type == KvEventType::erase ? KeyChange::Type::erase
                                                                      : KeyChange::Type::expired;
      term_->queued.push_back({type, string_of(event.key), string_of(event.value), event.revision});
      term_->queued_bytes += sizeof(KeyChange) + event.key.size + event.value.size;
    }
    // The watch's position includes this batch only once it has been accepted.
    if (was_empty && term_->queued_bytes != 0) after(0, [this] { deliver_next(); });
    return true;
  }

  void ended(KvCode code, const char* message) noexcept override {
    note_position();
    const bool is_lost = code == KvCode{kKvCompacted} || code == KvCode::bad_request;
    if (is_lost && !term_->received.empty()) {
      log_line(host(), LogLevel::warning, "cannot resume, so all keys are sent again: ", message);
      term_->received.clear();
    } else {
      term_->watch_problem = std::string("cannot watch: ") + message;
      term_->open_at_ns = loop()->now_ns() + kRetryNs;
    }
    term_->watch = {};
  }

  void note_position() {
    if (!term_->watch) return;
    const ByteView position = term_->watch->token();
    if (position.size != 0) term_->received = text_of(position);
  }

  void deliver_next() {
    if (!term_ || is_delivering_ || loop()->now_ns() < term_->deliver_at_ns) return;
    if (!term_->batch) {
      note_position();
      if (term_->queued.empty()) {
        term_->delivered = term_->received;
        return;
      }
      term_->batch =
          std::make_shared<Batch>(Batch{std::exchange(term_->queued, {}), term_->received, ""});
      term_->queued_bytes = 0;
      if (std::exchange(term_->is_paused, false) && term_->watch) term_->watch->resume();
    }
    delivery_began_ns_ = loop()->now_ns();
    is_delivering_ =
        run_blocking([this, batch = term_->batch] { batch->failure = deliver(batch->changes); },
                     [this, term = term_] { finish_delivery(term.get()); });
  }

  void finish_delivery(Term* term) {
    is_delivering_ = false;
    if (term_) term_->delivery_problem.clear();
    if (!term->batch->failure.empty()) {
      term->delivery_problem = "cannot deliver changes: " + term->batch->failure;
      term->deliver_at_ns = loop()->now_ns() + kRetryNs;
      return;
    }
    term->delivered = std::exchange(term->batch, nullptr)->position;
    term->has_unsaved_changes = true;
    deliver_next();
  }

  std::shared_ptr<Term> term_;  // null on a standby node
  bool is_delivering_ = false;  // also for an earlier term
  uint64_t delivery_began_ns_ = 0;
};

}  // namespace grey

#endif  // GREY_GLUE_CHANGE_FEED_H_
