// Binds ON CONFLICT, and infers the unique indexes that decide what a conflict is.
#include <algorithm>

#include "common/sql/collation.h"
#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_modify.h"
#include "writer-node/binder/guard.h"
#include "writer-node/binder/implication.h"
#include "writer-node/binder/table_rules.h"
#include "writer-node/binder/view_target.h"

namespace borealis::binder {
namespace {

// The target of ON CONFLICT, with column positions as slots.
struct ConflictTarget {
  struct Key {
    ExprPtr expr;
    std::optional<sql::CollationPtr> collation;
    std::string opclass;
  };
  std::vector<Key> keys;
  ExprPtr predicate;
};

ConflictTarget BindConflictTarget(Binder& binder, const parser::OnConflict& conflict,
                                  const BoundModify& insert) {
  Scope scope(nullptr);
  const std::vector<BoundColumn> columns = AddTargetRow(binder, insert, &scope);
  RequiredPrivilege reads{insert.table->oid, binder.check_as_, kNeedsSelect};
  const auto by_position = [&](ExprPtr expr) {
    if (insert.view != nullptr) insert.view->Substitute(&expr);
    sql::Rewrite(&expr, [&](ExprPtr* e) {
      if ((*e)->kind != sql::ExprKind::kColumn) return;
      (*e)->slot -= static_cast<uint32_t>(columns[0].id);
      reads.columns.push_back(insert.table->columns[(*e)->slot].id);
    });
    sql::FoldConstants(&expr);
    return expr;
  };
  ConflictTarget out;
  for (const parser::ConflictKey& key : conflict.keys) {
    ConflictTarget::Key& bound = out.keys.emplace_back();
    bound.expr = by_position(binder.BindExpr(*key.expr, &scope, Clause::kIndex));
    if (!key.collation.empty()) {
      bound.collation = ResolveCollation(binder, key.collation, key.expr->location);
    }
    if (!key.opclass.empty()) bound.opclass = key.opclass.back();
  }
  if (conflict.target_where != nullptr) {
    out.predicate =
        by_position(binder.BindPredicate(*conflict.target_where, &scope, Clause::kIndexPredicate));
  }
  if (insert.view == nullptr) {
    binder.statement()->privileges.push_back(std::move(reads));
  } else {
    insert.view->RequireSelectOf(reads.columns);
  }
  return out;
}

// The default operator class of a type is named after it; varchar shares that of text.
bool HasOperatorClass(const catalog::IndexColumn& part, const sql::Type& type,
                      const std::string& name) {
  if (!part.opclass.empty()) return part.opclass == name;
  const sql::Type& base = sql::BaseType(type);
  if (base.oid == sql::oid::kVarchar) return name == "text_ops";
  return name == std::string(sql::FindType(base)->name) + "_ops";
}

bool IsInferred(const catalog::TableDescriptor& table, const catalog::IndexDescriptor& index,
                const catalog::IndexExpressions& expressions, const ConflictTarget& target) {
  std::vector<bool> named(index.columns.size());
  for (const ConflictTarget::Key& key : target.keys) {
    bool found = false;
    for (size_t i = 0; i < index.columns.size(); ++i) {
      const catalog::IndexColumn& part = index.columns[i];
      const bool same = part.expression_sql.empty()
                            ? key.expr->kind == sql::ExprKind::kColumn &&
                                  table.columns[key.expr->slot].id == part.column
                            : sql::Equal(*key.expr, *expressions.keys[i]);
      if (!same) continue;
      named[i] = true;
      const sql::Type type = table.KeyType(part);
      found |= (key.opclass.empty() || HasOperatorClass(part, type, key.opclass)) &&
               (!key.collation ||
                sql::CollationOid(key.collation->get()) == sql::CollationOid(type.collation.get()));
    }
    if (!found) return false;
  }
  if (std::find(named.begin(), named.end(), false) != named.end()) return false;
  return expressions.predicate == nullptr ||
         (target.predicate != nullptr && Implies(*target.predicate, *expressions.predicate));
}

// Returns the unique indexes that match the target; all of them if there is no target.
std::vector<IndexId> InferArbiters(const TableRules& rules, const ConflictTarget& target) {
  const catalog::TableDescriptor& table = *rules.table;
  std::vector<IndexId> out;
  const auto consider = [&](const catalog::IndexDescriptor& index,
                            const catalog::IndexExpressions& expressions) {
    if (!index.unique && !(index.is_exclusion() && target.keys.empty())) return;
    const bool valid = index.state == catalog::IndexState::kPublic;
    if (target.keys.empty() || (valid && IsInferred(table, index, expressions, target))) {
      out.push_back(index.id);
    }
  };
  consider(table.primary, {});
  for (size_t i = 0; i < table.secondary.size(); ++i) {
    consider(table.secondary[i], rules.indexes[i].expressions);
  }
  if (out.empty()) {
    Fail("42P10",
         "there is no unique or exclusion constraint matching the ON CONFLICT specification");
  }
  return out;
}

IndexId NamedArbiter(Binder& binder, const BoundModify& insert, const std::string& name) {
  const catalog::TableDescriptor& table = *insert.table;
  const catalog::ConstraintDescriptor* constraint = table.FindConstraint(name);
  if (constraint == nullptr) {
    Fail("42704", "constraint \"" + name + "\" for table \"" + table.name + "\" does not exist");
  }
  if (!constraint->owns_index()) {
    Fail("42809", "constraint in ON CONFLICT clause has no associated index");
  }
  // Whether there is a conflict tells something about these columns.
  if (insert.view == nullptr) {
    binder.statement()->privileges.push_back(
        {table.oid, binder.check_as_, kNeedsSelect, constraint->columns});
  } else {
    insert.view->RequireSelectOf(constraint->columns);
  }
  return constraint->index;
}

void CheckArbiters(const catalog::TableDescriptor& table, const std::vector<IndexId>& arbiters,
                   bool update) {
  for (const IndexId index : arbiters) {
    if (update && table.FindIndex(index)->is_exclusion()) {
      Fail("42809", "ON CONFLICT DO UPDATE not supported with exclusion constraints");
    }
    if (!table.FindIndex(index)->deferrable) continue;
    Fail("55000",
         "ON CONFLICT does not support deferrable unique constraints/exclusion constraints as "
         "arbiters");
  }
}

bool HasParameters(const ConflictTarget& target) {
  bool found = false;
  const auto look = [&found](const sql::Expr& e) {
    found |= e.kind == sql::ExprKind::kParam;
    return !found;
  };
  for (const ConflictTarget::Key& key : target.keys) sql::Visit(*key.expr, look);
  if (target.predicate != nullptr) sql::Visit(*target.predicate, look);
  return found;
}

ConflictTarget WithValues(const ConflictTarget& target, const std::vector<sql::Datum>& params) {
  const auto with_values = [&params](const sql::Expr& expr) {
    ExprPtr copy = sql::Clone(expr);
    sql::Rewrite(&copy, [&params](ExprPtr* e) {
      if ((*e)->kind != sql::ExprKind::kParam || (*e)->slot >= params.size()) return;
      *e = sql::MakeConst((*e)->type, params[(*e)->slot]);
    });
    sql::FoldConstants(&copy);
    return copy;
  };
  ConflictTarget out;
  for (const ConflictTarget::Key& key : target.keys) {
    out.keys.push_back({with_values(*key.expr), key.collation, key.opclass});
  }
  if (target.predicate != nullptr) out.predicate = with_values(*target.predicate);
  return out;
}

// PostgreSQL infers the indexes when it plans for the parameters' values. A plan here serves all
// values, and different ones may select different partial indexes.
ArbiterInference InferAtExecution(const RuleSetPtr& rules, TableId table, ConflictTarget target,
                                  bool update) {
  // A std::function has to be copyable.
  const auto shared = std::make_shared<const ConflictTarget>(std::move(target));
  return [rules, table, shared, update](const std::vector<sql::Datum>& params) {
    return Guard<std::vector<IndexId>>({}, [&] {
      std::vector<IndexId> arbiters = InferArbiters(rules->at(table), WithValues(*shared, params));
      CheckArbiters(*rules->at(table).table, arbiters, update);
      return arbiters;
    });
  };
}

}  // namespace

void BindConflictClause(Binder& binder, const parser::OnConflict& conflict, Scope* outer,
                        BoundModify* out) {
  if (out->table->is_view()) Unsupported("ON CONFLICT on a view with INSTEAD OF triggers", -1);
  const bool update = conflict.action == parser::ConflictAction::kUpdate;
  out->on_conflict = update ? ConflictAction::kUpdate : ConflictAction::kNothing;
  if (update && conflict.constraint.empty() && conflict.keys.empty()) {
    Fail("42601", "ON CONFLICT DO UPDATE requires inference specification or constraint name",
         conflict.location, "For example, ON CONFLICT (column_name).");
  }
  ConflictTarget target;
  if (!conflict.keys.empty()) target = BindConflictTarget(binder, conflict, *out);
  out->any_arbiter = conflict.keys.empty() && conflict.constraint.empty();
  if (update) {
    Scope scope(outer);
    out->old_columns = AddTargetRow(binder, *out, &scope);
    out->excluded_columns = AddTargetRow(binder, *out, &scope, /*proposed=*/true);
    out->conflict_set = BindAssignments(binder, *out, conflict.set, &scope);
    if (conflict.where != nullptr) {
      out->conflict_where = binder.BindPredicate(*conflict.where, &scope, Clause::kWhere);
    }
  }
  if (HasParameters(target)) {
    out->infer_arbiters = InferAtExecution(out->rules, out->table->id, std::move(target), update);
    return;
  }
  out->arbiters = conflict.constraint.empty()
                      ? InferArbiters(out->rules->at(out->table->id), target)
                      : std::vector{NamedArbiter(binder, *out, conflict.constraint)};
  CheckArbiters(*out->table, out->arbiters, update);
}

}  // namespace borealis::binder
