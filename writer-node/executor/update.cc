// The operators for UPDATE, DELETE and MERGE. Each computes all its changes, and RETURNING, before
// it writes, so its sub-selects see the table as it was.
#include <unordered_set>

#include "writer-node/executor/dml.h"

namespace borealis::executor {
namespace {

class UpdateOrDeleteOp final : public DmlOp {
 public:
  // `set` is null for a DELETE.
  UpdateOrDeleteOp(ExecState* state, const planner::DmlNode& node, const planner::Assignments* set)
      : DmlOp(state, node), set_(set) {}

 private:
  SqlStatus Run(std::vector<Row> inputs) override {
    std::vector<RowChange> changes;
    std::unordered_set<Bytes> seen;  // a row that FROM joins twice is changed once
    for (Row& input : inputs) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      RowChange change{OldRow(input), {}};
      Bytes key = writer_.codec().PrimaryKey(change.before.data());
      if (ChangedByOtherPart(key) || !seen.insert(std::move(key)).second) continue;
      if (set_ != nullptr) {
        change.after = change.before;
        SQL_RETURN_IF_ERROR(Assign(*set_, input, &change.after));
        SQL_RETURN_IF_ERROR(Complete(&change.after));
        SQL_RETURN_IF_ERROR(state_->Charge(MemoryOf(change.after)));
      }
      SQL_RETURN_IF_ERROR(Return(set_ != nullptr ? change.after : change.before, input));
      changes.push_back(std::move(change));
      input = Row();
    }
    return writer_.Apply(changes);
  }

  const planner::Assignments* const set_;
};

class MergeOp final : public DmlOp {
 public:
  MergeOp(ExecState* state, const planner::Merge& node) : DmlOp(state, node), merge_(node) {}

 private:
  SqlStatus Run(std::vector<Row> inputs) override {
    // A key column is null only where the join found no target row.
    const auto key_position = static_cast<size_t>(writer_.codec().primary().positions()[0]);
    std::vector<RowChange> changes;
    std::unordered_set<Bytes> seen;
    for (Row& input : inputs) {
      SQL_RETURN_IF_ERROR(state_->CheckCancel());
      const bool matched = !input[node_.old_slots[key_position]].is_null();
      SQL_ASSIGN_OR_RETURN(const planner::MergeWhen* when, FirstThatApplies(matched, input));
      if (when == nullptr || when->action == parser::MergeAction::kNothing) continue;
      RowChange change;
      if (matched) {
        change.before = OldRow(input);
        Bytes key = writer_.codec().PrimaryKey(change.before.data());
        if (ChangedByOtherPart(key) || !seen.insert(std::move(key)).second) {
          return SqlStatus("21000", "MERGE command cannot affect row a second time")
              .WithHint("Ensure that not more than one source row matches any one target row.");
        }
      }
      if (when->action != parser::MergeAction::kDelete) {
        change.after = matched ? change.before : Row(table().columns.size());
        SQL_RETURN_IF_ERROR(Assign(when->set, input, &change.after));
        SQL_RETURN_IF_ERROR(Complete(&change.after));
        SQL_RETURN_IF_ERROR(state_->Charge(MemoryOf(change.after)));
      }
      SQL_RETURN_IF_ERROR(Return(change.after, input));
      changes.push_back(std::move(change));
      input = Row();
    }
    return writer_.Apply(changes);
  }

  SqlResult<const planner::MergeWhen*> FirstThatApplies(bool matched, const Row& input) {
    for (const planner::MergeWhen& when : merge_.whens) {
      if (when.matched != matched) continue;
      SQL_ASSIGN_OR_RETURN(const bool applies, state_->Passes(when.condition, input));
      if (applies) return &when;
    }
    return static_cast<const planner::MergeWhen*>(nullptr);
  }

  const planner::Merge& merge_;
};

}  // namespace

OperatorPtr BuildUpdate(ExecState* state, const planner::Update& node) {
  return std::make_unique<UpdateOrDeleteOp>(state, node, &node.set);
}

OperatorPtr BuildDelete(ExecState* state, const planner::Delete& node) {
  return std::make_unique<UpdateOrDeleteOp>(state, node, nullptr);
}

OperatorPtr BuildMerge(ExecState* state, const planner::Merge& node) {
  return std::make_unique<MergeOp>(state, node);
}

}  // namespace borealis::executor
