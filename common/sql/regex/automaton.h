// Recognizes a part of a pattern in time linear in the text: a Thompson NFA, from which the states
// of a DFA are built as the text calls for them. It knows nothing of captures, and takes a back
// reference for anything that its group could match.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "common/sql/regex/syntax.h"

namespace borealis::sql::regex {

// What the automata of one pattern share.
class Environment {
 public:
  virtual ~Environment() = default;
  // Returns whether a lookahead or lookbehind node is satisfied at a position.
  virtual bool LookaroundHolds(NodeId node, size_t position) = 0;
  // Accounts for work; returns false once matching must stop.
  virtual bool Spend(size_t steps) = 0;

  std::string_view text;
  size_t instructions = 0;  // of all NFAs
  size_t cached_bytes = 0;  // of all DFAs
};

class Automaton {
 public:
  enum class Mode : uint8_t {
    kForward,            // from a start to the ends of matches
    kBackward,           // from an end to the starts of matches
    kForwardAnywhere,    // to the ends of matches that start anywhere on the way
    kBackwardAnywhere,   // to the starts of matches that end anywhere on the way
    kBackwardRepeating,  // to the starts of any number of consecutive matches
  };

  // Compiles the concatenation of `nodes`. `tree` and `environment` must outlive it.
  Automaton(const Tree& tree, std::span<const NodeId> nodes, Mode mode, Environment* environment);

  // Returns true if the pattern's automata have grown past their limit; this one must not be run.
  bool too_complex() const;
  // Reads the text from byte `from` toward `limit`, and calls `visit` with each position at which
  // it accepts, until that returns false. `visit` must not run this automaton.
  void Run(size_t from, size_t limit, const std::function<bool(size_t)>& visit);

 private:
  // What an anchor needs to know of the character on one side.
  enum class Side : uint8_t { kEdge, kNewline, kWord, kOther };

  struct Instruction {
    enum class Op : uint8_t { kAccept, kCharacter, kAnyCharacter, kSplit, kAnchor, kLookaround };
    Op op = Op::kAccept;
    int32_t next = 0;
    int32_t argument = 0;  // a set, the other branch, an Anchor or a node
  };

  // The instructions to continue with, in order, followed by the Side that was just read.
  using Kernel = std::vector<int32_t>;
  // A transition is (index of the target state << 1 | accepted before the character).
  static constexpr int32_t kUnknown = -1;
  static constexpr char32_t kEdgeCode = 128;  // indexes the transition at the text's edge
  struct State {
    const Kernel* kernel = nullptr;
    std::array<int32_t, kEdgeCode + 1> ascii = {};
    std::map<char32_t, int32_t> others = {};
  };

  int32_t Push(Instruction::Op op, int32_t next, int32_t argument = 0);
  int32_t Emit(NodeId id, int32_t next, bool in_back_reference);
  int32_t EmitSequence(std::span<const NodeId> nodes, int32_t next, bool in_back_reference);
  int32_t EmitRepeat(const Node& node, int32_t next, bool in_back_reference);
  int32_t EmitAnyText(int32_t next);

  // `code` is a character, or kNoCharacter at the text's edge.
  static constexpr char32_t kNoCharacter = 0xffffffff;
  Side SideOf(char32_t code) const;
  bool AnchorHolds(Anchor anchor, Side read, Side unread) const;
  int32_t Intern(Kernel kernel);
  int32_t Transition(int32_t state, char32_t code, size_t position);
  bool Advance(const Kernel& from, char32_t code, size_t position, Kernel* to);

  const Tree& tree_;
  Environment& environment_;
  const bool backward_;
  std::vector<Instruction> program_;
  int32_t entry_ = 0;

  std::map<Kernel, int32_t> state_ids_;
  std::vector<State> states_;
  std::array<int32_t, 4> start_states_ = {kUnknown, kUnknown, kUnknown, kUnknown};  // by Side
  size_t cached_bytes_ = 0;
  bool position_dependent_ = false;  // the last Advance() consulted a lookaround
  std::vector<uint64_t> visited_;    // by instruction: the last Advance() that reached it
  uint64_t advances_ = 0;
};

}  // namespace borealis::sql::regex
