#include "common/sql/regex/regex.h"

#include <algorithm>
#include <exception>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "common/base/work_context.h"
#include "common/sql/regex/automaton.h"
#include "common/sql/work_meter.h"

namespace borealis::sql::regex {

// A compiled pattern with the automata that have been built for it, and the state of one search.
class Engine final : public Environment {
 public:
  Engine(std::string_view pattern, const Options& options, Tree tree)
      : pattern_(pattern), options_(options), tree_(std::move(tree)) {}

  bool Is(std::string_view pattern, const Options& options) const {
    return options_ == options && pattern_ == pattern;
  }
  // A failed search may have left transitions that it cut short.
  bool reusable() const { return status_.ok() && instructions < 20000 && cached_bytes < (1 << 20); }
  size_t group_count() const { return tree_.groups.size(); }
  const SqlStatus& status() const { return status_; }

  void Reset(std::string_view new_text, SessionContext* session) {
    text = new_text;
    meter_ = WorkMeter(session);
    lookarounds_.clear();
    starts_ = std::vector<bool>();
  }

  bool Test() {
    if (root().has_back_reference) return Find(0, false);
    bool found = false;
    Run(tree_.root, 0, Mode::kForwardAnywhere, 0, text.size(), [&](size_t) {
      found = true;
      return false;
    });
    return found;
  }

  bool Find(size_t from, bool with_groups) {
    if (starts_.empty()) starts_ = Reached(tree_.root, 0, Mode::kBackwardAnywhere, text.size(), 0);
    for (size_t begin = from; begin <= text.size() && status_.ok(); ++begin) {
      if (!starts_[begin]) continue;
      captures.assign(group_count() + 1, {});
      const std::optional<size_t> end = ChooseEnd(tree_.root, begin, text.size(), [&](size_t at) {
        return !root().has_back_reference || Dissect(tree_.root, begin, at);
      });
      if (!end) continue;
      if (with_groups && !root().has_back_reference) Dissect(tree_.root, begin, *end);
      captures[0] = {begin, *end};
      return true;
    }
    return false;
  }

  bool LookaroundHolds(NodeId id, size_t position) override {
    const Node& node = tree_.nodes[id];
    if (!CanHoldPositionSets(lookarounds_.size() + 1)) return false;
    std::vector<bool>& holds = lookarounds_[id];
    if (holds.empty()) {  // one pass over the text answers for every position
      holds = node.kind == Node::Kind::kLookahead
                  ? Reached(node.children[0], 0, Mode::kBackwardAnywhere, text.size(), 0)
                  : Reached(node.children[0], 0, Mode::kForwardAnywhere, 0, text.size());
    }
    return holds[position] == (node.value != 0);
  }

  bool Spend(size_t steps) override {
    if (status_.ok()) status_ = meter_.Spend(steps);
    return status_.ok();
  }

  std::vector<Capture> captures;

 private:
  using Mode = Automaton::Mode;
  using Visitor = std::function<bool(size_t)>;

  const Node& root() const { return tree_.nodes[tree_.root]; }

  // Bounds the memory of sets that have a bit for each position in the text.
  bool CanHoldPositionSets(size_t count) {
    constexpr size_t kBytesMax = 256 << 20;
    if (status_.ok() && count * (text.size() / 8) > kBytesMax)
      status_ = InvalidPattern(kTooComplex);
    return status_.ok();
  }

  // Runs the automaton of a node or, if `skip` is not 0, of a sequence without its first children.
  void Run(NodeId id, size_t skip, Mode mode, size_t from, size_t limit, const Visitor& visit) {
    if (!status_.ok()) return;
    const std::span<const NodeId> nodes =
        skip == 0 ? std::span<const NodeId>(&id, 1)
                  : std::span<const NodeId>(tree_.nodes[id].children).subspan(skip);
    Automaton& automaton =
        automata_.try_emplace({id, skip, mode}, tree_, nodes, mode, this).first->second;
    if (automaton.too_complex()) {
      status_ = InvalidPattern(kTooComplex);
      return;
    }
    automaton.Run(from, limit, visit);
  }

  // Returns the positions at which a run accepts, indexed from the lower of `from` and `limit`.
  std::vector<bool> Reached(NodeId id, size_t skip, Mode mode, size_t from, size_t limit) {
    const size_t low = std::min(from, limit);
    std::vector<bool> reached(std::max(from, limit) - low + 1);
    Spend(reached.size() / 512);
    Run(id, skip, mode, from, limit, [&](size_t at) {
      reached[at - low] = true;
      return true;
    });
    return reached;
  }

