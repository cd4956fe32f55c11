#include "writer-node/ddl/online.h"

#include <algorithm>

#include "writer-node/catalog/index_entries.h"
#include "writer-node/ddl/constraints.h"
#include "writer-node/ddl/dependencies.h"
#include "writer-node/ddl/foreign_keys.h"
#include "writer-node/ddl/index_build.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/steps.h"

namespace borealis::ddl {
namespace {

using IndexDefinition = std::function<SqlResult<std::optional<IndexDescriptor>>(Context&)>;

// Adds the index that `define` returns as write-only, and builds it.
SqlStatus BuildConcurrently(Context& c, IndexBuild build, const IndexDefinition& define) {
  // Errors and IF NOT EXISTS need not wait for writers.
  bool wanted = false;
  SQL_RETURN_IF_ERROR(RunReadingStep(c, [&](Context& step) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(const std::optional<IndexDescriptor> index, define(step));
    wanted = index.has_value();
    return {};
  }));
  if (!wanted) return {};
  const std::shared_ptr<catalog::IndexBuildRow> progress = c.host().ShowIndexBuild();
  DescribeIndexBuild(c, build, progress.get());
  progress->phase = "waiting for writers before build";
  const Step add = [&](Context& step) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(std::optional<IndexDescriptor> index, define(step));
    wanted = index.has_value();
    if (!index) return {};
    SQL_ASSIGN_OR_RETURN(TableDescriptor table, step.Edit(build.table));
    index->id = NextIndexId(&table);
    index->state = catalog::IndexState::kWriteOnly;
    table.secondary.push_back(*std::move(index));
    SQL_RETURN_IF_ERROR(step.Put(&table));
    // It is shown before it is stored, so that no other writer takes it for abandoned.
    progress->index = build.index = table.secondary.back().oid;
    return {};
  };
  // Whoever takes the build over starts with the scan, so its row must not come before the fence.
  const Step claim = [&](Context& step) {
    return wanted ? ClaimIndexBuild(step, &build) : SqlStatus();
  };
  SQL_RETURN_IF_ERROR(RunFencedStep(c, build.table, LockKind::kTableShare, add, claim));
  return wanted ? FinishIndexBuild(c, build, progress.get()) : SqlStatus();
}

// Returns a twin of the index, under another name and without its constraint.
SqlResult<std::optional<IndexDescriptor>> DefineReplacement(Context& c, TableId id, Oid old) {
  const TablePtr table = c.catalog().FindTable(id);
  const IndexDescriptor* found = table != nullptr ? IndexByOid(*table, old) : nullptr;
  if (found == nullptr) return std::optional<IndexDescriptor>();
  IndexDescriptor index = *found;
  index.oid = index.parent = 0;
  index.name = ChooseName(index.name, {}, "ccnew", [&](const std::string& name) {
    return c.catalog().RelationExists(table->schema, name);
  });
  SQL_RETURN_IF_ERROR(ChooseEntryFormat(c, &index));
  index.unique = index.unique && !index.deferrable;  // which leaves its entries as they are
  index.deferrable = index.clustered = false;
  index.comment.clear();
  return std::optional(std::move(index));
}

bool IsUnvalidated(const ConstraintDescriptor* constraint) {
  return constraint != nullptr && !constraint->validated;
}

}  // namespace

SqlStatus CreateIndexConcurrently(Context& c, const parser::CreateIndexStmt& statement) {
  SQL_RETURN_IF_ERROR(c.host().RequireOwnTransaction("CREATE INDEX CONCURRENTLY"));
  SQL_ASSIGN_OR_RETURN(const TablePtr table, OpenTableToIndex(c, statement));
  if (table->is_partitioned())
    return {"0A000",
            "cannot create index on partitioned table " + Quoted(table->name) + " concurrently"};
  const auto define = [&](Context& step) -> SqlResult<std::optional<IndexDescriptor>> {
    const TablePtr current = step.catalog().FindTable(table->id);
    if (current != nullptr) return DefineIndex(step, *current, statement);
    return SqlStatus("42P01", "relation " + Quoted(table->name) + " does not exist");
  };
  return WithTableHeld(c, table->id, [&] {
    return BuildConcurrently(c, {.table = table->id, .database = c.database()}, define);
  });
}

