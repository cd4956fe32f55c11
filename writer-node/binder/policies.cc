#include "writer-node/binder/policies.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/sql/coerce.h"
#include "common/sql/io.h"
#include "writer-node/binder/bind_ddl.h"
#include "writer-node/binder/binder_impl.h"
#include "writer-node/binder/bound_walk.h"
#include "writer-node/binder/guard.h"
#include "writer-node/binder/system_columns.h"
#include "writer-node/binder/views.h"
#include "writer-node/catalog/past.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/view_definition.h"
#include "writer-node/parser/parser.h"

namespace borealis::binder {
namespace {

using catalog::PolicyDescriptor;

// The policies of one table for one role.
class PolicySet {
 public:
  PolicySet(Binder& binder, catalog::TablePtr table, catalog::Oid role)
      : binder_(binder), table_(std::move(table)), role_(role) {}

  // Returns the conditions that a row has to meet, each with the name of its restrictive policy.
  // The first has no name: one of the permissive policies has to allow the row.
  std::vector<std::pair<std::string, ExprPtr>> Conditions(char command, bool with_check,
                                                          const std::vector<BoundColumn>& row) {
    const catalog::RoleAccess access(binder_.catalog_, role_ != 0 ? role_ : binder_.options_.role);
    std::vector<ExprPtr> permissive;
    std::vector<std::pair<std::string, ExprPtr>> conditions(1);
    for (const PolicyDescriptor& policy : table_->policies) {
      const catalog::ViewDefinition& stored =
          with_check && !policy.check.sql.empty() ? policy.check : policy.visible;
      const bool for_role = std::ranges::any_of(policy.roles, [&access](catalog::Oid role) {
        return role == 0 || access.HasPrivilegesOf(role);
      });
      if ((policy.command != '*' && policy.command != command) || !for_role || stored.sql.empty())
        continue;
      (policy.permissive ? permissive.emplace_back()
                         : conditions.emplace_back(policy.name, nullptr).second) =
          Bind(stored, row);
    }
    if (permissive.empty()) conditions.resize(1);
    conditions[0].second = sql::MakeOr(std::move(permissive));
    return conditions;
  }

  void AddChecks(PolicyCheck::Moment moment, char command, bool with_check, BoundModify* modify) {
    using enum PolicyCheck::Moment;
    const bool merge = moment == kMergeUpdate || moment == kMergeDelete;
    for (auto& [name, condition] : Conditions(command, with_check, modify->policy_columns)) {
      modify->policy_checks.push_back(
          {moment,
           std::string(merge ? "target" : "new") + " row violates row-level security policy " +
               (name.empty() ? "" : "\"" + name + "\" ") +
               (merge || moment == kConflict ? "(USING expression) " : "") + "for table \"" +
               table_->name + "\"",
           std::move(condition)});
    }
  }

 private:
  ExprPtr Bind(const catalog::ViewDefinition& stored, const std::vector<BoundColumn>& row) {
    if (std::ranges::count(binder_.open_policies_, table_->oid) > 0) {
      Fail("42P17", "infinite recursion detected in policy for relation \"" + table_->name + "\"");
    }
    binder_.open_policies_.push_back(table_->oid);
    ExprPtr condition = BindStoredCondition(binder_, stored.sql, table_, row, role_);
    binder_.open_policies_.pop_back();
    return condition;
  }

