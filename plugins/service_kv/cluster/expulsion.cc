#include "cluster/expulsion.h"

#include <utility>
#include <vector>

#include "cluster/genesis_store.h"
#include "grey/glue/plugin.h"
#include "grey/peers.h"

namespace grey::kv {

Expulsion::Expulsion(Host* host, Expelled expelled) : host_(host), on_end_(std::move(expelled)) {}

bool Expulsion::start() {
  std::vector<uint8_t> said;
  const Status status = load_small_file(host_->files(), kExpulsionPath, &said);
  if (status.code != StatusCode::not_found) {
    // What it says is for people; that it is there is what counts.
    end(status.ok() ? std::string(said.begin(), said.end())
                    : "this node was removed from its cluster: empty its data directory to add it");
    return true;
  }
  if (const auto directory = query_interface<PeerDirectory>(host_->peers())) {
    directory->set_observer(this);
    observing_ = true;
  }
  return false;
}

void Expulsion::expel(const std::string& why) {
  if (expelled_) return;
  // Where it cannot be written, the members say it again after the next start.
  (void)submit(host_->workers(), [host = host_, why] {
    const Status status = save_small_file(host->files(), kExpulsionPath, {why.begin(), why.end()});
    if (status.ok()) return;
    log_line(host, LogLevel::warning, kExpulsionPath, " cannot be written: ", describe(status));
  });
  end(why);
}

void Expulsion::end(const std::string& why) {
  expelled_ = true;
  log_line(host_, LogLevel::error, "this node has stopped serving: ", why);
  on_end_(why);
}

void Expulsion::stop(Stopped stopped) {
  if (observing_) query_interface<PeerDirectory>(host_->peers())->set_observer(nullptr);
  observing_ = false;
  stopped();
}

}  // namespace grey::kv
