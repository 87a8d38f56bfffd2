#include "exporter.h"

#include <algorithm>

#include "visitor.h"

namespace grey::prometheus {
namespace {

constexpr size_t kMostVisitors = 24;  // of all loops
constexpr size_t kFewVisitors = 4;    // of one, however many loops there are

}  // namespace

Exporter::Exporter(Host* host)
    : PluginBase(host), face_(this, *this), server_(host, [this](Stream* stream) {
        const size_t most = std::max(kMostVisitors / this->host()->loop_count(), kFewVisitors);
        return admit(server_, most, text_maker_.get(), kv_, stream, this->host());
      }) {
  expose(MetricsExporter::kInterfaceId, &face_);
}

Exporter::~Exporter() = default;

Status Exporter::start(ErrorText* error) noexcept {
  const char* configured = host()->config()->text("network.metrics_addr");
  address_ = configured ? configured : "0.0.0.0:10080";
  kv_ = static_cast<KvService*>(host()->interface_of(KvService::kInterfaceId));
  text_maker_ = std::make_unique<TextMaker>(host()->metrics_hub());
  ErrorText reason = empty_error_text();
  const Status status = server_.listen("metrics", address_, &reason);
  if (!status.ok()) set_error(error, std::string("network.metrics_addr: ") + reason.text);
  return status;
}

void Exporter::stop(Completion* done) noexcept {
  if (text_maker_) text_maker_->stop();  // visitors may ask it until they end
  server_.stop(done);
}

}  // namespace grey::prometheus
