// Collects what the parts of one statement change, and finishes the statement. Internal to the
// executor.
//
// Constraints between rows are checked when all parts have run, as a statement may break them on
// its way. Referential actions run then too. Their changes are queued behind the others, so a chain
// of any length needs no recursion.
#pragma once

#include <deque>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "writer-node/binder/table_rules.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

// Distinct tuples of values, in the order in which they first appeared.
struct ValueList {
  std::vector<Row> rows;
  std::unordered_set<Bytes> seen;
};

// Referenced keys that rows have lost.
struct LostKeys {
  std::vector<Row> deleted;
  std::vector<Row> updated;
  std::vector<Row> updated_to;  // parallel to `updated`
};

// What remains to be done for some changes of one table.
struct ChangeEvents {
  const binder::RuleSet* all_rules = nullptr;
  const binder::TableRules* rules = nullptr;
  int update_depth = 0;               // how many actions on update led here
  std::vector<ValueList> references;  // new ones, parallel to rules->outbound
  std::vector<LostKeys> lost;         // parallel to rules->inbound
  std::vector<ValueList> unique;      // new keys of deferrable indexes, parallel to rules->indexes
  size_t charged = 0;
};

class StatementChanges {
 public:
  // Returns the changes of the execution's current turn.
  static StatementChanges& Of(ExecState* state);
  explicit StatementChanges(ExecState* state)
      : state_(state), hold_back_(state->plan.modifying_ctes) {}

  // Keeps all further writes from the transaction until Finish(), so that scans and sub-selects see
  // the tables as they were before the statement.
  void HoldBackWrites() { hold_back_ = true; }
  // Puts a value, or deletes the key if there is none.
  SqlStatus Write(const Bytes& key, std::optional<Bytes> value, txn::AccessKind kind);
  // Returns what a write that is held back leaves under the key; null if there is no such write.
  const std::optional<Bytes>* HeldBack(const Bytes& key) const;

  // Returns a new entry of the queue, which stays in place until Finish() has handled it.
  ChangeEvents* AddEvents(const binder::RuleSet& all_rules, TableId table, int update_depth);

  // Applies the writes that were held back, runs referential actions, and checks or defers
  // constraints.
  SqlStatus Finish();

 private:
  struct HeldWrite {
    Bytes key;
    std::optional<Bytes> value;
    txn::AccessKind kind;
  };
  SqlStatus Handle(ChangeEvents* events);

  ExecState* const state_;
  bool hold_back_;
  std::deque<HeldWrite> held_back_;
  std::unordered_map<std::string_view, const std::optional<Bytes>*> latest_;  // by key
  std::deque<ChangeEvents> queue_;
  bool changed_again_ = false;  // a referential action has changed rows
};

// Carries out what a foreign key prescribes for lost keys. Defined in referential_actions.cc.
SqlStatus ApplyReferentialActions(ExecState* state, const ChangeEvents& events,
                                  const binder::ForeignKeyRule& rule, LostKeys lost);

}  // namespace borealis::executor
