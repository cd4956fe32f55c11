// Finds all that has to go with the objects of a DROP, reports it, and removes it.
#include <algorithm>
#include <map>
#include <set>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/ddl/alter_column.h"
#include "writer-node/ddl/drop.h"
#include "writer-node/ddl/foreign_keys.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/publications.h"
#include "writer-node/ddl/rows.h"

namespace borealis::ddl {
namespace {

using Kind = Object::Kind;

constexpr size_t kReportedMax = 100;

struct Doomed {
  Object object;
  Object cause;  // what it depends on
};

class DropPlan {
 public:
  DropPlan(const catalog::CatalogSnapshot& catalog, const std::vector<Object>& objects)
      : silent_(objects.begin(), objects.end()) {
    // Depth first, with a stack of its own: a chain of views may be of any length.
    std::vector<Doomed> stack;
    for (auto it = objects.rbegin(); it != objects.rend(); ++it) stack.push_back({*it, *it});
    while (!stack.empty()) {
      const Doomed next = stack.back();
      stack.pop_back();
      if (!all_.insert(next.object).second) continue;
      order_.push_back(next);
      const std::vector<Dependent> dependents = DependentsOf(catalog, next.object);
      for (auto it = dependents.rbegin(); it != dependents.rend(); ++it) {
        if (it->automatic) silent_.insert(it->object);
        stack.push_back({it->object, next.object});
      }
    }
    std::erase_if(order_, [this](const Doomed& d) { return GoesWithItsOwner(d.object); });
  }

  const std::vector<Doomed>& order() const { return order_; }
  bool needs_cascade(const Object& object) const { return !silent_.contains(object); }

 private:
  bool GoesWithItsOwner(const Object& object) const {
    if (object.kind < Kind::kColumn) return false;
    if (object.kind == Kind::kDefault && all_.contains({Kind::kColumn, object.oid, object.part})) {
      return true;
    }
    return all_.contains(
        {object.kind == Kind::kDomainCheck ? Kind::kType : Kind::kRelation, object.oid});
  }

