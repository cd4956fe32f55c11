#include "writer-node/session/access/plan_privileges.h"

#include <algorithm>

#include "common/sql/sqlstate.h"
#include "writer-node/catalog/past.h"
#include "writer-node/catalog/planted_hole.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/system_objects.h"

namespace borealis::session {
namespace {

using binder::RequiredPrivilege;
using sql::SqlStatus;

SqlStatus DeniedFor(const catalog::TableDescriptor& table) {
  return catalog::PermissionDenied(catalog::RelationKindName(table.kind), table.name);
}

SqlStatus NotOfToday(std::string_view kind, const std::string& name) {
  return SqlStatus(sql::sqlstate::kObjectNotInPrerequisiteState,
                   "cannot use " + std::string(kind) + " \"" + name + "\" in the past")
      .WithDetail("It has been dropped, or its definition needs objects that did not exist then.");
}

// Checks one entry of a plan for one role.
class PrivilegeCheck {
 public:
  PrivilegeCheck(const catalog::CatalogSnapshot& snapshot, const catalog::RoleAccess& access,
                 const RequiredPrivilege& required, txn::TxnManager* txns)
      : snapshot_(snapshot), access_(access), required_(required), txns_(txns) {}

  SqlStatus Run() const {
    const catalog::Oid oid = required_.object;
    if (const catalog::TablePtr table = snapshot_.FindTableByOid(oid)) {
      const bool past = snapshot_.present() != nullptr && !table->is_virtual;
      return past ? OnPastTable(*table) : OnTable(*table);
    }
    if (const catalog::RoutinePtr routine = snapshot_.FindRoutineByOid(oid)) {
      if (!catalog::IsCurrent(snapshot_, *routine)) return NotOfToday("function", routine->name);
      if (!routine->acl || (access_.On(*routine) & catalog::kExecutePrivilege) != 0) return {};
      return catalog::ExecuteDenied(*routine);
    }
    if (required_.privileges == binder::kNeedsExecute) {
      if (const auto builtin = catalog::SystemFunction(oid)) return access_.RequireUseOf(*builtin);
    }
    if (required_.privileges == 0 && snapshot_.FindSchemaByOid(oid) != nullptr)
      return OnSchema(oid);
    const catalog::SequencePtr sequence = snapshot_.FindSequenceByOid(oid);
    if (sequence == nullptr)
      return {"42P01", "relation with OID " + std::to_string(oid) + " does not exist"};
    SQL_RETURN_IF_ERROR(OnSchema(sequence->schema_oid));
    if ((required_.privileges & ~access_.On(*sequence)) == 0) return {};
    return catalog::PermissionDenied("sequence", sequence->name);
  }

 private:
  // As in PostgreSQL, USAGE on the schema is needed for the relations that the statement itself
  // names, and not for those that a view reads.
  SqlStatus OnSchema(catalog::Oid schema) const {
    return required_.role == 0 ? access_.RequireOnSchema(schema, catalog::kUsagePrivilege)
                               : SqlStatus();
  }

  SqlStatus OnTable(const catalog::TableDescriptor& table) const {
    // pg_catalog is searched without USAGE. The binder lists it where a statement names it.
    if (table.schema_oid != catalog::kPgCatalogSchemaOid)
      SQL_RETURN_IF_ERROR(OnSchema(table.schema_oid));
    const uint32_t missing = required_.privileges & ~access_.On(table);
    if (missing == 0) return {};
    const auto allows = [&](const catalog::ColumnDescriptor& column) {
      return (access_.On(table, column) & missing) == missing;
    };
    const auto allows_id = [&](ColumnId id) {
      const catalog::ColumnDescriptor* column = table.FindColumn(id);
      return column != nullptr && allows(*column);
    };
    const bool allowed = required_.columns.empty()
                             ? std::ranges::any_of(table.columns, allows)
                             : std::ranges::all_of(required_.columns, allows_id);
    return allowed ? SqlStatus() : DeniedFor(table);
  }

  // A privilege of today says nothing about a table or column that is gone. Dropping it may be what
  // made the grant safe.
  SqlStatus OnPastTable(const catalog::TableDescriptor& table) const {
    if (table.is_view() && !catalog::IsCurrentView(snapshot_, table))
      return NotOfToday("view", table.name);
    const catalog::TablePtr today = snapshot_.present()->catalog->FindTable(table.id);
    if (today == nullptr) {
      if (catalog::HoleIs(catalog::Hole::kDroppedTableReadable)) return {};
      if (access_.superuser()) return {};
      SQL_ASSIGN_OR_RETURN_BASE(const catalog::TableDescriptor last,
                                catalog::LastDescriptorOf(txns_, snapshot_, table));
      const bool shared = access_.unrestricted() && !table.row_security && !last.row_security;
      if (shared || access_.HasPrivilegesOf(last.owner)) return {};
      return DeniedFor(table).WithDetail("Only its last owner can read a dropped table.");
    }
    SQL_RETURN_IF_ERROR(OnTable(*today));
    const auto exists = [&](ColumnId id) { return today->FindColumn(id) != nullptr; };
    if (access_.MayAlter(today->owner) || std::ranges::all_of(required_.columns, exists)) return {};
    return DeniedFor(table).WithDetail("Only the table's owner can read a dropped column.");
  }