  Binder& binder_;
  const catalog::TablePtr table_;
  const catalog::Oid role_;
};

// Returns whether the statement needs SELECT on its target, and so must pass the policies for that.
bool ReadsTarget(const Binder& binder, BoundModify* modify) {
  std::set<int> used;
  From* target =
      modify->kind == ModifyKind::kMerge || modify->from.empty() ? nullptr : modify->from[0].get();
  if (target != nullptr) {
    target->policy = nullptr;
    target->filter = nullptr;
  }
  ForEachExpr(modify, [&](ExprPtr* e) {
    if (*e != nullptr) CollectColumns(*binder.out_, **e, &used);
  });
  const auto is_used = [&used](const BoundColumn& column) { return used.contains(column.id); };
  // Whether there is a conflict tells something about the arbiter's columns.
  const bool has_arbiter = modify->on_conflict != ConflictAction::kError && !modify->any_arbiter;
  return has_arbiter || binder.table_oids_read_.contains(modify->table->oid) ||
         std::ranges::any_of(modify->old_columns, is_used) ||
         std::ranges::any_of(modify->new_columns, is_used);
}

// The scan tests From::policy before anything else. The planner chooses indexes by ordinary
// conditions, so the simple ones are given to it a second time.
ExprPtr PartsForIndexes(const std::vector<ExprPtr>& conditions) {
  std::vector<ExprPtr> parts;
  for (const ExprPtr& part : conditions) {
    const bool simple =
        part->kind == sql::ExprKind::kCall && !part->function->op.empty() && sql::HasColumns(*part);
    if (simple && !sql::HasSubplans(*part) && !sql::IsVolatile(*part))
      parts.push_back(sql::Clone(*part));
  }
  return parts.empty() ? nullptr : sql::MakeAnd(std::move(parts));
}

ExprPtr AllOf(ExprPtr first, ExprPtr second) {
  if (first == nullptr || second == nullptr) return std::move(first != nullptr ? first : second);
  std::vector<ExprPtr> both;
  sql::SplitConjuncts(std::move(first), &both);
  sql::SplitConjuncts(std::move(second), &both);
  return sql::MakeAnd(std::move(both));
}

ExprPtr IsTrue(ExprPtr condition) {
  ExprPtr test =
      sql::MakeUnary(sql::ExprKind::kBooleanTest, std::move(condition), {sql::oid::kBool});
  test->test = sql::BooleanTest::kTrue;
  return test;
}

// AND goes on after NULL, and `second` must not see a row that `first` hides.
ExprPtr InOrder(ExprPtr first, ExprPtr second) {
  return AllOf(first != nullptr ? IsTrue(std::move(first)) : nullptr, std::move(second));
}

}  // namespace

bool IsRestricted(Binder& binder, const catalog::TableDescriptor& table, catalog::Oid role) {
  if (!table.row_security || binder.defining_view_) return false;
  binder.out_->code.policies_catalog = binder.catalog_.number();
  if (catalog::WasDropped(binder.catalog_, table)) return false;  // only its owner may read it
  if (!catalog::RoleAccess(binder.catalog_, role != 0 ? role : binder.options_.role)
           .IsSubjectToPolicies(table))
    return false;
  binder.out_->code.restricted_table = table.name;
  return true;
}

void RestrictRows(Binder& binder, From* from, char command, bool reads) {
  if (!IsRestricted(binder, *from->table, from->check_as)) return;
  PolicySet policies(binder, from->table, from->check_as);
  std::vector<ExprPtr> all;
  for (const char each : reads ? std::string{command, 'r'} : std::string{command}) {
    for (auto& [name, condition] : policies.Conditions(each, /*with_check=*/false, from->columns))
      sql::SplitConjuncts(std::move(condition), &all);
  }
  if (!IsSampled(*from)) from->filter = PartsForIndexes(all);
  from->policy = sql::MakeAnd(std::move(all));
}

void ApplyBarriers(std::vector<ExprPtr> conditions, BoundModify* modify) {
  From& target = *modify->from[0];
  ExprPtr barrier = std::move(target.policy);
  for (ExprPtr& condition : conditions) {
    std::vector<ExprPtr> parts;
    sql::SplitConjuncts(std::move(condition), &parts);
    target.filter = AllOf(std::move(target.filter), PartsForIndexes(parts));
    barrier = InOrder(std::move(barrier), sql::MakeAnd(std::move(parts)));
  }
  if (target.kind == FromKind::kTable) {
    target.policy = std::move(barrier);
    return;
  }
  // Triggers change the rows of a view below. As one condition, its parts keep their order.
  target.filter = nullptr;
  modify->where = IsTrue(InOrder(std::move(barrier), std::move(modify->where)));
}

void ApplyPolicies(Binder& binder, BoundModify* modify, catalog::Oid role, bool behind_barrier) {
  using enum PolicyCheck::Moment;
  if (!IsRestricted(binder, *modify->table, role)) return;
  const ModifyKind kind = modify->kind;
  const bool upserts = modify->on_conflict == ConflictAction::kUpdate;
  const bool reads = ReadsTarget(binder, modify) || upserts || behind_barrier;
  if (kind == ModifyKind::kMerge) {
    RestrictRows(binder, modify->from[0]->right.get(), 'r', false);
  } else if (kind != ModifyKind::kInsert) {
    RestrictRows(binder, modify->from[0].get(), kind == ModifyKind::kUpdate ? 'w' : 'd', reads);
  }
  modify->policy_columns = binder.NewRow(*modify->table, modify->alias);
  PolicySet policies(binder, modify->table, role);
  // As in PostgreSQL, MERGE needs the privileges for the policies of actions that it lacks.
  const bool merges = kind == ModifyKind::kMerge;
  if (merges || kind == ModifyKind::kInsert) {
    policies.AddChecks(kInsert, 'a', true, modify);
    if (reads && kind == ModifyKind::kInsert) policies.AddChecks(kInsert, 'r', false, modify);
  }
  if (merges || kind == ModifyKind::kUpdate || upserts) {
    if (kind != ModifyKind::kUpdate)
      policies.AddChecks(upserts ? kConflict : kMergeUpdate, 'w', false, modify);
    if (upserts) policies.AddChecks(kConflict, 'r', false, modify);
    policies.AddChecks(kUpdate, 'w', true, modify);
    if (reads) policies.AddChecks(kUpdate, 'r', false, modify);
  }
  if (merges) policies.AddChecks(kMergeDelete, 'd', false, modify);
}

sql::SqlResult<catalog::ViewDefinition> DefinePolicyCondition(const catalog::TableDescriptor& table,
                                                              const std::string& condition,
                                                              const BindOptions& options) {
  const std::string text = "CREATE VIEW policy AS SELECT FROM " +
                           sql::QuoteIdentifier(table.schema) + "." +
                           sql::QuoteIdentifier(table.name) + " WHERE " + condition;
  SQL_ASSIGN_OR_RETURN(const auto parsed, parser::Parse(text));
  const auto& view = static_cast<const parser::CreateViewStmt&>(*parsed.front().statement);
  BindOptions own = options;
  own.text = text;
  own.defines_policy = true;
  auto bound = BindViewDefinition(*view.query, view.name.location, own);
  if (bound.ok()) return std::move(bound->definition);
  sql::SqlError& error = bound.status().mutable_error();
  error.position = 0;
  if (const size_t at = error.message.find(" WHERE"); at != std::string::npos) {
    error.message.replace(at + 1, 5,
                          error.sqlstate == "42804" ? "POLICY" : ClauseName(Clause::kPolicy));
  }
  return bound.status();
}

}  // namespace borealis::binder
