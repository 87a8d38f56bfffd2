#include "dependency_graph.h"

#include <algorithm>
#include <deque>
#include <utility>

namespace grey::sim {

size_t DependencyGraph::add_node() {
  edges_.emplace_back();
  return edges_.size() - 1;
}

void DependencyGraph::add_edge(size_t from, size_t to, const char* label) {
  if (from != to) edges_[from].push_back({from, to, label});
}

// Depth first, without recursion, because a path can span the whole history.
std::vector<DependencyGraph::Edge> DependencyGraph::find_cycle() const {
  enum class Visit { never, on_path, finished };
  std::vector<Visit> visits(edges_.size(), Visit::never);
  std::vector<std::pair<size_t, size_t>> path;  // a node and its next edge
  for (size_t root = 0; root < edges_.size(); ++root) {
    if (visits[root] == Visit::never) path.emplace_back(root, 0);
    while (!path.empty()) {
      auto& [node, next] = path.back();
      if (next == edges_[node].size()) {
        visits[node] = Visit::finished;
        path.pop_back();
        continue;
      }
      visits[node] = Visit::on_path;
      const size_t target = edges_[node][next++].to;
      if (visits[target] == Visit::on_path) return shortest_cycle_through(target);
      if (visits[target] == Visit::never) path.emplace_back(target, 0);
    }
  }
  return {};
}

std::vector<DependencyGraph::Edge> DependencyGraph::shortest_cycle_through(size_t start) const {
  std::vector<const Edge*> reached_by(edges_.size(), nullptr);
  for (std::deque<size_t> queue = {start}; !reached_by[start]; queue.pop_front()) {
    for (const Edge& edge : edges_[queue.front()]) {
      if (reached_by[edge.to]) continue;
      reached_by[edge.to] = &edge;
      queue.push_back(edge.to);
    }
  }
  std::vector<Edge> cycle = {*reached_by[start]};
  while (cycle.back().from != start) cycle.push_back(*reached_by[cycle.back().from]);
  std::reverse(cycle.begin(), cycle.end());
  return cycle;
}

}  // namespace grey::sim
