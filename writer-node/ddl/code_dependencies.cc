// Finds the dependencies that routines, triggers, policies and extensions take part in.
#include <algorithm>
#include <utility>

#include "writer-node/binder/routines.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/names.h"
#include "writer-node/ddl/references.h"

namespace borealis::ddl {
namespace {

class CodeDependentFinder {
 public:
  CodeDependentFinder(const catalog::CatalogSnapshot& catalog, const Object& object)
      : catalog_(catalog), object_(object) {}

  std::vector<Dependent> Find() {
    using enum Object::Kind;
    const TablePtr table = catalog_.FindTableByOid(object_.oid);
    if (object_.kind == kColumn) {
      OfColumn(*table, *table->FindColumn(ColumnId(object_.part)));
    } else if (object_.kind == kTrigger) {
      const TriggerDescriptor& trigger =
          *std::ranges::find(table->triggers, object_.part, &TriggerDescriptor::oid);
      if (trigger.constraint != 0)
        found_.push_back({{kConstraint, table->oid, trigger.constraint}, true});
    } else if (object_.kind == kConstraint) {
      for (const TriggerDescriptor& trigger : table->triggers) {
        if (trigger.constraint == object_.part)
          found_.push_back({{kTrigger, table->oid, trigger.oid}});
      }
    } else if (object_.kind < kColumn) {
      OfWhole(table.get());
    }
    return std::move(found_);
  }

 private:
  void OfColumn(const TableDescriptor& table, const ColumnDescriptor& column) {
    for (const TriggerDescriptor& trigger : table.triggers) {
      if (TriggerReads(trigger, column))
        found_.push_back({{Object::Kind::kTrigger, table.oid, trigger.oid}});
    }
    for (const auto& [id, other] : catalog_.tables()) {
      for (const PolicyDescriptor& policy : other->policies) {
        if (PolicyReads(policy, table.oid, column.id))
          found_.push_back({{Object::Kind::kPolicy, other->oid, policy.oid}});
      }
    }
  }

  void OfWhole(const TableDescriptor* table) {
    std::vector<Oid> oids = {object_.oid};
    if (table != nullptr) oids.insert(oids.end(), {table->RowTypeOid(), table->RowArrayOid()});
    if (const catalog::TypePtr type = catalog_.FindTypeByOid(object_.oid))
      oids.push_back(type->array_oid);
    const auto uses_it = [&oids](const std::vector<Oid>& used) {
      return std::ranges::find_first_of(used, oids) != used.end();
    };
    for (const auto& [oid, routine] : catalog_.routines()) {
      if (routine->schema_oid == object_.oid || uses_it(catalog::ObjectsUsedBy(*routine)))
        found_.push_back({{Object::Kind::kRoutine, oid}, routine->is_range_constructor()});
    }
    for (const auto& [id, other] : catalog_.tables()) {
      for (const TriggerDescriptor& trigger : other->triggers) {
        const bool automatic = trigger.referenced == object_.oid;
        if (automatic || trigger.function == object_.oid)
          found_.push_back({{Object::Kind::kTrigger, other->oid, trigger.oid}, automatic});
      }
      for (const PolicyDescriptor& policy : other->policies) {
        if (uses_it(catalog::ObjectsUsedBy(policy)))
          found_.push_back({{Object::Kind::kPolicy, other->oid, policy.oid}});
      }
    }
    // An extension cannot do without any of its members, and they go with it.
    for (const auto& [oid, extension] : catalog_.extensions()) {
      if (extension->schema_oid == object_.oid || uses_it(extension->required) ||
          uses_it(extension->members))
        found_.push_back({{Object::Kind::kExtension, oid}});
      for (size_t i = 0; oid == object_.oid && i < extension->members.size(); ++i) {
        if (const std::optional<Object> member = ObjectByOid(catalog_, extension->members[i]))
          found_.push_back({*member, true});
      }
    }
    if (const catalog::RoutinePtr routine = catalog_.FindRoutineByOid(object_.oid))
      OfCalls(*routine);
  }

