// A minimal service for the archive: gets and puts on a map that is neither replicated nor durable.
#include "grey/service.h"

#include <map>
#include <mutex>
#include <string>

#include "grey/glue/plugin.h"
#include "grey/kv.h"

namespace {

class Readiness final : public grey::InterfaceOf<grey::Service> {
 public:
  using InterfaceOf::InterfaceOf;
  bool ready() noexcept override { return true; }
};

class MapStore final : public grey::InterfaceOf<grey::KvService> {
 public:
  using InterfaceOf::InterfaceOf;

  void submit(grey::Loop* loop, const grey::KvRequest* request,
              grey::KvDone* done) noexcept override {
    std::string value;
    const grey::KvCode code = execute(*request, &value);
    grey::post(loop, [done, code, value] {
      grey::KvResponse response = {};
      response.struct_size = sizeof(response);
      response.code = code;
      response.value = {grey::view_of(value).data, value.size(), nullptr};
      response.message = code == grey::KvCode::not_implemented ? kOnlyGetAndPut : "";
      done->done(&response);
    });
  }
  void submit_range(grey::Loop* loop, const grey::KvRangeRequest* /*request*/,
                    grey::KvRangeDone* done) noexcept override {
    grey::post(loop, [done] {
      done->done(grey::KvCode::not_implemented, kOnlyGetAndPut, nullptr, 0, false, 0);
    });
  }
  void document(grey::Loop* loop, const char* name, grey::KvDocumentDone* done) noexcept override {
    const uint32_t status = std::string_view(name).starts_with("readyz") ? 200 : 501;
    grey::post(loop, [done, status] { done->done(status, grey::view_of(kDocument)); });
  }
  void act(grey::Loop* loop, const char* /*name*/, grey::ByteView /*arguments*/,
           uint64_t /*deadline_ns*/, grey::KvDocumentDone* done) noexcept override {
    grey::post(loop, [done] { done->done(501, grey::view_of(kDocument)); });
  }

 private:
  static constexpr char kOnlyGetAndPut[] = "the archived service supports only get and put";
  static constexpr char kDocument[] = R"({"service":"archived"})";

  grey::KvCode execute(const grey::KvRequest& request, std::string* value) {
    const std::string key(grey::text_of(request.key));
    const std::lock_guard lock(mutex_);
    if (request.operation == grey::KvOperation::put) {
      items_[key] = grey::text_of(request.value);
      return grey::KvCode::ok;
    }
    if (request.operation != grey::KvOperation::get) return grey::KvCode::not_implemented;
    const auto found = items_.find(key);
    if (found == items_.end()) return grey::KvCode::not_found;
    *value = found->second;
    return grey::KvCode::ok;
  }

  std::mutex mutex_;
  std::map<std::string, std::string> items_;
};

class MapService final : public grey::PluginBase {
 public:
  explicit MapService(grey::Host* host) : PluginBase(host) {
    expose(grey::Service::kInterfaceId, &readiness_);
    expose(grey::KvService::kInterfaceId, &store_);
  }
  grey::Status start(grey::ErrorText* /*error*/) noexcept override { return grey::ok_status(); }
  void stop(grey::Completion* done) noexcept override { done->complete(grey::ok_status()); }

 private:
  Readiness readiness_{this};
  MapStore store_{this};
};

}  // namespace

// greyd always selects the service named "kv".
GREY_PLUGIN_DESCRIPTOR({.name = "kv",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "Gets and puts in memory",
                        .kind = "service",
                        .provides = {"grey.service/1", "grey.kv/1"}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText* /*error*/) {
  return new MapService(host);
}
