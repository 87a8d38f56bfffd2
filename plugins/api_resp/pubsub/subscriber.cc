#include "pubsub/subscriber.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "connection.h"
#include "pubsub/pubsub.h"
#include "words.h"

namespace grey::resp {
namespace {

// The subscriber, its loop and the node's index each keep the name in a tree.
constexpr uint64_t kCopiesOfSubscribedName = 3;
constexpr uint64_t kSubscriptionOverheadBytes = 448;

void confirm_subscription(std::string_view verb, std::string_view name, size_t count,
                          Reply* reply) {
  reply->push(3);
  reply->bulk(verb);
  reply->bulk(name);
  reply->number(static_cast<int64_t>(count));
}

}  // namespace

// The watches open first, so that no change after the confirmation is missed.
void Subscriber::subscribe(Topic topic, std::span<const Buffer> names, Reply* reply,
                           std::function<void()> done) {
  std::vector<std::string_view> new_names;
  for (const Buffer& name : names) {
    if (const std::string error = check_topic_name(topic, name.text()); !error.empty()) {
      reply->error(error);
      return done();
    }
    if (!names_of(topic).contains(name.text())) new_names.push_back(name.text());
  }
  watches_.open(topic, new_names,
                [this, topic, names, reply, done = std::move(done)](const std::string& error) {
                  error.empty() ? add_all(topic, names, reply) : reply->error(error);
                  done();
                });
}

void Subscriber::add_all(Topic topic, std::span<const Buffer> names, Reply* reply) {
  Reply confirmations(reply->protocol());
  std::vector<std::string_view> added;
  for (const Buffer& word : names) {
    const std::string_view name = word.text();
    if (!names_of(topic).contains(name)) {
      if (const std::string error = add(topic, name); !error.empty()) {
        for (const std::string_view earlier : added) remove(topic, earlier);
        return reply->error(error);
      }
      added.push_back(name);
    }
    confirm_subscription(topic == Topic::channel ? "subscribe" : "psubscribe", name, count(),
                         &confirmations);
  }
  reply->bytes() += confirmations.bytes();
}

void Subscriber::unsubscribe(Topic topic, std::span<const Buffer> names, Reply* reply) {
  const std::string_view verb = topic == Topic::channel ? "unsubscribe" : "punsubscribe";
  for (const Buffer& name : names) {
    remove(topic, name.text());
    confirm_subscription(verb, name.text(), count(), reply);
  }
  if (!names.empty()) return;
  const Names& subscribed = names_of(topic);
  if (subscribed.empty()) {
    reply->push(3);
    reply->bulk(verb);
    reply->null();
    reply->number(static_cast<int64_t>(count()));
  }
  while (!subscribed.empty()) {
    confirm_subscription(verb, *subscribed.begin(), count() - 1, reply);
    remove(topic, *subscribed.begin());
  }
}

void Subscriber::reset() {
  watches_.cancel_opening();
  while (!channels_.empty()) remove(Topic::channel, *channels_.begin());
  while (!patterns_.empty()) remove(Topic::pattern, *patterns_.begin());
}

bool Subscriber::is_still_allowed() {
  const Login& login = connection_->authentication.login();
  // In audit-only mode every poll would repeat the record that SUBSCRIBE has written.
  KvCaller* caller = login.caller.get();
  if (!caller || caller->mode() != KvAccessMode::enforced) return true;
  if (login.check_rules()) return false;
  const uint64_t generation =
      login.admission ? login.admission->rules_generation() : allowed_generation_ + 1;
  if (caller == allowed_caller_.get() && generation == allowed_generation_) return true;
  const auto allows_all = [this](Topic topic) {
    const Names& names = names_of(topic);
    return std::all_of(names.begin(), names.end(),
                       [&](const std::string& name) { return check_role(topic, name).empty(); });
  };
  if (!allows_all(Topic::channel) || !allows_all(Topic::pattern)) return false;
  allowed_caller_ = login.caller;
  allowed_generation_ = generation;
  return true;
}

uint64_t Subscriber::held_bytes() const {
  return name_bytes_ * kCopiesOfSubscribedName + count() * kSubscriptionOverheadBytes +
         watches_.held_bytes();
}

uint32_t Subscriber::protocol() const {
  return connection_->protocol;
}

void Subscriber::receive(const Buffer& bytes) {
  if (is_still_allowed()) return connection_->push(bytes);
  connection_->disconnect("access control no longer allows its subscriptions");
}

// Roles grant prefixes, so one that covers a pattern's literal prefix covers all its matches.
std::string Subscriber::check_role(Topic topic, std::string_view name) const {
  const Authentication& authentication = connection_->authentication;
  const char* operation = topic == Topic::channel ? "subscribe" : "psubscribe";
  const std::string prefix = topic == Topic::channel ? std::string(name) : literal_prefix(name);
  // Notifications need the permission for their keys instead of that for their channels.
  if (const auto keys = watches_.keys_of(topic, name)) {
    std::string error = authentication.check(KvPermission::read_key, operation, keys->key);
    if (!error.empty() || is_notification_prefix(prefix)) return error;
  }
  return authentication.check(KvPermission::read_key, operation, prefix);
}

std::string Subscriber::add(Topic topic, std::string_view name) {
  if (std::string error = check_role(topic, name); !error.empty()) return error;
  if (count() == kMaxSubscriptions || name_bytes_ + name.size() > kMaxSubscribedNameBytes) {
    return "ERR too many subscriptions: a connection can have " +
           std::to_string(kMaxSubscriptions) + ", with " +
           std::to_string(kMaxSubscribedNameBytes >> 20) + " MiB of names";
  }
  const uint64_t more_bytes = name.size() * kCopiesOfSubscribedName + kSubscriptionOverheadBytes;
  if (connection_->memory->may_retain(held_bytes() + more_bytes) == 0) {
    return "ERR too many subscriptions: the node has no memory for more (buffer_limit)";
  }
  if (!connection_->context->pubsub->subscribe(connection_->loop, topic, name, this)) {
    return "ERR too many patterns: a node can have " + std::to_string(kMaxPatterns) + ", with " +
           std::to_string(kMaxWildcardBytes >> 10) + " KiB in total from their first '*' on";
  }
  watches_.add(topic, name);
  names_of(topic).emplace(name);
  name_bytes_ += name.size();
  return "";
}

void Subscriber::remove(Topic topic, std::string_view name) {
  Names& names = names_of(topic);
  const auto found = names.find(name);
  if (found == names.end()) return;
  connection_->context->pubsub->unsubscribe(connection_->loop, topic, name, this);
  watches_.remove(topic, name);
  name_bytes_ -= name.size();
  names.erase(found);
}

}  // namespace grey::resp
