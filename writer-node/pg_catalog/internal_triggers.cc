// The rows of pg_trigger for the internal triggers by which PostgreSQL enforces foreign keys and
// deferrable keys. Here the executor checks those itself, but tools look for the rows.
#include <string>

#include "writer-node/pg_catalog/code.h"

namespace borealis::catalog {
namespace {

// A constraint has at most four. Their OIDs are derived from its own, above those of row types.
enum class InternalTrigger : uint8_t { kOnParentDelete, kOnParentUpdate, kOnInsert, kOnUpdate };

Oid InternalTriggerOid(Oid constraint, InternalTrigger which) {
  return 0x8000'0000 + constraint * 4 + static_cast<Oid>(which);
}

// PostgreSQL's OIDs of unique_key_recheck, RI_FKey_check_ins and RI_FKey_check_upd.
constexpr Oid kUniqueRecheckFunction = 1250, kCheckInsertFunction = 1644,
              kCheckUpdateFunction = 1645;

// Returns the OID of RI_FKey_<action>_del. That of RI_FKey_<action>_upd is the next.
Oid DeleteActionFunction(ForeignKeyAction action) {
  switch (action) {
    case ForeignKeyAction::kCascade:
      return 1646;
    case ForeignKeyAction::kRestrict:
      return 1648;
    case ForeignKeyAction::kSetNull:
      return 1650;
    case ForeignKeyAction::kSetDefault:
      return 1652;
    case ForeignKeyAction::kNoAction:
      break;
  }
  return 1654;
}

struct InternalTriggerRow {
  InternalTrigger which;
  std::string name_prefix;
  Oid function;
  uint32_t events;
  Oid other_table;
  Oid index;
  bool follows_constraint;  // it is deferrable if the constraint is
};

void AddInternalTrigger(RowMaker& rows, const TableDescriptor& table,
                        const ConstraintDescriptor& constraint, const InternalTriggerRow& trigger) {
  const Oid oid = InternalTriggerOid(constraint.oid, trigger.which);
  const bool cloned = constraint.type == ConstraintType::kForeignKey && constraint.parent != 0;
  rows.Add().Int("oid", oid).Int("tgrelid", table.oid);
  rows.Int("tgparentid", cloned ? InternalTriggerOid(constraint.parent, trigger.which) : 0);
  rows.Str("tgname", trigger.name_prefix + std::to_string(oid)).Int("tgfoid", trigger.function);
  rows.Int("tgtype", kTriggerForEachRow | trigger.events).Char("tgenabled", 'O');
  rows.Bool("tgisinternal", true).Int("tgconstrrelid", trigger.other_table);
  rows.Int("tgconstrindid", trigger.index).Int("tgconstraint", constraint.oid);
  rows.Bool("tgdeferrable", trigger.follows_constraint && constraint.deferrable);
  rows.Bool("tginitdeferred", trigger.follows_constraint && constraint.initially_deferred);
  rows.Count("tgnargs", 0).Str("tgargs", "").Ints("tgattr", {});
}

Oid IndexOidIn(const TableDescriptor& table, IndexId id) {
  const IndexDescriptor* index = table.FindIndex(id);
  return index != nullptr ? index->oid : 0;
}

void AddCheckTriggers(RowMaker& rows, const TableDescriptor& table,
                      const ConstraintDescriptor& key) {
  const TablePtr parent = rows.catalog().FindTable(key.ref_table);
  if (parent == nullptr) return;
  const Oid index = IndexOidIn(*parent, key.index);
  const std::string prefix = "RI_ConstraintTrigger_c_";
  AddInternalTrigger(rows, table, key,
                     {InternalTrigger::kOnInsert, prefix, kCheckInsertFunction, kTriggerOnInsert,
                      parent->oid, index, true});
  AddInternalTrigger(rows, table, key,
                     {InternalTrigger::kOnUpdate, prefix, kCheckUpdateFunction, kTriggerOnUpdate,
                      parent->oid, index, true});
}

void AddActionTriggers(RowMaker& rows, const TableDescriptor& table, const TableDescriptor& child,
                       const ConstraintDescriptor& key) {
  const Oid index = IndexOidIn(table, key.index);
  const std::string prefix = "RI_ConstraintTrigger_a_";
  AddInternalTrigger(
      rows, table, key,
      {InternalTrigger::kOnParentDelete, prefix, DeleteActionFunction(key.on_delete),
       kTriggerOnDelete, child.oid, index, key.on_delete == ForeignKeyAction::kNoAction});
  AddInternalTrigger(
      rows, table, key,
      {InternalTrigger::kOnParentUpdate, prefix, DeleteActionFunction(key.on_update) + 1,
       kTriggerOnUpdate, child.oid, index, key.on_update == ForeignKeyAction::kNoAction});
}

}  // namespace

void AddInternalTriggers(RowMaker& rows, const TableDescriptor& table) {
  if (table.is_virtual) return;
  for (const InboundForeignKey& inbound : rows.catalog().ForeignKeysTo(table.id)) {
    const ConstraintDescriptor& key = inbound.child->constraints[inbound.constraint];
    // The key of a partitioned table acts for those of its partitions.
    if (key.parent == 0) AddActionTriggers(rows, table, *inbound.child, key);
  }
  for (const ConstraintDescriptor& constraint : table.constraints) {
    if (constraint.type == ConstraintType::kForeignKey) AddCheckTriggers(rows, table, constraint);
    if (!constraint.owns_index() || !constraint.deferrable) continue;
    AddInternalTrigger(
        rows, table, constraint,
        {InternalTrigger::kOnInsert, "Unique_ConstraintTrigger_", kUniqueRecheckFunction,
         kTriggerOnInsert | kTriggerOnUpdate, 0, IndexOidIn(table, constraint.index), true});
  }
}

}  // namespace borealis::catalog
