#include "daemon/startup_check.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "daemon/plugin_host.h"
#include "grey/common/startup_check.h"
#include "grey/glue/bytes.h"
#include "grey/glue/plugin.h"
#include "grey/maintenance.h"
#include "grey/offline.h"
#include "host/named_log.h"
#include "plugin/descriptor_check.h"
#include "plugin/library.h"

namespace greyd {
namespace {

// Keeps the findings that can prevent a start.
struct StartupFindings final : grey::Examiner {
  void progress(const char*, uint64_t, uint64_t) noexcept override {}
  void found(const grey::Finding* finding) noexcept override {
    if (finding->damage == grey::Damage::marked) incomplete_paths.emplace_back(finding->path);
    if (finding->damage == grey::Damage::lost || finding->damage == grey::Damage::mendable) {
      needs_repair = std::string(finding->path) + ": " + finding->meaning;
    }
    if (finding->damage != grey::Damage::beyond_repair) return;
    fatal = std::string(finding->path) + ": " + finding->meaning + "; " + finding->remedy;
  }
  grey::Status set_aside(const char*) noexcept override {
    return grey::make_status(grey::StatusCode::failed_precondition);
  }
  grey::Status keep_copy(const char* path) noexcept override { return set_aside(path); }

  std::string fatal;
  std::string needs_repair;
  std::vector<std::string> incomplete_paths;
};

// Makes an engine open its files read-only, and hides the lines that the real start logs again.
class CheckHost final : public PluginHost {
 public:
  using PluginHost::PluginHost;

  grey::Object* query(const char* interface_id) noexcept override {
    grey::Object* offline = read_only_.query(interface_id);
    return offline ? offline : PluginHost::query(interface_id);
  }
  grey::Log* log() noexcept override { return &silent_log_; }

 private:
  struct ReadOnly final : Borrowed<grey::OfflineHost> {
    bool read_only() noexcept override { return true; }
    grey::Status read_input(uint8_t*, uint64_t, uint64_t*) noexcept override {
      return grey::make_status(grey::StatusCode::unsupported);
    }
  };
  struct SilentLog final : Borrowed<grey::Log> {
    bool enabled(grey::LogLevel) noexcept override { return false; }
    void write(grey::LogLevel, grey::ByteView) noexcept override {}
  };

  ReadOnly read_only_;
  SilentLog silent_log_;
};

struct CheckContext {
  const Config& config;
  const std::vector<PluginFile>& plugins;
  NodeServices& services;
};

// A temporary instance of the node's plugin of a kind. It has no interfaces unless that plugin
// supports the check.
class CheckInstance {
 public:
  CheckInstance(const CheckContext& node, std::string_view kind, ConfigValues values = {}) {
    const auto file = std::ranges::find_if(node.plugins, [&](const PluginFile& each) {
      return kind == each.descriptor.kind &&
             (each.descriptor.flags & grey::kSupportsStartupCheck) != 0;
    });
    std::string error;
    const PluginEntry entry = file == node.plugins.end() ? nullptr : load_plugin(*file, &error);
    if (!entry) return;
    const std::string name = file->descriptor.name;
    log_ = std::make_unique<NamedLog>(*node.services.log_sink, name);
    const auto& options = node.config.plugins.options;
    const PluginOptions* given = options.contains(name) ? &options.at(name) : nullptr;
    values.merge(values_of(option_specs(file->descriptor), given));
    host_ = std::make_unique<CheckHost>(node.services, name, std::move(values));
    plugin_ = create_plugin(entry, host_.get(), &error);
  }

  grey::StatusCode start_and_stop(grey::ErrorText* error) const {
    if (!plugin_) return grey::StatusCode::unsupported;
    const grey::Status status = log_if_denied(plugin_->start(error), error);
    plugin_->stop(grey::completion([](grey::Status) {}));
    return status.code;
  }

  template <typename Interface>
  grey::Ref<Interface> query() const {
    return plugin_ ? grey::query_interface<Interface>(plugin_.get()) : grey::Ref<Interface>();
  }

