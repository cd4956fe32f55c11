#include "writer-node/session/check/check_session.h"

#include <algorithm>
#include <iterator>

#include "common/env/loop_lock.h"
#include "writer-node/binder/bind_rules.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/ddl/code_services.h"
#include "writer-node/executor/deferred.h"
#include "writer-node/executor/row_store.h"
#include "writer-node/session/ddl_host.h"
#include "writer-node/session/history/lock_then_look.h"
#include "writer-node/txn/nested_statement.h"

namespace borealis::session {
namespace {

using sql::SqlResult;
using sql::SqlStatus;
using TableList = std::vector<catalog::TablePtr>;

// Keeps the problems, of which there may be as many as rows, and then hands them out.
class ProblemRows final : public sql::TableFunctionRows {
 public:
  explicit ProblemRows(const executor::ExecContext& execution)
      : rows_(execution.work_mem, execution.space), reader_(&rows_) {}
  ~ProblemRows() override { env::HoldLoopLock(); }  // for the temporary file

  SqlStatus Add(catalog::Oid table, const TableProblem& problem) {
    const auto text = [](std::string_view value) {
      return value.empty() ? sql::Datum() : sql::Datum::String(value);
    };
    return rows_.Append({sql::Datum::Int(table), text(ProblemName(problem.kind)),
                         text(problem.object), text(problem.key), text(problem.detail)});
  }

  SqlResult<bool> Next(sql::Row* row) override {
    env::HoldLoopLock();
    if (next_ == rows_.size()) return false;
    SQL_RETURN_IF_ERROR(reader_.Get(next_++, row));
    return true;
  }