  std::set<Object> silent_;
  std::set<Object> all_;
  std::vector<Doomed> order_;
};

// Describes what `doomed` depends on. A column depends on a relation through its row type.
std::string DescribeCause(const Context& c, const Doomed& doomed) {
  const bool typed = doomed.object.kind == Kind::kColumn || doomed.object.kind == Kind::kType ||
                     doomed.object.kind == Kind::kRoutine;
  if (!typed || doomed.cause.kind != Kind::kRelation) return Describe(c, doomed.cause);
  const TablePtr table = c.catalog().FindTableByOid(doomed.cause.oid);
  return "type " + c.DisplayName(table->schema, table->name);
}

SqlStatus ReportDependents(Context& c, const DropPlan& plan, const std::vector<Object>& objects,
                           bool cascade) {
  std::string lines;
  size_t count = 0;
  for (const Doomed& doomed : plan.order()) {
    if (!plan.needs_cascade(doomed.object) || ++count > kReportedMax) continue;
    if (count > 1) lines += '\n';
    const std::string what = Describe(c, doomed.object);
    lines +=
        cascade ? "drop cascades to " + what : what + " depends on " + DescribeCause(c, doomed);
  }
  if (count == 0) return {};
  if (count > kReportedMax)
    lines += "\nand " + std::to_string(count - kReportedMax) + " other objects";
  if (!cascade) {
    return SqlStatus("2BP01",
                     objects.size() == 1
                         ? "cannot drop " + Describe(c, objects[0]) +
                               " because other objects depend on it"
                         : "cannot drop desired object(s) because other objects depend on them")
        .WithDetail(std::move(lines))
        .WithHint("Use DROP ... CASCADE to drop the dependent objects too.");
  }
  if (count == 1) {
    c.Notice("00000", std::move(lines));
  } else {
    c.Notice("00000", "drop cascades to " + std::to_string(count) + " other objects",
             std::move(lines));
  }
  return {};
}

SqlStatus RemoveColumn(const Context& c, TableDescriptor* table, ColumnId id) {
  SQL_RETURN_IF_ERROR(CheckRowTypeIsNotStored(c, *table));
  // Rows keep their values for it, which readers skip; its id is never used again.
  const auto attnum = static_cast<uint32_t>(table->AttNum(id));
  table->dropped_attnums.insert(std::ranges::upper_bound(table->dropped_attnums, attnum), attnum);
  table->columns.erase(table->columns.begin() + table->ColumnPosition(id));
  return {};
}

// Removes parts of one table. Returns true if its primary key was among them.
SqlResult<bool> RemoveParts(const Context& c, TableDescriptor* table,
                            const std::vector<Object>& parts) {
  const bool had_key = table->has_primary_key();
  for (const Object& part : parts) {
    if (part.kind == Kind::kColumn) {
      SQL_RETURN_IF_ERROR(RemoveColumn(c, table, ColumnId(part.part)));
    } else if (part.kind == Kind::kDefault) {
      table->columns[static_cast<size_t>(table->ColumnPosition(ColumnId(part.part)))]
          .default_sql.clear();
    } else if (part.kind == Kind::kTrigger) {
      std::erase_if(table->triggers,
                    [&](const catalog::TriggerDescriptor& t) { return t.oid == part.part; });
    } else if (part.kind == Kind::kPolicy) {
      std::erase_if(table->policies,
                    [&](const catalog::PolicyDescriptor& p) { return p.oid == part.part; });
    } else if (part.kind == Kind::kPublicationMember) {
      std::erase_if(table->publications,
                    [&](const PublicationMember& m) { return m.oid == part.part; });
    } else if (part.kind == Kind::kIndex) {
      std::erase_if(table->secondary, [&](const IndexDescriptor& i) { return i.oid == part.part; });
    } else {
      std::erase_if(table->constraints,
                    [&](const ConstraintDescriptor& k) { return k.oid == part.part; });
    }
  }
  return had_key && !table->has_primary_key();
}

SqlStatus AlterSurvivor(Context& c, Oid oid, const std::vector<Object>& parts) {
  const TablePtr old = c.catalog().FindTableByOid(oid);
  SQL_ASSIGN_OR_RETURN(TableDescriptor table, c.Edit(old->id));
  SQL_ASSIGN_OR_RETURN(const bool lost_key, RemoveParts(c, &table, parts));
  if (lost_key) {
    AddRowId(&table);
    SQL_RETURN_IF_ERROR(RewriteTable(c, *old, &table));
  }
  return c.Put(&table);
}

// A cascade can reach an inherited column that only the child generates.
SqlStatus CheckKeepsInheritedColumns(const Context& c, Oid oid) {
  const TablePtr table = c.catalog().FindTableByOid(oid);
  for (const TableId id : table->parents) {
    for (const ColumnDescriptor& column : c.catalog().FindTable(id)->columns) {
      if (column.hidden || table->FindColumn(column.name) != nullptr) continue;
      return {"42P16", "cannot drop inherited column " + Quoted(column.name)};
    }
  }
  return {};
}

SqlStatus RemoveSchema(Context& c, const SchemaDescriptor& schema) {
  catalog::DatabaseDescriptor database = c.catalog().database();
  const auto in_schema = [&](const catalog::DefaultAcl& entry) {
    return entry.schema == schema.oid;
  };
  if (std::erase_if(database.default_acls, in_schema) > 0) SQL_RETURN_IF_ERROR(c.Put(&database));
  SQL_RETURN_IF_ERROR(UnpublishSchema(c, schema.oid));
  return c.Translate(c.store().Remove(&schema));
}

// Removes an object that is not part of a relation. Leaves the context's catalog as it is.
SqlStatus RemoveWhole(Context& c, const Object& object) {
  const catalog::CatalogSnapshot& catalog = c.catalog();
  if (object.kind == Kind::kSchema) return RemoveSchema(c, *catalog.FindSchemaByOid(object.oid));
  if (object.kind == Kind::kDomainCheck) {
    TypeDescriptor domain = *catalog.FindTypeByOid(object.oid);
    std::erase_if(domain.checks,
                  [&](const catalog::DomainCheck& k) { return k.oid == object.part; });
    return c.Put(&domain);
  }
  if (const TablePtr table = catalog.FindTableByOid(object.oid)) {
    SQL_RETURN_IF_ERROR(c.RequireNoPendingChecks(*table, "DROP TABLE"));
  }
  return catalog::KindsInDatabase::WithObject<SqlStatus>(
      catalog, object.oid,
      [&c](const auto& found) { return c.Translate(c.store().Remove(&found)); });
}

// Locks the object that goes, or that loses a part.
SqlStatus LockDoomed(Context& c, const Object& object) {
  return catalog::KindsInDatabase::WithObject<SqlStatus>(
      c.catalog(), object.oid, [&]<typename T>(const T& found) {
        if constexpr (catalog::KindOf<T>::kIsRelation) {
          return c.Lock(found);
        } else {
          return c.Translate(object.kind == Kind::kDomainCheck ? c.store().LockToChange(&found)
                                                               : c.store().LockToRemove(&found));
        }
      });
}

// Locks the tables whose rules change as the object goes: those that its foreign keys reference,
// and the default partition beside a partition.
SqlStatus LockNeighbors(Context& c, const Object& object) {
  const TablePtr table = c.catalog().FindTableByOid(object.oid);
  if (table == nullptr) return {};
  const bool whole = object.kind == Kind::kRelation;
  for (const ConstraintDescriptor& key : table->constraints) {
    const bool goes = whole || (object.kind == Kind::kConstraint && key.oid == object.part);
    if (goes && key.parent == 0) {
      SQL_RETURN_IF_ERROR(LockReferenced(c, key, LockKind::kAccessExclusive));
    }
  }
  if (!whole || !table->is_partition()) return {};
  return LockDefaultPartition(c, *c.catalog().FindTable(table->parents[0]));
}

// Takes all the locks before the statement runs again, or it might do so once for each.
SqlStatus LockEach(Context& c, const DropPlan& plan, SqlStatus (*lock)(Context&, const Object&)) {
  SqlStatus outdated;
  for (const Doomed& doomed : plan.order()) {
    SqlStatus status = lock(c, doomed.object);
    if (status.ok()) continue;
    if (!catalog::CatalogChangedDuringLock(*c.txn())) return status;
    outdated = std::move(status);
  }
  return outdated;
}

}  // namespace

SqlStatus DropObjects(Context& c, const std::vector<Object>& objects, bool cascade, bool quiet) {
  for (const Object& object : objects) {
    const catalog::ExtensionPtr owner =
        object.kind < Kind::kColumn ? c.catalog().ExtensionOf(object.oid) : nullptr;
    if (owner == nullptr || std::ranges::count(objects, Object{Kind::kExtension, owner->oid}) > 0)
      continue;
    return SqlStatus("2BP01", "cannot drop " + Describe(c, object) + " because extension " +
                                  owner->name + " requires it")
        .WithHint("You can drop extension " + owner->name + " instead.");
  }
  const DropPlan plan(c.catalog(), objects);
  SQL_RETURN_IF_ERROR(LockEach(c, plan, LockDoomed));
  if (!quiet) SQL_RETURN_IF_ERROR(ReportDependents(c, plan, objects, cascade));
  SQL_RETURN_IF_ERROR(LockEach(c, plan, LockNeighbors));
  std::map<Oid, std::vector<Object>> parts;
  std::vector<Object> wholes;
  for (const Doomed& doomed : plan.order()) {
    const Object& object = doomed.object;
    if (object.kind == Kind::kPublication) {
      SQL_RETURN_IF_ERROR(RemovePublication(c, object.oid));
      continue;
    }
    const bool part = object.kind >= Kind::kColumn && object.kind != Kind::kDomainCheck;
    (part ? parts[object.oid] : wholes).push_back(object);
  }
  // The tables that stay go first: their rows may have to be read with the types that go.
  for (const auto& [oid, of_table] : parts) SQL_RETURN_IF_ERROR(AlterSurvivor(c, oid, of_table));
  for (const auto& [oid, of_table] : parts) SQL_RETURN_IF_ERROR(CheckKeepsInheritedColumns(c, oid));
  SQL_RETURN_IF_ERROR(RemoveFromParents(c, wholes));
  for (const Object& object : wholes) SQL_RETURN_IF_ERROR(RemoveWhole(c, object));
  return c.Refresh();
}

}  // namespace borealis::ddl
