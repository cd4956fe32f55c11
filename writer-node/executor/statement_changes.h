// Collects what the parts of one statement change, and finishes the statement. Internal to the
// executor.
//
// Constraints between rows are checked when all parts have run, as a statement may break them on
// its way. Referential actions run then too. Their changes are queued behind the others, so a chain
// of any length needs no recursion.
#pragma once

#include <list>
#include <optional>
#include <vector>

#include "writer-node/binder/table_rules.h"
#include "writer-node/executor/state.h"
#include "writer-node/executor/value_list.h"
#include "writer-node/spill/spill_map.h"

namespace borealis::executor {

// Referenced keys that rows have lost.
struct LostKeys {
  ValueList deleted;
  ValueList updated;  // the old key, followed by the new one
};

// The last write of a key that is held back.
struct HeldWrite {
  bool exists = false;
  txn::AccessKind kind = txn::AccessKind::kUpdate;
  std::optional<Bytes> value;  // none for a delete
};

// What remains to be done for some changes of one table.
struct ChangeEvents {
  const binder::RuleSet* all_rules = nullptr;
  const binder::TableRules* rules = nullptr;
  int update_depth = 0;               // how many actions on update led here
  std::vector<ValueList> references;  // new ones, parallel to rules->outbound
  std::vector<LostKeys> lost;         // parallel to rules->inbound
  std::vector<ValueList> unique;      // new keys of deferrable indexes, parallel to rules->indexes
};

class TriggerQueue;

class StatementChanges {
 public:
  // Returns the changes of the execution's current turn.
  static StatementChanges& Of(ExecState* state);
  explicit StatementChanges(ExecState* state)
      : state_(state),
        hold_back_(state->plan.modifying_ctes && !state->plan.code.runs),
        held_back_(state->context.space, state->work_memory()) {}

  // Keeps all further writes from the transaction until Finish(), so that scans and sub-selects see
  // the tables as they were before the statement.
  void HoldBackWrites() { hold_back_ = true; }
  bool holds_back() const { return hold_back_; }
  // Puts a value, or deletes the key if there is none.
  SqlStatus Write(const Bytes& key, std::optional<Bytes> value, txn::AccessKind kind);
  SqlResult<HeldWrite> HeldBack(const Bytes& key) const;

  // Returns a new entry of the queue, which stays in place until Finish() has handled it.
  ChangeEvents* AddEvents(const binder::RuleSet& all_rules, TableId table, int update_depth);

  // Applies the writes that were held back, runs referential actions, and checks or defers
  // constraints.
  SqlStatus Finish();

  // Null until a trigger has fired or was queued.
  std::shared_ptr<TriggerQueue> triggers;

 private:
  SqlStatus WriteHeldBack();
  SqlStatus Handle(ChangeEvents* events);

  ExecState* const state_;
  bool hold_back_;
  spill::SpillMap held_back_;  // to u8 access kind, u8 1 for a put, and the value
  std::list<ChangeEvents> queue_;
  bool changed_again_ = false;  // a referential action has changed rows
};

// Carries out what a foreign key prescribes for lost keys. Defined in referential_actions.cc.
SqlStatus ApplyReferentialActions(ExecState* state, const ChangeEvents& events,
                                  const binder::ForeignKeyRule& rule, const LostKeys& lost);

}  // namespace borealis::executor
