#include "serializability.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "dependency_graph.h"

namespace grey::sim {
namespace {

using std::to_string;

std::string text_of_read(const ListRead& read) {
  std::string text = read.key + "@" + to_string(read.revision) + " = [";
  for (const uint64_t element : read.list) text += " " + to_string(element);
  return text + " ]";
}

std::string text_of_txn(const HistoryTxn& txn) {
  std::string text = to_string(txn.invoked_ns / 1000) + " us to " +
                     (txn.fate == TxnFate::committed ? to_string(txn.returned_ns / 1000) : "?");
  for (const ListRead& read : txn.reads) text += ", read " + text_of_read(read);
  for (const ListWrite& write : txn.writes) {
    text += (write.replaces ? ", put " : ", append ") + to_string(write.element) + " to " +
            write.key + "@" + to_string(write.revision);
  }
  return text;
}

// Records a pair. False if the key already has another value.
bool assign_once(std::map<uint64_t, uint64_t>* map, uint64_t key, uint64_t value) {
  return map->emplace(key, value).first->second == value;
}

class HistoryChecker {
 public:
  explicit HistoryChecker(const TxnHistory& history) : history_(history), graph_(history.size()) {}

  std::string check() {
    index_writes();
    for (const HistoryTxn& txn : history_) {
      if (txn.fate == TxnFate::failed) continue;
      for (const ListRead& read : txn.reads) learn_from(read);
    }
    if (!anomaly_.empty()) return anomaly_;
    for (size_t txn = 0; txn < history_.size(); ++txn) {
      if (!committed_.contains(txn)) continue;
      for (const ListWrite& write : history_[txn].writes) learn_from(write);
    }
    for (const size_t txn : committed_) {
      for (const ListRead& read : history_[txn].reads) {
        check_complete(read);
        add_read_edges(txn, read);
      }
    }
    if (!anomaly_.empty()) return anomaly_;
    add_write_edges();
    add_real_time_edges();
    return describe_cycle();
  }

 private:
  struct Writer {
    size_t txn = 0;
    const ListWrite* write = nullptr;
  };
  // A version is named by its last element, and the missing key by 0.
  struct Versions {
    std::map<uint64_t, uint64_t> by_revision;
    std::map<uint64_t, uint64_t> appended_to;  // by version: the element that followed it
    std::vector<uint64_t> unplaced;            // committed, but never read and without a revision
    bool may_be_replaced = false;
  };

  void report(const std::string& anomaly) {
    if (anomaly_.empty()) anomaly_ = anomaly;
  }
  size_t writer_of(uint64_t element) const { return writers_.at(element).txn; }

  void index_writes() {
    for (size_t txn = 0; txn < history_.size(); ++txn) {
      if (history_[txn].fate == TxnFate::committed) committed_.insert(txn);
      for (const ListWrite& write : history_[txn].writes) {
        writers_[write.element] = {txn, &write};
        if (write.replaces) keys_[write.key].may_be_replaced = true;
      }
    }
  }

  void learn_from(const ListRead& read) {
    const auto fail = [&](const char* anomaly, uint64_t element) {
      report(anomaly + (" " + to_string(element)) + ": " + text_of_read(read));
    };
    uint64_t previous = 0;
    for (const uint64_t element : read.list) {
      const auto found = writers_.find(element);
      if (found == writers_.end() || found->second.write->key != read.key) {
        return fail("unwritten element", element);
      }
      const auto [txn, write] = found->second;
      if (history_[txn].fate == TxnFate::failed) return fail("aborted read of", element);
      committed_.insert(txn);
      if (!assign_once(&predecessors_, element, previous)) return fail("duplicate write", element);
      if (write->replaces && previous != 0) return fail("put was appended:", element);
      if (!write->replaces && !assign_once(&keys_[read.key].appended_to, previous, element)) {
        return fail("lost write before", element);
      }
      previous = element;
    }
    if (previous != 0) learn_revision(read.key, previous, read.revision);
  }

  void learn_from(const ListWrite& write) {
    if (write.revision != 0) return learn_revision(write.key, write.element, write.revision);
    if (!predecessors_.contains(write.element)) keys_[write.key].unplaced.push_back(write.element);
  }