  // False if the check did not complete.
  bool check(StartupFindings* findings) const {
    const auto maintenance = query<grey::Maintenance>();
    grey::ErrorText error = grey::empty_error_text();
    return maintenance && log_if_denied(maintenance->check(findings, &error), &error).ok();
  }

 private:
  // A missing data key ends the start before the real instance can name the file.
  grey::Status log_if_denied(grey::Status status, const grey::ErrorText* error) const {
    if (status.code == grey::StatusCode::permission_denied) {
      log_->write(grey::LogLevel::error, grey::view_of(std::string_view(error->text)));
    }
    return status;
  }

  std::unique_ptr<NamedLog> log_;
  std::unique_ptr<CheckHost> host_;
  grey::Ref<grey::Plugin> plugin_;
};

// Whether the cluster has never had another node, as `repair --accept-loss` requires.
bool has_only_copy(const CheckContext& node, const CheckInstance& service) {
  const auto record = service.query<grey::ClusterRecord>();
  grey::MemberRecord member{};
  member.struct_size = sizeof(member);
  if (!record || !record->member(node.services.identity->number(), "", &member).ok()) return false;
  return member.copies == 1;
}

// Recovery would cut the log at a missing file, and putting the file back would no longer help.
std::string check_log_files(const CheckContext& node) {
  ConfigValues values;
  values[grey::kCheckOnlyIfIncomplete].text = "true";  // avoids reading a complete log twice
  const CheckInstance consensus(node, "consensus", std::move(values));
  const auto log = consensus.query<grey::LogRecord>();
  StartupFindings findings;
  if (!log || !consensus.check(&findings) || log->copies() > 1) return "";
  if (findings.needs_repair.empty()) return "";
  return "a file of the Raft log is missing or truncated, and no other node has its data (" +
         findings.needs_repair + "). Put the file back if you can";
}

// Whether the log is too short to rebuild an empty engine.
bool is_engine_irreplaceable(const CheckContext& node, const CheckInstance& service) {
  const CheckInstance consensus(node, "consensus");
  const auto log = consensus.query<grey::LogRecord>();
  StartupFindings findings;
  if (!log || !consensus.check(&findings) || log->copies() > 1) return false;
  // With the log but no engine, the service reports the shards that a replay cannot rebuild.
  auto without_log = std::exchange(node.services.interface_of, [&log](std::string_view id) {
    return id == grey::LogRecord::kInterfaceId ? log.get() : nullptr;
  });
  const bool checked = service.check(&findings);
  node.services.interface_of = std::move(without_log);
  return checked && std::ranges::count(findings.incomplete_paths, node.config.storage.engine) != 0;
}

}  // namespace

std::string check_data_before_start(const Config& config, const std::vector<PluginFile>& plugins,
                                    NodeServices services) {
  if (services.identity->number() == 0) return "";
  services.interface_of = [](const char*) -> grey::Object* { return nullptr; };
  const CheckContext node{config, plugins, services};
  const CheckInstance service(node, "service");
  StartupFindings findings;
  if (service.check(&findings) && !findings.fatal.empty()) return findings.fatal;
  const bool is_alone = has_only_copy(node, service);
  if (std::string problem = is_alone ? check_log_files(node) : ""; !problem.empty()) return problem;

  const std::string& engine = config.storage.engine;
  grey::ErrorText error = grey::empty_error_text();
  const grey::StatusCode opened = CheckInstance(node, "storage").start_and_stop(&error);
  if (opened == grey::StatusCode::corruption) return "plugin " + engine + ": " + error.text;
  if (opened != grey::StatusCode::not_found || !is_alone) return "";
  if (!is_engine_irreplaceable(node, service)) return "";
  return "the database in " + config.node.data_dir + "/" + engine +
         " is missing, and neither the Raft log nor another node can rebuild it. Check that its "
         "disk is mounted and readable";
}

}  // namespace greyd
