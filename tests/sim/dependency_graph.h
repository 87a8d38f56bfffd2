// A directed graph with labelled edges, and a search for a cycle in it.
#ifndef GREY_TESTS_SIM_DEPENDENCY_GRAPH_H_
#define GREY_TESTS_SIM_DEPENDENCY_GRAPH_H_

#include <cstddef>
#include <vector>

namespace grey::sim {

class DependencyGraph {
 public:
  struct Edge {
    size_t from = 0;
    size_t to = 0;
    const char* label = "";
  };

  explicit DependencyGraph(size_t nodes) : edges_(nodes) {}

  // Returns the new node's number.
  size_t add_node();
  // Ignores an edge from a node to itself.
  void add_edge(size_t from, size_t to, const char* label);
  // The edges of a cycle in order, or none.
  std::vector<Edge> find_cycle() const;

 private:
  std::vector<Edge> shortest_cycle_through(size_t start) const;

  std::vector<std::vector<Edge>> edges_;  // by origin
};

}  // namespace grey::sim

#endif  // GREY_TESTS_SIM_DEPENDENCY_GRAPH_H_