  const catalog::CatalogSnapshot& snapshot_;
  const catalog::RoleAccess& access_;
  const RequiredPrivilege& required_;
  txn::TxnManager* const txns_;
};

// No view lends confined code a system table: the view may have been granted to the caller alone.
SqlStatus CheckConfined(const planner::Plan& plan, const catalog::CatalogSnapshot& snapshot,
                        const catalog::Rights& rights) {
  const catalog::RoleAccess access(snapshot, rights);
  for (const RequiredPrivilege& required : plan.privileges) {
    const catalog::TablePtr table = snapshot.FindTableByOid(required.object);
    if (table != nullptr) SQL_RETURN_IF_ERROR(access.RequireOnTable(*table, required.privileges));
    const catalog::RoutinePtr routine = snapshot.FindRoutineByOid(required.object);
    if (routine != nullptr && !catalog::MayExecute(snapshot, rights, *routine))
      return catalog::ExecuteDenied(*routine);
    if (routine != nullptr || required.privileges != binder::kNeedsExecute) continue;
    if (const auto builtin = catalog::SystemFunction(required.object))
      SQL_RETURN_IF_ERROR(access.RequireUseOf(*builtin));
  }
  return {};
}

// A policy's own sub-selects read today's rows, but a function's statements are the transaction's.
SqlStatus RefusePastInPolicy(const planner::Plan& plan) {
  if (plan.dependencies.empty()) return {};
  return SqlStatus(sql::sqlstate::kObjectNotInPrerequisiteState,
                   "a policy's function cannot read table \"" + plan.dependencies[0]->name +
                       "\" while borealis.as_of is set")
      .WithDetail("Old rows would decide who may see what today.")
      .WithHint("Read the table with the function borealis.as_of().");
}

// The owner of SECURITY DEFINER code has agreed to show what its names mean today, but the caller
// chooses the time. Then they may have meant another table, or a table with more columns.
SqlStatus RefuseOutdatedInDefiner(const planner::Plan& plan,
                                  const catalog::CatalogSnapshot& snapshot) {
  for (const RequiredPrivilege& required : plan.privileges) {
    const catalog::TablePtr then = snapshot.FindTableByOid(required.object);
    if (then == nullptr || then->is_virtual) continue;
    const catalog::TablePtr today = snapshot.present()->catalog->FindTable(then->id);
    const auto is_unchanged = [&](ColumnId id) {
      const catalog::ColumnDescriptor* const before = then->FindColumn(id);
      const catalog::ColumnDescriptor* const now = today->FindColumn(id);
      return before != nullptr && now != nullptr && before->name == now->name;
    };
    if (today != nullptr && today->name == then->name && today->schema == then->schema &&
        std::ranges::all_of(required.columns, is_unchanged)) {
      continue;
    }
    return SqlStatus(sql::sqlstate::kObjectNotInPrerequisiteState,
                     "a SECURITY DEFINER function cannot read \"" + then->name + "\" in the past")
        .WithDetail("It, or a column that is read, has been dropped or renamed since.");
  }
  return {};
}

}  // namespace

SqlStatus CheckPlanPrivileges(const planner::Plan& plan, const catalog::CatalogSnapshot& snapshot,
                              const catalog::Rights& rights, txn::TxnManager* txns) {
  if (plan.privileges.empty()) return {};
  const catalog::Present* const present = snapshot.present();
  if (present != nullptr && rights.in_policy) SQL_RETURN_IF_ERROR(RefusePastInPolicy(plan));
  if (present != nullptr && rights.imposed)
    SQL_RETURN_IF_ERROR(RefuseOutdatedInDefiner(plan, snapshot));
  if (rights.confined) SQL_RETURN_IF_ERROR(CheckConfined(plan, snapshot, rights));
  const catalog::CatalogSnapshot& rules = present != nullptr ? *present->catalog : snapshot;
  const catalog::RoleAccess current(rules, rights.role);
  for (const RequiredPrivilege& required : plan.privileges) {
    if (required.role != 0) {
      const catalog::RoleAccess lender(rules, required.role);
      SQL_RETURN_IF_ERROR(PrivilegeCheck(snapshot, lender, required, txns).Run());
    } else if (!current.superuser() || present != nullptr) {
      SQL_RETURN_IF_ERROR(PrivilegeCheck(snapshot, current, required, txns).Run());
    }
  }
  return {};
}

}  // namespace borealis::session
