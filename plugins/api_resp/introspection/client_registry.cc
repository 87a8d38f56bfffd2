#include "introspection/client_registry.h"

#include <algorithm>
#include <map>

#include "connection.h"
#include "grey/host_extras.h"
#include "pacer.h"

namespace grey::resp {
namespace {

bool is_name_byte(char byte) {
  return byte > ' ' && byte <= '~';
}

// Other clients read it, and a secret is easily passed in place of a name.
std::string listed_text(std::string_view text) {
  std::string safe = redact_secrets(text, ClientEntry::kMaxNameBytes);
  std::replace_if(safe.begin(), safe.end(), std::not_fn(is_name_byte), '?');
  return safe;
}

}  // namespace

// It travels from loop to loop with a single owner, so it is destroyed on `origin`.
struct ClientRegistry::Listing {
  std::shared_ptr<void> hold;
  Loop* origin;
  Filter filter;
  Listed done;
  std::map<uint64_t, std::string> lines = {};  // by id
  uint64_t bytes = 0;
};

ClientRegistry::ClientRegistry(Context* context)
    : context_(context), entries_(context->host->loop_count()) {}

void ClientRegistry::list(Loop* loop, Filter filter, Listed done) {
  Listing listing{context_->calls->hold(), loop, std::move(filter), std::move(done)};
  continue_listing(std::make_shared<Listing>(std::move(listing)), 0);
}

void ClientRegistry::continue_listing(std::shared_ptr<Listing> listing, uint32_t loop_index) {
  const uint64_t limit_bytes = context_->settings.most_bytes;
  if (loop_index == entries_.size()) {
    Loop* origin = listing->origin;
    return post(origin, [limit_bytes, whole = std::move(listing)] {
      if (whole->bytes > limit_bytes) return whole->done(std::nullopt);
      std::string text;
      for (const auto& [id, line] : whole->lines) text += line;
      whole->done(std::move(text));
    });
  }
  auto describe = [this, loop_index, limit_bytes, partial = std::move(listing)]() mutable {
    for (const ClientEntry* entry : entries_[loop_index]) {
      if (partial->bytes > limit_bytes) break;
      if (!partial->filter(*entry)) continue;
      std::string line = entry->describe();
      partial->bytes += line.size();
      partial->lines.emplace(entry->id(), std::move(line));
    }
    continue_listing(std::move(partial), loop_index + 1);
  };
  post(context_->host->loop(loop_index),
       [pacer = context_->pacers[loop_index], task = std::move(describe)]() mutable {
         pacer->run(std::move(task));
       });
}

ClientEntry::ClientEntry(ClientRegistry* registry, Stream* stream)
    : registry_(registry),
      stream_(Ref<Stream>::share(stream)),
      loop_(stream->loop()),
      id_(++registry->last_id_),
      opened_ns_(loop_->now_ns()),
      last_command_ns_(opened_ns_) {
  auto& entries = registry_->entries_[loop_->index()];
  position_ = entries.insert(entries.end(), this);
  ++registry_->connected_;
}

void ClientEntry::closed() {
  if (!position_) return;
  registry_->entries_[loop_->index()].erase(*position_);
  position_.reset();
  --registry_->connected_;
}

bool ClientEntry::is_valid_name(std::string_view name) {
  return name.size() <= kMaxNameBytes && std::all_of(name.begin(), name.end(), is_name_byte);
}

bool ClientEntry::is_subscribed() const {
  return connection_ &&
         connection_->subscriber.channel_count() + connection_->subscriber.pattern_count() != 0;
}

std::string ClientEntry::flags() const {
  std::string letters;
  if (is_subscribed()) letters += 'P';
  if (queued_in_multi_ >= 0) letters += 'x';
  if (connection_ && connection_->stale) letters += 'r';
  return letters.empty() ? "N" : letters;
}

std::string ClientEntry::describe() const {
  std::string line = "id=" + std::to_string(id_);
  const auto text = [&](std::string_view field, std::string_view value) {
    line.append(" ").append(field).append("=").append(value);
  };
  const auto number = [&](std::string_view field, auto value) {
    text(field, std::to_string(value));
  };
  constexpr uint64_t kNsPerSecond = 1'000'000'000;
  const auto endpoint = query_interface<StreamEndpoint>(stream_.get());
  const Subscriber* subscriber = connection_ ? &connection_->subscriber : nullptr;
  const uint64_t unsent_bytes = stream_->unsent_bytes();
  text("addr", address());
  text("laddr", endpoint ? endpoint->local_address() : "");
  text("name", listed_text(name_));
  number("age", (loop_->now_ns() - opened_ns_) / kNsPerSecond);
  number("idle", (loop_->now_ns() - last_command_ns_) / kNsPerSecond);
  text("flags", flags());
  number("db", connection_ ? connection_->database : 0);
  number("sub", subscriber ? subscriber->channel_count() : 0);
  number("psub", subscriber ? subscriber->pattern_count() : 0);
  number("multi", queued_in_multi_);
  // These describe Redis's own buffers, but redis-py 4 fails to parse a line without them.
  for (const char* field : {"qbuf", "qbuf-free", "argv-mem", "obl", "oll"}) number(field, 0);
  number("omem", unsent_bytes);
  number("tot-mem", unsent_bytes + (subscriber ? subscriber->held_bytes() : 0));
  text("cmd", last_command_ ? last_command_->name : "NULL");
  text("user", connection_ ? listed_text(connection_->authentication.login().identity()) : "");
  number("resp", connection_ ? connection_->protocol : 2);
  text("lib-name", listed_text(library_name_));
  text("lib-ver", listed_text(library_version_));
  return line + "\n";
}

}  // namespace grey::resp
