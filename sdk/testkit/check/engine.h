// A storage plugin at work, asked one thing at a time.
#ifndef GREY_TESTKIT_CHECK_ENGINE_H_
#define GREY_TESTKIT_CHECK_ENGINE_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "answers.h"
#include "api/samples.h"
#include "grey/encryption.h"
#include "grey/testkit/fake_host.h"
#include "grey/testkit/sim_plugin.h"
#include "notes.h"

namespace grey::testkit {

// What is judged, and how.
struct Job {
  SimPlugin plugin;
  std::string file;                             // the plugin's, absolute
  std::map<std::string, std::string> settings;  // of the plugin, as in a configuration
  bool keeps = true;                            // whether what is flushed survives a restart
  uint64_t seed = 1;
  uint64_t times = 1;             // so many times as much of what happens by chance
  uint64_t patience_ms = 60'000;  // for one answer
  std::string folder;             // exists and is empty
  std::string request;            // what a client of the plugin says, if that is known
  api::Samples samples;
  Notes* notes = nullptr;
  DataKeys* data_keys = nullptr;  // enables encryption at rest
};

// Whether the plugin's descriptor lists the interface in `provides`.
bool provides(const Job& job, std::string_view interface_id);

// In a process that may end: whatever is not as grey/storage.h says ends it with a sentence.
class Engine {
 public:
  // Made and started, on the job's folder or another one.
  explicit Engine(const Job& job);
  // An orderly end.
  ~Engine();

  Plugin* plugin() { return plugin_.get(); }
  Storage& storage() { return *storage_; }
  FakeHost& host() { return host_; }
  Loop* loop() { return host_.loop(0); }
  Notes& notes() { return *job_.notes; }

  // Asks for `what`, a few words for a person, and waits for the answer.
  template <typename Kind, typename Call>
  Kind& ask(const std::string& what, const Call& call) {
    notes().asks(what);
    auto answer = std::make_shared<Kind>();
    answers_.push_back(answer);
    call(answer.get());
    answer->asking = false;
    wait(what, *answer);
    return *answer;
  }

  // The same, and again while the engine is `busy`.
  template <typename Kind, typename Call>
  Kind& ask_until_ready(const std::string& what, const Call& call) {
    Kind* answer = nullptr;
    (void)call_until_ready(what, [&] {
      answer = &ask<Kind>(what, call);
      return answer->status;
    });
    return *answer;
  }

  PartitionState open(uint32_t partition);
  // Until it is written or refused for good; `busy` is asked again.
  Status write(const WriteBatch& given);
  // What `call` ends with once the engine is not `busy` any more.
  Status call_until_ready(const std::string& what, const std::function<Status()>& call);
  // The value, or nothing; from memory if it is there.
  std::optional<std::string> get(uint32_t partition, const std::string& key);
  Status flush();
  StorageLimits limits();

 private:
  void wait(const std::string& what, Answer& answer);

  const Job job_;
  FakeHost host_;
  Ref<Plugin> plugin_;
  Ref<Storage> storage_;
  std::deque<std::shared_ptr<Answer>> answers_;  // the last ones: some come again
};

// As it is shown to a person: what can be printed of the first bytes, and the size of a long one.
std::string quote(std::string_view bytes);

}  // namespace grey::testkit

#endif  // GREY_TESTKIT_CHECK_ENGINE_H_
