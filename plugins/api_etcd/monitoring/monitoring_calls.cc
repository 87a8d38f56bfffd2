#include "monitoring/monitoring_calls.h"

#include <utility>

#include "calls/probe_call.h"
#include "grey/glue/blocked_loop.h"
#include "monitoring/health_checks.h"
#include "monitoring/metrics_page.h"

namespace grey::etcd {

namespace {

class VersionPageCall final : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

 private:
  void serve(std::string_view /*target*/) override {
    const std::string& version = endpoint().settings.version;
    channel()->respond_with({200, "application/json",
                             R"({"etcdserver":")" + version + R"(","etcdcluster":")" +
                                 minor_version_of(version) + R"(.0"})"});
  }
};

class HealthPageCall final : public ProbeCall {
 public:
  using ProbeCall::ProbeCall;

 private:
  void serve(std::string_view target) override {
    const HealthQuery query(target);
    const auto blocked = find_blocked_loop(endpoint().host);
    if (blocked && !(blocked->waits_for_disk && target.starts_with("/livez"))) {
      return channel()->respond_with(query.failure(blocked->problem));
    }
    probe(query.needs_quorum() ? Quorum::awaited : Quorum::unused, 0,
          [this, query](const KvKeyspaceReport& report) {
            channel()->respond_with(query.evaluate(report, keyspace_flags() != 0));
          });
  }
};

class MetricsPageCall final : public ProbeCall {
 public:
  using ProbeCall::ProbeCall;

 private:
  void serve(std::string_view /*target*/) override {
    probe(Quorum::preferred, 0, [this](const KvKeyspaceReport& report) {
      // The page is far larger than what the call was admitted with.
      if (setting().load->memory->may_buffer() == 0) return finish(too_many_requests());
      channel()->respond_with(metrics_page(&endpoint(), report, setting().loop->now_ns()));
    });
  }
};

// As in etcd, a node without a quorum is still serving: gRPC clients would otherwise stop sending
// it their serializable reads.
template <bool kWatches>
class GrpcHealthCall final : public ProbeCall {
 public:
  using ProbeCall::ProbeCall;

  void tick() override {
    if (kWatches && is_idle_) check();
  }
  void drain() override {
    if (!kWatches) return;
    report(Serving::no);
    finish(server_stopping());
  }

 private:
  enum class Serving : uint8_t { unknown = 0, yes = 1, no = 2, unknown_service = 3 };

  void serve(std::string_view request) override {
    const MessageView<Message::health_request> view(request);
    if (!view.is_valid()) return finish(malformed_request());
    if (view.bytes("service").empty()) return check();
    kWatches ? report(Serving::unknown_service) : finish({GrpcCode::not_found, "unknown service"});
  }

  void check() {
    if (find_blocked_loop(endpoint().host)) {
      is_idle_ = true;
      report(Serving::no);
      if (!kWatches) finish();
      return;
    }
    is_idle_ = false;
    probe(Quorum::unused, 0, [this](const KvKeyspaceReport& condition) {
      is_idle_ = true;
      const bool serves = serializable_read_failure(condition, keyspace_flags() != 0).empty();
      report(serves ? Serving::yes : Serving::no);
      if (!kWatches) finish();
    });
  }

  void report(Serving serving) {
    if (serving == reported_ || (kWatches && channel()->is_blocked())) return;
    reported_ = serving;
    std::string message = new_message();
    MessageWriter<Message::health_response> out(&message);
    out.integer("status", serving);
    send(std::move(message));
  }

  Serving reported_ = Serving::unknown;
  bool is_idle_ = false;  // between two checks
};

template <typename Call>
constexpr Method kPageMethod{"", "", Message::empty, Message::empty, make_call<Call>};

constexpr Method kHealthMethods[] = {
    {"/grpc.health.v1.Health/Check", "", Message::health_request, Message::health_response,
     make_call<GrpcHealthCall<false>>},
    {"/grpc.health.v1.Health/Watch", "", Message::health_request, Message::health_response,
     make_call<GrpcHealthCall<true>>, true},
};

}  // namespace

const Method* find_page(std::string_view path) {
  if (path == "/version") return &kPageMethod<VersionPageCall>;
  if (path == "/metrics") return &kPageMethod<MetricsPageCall>;
  return HealthQuery::has_path(path) ? &kPageMethod<HealthPageCall> : nullptr;
}

const Method* find_health_method(std::string_view path) {
  for (const Method& method : kHealthMethods) {
    if (method.grpc_path == path) return &method;
  }
  return nullptr;
}

}  // namespace grey::etcd