  // Finds the views and stored expressions that call the routine.
  void OfCalls(const RoutineDescriptor& routine) {
    using enum Object::Kind;
    const catalog::SnapshotPtr shared = catalog_.ForDatabase(catalog_.database().oid);
    const auto add_if_calls = [&](const std::string& text, const TableDescriptor* table,
                                  Oid value_type, const Object& user) {
      if (!HasReference(text, Reference::Kind::kFunction, routine.schema, routine.name)) return;
      // The name may also be that of another overload.
      for (const auto& [offset, called] :
           binder::RoutinesCalledBy(shared, text, table, value_type)) {
        if (called == routine.oid) found_.push_back({user});
      }
    };
    for (const auto& [id, table] : catalog_.tables()) {
      const TableDescriptor* t = table.get();
      if (std::ranges::count(t->view.objects, routine.oid) > 0)
        found_.push_back({{kRelation, t->oid}});
      for (const ColumnDescriptor& column : t->columns) {
        add_if_calls(column.default_sql, t, 0, {kDefault, t->oid, column.id.value()});
        add_if_calls(column.generated_sql, t, 0, {kColumn, t->oid, column.id.value()});
      }
      for (const catalog::PartitionColumn& part : t->partition_key)
        add_if_calls(part.expression_sql, t, 0, {kRelation, t->oid});
      for (const ConstraintDescriptor& check : t->constraints)
        add_if_calls(check.check_sql, t, 0, {kConstraint, t->oid, check.oid});
      for (const TriggerDescriptor& trigger : t->triggers)
        add_if_calls(trigger.when_sql, t, 0, {kTrigger, t->oid, trigger.oid});
      for (const IndexDescriptor& index : t->secondary) {
        add_if_calls(index.predicate_sql, t, 0, {kIndex, t->oid, index.oid});
        for (const IndexColumn& key : index.columns)
          add_if_calls(key.expression_sql, t, 0, {kIndex, t->oid, index.oid});
      }
    }
    for (const auto& [oid, type] : catalog_.types()) {
      if (type->subtype_diff == routine.oid) found_.push_back({{kType, oid}});
      add_if_calls(type->default_sql, nullptr, 0, {kType, oid});
      for (const catalog::DomainCheck& check : type->checks)
        add_if_calls(check.check_sql, nullptr, type->base_type_oid, {kDomainCheck, oid, check.oid});
    }
  }

  const catalog::CatalogSnapshot& catalog_;
  const Object& object_;
  std::vector<Dependent> found_;
};

}  // namespace

std::vector<Dependent> CodeDependentsOf(const catalog::CatalogSnapshot& catalog,
                                        const Object& object) {
  return CodeDependentFinder(catalog, object).Find();
}

std::optional<Object> ObjectByOid(const catalog::CatalogSnapshot& catalog, Oid oid) {
  if (catalog.FindTableByOid(oid)) return Object{Object::Kind::kRelation, oid};
  if (catalog.FindSequenceByOid(oid)) return Object{Object::Kind::kSequence, oid};
  if (catalog.FindTypeByOid(oid)) return Object{Object::Kind::kType, oid};
  if (catalog.FindCollationByOid(oid)) return Object{Object::Kind::kCollation, oid};
  if (catalog.FindSchemaByOid(oid) != nullptr) return Object{Object::Kind::kSchema, oid};
  if (catalog.FindRoutineByOid(oid)) return Object{Object::Kind::kRoutine, oid};
  if (catalog.FindExtensionByOid(oid)) return Object{Object::Kind::kExtension, oid};
  if (catalog.FindPublicationByOid(oid)) return Object{Object::Kind::kPublication, oid};
  return std::nullopt;
}

SqlStatus CheckNotReadByCode(const Context& c, const TableDescriptor& table,
                             const ColumnDescriptor& column) {
  const std::vector<Dependent> readers =
      CodeDependentsOf(c.catalog(), {Object::Kind::kColumn, table.oid, column.id.value()});
  if (readers.empty()) return {};
  const bool trigger = readers[0].object.kind == Object::Kind::kTrigger;
  return SqlStatus("0A000", std::string("cannot alter type of a column used in a ") +
                                (trigger ? "trigger" : "policy") + " definition")
      .WithDetail(Describe(c, readers[0].object) + " depends on column " + Quoted(column.name));
}

}  // namespace borealis::ddl