  void learn_revision(const std::string& key, uint64_t element, uint64_t revision) {
    if (!assign_once(&revisions_, element, revision)) {
      report("duplicate write " + to_string(element) + ": it has two revisions in " + key);
    } else if (!assign_once(&keys_[key].by_revision, revision, element)) {
      report("revision reused: " + key + "@" + to_string(revision));
    }
  }

  // A list holds every version from its first element's to its own.
  void check_complete(const ListRead& read) {
    if (read.list.empty()) return;
    uint64_t first = 0;
    if (writers_.at(read.list.front()).write->replaces) {
      const auto has_revision = [this](uint64_t element) { return revisions_.contains(element); };
      first = revisions_.at(*std::ranges::find_if(read.list, has_revision));
    }
    const std::map<uint64_t, uint64_t>& versions = keys_[read.key].by_revision;
    for (auto version = versions.lower_bound(first);
         version != versions.end() && version->first < read.revision; ++version) {
      if (std::ranges::find(read.list, version->second) != read.list.end()) continue;
      report("lost write " + to_string(version->second) + ": " + text_of_read(read));
    }
  }

  void add_read_edges(size_t reader, const ListRead& read) {
    const Versions& versions = keys_[read.key];
    const auto precedes = [&](uint64_t element) {
      graph_.add_edge(reader, writer_of(element), "read-write");
    };
    const uint64_t version = read.list.empty() ? 0 : read.list.back();
    if (version != 0) graph_.add_edge(writer_of(version), reader, "write-read");
    const auto appended = versions.appended_to.find(version);
    if (appended != versions.appended_to.end()) precedes(appended->second);
    const auto later = versions.by_revision.upper_bound(read.revision);
    if (later != versions.by_revision.end()) precedes(later->second);
    if (!versions.may_be_replaced) std::ranges::for_each(versions.unplaced, precedes);
  }

  void add_write_edges() {
    const auto order = [this](uint64_t earlier, uint64_t later) {
      if (earlier != 0) graph_.add_edge(writer_of(earlier), writer_of(later), "write-write");
    };
    for (const auto& [element, previous] : predecessors_) order(previous, element);
    for (const auto& [key, versions] : keys_) {
      uint64_t previous = 0;
      for (const auto& [revision, element] : versions.by_revision) {
        order(std::exchange(previous, element), element);
      }
    }
  }

  // Through a chain of one node per response, which keeps the number of edges linear.
  void add_real_time_edges() {
    std::map<uint64_t, size_t> moments;
    for (const size_t txn : committed_) {
      if (history_[txn].fate != TxnFate::committed) continue;
      const auto [moment, added] = moments.try_emplace(history_[txn].returned_ns);
      if (added) moment->second = graph_.add_node();
      graph_.add_edge(txn, moment->second, "real time");
    }
    for (auto moment = moments.begin(); moment != moments.end(); ++moment) {
      if (moment != moments.begin()) graph_.add_edge(std::prev(moment)->second, moment->second, "");
    }
    for (const size_t txn : committed_) {
      const auto later = moments.lower_bound(history_[txn].invoked_ns);
      if (later != moments.begin()) graph_.add_edge(std::prev(later)->second, txn, "");
    }
  }

  std::string describe_cycle() const {
    std::string text;
    for (const DependencyGraph::Edge& edge : graph_.find_cycle()) {
      if (edge.from >= history_.size()) continue;
      text += "\n  " + text_of_txn(history_[edge.from]) + "\n    precedes by " + edge.label;
    }
    return text.empty() ? "" : "dependency cycle:" + text + " the first";
  }

  const TxnHistory& history_;
  DependencyGraph graph_;  // its first nodes are the transactions
  std::set<size_t> committed_;
  std::map<std::string, Versions> keys_;
  // By element.
  std::map<uint64_t, Writer> writers_;
  std::map<uint64_t, uint64_t> predecessors_;
  std::map<uint64_t, uint64_t> revisions_;
  std::string anomaly_;
};

}  // namespace

std::string find_anomaly(const TxnHistory& history) {
  return HistoryChecker(history).check();
}

}  // namespace grey::sim
