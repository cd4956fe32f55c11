// Binds INSERT, UPDATE, DELETE and MERGE. Private to this module.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// Binds a statement of one of the four kinds. `outer` shows the WITH items around it, or is null.
std::unique_ptr<BoundModify> BindModify(Binder& binder, const parser::Statement& statement,
                                        Scope* outer);

// The rest is shared by the files that bind these statements.

// Looks up the target of a statement, and fills in kind, table and alias.
std::unique_ptr<BoundModify> BindTarget(Binder& binder, ModifyKind kind,
                                        const parser::RelationName& name, const std::string& alias);
// Returns the table or view that the statement names.
const catalog::TableDescriptor& NamedTarget(const BoundModify& modify);
// Makes a row of the target visible in `scope`, and returns the columns of the table's row. Reading
// them needs the SELECT privilege. `proposed` is set for the row EXCLUDED.
std::vector<BoundColumn> AddTargetRow(Binder& binder, const BoundModify& modify, Scope* scope,
                                      bool proposed = false);
std::vector<OutputColumn> BindReturningList(Binder& binder, const std::vector<parser::Target>& list,
                                            Scope* scope);

// Collects the new values of one row, and notes the privilege that assigning them needs.
class RowAssigner {
 public:
  // For an UPDATE of the row modify.old_columns.
  RowAssigner(Binder& binder, const BoundModify& modify) : binder_(binder), modify_(modify) {}
  // For an INSERT.
  RowAssigner(Binder& binder, const BoundModify& modify, parser::Overriding overriding)
      : binder_(binder), modify_(modify), inserts_(true), overriding_(overriding) {}

  // Assigns an expression or DEFAULT.
  void Assign(const parser::TargetColumn& target, const parser::Expr& value, Scope* scope,
              Clause clause);
  // Assigns a bound value; null means DEFAULT.
  void Assign(const parser::TargetColumn& target, ExprPtr value, int location, Scope* scope,
              Clause clause);
  // Returns the values by column position, and leaves the assigner ready for another row.
  std::vector<std::pair<size_t, ExprPtr>> TakeRow();
  void RequirePrivilege();

 private:
  void CheckWritable(const catalog::ColumnDescriptor& column) const;

  Binder& binder_;
  const BoundModify& modify_;
  bool inserts_ = false;
  parser::Overriding overriding_ = parser::Overriding::kNone;
  struct Value {
    ExprPtr expr;
    bool partial = false;
  };
  std::map<size_t, Value> values_;
  std::set<size_t> assigned_;  // positions in NamedTarget()
};

// Returns the position of the column that is assigned to: 42703.
size_t TargetPosition(const catalog::TableDescriptor& table, const parser::TargetColumn& target);
// Adds the defaults of all columns that an INSERT does not assign.
void AddDefaults(Binder& binder, const BoundModify& modify, BoundAssignments* set);
BoundAssignments BindAssignments(Binder& binder, const BoundModify& modify,
                                 const std::vector<parser::Assignment>& list, Scope* scope);

// Binds the one row of values of an INSERT, with the defaults of the other columns.
BoundAssignments BindInsertedRow(Binder& binder, const BoundModify& modify,
                                 const std::vector<parser::TargetColumn>& columns,
                                 const std::vector<parser::ExprPtr>& values,
                                 parser::Overriding overriding, Scope* scope);

std::unique_ptr<BoundModify> BindInsertStmt(Binder& binder, const parser::InsertStmt& insert,
                                            Scope* outer);
void BindConflictClause(Binder& binder, const parser::OnConflict& conflict, Scope* outer,
                        BoundModify* out);
std::unique_ptr<BoundModify> BindMergeStmt(Binder& binder, const parser::MergeStmt& merge,
                                           Scope* outer);

}  // namespace borealis::binder
