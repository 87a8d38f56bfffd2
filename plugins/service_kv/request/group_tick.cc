// The part of GroupRoute that depends on time: deadlines, parked polls and silent nodes.
#include <algorithm>

#include "grey/glue/mark.h"
#include "request/group_route.h"
#include "request/member_request.h"

namespace grey::kv {
namespace {

// Leader queries per election timeout, and how many of them a silent node has left unanswered.
constexpr uint64_t kQueriesPerTimeout = 10;
constexpr uint64_t kQueriesUntilSilent = 4;
// A leader holds a poll for about a second.
constexpr uint64_t kPollLateNs = 1'500'000'000;
constexpr char kReplacedMessage[] =
    "the write was forwarded to a node that lost leadership and does not respond; it may have been "
    "applied";

}  // namespace

void GroupRoute::tick() {
  const uint64_t now_ns = host_->loop()->now_ns();
  refresh();
  query_late_nodes();
  for (Operation* operation = first_; operation;) {
    Operation* next = operation->next;
    const bool abandoned = operation->is_write() && operation->write().abandoned;
    if (operation->deadline_ns <= now_ns && !abandoned) {
      expire(operation);
    } else if (overtaken(*operation)) {
      give_up(operation, kReplacedMessage);
    } else if (is_stranded(*operation)) {
      GREY_MARK("route: a silent node is given up as soon as another leads");
      give_up(operation, kReplacedMessage);
    }
    operation = next;
  }
  std::erase_if(parked_polls_, [&](Operation* poll) {
    if (now_ns < due_ns(*poll)) return false;
    waiting_reads_.push_back(poll);
    return true;
  });
  pump();
  tick_due_ns_ = UINT64_MAX;
  for (const Operation* each = first_; each && tick_due_ns_ != 0; each = each->next)
    tick_due_ns_ = std::min(tick_due_ns_, due_ns(*each));
}

// It is with a node in whose place another one has led for a while. If that node lives, it has
// heard of its successor by then, and has had the time to say what became of the operation; more of
// it where no answer means that nobody knows. A combiner finishes its batches through the new
// leaders, so it is given up only if it is silent.
bool GroupRoute::overtaken(const Operation& operation) const {
  if (operation.state != OperationState::forwarded || operation.target == leader_.node)
    return false;
  if (operation.consistency == KvConsistency::stale && !operation.is_write()) return false;
  if (is_for_combiner(operation) && !is_silent(operation.target)) return false;
  const bool repeatable = !operation.is_write() || operation.session;
  const uint64_t timeout_ns = host_->topology().election_timeout_ns;
  const uint64_t grace_ns = repeatable ? timeout_ns / kRepeatableGraceParts : timeout_ns;
  return leader_.since_ns > operation.forwarded_ns &&
         host_->loop()->now_ns() >= leader_.since_ns + grace_ns;
}

// When the operation next needs a tick. Polls that end at about the same time share one.
uint64_t GroupRoute::due_ns(const Operation& operation) const {
  if (!is_poll_kind(operation.kind)) return 0;
  if (operation.state == OperationState::forwarded) {
    if (leader_.since_ns > operation.forwarded_ns) return 0;
    return std::min(operation.deadline_ns, late_at_ns(operation));
  }
  const uint64_t wake_ns = operation.read_as<PollProgress>().wake_ns;
  return wake_ns == 0 ? 0 : std::min(operation.deadline_ns, (wake_ns / kTickNs + 1) * kTickNs);
}

void GroupRoute::wake_polls() {
  waiting_reads_.insert(waiting_reads_.end(), parked_polls_.begin(), parked_polls_.end());
  parked_polls_.clear();
  host_->attend(this);
}

// It is with a silent node, and another one leads. A write can then only be in a term before that
// leader's, so it takes effect before the writes that follow it, or never. The exception is a
// transaction that a combiner has accepted, which it may still commit through the new leaders.
bool GroupRoute::is_stranded(const Operation& operation) const {
  if (operation.state != OperationState::forwarded || leader_.node == 0 ||
      operation.target == leader_.node || !is_silent(operation.target))
    return false;
  if (operation.is_write() && (operation.term == 0 || operation.term > leader_.term)) return false;
  return leader_.since_ns > operation.forwarded_ns ||
         host_->loop()->now_ns() >= late_at_ns(operation);
}

bool GroupRoute::has_outlived_term(const Operation& operation) const {
  return operation.term != 0 && operation.term < status().term;
}

bool GroupRoute::is_silent(uint32_t node) const {
  return host_->silence_ns(node) >
         host_->topology().election_timeout_ns / kQueriesPerTimeout * kQueriesUntilSilent;
}

uint64_t GroupRoute::late_at_ns(const Operation& operation) const {
  if (is_poll_kind(operation.kind)) return operation.forwarded_ns + kPollLateNs;
  return operation.forwarded_ns + host_->topology().election_timeout_ns / kQueriesPerTimeout;
}

// A node that is only slow answers a query at once. Without a replica here, only the other nodes
// can tell who has replaced one that does not.
void GroupRoute::query_late_nodes() {
  const uint64_t now_ns = host_->loop()->now_ns();
  if (now_ns < next_query_ns_ || !names_terms()) return;
  std::vector<uint32_t> late;
  bool has_silent_target = false;
  for (const Operation* operation = first_; operation; operation = operation->next) {
    if (operation->state != OperationState::forwarded) continue;
    const bool silent = is_silent(operation->target);
    has_silent_target = has_silent_target || silent;
    if ((silent || now_ns >= late_at_ns(*operation)) &&
        std::ranges::count(late, operation->target) == 0)
      late.push_back(operation->target);
  }
  if (late.empty()) return;
  next_query_ns_ = now_ns + host_->topology().election_timeout_ns / kQueriesPerTimeout;
  seeks_leader_ = has_silent_target && (!replica_.usable() || replica_.may_be_leftover());
  for (const Candidate& each : candidates_) {
    if (seeks_leader_ || std::ranges::count(late, each.node) != 0)
      host_->query_leader(group_number_, each.node);
  }
}

void GroupRoute::leader_reported(uint32_t node, uint64_t term) {
  if (!seeks_leader_ || stopping_ || term < known_term_ || !know(node)) return;
  GREY_MARK("route: a node without a replica asks who leads");
  note_leader(node, term);
  leader_hint_ = node;
  host_->attend(this);
}

void GroupRoute::note_leader(uint32_t node, uint64_t term) {
  if (node != leader_.node) leader_ = {node, host_->loop()->now_ns()};
  leader_.term = term;
  known_term_ = std::max(known_term_, term);
}

}  // namespace grey::kv