SqlStatus ReindexConcurrently(Context& c, TableId table, IndexId only) {
  const TablePtr before = c.catalog().FindTable(table);
  for (const IndexDescriptor& index : before->secondary) {
    if (only && index.id != only) continue;
    if (index.is_exclusion()) {
      if (only)
        return {"0A000", "concurrent index creation for exclusion constraints is not supported"};
      c.host().Warn("0A000", "cannot reindex exclusion constraint index " +
                                 Quoted(before->schema + "." + index.name) +
                                 " concurrently, skipping");
      continue;
    }
    if (!only && index.state != catalog::IndexState::kPublic) {
      c.host().Warn("0A000", "cannot reindex invalid index " +
                                 Quoted(before->schema + "." + index.name) +
                                 " concurrently, skipping");
      continue;
    }
    SQL_RETURN_IF_ERROR(WithTableHeld(c, table, [&] {
      return BuildConcurrently(
          c, {.table = table, .database = c.database(), .replaces = index.oid},
          [&](Context& step) { return DefineReplacement(step, table, index.oid); });
    }));
  }
  return {};
}

// A NOT VALID constraint that has been committed binds every writer. So the rows of any later
// snapshot decide, and changes beside the scan need not fail it.
SqlResult<bool> ValidateBesideWriters(Context& c, const parser::AlterTableStmt& statement) {
  const auto validates = [](const parser::AlterCommand& command) {
    return command.action == parser::AlterAction::kValidateConstraint;
  };
  if (statement.object != ObjectKind::kTable ||
      !std::ranges::all_of(statement.commands, validates) || c.txn()->has_writes()) {
    return false;
  }
  const auto is_owner = [&c](const Relation& found) { return c.RequireOwner(found); };
  SQL_ASSIGN_OR_RETURN(const Relation relation, c.LockRelation(statement.table, c.lock_mode(),
                                                               is_owner, /*missing_ok=*/true));
  if (!relation || relation.kind() != ObjectKind::kTable || relation.table->heads_family())
    return false;
  const TableId id = relation.table->id;
  std::vector<Oid> wanted;
  for (const parser::AlterCommand& command : statement.commands) {
    const ConstraintDescriptor* constraint = relation.table->FindConstraint(command.name);
    if (!IsUnvalidated(constraint)) return false;
    SQL_RETURN_IF_ERROR(LockReferenced(c, *constraint, LockKind::kRowShare));
    wanted.push_back(constraint->oid);
  }
  SQL_RETURN_IF_ERROR(RunReadingStep(c, [&](Context& step) -> SqlStatus {
    step.set_certifies_scans(false);
    const TablePtr table = step.catalog().FindTable(id);
    for (const Oid oid : wanted) {
      const ConstraintDescriptor* constraint = table ? ConstraintByOid(*table, oid) : nullptr;
      if (constraint == nullptr) return {"40001", "a constraint was dropped concurrently"};
      SQL_RETURN_IF_ERROR(ValidateConstraint(step, *table, *constraint));
    }
    return {};
  }));
  const Step mark = [&](Context& step) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(TableDescriptor table, step.Edit(id));
    for (ConstraintDescriptor& constraint : table.constraints) {
      if (std::ranges::count(wanted, constraint.oid) > 0) constraint.validated = true;
    }
    return step.Put(&table);
  };
  if (c.txn()->waits()) {
    SQL_RETURN_IF_ERROR(mark(c));
  } else if (c.host().RequireOwnTransaction("").ok()) {
    SQL_RETURN_IF_ERROR(RunChangingStep(c, id, mark));
  } else {
    SQL_RETURN_IF_ERROR(HoldOffWriters(c, id));
    SQL_RETURN_IF_ERROR(mark(c));
  }
  return true;
}

std::vector<std::pair<Oid, Oid>> UnfinishedIndexBuilds(txn::Txn* txn) {
  std::vector<std::pair<Oid, Oid>> indexes;
  const Result<std::vector<IndexBuild>> builds = StoredIndexBuilds(txn);
  if (!builds.ok()) return indexes;
  for (const IndexBuild& build : *builds) indexes.emplace_back(build.database, build.index);
  return indexes;
}

SqlStatus ResumeIndexBuild(Host& host, Oid index) {
  Context c(host, "");
  SQL_RETURN_IF_ERROR(c.Refresh());
  const std::shared_ptr<catalog::IndexBuildRow> progress = host.ShowIndexBuild();
  std::optional<IndexBuild> build;
  SQL_RETURN_IF_ERROR(RunStep(c, [&](Context& step) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(const auto builds, step.Translate(StoredIndexBuilds(step.txn())));
    const auto found = std::ranges::find(builds, index, &IndexBuild::index);
    if (found == builds.end()) return {};
    build = *found;
    DescribeIndexBuild(step, *build, progress.get());
    return ClaimIndexBuild(step, &*build);
  }));
  if (!build) return {};
  // Without a session, a lock that it held would keep out its own steps. They notice other DDL.
  return FinishIndexBuild(c, *build, progress.get());
}

}  // namespace borealis::ddl
