#include "offline/offline_node.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>

#include "daemon/plugin_host.h"
#include "grey/glue/wait.h"
#include "plugin/composition.h"
#include "plugin/descriptor_check.h"
#include "plugin/library.h"

namespace greyd {
namespace {

bool is_storage(const PluginFile& plugin) {
  return std::strcmp(plugin.descriptor.kind, "storage") == 0;
}

ConfigValues values_with_arguments(const OfflineParts& parts) {
  ConfigValues values = values_of(parts.config);
  values.insert(parts.arguments.begin(), parts.arguments.end());
  return values;
}

}  // namespace

// The usual host of a plugin, which also says that this is offline.
class OfflinePluginHost final : public PluginHost {
 public:
  OfflinePluginHost(NodeServices& services, const std::string& plugin, ConfigValues options,
                    grey::OfflineHost* offline, InputFile* input)
      : PluginHost(services, plugin, std::move(options)), offline_(offline), input_(input) {}

  grey::Object* query(const char* interface_id) noexcept override {
    if (grey::Object* offline = offline_->query(interface_id)) return offline;
    grey::Object* input = input_->is_seekable() ? input_->query(interface_id) : nullptr;
    return input ? input : PluginHost::query(interface_id);
  }

 private:
  grey::OfflineHost* const offline_;
  InputFile* const input_;
};

grey::Status OfflineNode::Terms::read_input(uint8_t* into, uint64_t size, uint64_t* got) noexcept {
  *got = 0;
  ssize_t result = -1;
  do {
    result = ::read(STDIN_FILENO, into, size);
  } while (result < 0 && errno == EINTR);
  if (result < 0) {
    return grey::make_status(grey::StatusCode::io_error, "cannot read standard input", errno);
  }
  *got = static_cast<uint64_t>(result);
  return grey::ok_status();
}

OfflineNode::OfflineNode(const OfflineParts& parts)
    : parts_(parts),
      config_values_(values_with_arguments(parts)),
      log_(parts.log_sink, "greyd"),
      terms_(parts.read_only),
      secrets_(config_values_, loops_.loop(0), &workers_),
      files_(parts.data_dir.path()),
      services_(make_services()),
      lifecycle_(loops_.loop(0), &log_) {}

OfflineNode::~OfflineNode() = default;

NodeServices OfflineNode::make_services() {
  NodeServices services;
  services.loops = {loops_.loop(0)};
  services.workers = &workers_;
  services.clock = &clock_;
  services.random = &random_;
  services.files = &files_;
  services.secrets = &secrets_;
  services.notices = &notices_;
  services.keys = parts_.keys ? parts_.keys->data_keys() : nullptr;
  services.meter = metrics_.meter();
  services.metrics_hub = metrics_.hub();
  services.log_sink = &parts_.log_sink;
  services.identity = &parts_.identity;
  services.config = &config_values_;
  services.plugins_json = "{\"plugins\":[]}";
  services.interface_of = [this](const char* interface_id) { return interface_of(interface_id); };
  services.identity_changed = [] {};
  services.shut_down = [this](const std::string& who, const char* reason) {
    log_.write(grey::LogLevel::error, grey::view_of("plugin " + who + ": " + reason));
  };
  return services;
}

int OfflineNode::run(const std::function<int()>& work, int failure, std::string* error) {
  int result = failure;
  std::thread worker([&] {
    bool made = false;
    on_loop([&] { made = make_plugins(error); });
    if (made) result = work();
    stop_storage();
    loops_.stop();
  });
  loops_.run();
  worker.join();
  return result;
}

void OfflineNode::on_loop(const std::function<void()>& call) {
  (void)grey::wait_on(loop(), [&](grey::Completion* done) {
    call();
    done->complete(grey::ok_status());
  });
}

grey::Status OfflineNode::wait_for(const std::function<void(grey::Completion*)>& begin) {
  return grey::wait_on(loop(), begin);
}

bool OfflineNode::make_plugins(std::string* error) {
  for (const PluginFile& file : parts_.plugins) {
    if (&file == find_key_provider(parts_.plugins)) continue;  // NodeEncryption runs it
    const std::string name = file.descriptor.name;
    const PluginEntry entry = load_plugin(file, error);
    if (!entry) return false;
    const auto& options = parts_.config.plugins.options;
    const auto given = options.find(name);
    Made made{&file,
              std::make_unique<OfflinePluginHost>(
                  services_, name,
                  values_of(option_specs(file.descriptor),
                            given == options.end() ? nullptr : &given->second),
                  &terms_, &input_),
              {}};
    made.plugin = create_plugin(entry, made.host.get(), error);
    if (!made.plugin) {
      *error = "plugin " + name + ": " + *error;
      return false;
    }
    made_.push_back(std::move(made));
  }
  return true;
}

bool OfflineNode::start_storage(std::string* error, grey::StatusCode* code) {
  on_loop([&] {
    for (const Made& made : made_) {
      if (!is_storage(*made.file)) continue;
      lifecycle_.add(made.file->descriptor.name, made.plugin);
      to_be_stopped_ = true;
      storage_started_ = lifecycle_.start(error);
      if (code) *code = lifecycle_.failure();
    }
  });
  return storage_started_;
}

void OfflineNode::stop_storage() {
  if (!to_be_stopped_) return;
  (void)grey::wait_on(loop(), [&](grey::Completion* done) {
    lifecycle_.stop([done] { done->complete(grey::ok_status()); });
  });
}

grey::Object* OfflineNode::interface_of(const char* interface_id) {
  for (const Made& made : made_) {
    if (is_storage(*made.file) && !storage_started_) continue;
    grey::Object* found = provided_by(*made.file, made.plugin.get(), interface_id);
    if (found) return found;
  }
  return nullptr;
}

grey::Object* OfflineNode::interface_of_kind(const char* kind, const char* interface_id) {
  for (const Made& made : made_) {
    if (std::strcmp(made.file->descriptor.kind, kind) != 0) continue;
    grey::Object* object = made.plugin->query(interface_id);
    if (object) object->release();
    return object;
  }
  return nullptr;
}

}  // namespace greyd
