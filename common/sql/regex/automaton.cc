#include "common/sql/regex/automaton.h"

#include <algorithm>
#include <utility>

#include "common/sql/text/utf8.h"

namespace borealis::sql::regex {
namespace {

// Both limits are for all automata of a pattern together.
constexpr size_t kInstructionsMax = 1 << 20;
constexpr size_t kCachedBytesMax = 4 << 20;
constexpr size_t kMapEntryBytes = 64;

}  // namespace

Automaton::Automaton(const Tree& tree, std::span<const NodeId> nodes, Mode mode,
                     Environment* environment)
    : tree_(tree),
      environment_(*environment),
      backward_(mode != Mode::kForward && mode != Mode::kForwardAnywhere) {
  entry_ = Push(Instruction::Op::kAccept, 0);
  if (mode == Mode::kBackwardRepeating) {
    entry_ = Push(Instruction::Op::kSplit, entry_);
    const int32_t body = EmitSequence(nodes, entry_, false);
    program_[entry_].argument = body;
  } else {
    entry_ = EmitSequence(nodes, entry_, false);
  }
  if (mode == Mode::kForwardAnywhere || mode == Mode::kBackwardAnywhere) {
    entry_ = EmitAnyText(entry_);
  }
  visited_.resize(program_.size());
}

bool Automaton::too_complex() const {
  return environment_.instructions > kInstructionsMax;
}

int32_t Automaton::Push(Instruction::Op op, int32_t next, int32_t argument) {
  program_.push_back({op, next, argument});
  return static_cast<int32_t>(program_.size() - 1);
}

// Each Emit function returns the entry of code that continues with `next`.
int32_t Automaton::Emit(NodeId id, int32_t next, bool in_back_reference) {
  ++environment_.instructions;  // also for a node without code, which bounds the time
  if (too_complex()) return next;
  const Node& node = tree_.nodes[id];
  switch (node.kind) {
    case Node::Kind::kCharacter:
      return Push(Instruction::Op::kCharacter, next, node.value);
    // The text that a back reference repeats need not satisfy the group's constraints again.
    case Node::Kind::kAnchor:
      return in_back_reference ? next : Push(Instruction::Op::kAnchor, next, node.value);
    case Node::Kind::kLookahead:
    case Node::Kind::kLookbehind:
      return in_back_reference ? next : Push(Instruction::Op::kLookaround, next, id);
    case Node::Kind::kSequence:
    case Node::Kind::kGroup:
      return EmitSequence(node.children, next, in_back_reference);
    case Node::Kind::kRepeat:
      return EmitRepeat(node, next, in_back_reference);
    case Node::Kind::kBackReference:
      return in_back_reference ? EmitAnyText(next) : Emit(tree_.groups[node.value - 1], next, true);
    case Node::Kind::kAlternatives:
      break;
  }
  int32_t entry = Emit(node.children[0], next, in_back_reference);
  for (size_t i = 1; i < node.children.size() && !too_complex(); ++i) {
    entry = Push(Instruction::Op::kSplit, entry, Emit(node.children[i], next, in_back_reference));
  }
  return entry;
}

int32_t Automaton::EmitSequence(std::span<const NodeId> nodes, int32_t next,
                                bool in_back_reference) {
  for (size_t i = 0; i < nodes.size() && !too_complex(); ++i) {
    next = Emit(nodes[backward_ ? i : nodes.size() - 1 - i], next, in_back_reference);
  }
  return next;
}

int32_t Automaton::EmitRepeat(const Node& node, int32_t next, bool in_back_reference) {
  const NodeId operand = node.children[0];
  int32_t entry = next;
  int required = node.min;
  if (node.max == kUnbounded) {
    // The loop's body serves as the last required copy, so nested "+" does not double the code.
    const int32_t loop = Push(Instruction::Op::kSplit, next);
    const int32_t body = Emit(operand, loop, in_back_reference);
    program_[loop].argument = body;
    entry = required-- > 0 ? body : loop;
  }
  for (int i = node.min; i < node.max; ++i) {
    entry = Push(Instruction::Op::kSplit, next, Emit(operand, entry, in_back_reference));
  }
  for (int i = 0; i < required; ++i) entry = Emit(operand, entry, in_back_reference);
  return entry;
}

int32_t Automaton::EmitAnyText(int32_t next) {
  const int32_t loop = Push(Instruction::Op::kSplit, next);
  const int32_t any = Push(Instruction::Op::kAnyCharacter, loop);
  program_[loop].argument = any;
  return loop;
}

Automaton::Side Automaton::SideOf(char32_t code) const {
  if (code == kNoCharacter) return Side::kEdge;
  if (code == '\n') return Side::kNewline;
  return IsInClass(code, CharacterClass::kWord, tree_.options.rules) ? Side::kWord : Side::kOther;
}

bool Automaton::AnchorHolds(Anchor anchor, Side read, Side unread) const {
  const Side left = backward_ ? unread : read, right = backward_ ? read : unread;
  switch (anchor) {
    case Anchor::kTextStart:
      return left == Side::kEdge;
    case Anchor::kTextEnd:
      return right == Side::kEdge;
    case Anchor::kLineStart:
      return left <= Side::kNewline;
    case Anchor::kLineEnd:
      return right <= Side::kNewline;
    case Anchor::kWordStart:
      return left != Side::kWord && right == Side::kWord;
    case Anchor::kWordEnd:
      return left == Side::kWord && right != Side::kWord;
    case Anchor::kWordBoundary:
      return (left == Side::kWord) != (right == Side::kWord);
    case Anchor::kNotWordBoundary:
      return (left == Side::kWord) == (right == Side::kWord);
  }
  return false;
}

// Follows the NFA over one character. Returns whether it accepts before that character.
bool Automaton::Advance(const Kernel& from, char32_t code, size_t position, Kernel* to) {
  using Op = Instruction::Op;
  const Side read = static_cast<Side>(from.back()), unread = SideOf(code);
  std::vector<int32_t> pending(from.begin(), from.end() - 1);
  bool accepted = false;
  size_t steps = 0;
  ++advances_;
  position_dependent_ = false;
  while (!pending.empty()) {
    const int32_t at = pending.back();
    pending.pop_back();
    if (std::exchange(visited_[at], advances_) == advances_) continue;
    ++steps;
    const auto [op, next, argument] = program_[at];
    if (op == Op::kCharacter) steps += tree_.sets[argument].ranges.size() / 8;
    accepted |= op == Op::kAccept;
    position_dependent_ |= op == Op::kLookaround;
    if (op == Op::kSplit) pending.push_back(argument);
    if (op == Op::kSplit ||
        (op == Op::kAnchor && AnchorHolds(static_cast<Anchor>(argument), read, unread)) ||
        (op == Op::kLookaround && environment_.LookaroundHolds(argument, position))) {
      pending.push_back(next);
    } else if (op == Op::kAnyCharacter || (op == Op::kCharacter && code != kNoCharacter &&
                                           tree_.sets[argument].Contains(code, tree_.options))) {
      to->push_back(next);
    }
  }
  std::sort(to->begin(), to->end());
  to->erase(std::unique(to->begin(), to->end()), to->end());
  to->push_back(static_cast<int32_t>(unread));
  if (!environment_.Spend(steps)) to->erase(to->begin(), to->end() - 1);
  return accepted;
}

int32_t Automaton::Intern(Kernel kernel) {
  const auto [entry, added] =
      state_ids_.try_emplace(std::move(kernel), static_cast<int32_t>(states_.size()));
  if (added) {
    states_.push_back({&entry->first});
    states_.back().ascii.fill(kUnknown);
    const size_t bytes = sizeof(State) + kMapEntryBytes + entry->first.size() * sizeof(int32_t);
    cached_bytes_ += bytes;
    environment_.cached_bytes += bytes;
  }
  return entry->second;
}

// Computes a transition that is not in the table of ASCII ones.
int32_t Automaton::Transition(int32_t state, char32_t code, size_t position) {
  if (const auto known = states_[state].others.find(code); known != states_[state].others.end()) {
    return known->second;
  }
  Kernel kernel;
  const bool accepted = Advance(*states_[state].kernel, code, position, &kernel);
  const bool full = environment_.cached_bytes > kCachedBytesMax;
  if (full) {
    environment_.cached_bytes -= std::exchange(cached_bytes_, 0);
    states_ = std::vector<State>();
    state_ids_.clear();
    start_states_.fill(kUnknown);
  }
  const int32_t transition = Intern(std::move(kernel)) << 1 | (accepted ? 1 : 0);
  if (full || position_dependent_) return transition;
  if (code < kEdgeCode || code == kNoCharacter) {
    states_[state].ascii[std::min(code, kEdgeCode)] = transition;
  } else {
    states_[state].others[code] = transition;
    cached_bytes_ += kMapEntryBytes;
    environment_.cached_bytes += kMapEntryBytes;
  }
  return transition;
}

void Automaton::Run(size_t from, size_t limit, const std::function<bool(size_t)>& visit) {
  const std::string_view text = environment_.text;
  // Returns the character next to *at, and moves past it.
  const auto read = [text](bool backward, size_t* at) -> char32_t {
    if (*at == (backward ? 0 : text.size())) return kNoCharacter;
    if (!backward) return utf8::Next(text, at);
    size_t start = *at = utf8::Previous(text, *at);
    return utf8::Next(text, &start);
  };
  size_t behind = from;
  const int32_t side = static_cast<int32_t>(SideOf(read(!backward_, &behind)));
  if (start_states_[side] == kUnknown) start_states_[side] = Intern({entry_, side});
  int32_t state = start_states_[side];
  constexpr size_t kStepsPerReport = 1024;
  size_t steps = 0;
  for (size_t at = from; states_[state].kernel->size() > 1;) {
    const size_t position = at;
    const char32_t code = read(backward_, &at);
    const bool tabled = code < kEdgeCode || code == kNoCharacter;
    int32_t transition = tabled ? states_[state].ascii[std::min(code, kEdgeCode)] : kUnknown;
    if (transition == kUnknown) transition = Transition(state, code, position);
    if ((transition & 1) != 0 && !visit(position)) break;
    if (backward_ ? position <= limit : position >= limit) break;
    if (++steps % kStepsPerReport == 0 && !environment_.Spend(kStepsPerReport)) break;
    state = transition >> 1;
  }
  environment_.Spend(steps % kStepsPerReport + 1);
}

}  // namespace borealis::sql::regex
