// The half of Router that speaks with other nodes.
#include <algorithm>
#include <cassert>

#include "request/router.h"

namespace grey::kv {
namespace {

constexpr uint64_t kMessageBytes = 1 << 20;  // with this much in it a message is full
constexpr uint64_t kMaxReplyMessages = 64;   // that wait for one node's link
constexpr uint64_t kReplyBacklogBytes = 8 << 20;  // beyond it, that node's reads wait
constexpr uint64_t kMaxRemainingNs = 60'000'000'000;

// A part of the message, unless that would keep much more in memory: a command stays as long as the
// log's entry that it becomes, and a value until its client has read it.
Buffer part_of(const Buffer& message, ByteView part) {
  constexpr uint64_t kWorthSharing = 4;
  if (part.size < message.size() / kWorthSharing) return Buffer::copy_of(part);
  return message.slice(static_cast<uint64_t>(part.data - message.data()), part.size);
}

}  // namespace

bool Router::has_reply_backlog(const Operation& operation) {
  const auto found = replies_.find({operation.from_node, operation.reply_route});
  if (found == replies_.end()) return false;
  uint64_t bytes = 0;
  for (const ForwardBatch& message : found->second.messages) bytes += message.size();
  return bytes >= kReplyBacklogBytes;
}

Router::Outgoing& Router::outgoing_to(uint32_t node) {
  std::vector<Outgoing>& messages = requests_[node];
  if (messages.empty() || messages.back().batch.size() >= kMessageBytes) {
    messages.emplace_back(index_);
  }
  return messages.back();
}

void Router::query_leader(uint32_t group, uint32_t node) {
  if (!linked(node)) return;
  constexpr uint64_t kLongestGapParts = 8;  // slightly longer than a route waits between queries
  peers_.queried(node, loop_->now_ns(), topology_->election_timeout_ns / kLongestGapParts);
  ForwardedRequest request{first_id_ + group, group, OperationKind::leader_query};
  request.remaining_ns = topology_->election_timeout_ns;
  outgoing_to(node).batch.add(request, {});
  want_forward_flush();
}

void Router::forward(Operation* operation, uint32_t node) {
  const uint64_t now_ns = loop_->now_ns();
  operation->id = next_id_++;
  forwarded_[operation->id] = operation;
  shared_->forwarded->add(1);
  Outgoing& outgoing = outgoing_to(node);
  ForwardedRequest request;
  request.id = operation->id;
  request.group = operation->group;
  request.kind = operation->kind;
  request.term = operation->term;
  request.consistency = operation->consistency;
  request.remaining_ns = operation->deadline_ns > now_ns ? operation->deadline_ns - now_ns : 0;
  if (topology_->control->cluster.level >= kAllowanceLevel) {
    request.allowance_bytes = operation->allowance_bytes;
  }
  outgoing.batch.add(request, operation->payload);
  outgoing.ids.push_back(operation->id);
  want_forward_flush();
}

uint64_t Router::stop_forwarding_to(uint32_t node, uint64_t boot_nonce) {
  peers_.mark_departing(node, boot_nonce);
  return static_cast<uint64_t>(std::ranges::count_if(forwarded_, [node](const auto& entry) {
    return entry.second->target == node && entry.second->is_write();
  }));
}

void Router::reply(Operation* operation) {
  const uint64_t now_ns = end_timeline(operation);
  auto& [messages, deadline_ns] = replies_[{operation->from_node, operation->reply_route}];
  deadline_ns = std::max(deadline_ns, operation->deadline_ns);
  if (messages.empty() || messages.back().size() >= kMessageBytes) {
    messages.emplace_back(MessageType::forward_replies, operation->reply_route);
  }
  // Above the limit it is dropped: the other side runs into its deadline.
  if (messages.size() <= kMaxReplyMessages) {
    ForwardedReply reply;
    reply.id = operation->remote_id;
    reply.outcome = operation->forward_outcome;
    reply.code = operation->code;
    reply.leader_hint = operation->leader_hint;
    reply.revision = wire_revision(*operation);
    reply.expires_ms = operation->expires_ms;
    reply.age_ms = age_ms(operation->current_at_ns, now_ns);
    messages.back().add(reply, operation->value);
  }
  delete operation;
  want_forward_flush();
}

void Router::want_forward_flush() {
  if (forward_flush_due_) return;
  forward_flush_due_ = true;
  loop_->defer(TurnPhase::log, &forward_flush_);
}

void Router::flush_forward() {
  forward_flush_due_ = false;
  std::map<uint32_t, std::vector<Outgoing>> requests;
  requests.swap(requests_);
  StatusCode code = StatusCode::ok;
  for (auto& [node, messages] : requests) {
    bool sent = true;
    for (Outgoing& outgoing : messages) {
      // What is behind a message that was not sent must not overtake it.
      sent = sent && send_batch(node, index_, &outgoing.batch, &code);
      if (!sent) not_sent(outgoing);
    }
  }
  for (auto next = replies_.begin(); next != replies_.end();) {
    auto& [messages, deadline_ns] = next->second;
    size_t done = 0;
    for (; done < messages.size(); ++done) {
      if (send_batch(next->first.first, next->first.second, &messages[done], &code)) continue;
      // The requester's link may be up before ours is, and then it sees no failure and waits.
      if (code == StatusCode::busy || loop_->now_ns() < deadline_ns) break;  // the tick tries again
    }
    messages.erase(messages.begin(), messages.begin() + static_cast<std::ptrdiff_t>(done));
    next = messages.empty() ? replies_.erase(next) : std::next(next);
  }
  if (!replies_.empty()) want_tick();
}

bool Router::send_batch(uint32_t node, uint32_t route, ForwardBatch* batch, StatusCode* code) {
  const std::vector<ByteView>& parts = batch->parts();
  *code =
      shared_->host->peers()
          ->send(node, kChannelService, route, parts.data(), static_cast<uint32_t>(parts.size()))
          .code;
  return *code == StatusCode::ok;
}

void Router::not_sent(const Outgoing& outgoing) {
  for (const uint64_t id : outgoing.ids) {
    const auto found = forwarded_.find(id);
    if (found == forwarded_.end()) continue;
    Operation* operation = found->second;
    forwarded_.erase(found);
    routes_[operation->group]->forward_failed(operation);
  }
}

bool Router::on_message(uint32_t from, const BufferRef* payload) {
  const ByteView bytes = view_of(*payload);
  const Buffer message(*payload);
  if (bytes.size != 0 && bytes.data[0] == static_cast<uint8_t>(MessageType::forward_requests)) {
    uint32_t reply_route = 0;
    if (!decode_forward_requests(bytes, &reply_route, &decoded_requests_)) return false;
    bool good = true;
    for (const ForwardedRequest& request : decoded_requests_) {
      good = accept_request(from, reply_route, request, message) && good;
    }
    return good;
  }
  if (!decode_forward_replies(bytes, &decoded_replies_)) return false;
  peers_.heard_from(from);
  for (const ForwardedReply& reply : decoded_replies_) {
    if (const uint64_t group = reply.id - first_id_; group < routes_.size() && routes_[group]) {
      routes_[group]->leader_reported(reply.leader_hint, reply.revision);
      continue;
    }
    const auto found = forwarded_.find(reply.id);
    if (found == forwarded_.end()) continue;  // too late
    Operation* operation = found->second;
    if (operation->target != from) continue;
    forwarded_.erase(found);
    const Buffer value = reply.value.size == 0 ? Buffer() : part_of(message, reply.value);
    routes_[operation->group]->replied(operation, reply, value);
  }
  return true;
}

bool Router::accept_request(uint32_t from, uint32_t reply_route, const ForwardedRequest& request,
                            const Buffer& message) {
  auto operation = std::make_unique<Operation>(request.kind);
  operation->timeline.start(loop_->now_ns());
  operation->consistency = request.consistency;
  operation->group = request.group;
  operation->from_node = from;
  operation->reply_route = reply_route;
  operation->remote_id = request.id;
  operation->term = request.term;
  operation->deadline_ns = loop_->now_ns() + std::min(request.remaining_ns, kMaxRemainingNs);
  operation->allowance_bytes = request.allowance_bytes;
  operation->payload = part_of(message, request.payload);
  if (request.group >= kMaxGroups) return false;
  if (topology_ && request.group >= topology_->groups()) {
    topology_wait_.hurry();
  } else if (topology_) {
    if (!traits_of(request.kind).validate(operation.get(), map())) return false;
    send_home(operation.release());
    return true;
  }
  operation->forward_outcome = ForwardOutcome::not_leader;
  reply(operation.release());
  return true;
}

}  // namespace grey::kv