  // Returns the end, in the node's order of preference, of its first match that `accept` agrees to.
  std::optional<size_t> ChooseEnd(NodeId id, size_t begin, size_t limit, const Visitor& accept) {
    const Node& node = tree_.nodes[id];
    const bool shortest = node.preference == Preference::kShortest;
    std::optional<size_t> chosen;
    // Without back references, `accept` runs no automaton, and the run can stop at its choice.
    if (shortest && !node.has_back_reference) {
      Run(id, 0, Mode::kForward, begin, limit, [&](size_t at) {
        if (accept(at)) chosen = at;
        return !chosen;
      });
      return chosen;
    }
    std::vector<bool> ends;
    Run(id, 0, Mode::kForward, begin, limit, [&](size_t at) {
      ends.resize(at - begin);
      ends.push_back(true);
      return true;
    });
    for (size_t i = 0; i < ends.size() && Spend(1); ++i) {
      const size_t length = shortest ? i : ends.size() - 1 - i;
      if (ends[length] && accept(begin + length)) return begin + length;
    }
    return std::nullopt;
  }

  void Forget(const Node& node) {
    if (node.first_group == 0) return;
    std::fill(captures.begin() + node.first_group, captures.begin() + node.last_group + 1,
              Capture());
  }

  // Assigns the captures within a node whose automaton matches [begin, end). Returns false if its
  // back references cannot be satisfied.
  bool Dissect(NodeId id, size_t begin, size_t end) {
    const Node& node = tree_.nodes[id];
    if (!node.needs_dissection()) return true;
    Forget(node);
    if (node.kind == Node::Kind::kBackReference) return Repeats(captures[node.value], begin, end);
    if (node.kind == Node::Kind::kSequence) return DissectSequence(id, begin, end);
    if (node.kind == Node::Kind::kGroup) {
      captures[node.value] = {begin, end};
      return Dissect(node.children[0], begin, end);
    }
    if (node.kind == Node::Kind::kRepeat) {
      return node.unrolled != kNoNode ? DissectSequence(node.unrolled, begin, end)
                                      : DissectRepeat(node, begin, end);
    }
    return std::any_of(node.children.begin(), node.children.end(), [&](NodeId branch) {
      Forget(node);
      return Reached(branch, 0, Mode::kForward, begin, end).back() && Dissect(branch, begin, end);
    });
  }

  bool Repeats(Capture group, size_t begin, size_t end) {
    if (!group.matched() || !Spend(1 + (end - begin) / 16)) return false;
    const std::string_view original = text.substr(group.begin, group.end - group.begin);
    const std::string_view copy = text.substr(begin, end - begin);
    if (!tree_.options.ignore_case) return original == copy;
    const CharacterRules rules{tree_.options.rules};
    return LowerCase(original, rules) == LowerCase(copy, rules);
  }

  // Chooses an end for the child `index` of a sequence that is still `untried`, and after
  // which the automaton of the remaining children matches.
  std::optional<size_t> ChooseSplit(NodeId id, size_t index, size_t begin, size_t end,
                                    std::vector<bool>* untried) {
    const std::vector<NodeId>& children = tree_.nodes[id].children;
    const NodeId child = children[index];
    if (untried->empty()) *untried = Reached(id, index + 1, Mode::kBackward, end, begin);
    const bool may_fail = tree_.nodes[child].has_back_reference;
    const std::optional<size_t> split = ChooseEnd(child, begin, end, [&](size_t at) {
      if (!(*untried)[at - begin]) return false;
      (*untried)[at - begin] = false;
      return !may_fail || Dissect(child, begin, at);
    });
    if (split && !may_fail) Dissect(child, begin, *split);
    return split;
  }

  // Backtracks with a stack of its own, as a sequence may be long.
  bool DissectSequence(NodeId id, size_t begin, size_t end) {
    const std::vector<NodeId>& children = tree_.nodes[id].children;
    struct Level {
      size_t begin = 0;
      std::vector<bool> untried = {};
    };
    std::vector<Level> levels = {Level{begin}};
    while (!levels.empty() && status_.ok()) {
      Level& level = levels.back();
      std::optional<size_t> split;
      if (levels.size() < children.size()) {
        split = ChooseSplit(id, levels.size() - 1, level.begin, end, &level.untried);
      } else if (Dissect(children.back(), level.begin, end)) {
        return true;
      }
      if (!tree_.nodes[id].has_back_reference || !CanHoldPositionSets(levels.size())) {
        level.untried = std::vector<bool>();
      }
      if (split) {
        levels.push_back({*split});
      } else {
        levels.pop_back();
      }
    }
    return false;
  }

