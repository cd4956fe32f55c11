#include <algorithm>
#include <set>
#include <span>
#include <unordered_map>

#include "chaos/workload/append.h"
#include "common/base/checksum.h"

namespace borealis::chaos {
namespace {

uint64_t DigestOf(std::span<const int64_t> ids) {
  return Hash64(ByteView(reinterpret_cast<const char*>(ids.data()), ids.size_bytes()));
}

// The first nodes are the transactions, in the order given; the others are moments in time.
class DependencyGraph {
 public:
  explicit DependencyGraph(const std::vector<AppendTxn>& txns) : txns_(txns), edges_(txns.size()) {
    for (size_t node = 0; node < txns.size(); node++) nodes_[txns[node].id] = node;
  }

  // Returns null for a transaction that was refused.
  const AppendTxn* Find(int64_t id) const {
    const auto found = nodes_.find(id);
    return found == nodes_.end() ? nullptr : &txns_[found->second];
  }

  void Add(int64_t earlier, int64_t later) {
    if (earlier == later || !nodes_.contains(earlier) || !nodes_.contains(later)) return;
    edges_[nodes_[earlier]].push_back(nodes_[later]);
  }

  // A chain of the moments of acknowledgement gives the order in time with a linear number of
  // edges.
  void AddRealTimeOrder() {
    std::map<uint64_t, size_t> moments;
    for (size_t node = 0; node < txns_.size(); node++) {
      if (txns_[node].told != Told::kAcknowledged) continue;
      moments[txns_[node].ended] = edges_.size();
      edges_[node].push_back(edges_.size());
      edges_.emplace_back();
    }
    for (auto moment = moments.begin(); moment != moments.end(); ++moment) {
      if (moment != moments.begin()) edges_[std::prev(moment)->second].push_back(moment->second);
    }
    for (size_t node = 0; node < txns_.size(); node++) {
      const auto after = moments.lower_bound(txns_[node].began);
      if (after != moments.begin()) edges_[std::prev(after)->second].push_back(node);
    }
  }

  // Returns the transactions of one cycle, or nothing. The search keeps its own stack, because a
  // path can be as long as the history.
  List FindCycle() const {
    enum class Mark : uint8_t { kNew, kOnPath, kDone };
    std::vector<Mark> marks(edges_.size(), Mark::kNew);
    std::vector<size_t> followed(edges_.size(), 0);
    for (size_t root = 0; root < edges_.size(); root++) {
      std::vector<size_t> path = {root};
      while (!path.empty()) {
        const size_t node = path.back();
        if (followed[node] == edges_[node].size()) {
          marks[node] = Mark::kDone;
          path.pop_back();
          continue;
        }
        marks[node] = Mark::kOnPath;
        const size_t next = edges_[node][followed[node]++];
        if (marks[next] == Mark::kOnPath) return TxnsFrom(next, path);
        if (marks[next] == Mark::kNew) path.push_back(next);
      }
    }
    return {};
  }

 private:
  List TxnsFrom(size_t first, const std::vector<size_t>& path) const {
    List ids;
    for (auto node = std::find(path.begin(), path.end(), first); node != path.end(); ++node) {
      if (*node < txns_.size()) ids.push_back(txns_[*node].id);
    }
    return ids;
  }

  const std::vector<AppendTxn>& txns_;
  std::unordered_map<int64_t, size_t> nodes_;
  std::vector<std::vector<size_t>> edges_;
};

std::string TxnName(int64_t id) {
  return "transaction " + std::to_string(id);
}

// Adds the write-write edges. Returns the number of lists that hold each transaction.
std::unordered_map<int64_t, size_t> CheckLists(WorkloadRun& run,
                                               const std::map<int64_t, List>& lists,
                                               DependencyGraph& graph, WorkloadReport* report) {
  std::unordered_map<int64_t, size_t> appends;
  for (const auto& [key, list] : lists) {
    std::set<int64_t> seen;
    for (size_t i = 0; i < list.size(); i++) {
      const AppendTxn* txn = graph.Find(list[i]);
      if (txn == nullptr ||
          std::count(txn->appended_to.begin(), txn->appended_to.end(), key) == 0) {
        run.Anomaly(TxnName(list[i]) + " is in list " + std::to_string(key) +
                    ", but its client was told that it was not done");
      } else if (!seen.insert(list[i]).second) {
        report->duplicated++;
        run.Finding(TxnName(list[i]) + " is in list " + std::to_string(key) + " twice");
      } else {
        appends[list[i]]++;
        if (i > 0) graph.Add(list[i - 1], list[i]);
      }
    }
  }
  return appends;
}

// Adds the write-read and read-write edges of a transaction that committed.
void CheckReads(WorkloadRun& run, const AppendTxn& txn, const std::map<int64_t, List>& lists,
                DependencyGraph& graph) {
  for (const ListRead& read : txn.reads) {
    const auto found = lists.find(read.key);
    std::span<const int64_t> list;
    if (found != lists.end()) list = found->second;
    if (read.length > list.size() || read.digest != DigestOf(list.first(read.length))) {
      run.Anomaly(TxnName(txn.id) + " read a state of list " + std::to_string(read.key) +
                  " that is not a prefix of the final one");
      continue;
    }
    if (read.length > 0) graph.Add(list[read.length - 1], txn.id);
    if (read.length < list.size()) graph.Add(txn.id, list[read.length]);
  }
}

}  // namespace

ListRead ReadOf(int64_t key, const List& list) {
  return {key, list.size(), DigestOf(list)};
}

void CheckAppends(WorkloadRun& run, const std::vector<AppendTxn>& txns,
                  const std::map<int64_t, List>& lists, WorkloadReport* report) {
  DependencyGraph graph(txns);
  std::unordered_map<int64_t, size_t> appends = CheckLists(run, lists, graph, report);
  for (const AppendTxn& txn : txns) {
    const size_t found = appends[txn.id];
    if (txn.told == Told::kInDoubt && found == 0) continue;
    if (txn.told == Told::kInDoubt) report->in_doubt_committed++;
    if (found < txn.appended_to.size()) {
      report->lost++;
      run.Finding(TxnName(txn.id) + " committed, and " +
                  std::to_string(txn.appended_to.size() - found) + " of its appends are lost");
    }
    CheckReads(run, txn, lists, graph);
  }
  graph.AddRealTimeOrder();
  const List cycle = graph.FindCycle();
  if (cycle.empty()) return;
  constexpr size_t kNamedMax = 6;
  std::string names;
  for (size_t i = 0; i < std::min(cycle.size(), kNamedMax); i++) {
    names += " " + std::to_string(cycle[i]);
  }
  run.Anomaly("no serial order explains a cycle of " + std::to_string(cycle.size()) +
              " transactions, which begins with" + names);
}

}  // namespace borealis::chaos
