// Writes all metrics of the node into a file again and again, one line each.
#include <string>

#include "grey/glue/plugin.h"
#include "grey/metrics.h"

namespace {

constexpr char kFile[] = "my_plugin/metrics.txt";
constexpr char kNewFile[] = "my_plugin/metrics.new";

// Everything that the hub has, as text.
class Text final : public grey::MetricVisitor {
 public:
  void family(grey::MetricKind, const char* name, const char*) noexcept override { name_ = name; }
  void value(const char* labels, double value) noexcept override { add("", labels, value); }
  void histogram(const char* labels, const double*, const uint64_t* counts, uint32_t bound_count,
                 double sum) noexcept override {
    add("_count", labels, static_cast<double>(counts[bound_count]));
    add("_sum", labels, sum);
  }
  const std::string& lines() const { return lines_; }

 private:
  void add(const char* part, const std::string& labels, double value) {
    lines_ += name_ + part + (labels.empty() ? "" : "{" + labels + "}") + " " +
              std::to_string(value) + "\n";
  }
  std::string name_, lines_;
};

class MetricsPlugin final : public grey::PluginBase, private grey::Task {
 public:
  explicit MetricsPlugin(grey::Host* host) : PluginBase(host), face_(this) {
    expose(grey::MetricsExporter::kInterfaceId, &face_);
  }

  grey::Status start(grey::ErrorText* error) noexcept override {
    const grey::Status status = host()->files()->make_directory("my_plugin");
    if (!status.ok()) set_error(error, "cannot create my_plugin in the data directory");
    loop_ = host()->loop(0);
    period_ns_ = host()->config()->duration_ns("period", 10'000'000'000);
    timer_ = grey::Ref<grey::Timer>::adopt(loop_->make_timer(this));
    timer_->arm(loop_->now_ns());
    return status;
  }
  // A file is still being written, perhaps: whoever is stopped calls nobody any more.
  void stop(grey::Completion* done) noexcept override {
    timer_ = {};
    if (!writing_) return done->complete(grey::ok_status());
    stopped_ = done;
  }

 private:
  struct Face final : grey::InterfaceOf<grey::MetricsExporter> {
    using InterfaceOf::InterfaceOf;
    const char* address() noexcept override { return kFile; }
  };

  void run() noexcept override {
    writing_ = grey::submit(host()->workers(), [this] {  // files may block
      const grey::Status status = write();
      grey::post(loop_, [this, status] { written(status); });
    });
    if (!writing_) timer_->arm(loop_->now_ns() + period_ns_);  // the workers have too much to do
  }
  grey::Status write() {
    Text text;
    host()->metrics_hub()->visit(&text);
    grey::File* raw = nullptr;
    grey::Status status = host()->files()->open(kNewFile, grey::kFileCreate, &raw);
    if (!status.ok()) return status;
    const auto file = grey::Ref<grey::File>::adopt(raw);
    status = file->truncate(0);
    if (status.ok()) status = file->write(0, grey::view_of(text.lines()));
    return status.ok() ? host()->files()->rename(kNewFile, kFile) : status;
  }
  void written(grey::Status status) {
    writing_ = false;
    if (!status.ok()) {
      grey::log_line(host(), grey::LogLevel::warning, kFile,
                     " cannot be written: ", describe(status));
    }
    if (stopped_) return stopped_->complete(grey::ok_status());
    timer_->arm(loop_->now_ns() + period_ns_);
  }

  Face face_;
  grey::Loop* loop_ = nullptr;
  grey::Ref<grey::Timer> timer_;
  uint64_t period_ns_ = 0;
  bool writing_ = false;
  grey::Completion* stopped_ = nullptr;
};

}  // namespace

GREY_PLUGIN_DESCRIPTOR({.name = "my_plugin",
                        .version = "1.0.0",
                        .license = "Apache-2.0",
                        .summary = "Writes all metrics to a file",
                        .kind = "metrics",
                        .provides = {"grey.metrics/1"},
                        .options = {{.name = "period",
                                     .type = "duration",
                                     .default_text = "10s",
                                     .allowed = "100ms..1h",
                                     .documentation = "How often the file is written."}}});

grey::Plugin* grey_plugin_create(grey::Host* host, grey::ErrorText*) {
  return new MetricsPlugin(host);
}