 private:
  executor::RowStore rows_;
  executor::RowStore::Reader reader_;
  size_t next_ = 0;
};

// Returns the error for an OID that is not that of `wanted`: "a table" or "an index".
SqlStatus WrongKindOfRelation(const catalog::CatalogSnapshot& catalog, catalog::Oid oid,
                              const std::string& wanted) {
  std::string name;
  if (const auto table = catalog.FindTableByOid(oid)) name = table->name;
  if (const auto sequence = catalog.FindSequenceByOid(oid)) name = sequence->name;
  if (const auto index = catalog.FindIndexByOid(oid)) {
    name = index->table->FindIndex(index->index)->name;
  }
  if (name.empty())
    return {"42P01", "relation with OID " + std::to_string(oid) + " does not exist"};
  return {"42809", "\"" + name + "\" is not " + wanted};
}

// The problems show keys and values, so the role must be one that could read them.
SqlResult<catalog::TablePtr> TableToCheck(const catalog::CatalogSnapshot& catalog,
                                          catalog::Oid role, catalog::Oid oid) {
  catalog::TablePtr table = catalog.FindTableByOid(oid);
  if (table == nullptr || !table->has_storage() || table->is_virtual) {
    return WrongKindOfRelation(catalog, oid, "a table or materialized view");
  }
  const catalog::RoleAccess access(catalog, role);
  SQL_RETURN_IF_ERROR(access.RequireOnTable(*table, catalog::kSelectPrivilege));
  if (!access.IsSubjectToPolicies(*table)) return table;
  return SqlStatus("42501", "cannot check table \"" + table->name +
                                "\": row-level security may hide some of its rows");
}

// Returns the table, its partitions, and the tables that their foreign keys point at.
TableList TablesReadByCheck(const catalog::CatalogSnapshot& catalog,
                            const catalog::TablePtr& table) {
  TableList tables{table};
  for (const catalog::TablePtr& leaf : catalog::LeavesOf(catalog, table)) {
    tables.push_back(leaf);
    for (const catalog::ConstraintDescriptor& key : leaf->constraints) {
      if (key.type != catalog::ConstraintType::kForeignKey) continue;
      const catalog::TablePtr parent = catalog.FindTable(key.ref_table);
      if (parent == nullptr) continue;
      tables.push_back(parent);
      std::ranges::move(catalog::LeavesOf(catalog, parent), std::back_inserter(tables));
    }
  }
  return tables;
}

// As in PostgreSQL, the privilege on the function stands for one on all tables. It is checked here
// because a call of an internal function does not, and its internal name can be called too.
SqlStatus RequireAmcheckPrivilege(const catalog::CatalogSnapshot& catalog, catalog::Oid role,
                                  catalog::Oid called) {
  const catalog::RoleAccess access(catalog, role);
  const catalog::RoutinePtr routine = catalog.FindRoutineByOid(called);
  if (routine == nullptr ? access.superuser()
                         : (access.On(*routine) & catalog::kExecutePrivilege) != 0) {
    return {};
  }
  return catalog::PermissionDenied("function",
                                   routine == nullptr ? "bt_index_check" : routine->name);
}

SqlResult<catalog::IndexRef> IndexToCheck(const catalog::CatalogSnapshot& catalog,
                                          catalog::Oid oid) {
  std::optional<catalog::IndexRef> found = catalog.FindIndexByOid(oid);
  if (!found) return WrongKindOfRelation(catalog, oid, "an index");
  const catalog::IndexDescriptor& index = *found->table->FindIndex(found->index);
  if (index.method != "btree" || found->table->is_partitioned()) {
    return SqlStatus("0A000", "only B-Tree indexes are supported as targets for verification")
        .WithDetail("Relation \"" + index.name + "\" is not a B-Tree index.")
        .WithHint("borealis.check_table() checks all indexes of a table and of its partitions.");
  }
  if (index.state != catalog::IndexState::kPublic) {
    return SqlStatus("0A000", "cannot check index \"" + index.name + "\"")
        .WithDetail("Index is not valid.");
  }
  return *std::move(found);
}

// It shows no key: the caller may not be allowed to read the table, and the error is logged.
SqlStatus IndexCheckError(const catalog::IndexRef& ref, const TableProblem& problem) {
  const std::string table = "table \"" + ref.table->name + "\"";
  const std::string index = "index \"" + ref.table->FindIndex(ref.index)->name + "\"";
  SqlStatus error("XX001", table + " has a damaged row");
  if (problem.kind == ProblemKind::kStrayEntry || problem.kind == ProblemKind::kMisplacedRow) {
    error = {"XX002", index + " has an entry that matches no row of " + table};
  } else if (problem.kind == ProblemKind::kMissingEntry || problem.kind == ProblemKind::kUnique) {
    error = {"XX001", "a row of " + table + " lacks matching index tuple within " + index};
  }
  return std::move(error).WithHint("borealis.check_table() lists all problems of the table.");
}

}  // namespace

// The expressions of a table are its owner's code, and must not run with the rights of whoever
// checks it. A caller who gains rights by the change must not choose what names in that code mean.
SqlStatus CheckSession::CheckAsOwner(const executor::ExecContext& execution,
                                     const catalog::TablePtr& table, std::optional<IndexId> index,
                                     const ProblemSink& sink) {
  const binder::BindOptions options = context_.BindOptionsFor(execution.snapshot, "");
  if (table->persistence == catalog::Persistence::kTemporary &&
      table->schema != options.temp_schema) {
    return {"0A000", "cannot access temporary tables of other sessions"};
  }
  SQL_ASSIGN_OR_RETURN(const binder::RuleSetPtr rules, binder::BindRowRules(table, options));
  catalog::RoutineDescriptor environment;
  if (!catalog::RoleAccess(*execution.snapshot, context_.current_role())
           .HasPrivilegesOf(table->owner)) {
    environment.settings.push_back({"search_path", "pg_catalog, pg_temp"});
  }
  const auto check = [&] {
    TableChecker checker(execution, rules->at(table->id), sink);
    return index ? checker.CheckOneIndex(*index) : checker.CheckAll();
  };
  ddl::CodeServices* const code = context_.Hooks<DdlHost>().code();
  return code->RunWith(
      catalog::RightsOfMaintenance(*execution.snapshot, context_.rights(), table->owner),
      [&] { return code->AsRoutine(environment, check); });
}

SqlResult<sql::TableFunctionRowsPtr> CheckSession::CheckTable(uint32_t oid) {
  const txn::NestedStatement nested(context_.txn(), /*keeps_snapshot=*/false);
  catalog::TablePtr table;
  const TablesToLock choose = [&](const auto& now) -> SqlResult<TableList> {
    SQL_ASSIGN_OR_RETURN(table, TableToCheck(now, context_.current_role(), oid));
    return TablesReadByCheck(now, table);
  };
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog,
                       LockThenLook(context_, wire::LockKind::kAccessShare, choose));
  const executor::ExecContext execution = context_.MakeExecContext(catalog, nullptr, false);
  // Until its deferred checks have run, the transaction itself may break a constraint.
  for (const catalog::TablePtr& read : TablesReadByCheck(*catalog, table)) {
    SQL_RETURN_IF_ERROR(executor::CheckNoPendingChecks(execution, *read, "check table"));
  }
  auto rows = std::make_unique<ProblemRows>(execution);
  for (const catalog::TablePtr& leaf : catalog::LeavesOf(*catalog, table)) {
    const auto keep = [&](const TableProblem& problem) { return rows->Add(leaf->oid, problem); };
    SQL_RETURN_IF_ERROR(CheckAsOwner(execution, leaf, std::nullopt, keep));
  }
  return sql::TableFunctionRowsPtr(std::move(rows));
}

SqlStatus CheckSession::CheckIndex(const sql::IndexCheckCall& call) {
  const txn::NestedStatement nested(context_.txn(), /*keeps_snapshot=*/false);
  catalog::IndexRef index;
  const TablesToLock choose = [&](const auto& now) -> SqlResult<TableList> {
    SQL_RETURN_IF_ERROR(RequireAmcheckPrivilege(now, context_.current_role(), call.routine));
    SQL_ASSIGN_OR_RETURN(index, IndexToCheck(now, call.index));
    return TableList{index.table};
  };
  const auto mode =
      call.blocks_writers ? wire::LockKind::kTableShare : wire::LockKind::kAccessShare;
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, LockThenLook(context_, mode, choose));
  // A row without its entry comes first, as that is what PostgreSQL finds after the same damage.
  SqlStatus stray;
  const auto judge = [&](const TableProblem& problem) {
    const bool unindexed =
        problem.kind == ProblemKind::kMissingEntry || problem.kind == ProblemKind::kUnique;
    if (unindexed && !call.all_rows_indexed) return SqlStatus();
    if (problem.kind != ProblemKind::kStrayEntry) return IndexCheckError(index, problem);
    if (stray.ok()) stray = IndexCheckError(index, problem);
    return SqlStatus();
  };
  const executor::ExecContext execution = context_.MakeExecContext(catalog, nullptr, false);
  SQL_RETURN_IF_ERROR(CheckAsOwner(execution, index.table, index.index, judge));
  return stray;
}

}  // namespace borealis::session
