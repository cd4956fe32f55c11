// Binds FOR UPDATE, FOR SHARE and their weaker forms.
#include <algorithm>

#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/policies.h"

namespace borealis::binder {
namespace {

std::string StrengthText(parser::LockStrength strength) {
  switch (strength) {
    case parser::LockStrength::kKeyShare:
      return "FOR KEY SHARE";
    case parser::LockStrength::kShare:
      return "FOR SHARE";
    case parser::LockStrength::kNoKeyUpdate:
      return "FOR NO KEY UPDATE";
    case parser::LockStrength::kUpdate:
      break;
  }
  return "FOR UPDATE";
}

class RowLocker {
 public:
  RowLocker(Binder& binder, const parser::LockingClause& clause)
      : binder_(binder), clause_(clause), text_(StrengthText(clause.strength)) {}

  // Locks the item of that name, or all items if it is null.
  void Lock(Query* query, const parser::RelationName* name) {
    CheckQuery(*query);
    query->locking = true;
    bool found = false;
    for (const FromPtr& from : query->from) found |= Visit(query, from.get(), name, false);
    if (name == nullptr || found) return;
    Fail("42P01",
         "relation \"" + name->name + "\" in " + text_ + " clause not found in FROM clause",
         name->location);
  }

 private:
  void CheckQuery(const Query& query) const {
    const char* problem = nullptr;
    if (!query.set_columns.empty()) problem = "set-returning functions in the target list";
    if (!query.windows.empty()) problem = "window functions";
    if (query.aggregated) problem = "aggregate functions";
    if (query.having != nullptr) problem = "HAVING clause";
    if (!query.group_by.empty()) problem = "GROUP BY clause";
    if (query.distinct) problem = "DISTINCT clause";
    if (query.op != parser::SetOp::kNone) problem = "UNION/INTERSECT/EXCEPT";
    if (problem != nullptr) Fail("0A000", text_ + " is not allowed with " + problem);
  }

  // Returns whether the item or a part of it is meant.
  bool Visit(Query* query, From* from, const parser::RelationName* name, bool nullable) {
    const bool meant = name == nullptr || name->name == from->alias;
    if (from->kind == FromKind::kJoin && (name == nullptr || !meant)) {
      const bool full = from->join == parser::JoinType::kFull;
      const bool left = Visit(query, from->left.get(), name,
                              nullable || full || from->join == parser::JoinType::kRight);
      return Visit(query, from->right.get(), name,
                   nullable || full || from->join == parser::JoinType::kLeft) ||
             left;
    }
    if (!meant) return false;
    if (from->kind != FromKind::kTable && from->kind != FromKind::kSubquery) {
      if (name == nullptr) return true;
      const char* what = from->kind == FromKind::kJoin       ? "a join"
                         : from->kind == FromKind::kFunction ? "a function"
                         : from->kind == FromKind::kSequence ? "a sequence"
                                                             : "a WITH query";
      Fail("0A000", text_ + " cannot be applied to " + what, name->location);
    }
    if (nullable) Fail("0A000", text_ + " cannot be applied to the nullable side of an outer join");
    if (from->view != nullptr) RequireUpdate(from->view, *from);
    if (from->kind == FromKind::kSubquery) {
      Lock(from->query.get(), nullptr);
    } else if (!from->table->is_virtual) {
      LockTable(query, *from);
      RestrictRows(binder_, from, 'w', /*reads=*/true);
    }
    return true;
  }

  void RequireUpdate(const catalog::TablePtr& table, const From& from) {
    binder_.NoteLock(table, wire::LockKind::kRowShare);
    binder_.out_->privileges.push_back({table->oid, from.check_as, kNeedsUpdate});
  }

  // Of several clauses for one table, the strongest lock and the least waiting count.
  void LockTable(Query* query, const From& from) {
    if (from.table->kind == catalog::RelationKind::kMaterializedView) {
      Fail("42809", "cannot lock rows in materialized view \"" + from.table->name + "\"");
    }
    for (LockSpec& lock : query->locks) {
      if (lock.relation_first_column != from.columns[0].id) continue;
      lock.strength = std::max(lock.strength, clause_.strength);
      lock.wait = std::max(lock.wait, clause_.wait);
      return;
    }
    RequireUpdate(from.table, from);
    query->locks.push_back({from.columns[0].id, clause_.strength, clause_.wait});
  }

  Binder& binder_;
  const parser::LockingClause& clause_;
  const std::string text_;
};

}  // namespace

void BindLocking(Binder& binder, const parser::SelectStmt& select, Query* query) {
  for (const parser::LockingClause& clause : select.locking) {
    const std::string text = StrengthText(clause.strength);
    if (!select.values.empty()) Fail("0A000", text + " cannot be applied to VALUES");
    ++binder.locking_clauses_;
    query->locking_by_itself = true;
    RowLocker locker(binder, clause);
    if (clause.tables.empty()) locker.Lock(query, nullptr);
    for (const parser::RelationName& name : clause.tables) {
      if (!name.schema.empty()) {
        Fail("42601", text + " must specify unqualified relation names", name.location);
      }
      locker.Lock(query, &name);
    }
  }
}

}  // namespace borealis::binder