  // Splits the text into iterations, of which the last one keeps its captures. One is empty only if
  // the minimum count requires it. An empty text is one iteration if a greedy operand allows it.
  bool DissectRepeat(const Node& node, size_t begin, size_t end) {
    const NodeId id = node.children[0];
    const Node& operand = tree_.nodes[id];
    // Even "\1*" fails if its group took no part in the match.
    if (operand.kind == Node::Kind::kBackReference && !captures[operand.value].matched())
      return false;
    const bool may_skip = node.min == 0 && begin == end;
    if (may_skip && operand.preference == Preference::kShortest) return true;
    const size_t min = std::max(node.min, 1);
    const size_t max = node.max == kUnbounded ? SIZE_MAX : static_cast<size_t>(node.max);
    const std::vector<bool> can_finish = Reached(id, 0, Mode::kBackwardRepeating, end, begin);
    // Remembering dead ends keeps the search polynomial. Counts past `min` differ only by `max`.
    std::set<std::pair<size_t, size_t>> dead_ends;
    const auto key = [&](size_t count, size_t at) {
      return std::pair(max == SIZE_MAX ? std::min(count, min) : count, at);
    };
    std::vector<size_t> splits = {begin};
    while (!splits.empty() && status_.ok()) {
      const size_t from = splits.back(), count = splits.size();
      const std::optional<size_t> split = ChooseEnd(id, from, end, [&](size_t at) {
        const bool last = at == end && count >= min;
        if (!last && (count >= max || (at == from && (count >= min || min - count < end - at)))) {
          return false;
        }
        return can_finish[at - begin] && !dead_ends.contains(key(count, at)) &&
               (!operand.has_back_reference || Dissect(id, from, at));
      });
      if (!split) {
        dead_ends.insert(key(count - 1, from));
        splits.pop_back();
      } else if (*split == end && count >= min) {
        return operand.has_back_reference || Dissect(id, from, end);
      } else {
        splits.push_back(*split);
      }
    }
    Forget(node);
    return may_skip;
  }

  const std::string pattern_;
  const Options options_;
  const Tree tree_;
  std::map<std::tuple<NodeId, size_t, Mode>, Automaton> automata_;

  WorkMeter meter_;
  SqlStatus status_;
  std::map<NodeId, std::vector<bool>> lookarounds_;  // where the child of each matches
  std::vector<bool> starts_;                         // where the root's automaton has a match
};

namespace {

// Holds idle engines, the most recently used last. A search takes its engine out, so a fiber that
// yields in a cancellation check shares nothing with the others on its thread.
std::vector<std::unique_ptr<Engine>>& IdleEngines() {
  thread_local std::vector<std::unique_ptr<Engine>> engines;
  return engines;
}

}  // namespace

void DropIdleEngines() {
  IdleEngines().clear();
}

Searcher::Searcher() = default;
Searcher::Searcher(Searcher&&) noexcept = default;
Searcher& Searcher::operator=(Searcher&&) noexcept = default;

Searcher::~Searcher() {
  constexpr size_t kIdleEnginesMax = 32;
  // An interrupted search may have left a transition half made.
  if (engine_ == nullptr || !engine_->reusable() || std::uncaught_exceptions() > 0) return;
  const UnwatchedScope unwatched;
  engine_->Reset({}, nullptr);
  std::vector<std::unique_ptr<Engine>>& idle = IdleEngines();
  if (idle.size() == kIdleEnginesMax) idle.erase(idle.begin());
  idle.push_back(std::move(engine_));
}

SqlResult<Searcher> Searcher::Open(std::string_view pattern, const Options& options,
                                   std::string_view text, SessionContext* session) {
  Searcher searcher;
  std::vector<std::unique_ptr<Engine>>& idle = IdleEngines();
  const auto found = std::find_if(idle.rbegin(), idle.rend(),
                                  [&](const auto& engine) { return engine->Is(pattern, options); });
  if (found != idle.rend()) {
    searcher.engine_ = std::move(*found);
    idle.erase(std::next(found).base());
  } else {
    SQL_ASSIGN_OR_RETURN(Tree tree, Parse(pattern, options));
    searcher.engine_ = std::make_unique<Engine>(pattern, options, std::move(tree));
  }
  searcher.engine_->Reset(text, session);
  return SqlResult<Searcher>(std::move(searcher));
}

size_t Searcher::group_count() const {
  return engine_->group_count();
}

SqlResult<bool> Searcher::Test() {
  const bool found = engine_->Test();
  SQL_RETURN_IF_ERROR(engine_->status());
  return found;
}

SqlResult<bool> Searcher::Find(size_t from, bool with_groups, std::vector<Capture>* captures) {
  const bool found = engine_->Find(from, with_groups);
  SQL_RETURN_IF_ERROR(engine_->status());
  if (found) *captures = engine_->captures;
  return found;
}

}  // namespace borealis::sql::regex
