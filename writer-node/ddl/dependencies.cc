#include "writer-node/ddl/dependencies.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "common/sql/extensions/extension_types.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/partitions.h"
#include "writer-node/ddl/publications.h"

namespace borealis::ddl {
namespace {

using Kind = Object::Kind;

// An object as descriptors and stored expressions refer to it.
struct Referent {
  Reference::Kind kind = Reference::Kind::kType;
  std::string schema;
  std::string name;
  Oid oid = 0;
  Oid array_oid = 0;

  bool Is(Oid other) const { return other != 0 && (other == oid || other == array_oid); }
  bool In(const std::string& text) const { return HasReference(text, kind, schema, name); }
};

class DependentFinder {
 public:
  explicit DependentFinder(const catalog::CatalogSnapshot& catalog) : catalog_(catalog) {}

  std::vector<Dependent> Find(const Object& object) {
    const TablePtr table = catalog_.FindTableByOid(object.oid);
    if (object.kind == Kind::kRelation) {
      OfRelation(*table);
    } else if (object.kind == Kind::kSequence) {
      const SequenceDescriptor& s = *catalog_.FindSequenceByOid(object.oid);
      OfReferent({Reference::Kind::kRelation, s.schema, s.name, s.oid});
    } else if (object.kind == Kind::kType) {
      const TypeDescriptor& t = *catalog_.FindTypeByOid(object.oid);
      OfReferent({Reference::Kind::kType, t.schema, t.name, t.oid, t.array_oid});
    } else if (object.kind == Kind::kExtension) {
      OfExtension(*catalog_.FindExtensionByOid(object.oid));
    } else if (object.kind == Kind::kCollation) {
      const catalog::CollationDescriptor& c = *catalog_.FindCollationByOid(object.oid);
      OfReferent({Reference::Kind::kCollation, c.schema, c.name, c.oid});
    } else if (object.kind == Kind::kSchema) {
      OfSchema(object.oid);
    } else if (object.kind == Kind::kColumn) {
      OfColumn(*table, *table->FindColumn(ColumnId(object.part)));
    } else if (object.kind == Kind::kIndex) {
      const IndexId index = IndexByOid(*table, object.part)->id;
      OfForeignKeys(*table, [&](const ConstraintDescriptor& key) { return key.index == index; });
    } else if (object.kind == Kind::kConstraint) {
      const ConstraintDescriptor& key = *ConstraintByOid(*table, object.part);
      if (key.owns_index()) {
        Add({Kind::kIndex, table->oid, table->FindIndex(key.index)->oid}, true);
      }
    }
    if (table != nullptr) OfParent(*table, object);
    std::ranges::copy(CodeDependentsOf(catalog_, object), std::back_inserter(found_));
    std::ranges::stable_sort(found_, {}, [](const Dependent& d) {
      return std::tuple(d.automatic, d.object.kind >= Kind::kIndex ? d.object.part : d.object.oid);
    });
    return std::move(found_);
  }

 private:
  void Add(Object object, bool automatic = false) { found_.push_back({object, automatic}); }

  void OfForeignKeys(const TableDescriptor& parent,
                     const std::function<bool(const ConstraintDescriptor&)>& needs) {
    for (const catalog::InboundForeignKey& inbound : catalog_.ForeignKeysTo(parent.id)) {
      const ConstraintDescriptor& key = inbound.child->constraints[inbound.constraint];
      if (key.parent == 0 && needs(key)) Add({Kind::kConstraint, inbound.child->oid, key.oid});
    }
  }

  // Finds the children of a table, or the parts of its partitions that belong to one of its parts.
  void OfParent(const TableDescriptor& table, const Object& object) {
    for (const TablePtr& child : catalog::ChildrenOf(catalog_, table)) {
      if (object.kind == Kind::kRelation) {
        Add({Kind::kRelation, child->oid}, child->is_partition());
      } else if (object.kind == Kind::kConstraint) {
        const ConstraintDescriptor* own = catalog::AttachedConstraint(*child, object.part);
        if (own != nullptr) Add({Kind::kConstraint, child->oid, own->oid}, true);
      } else if (object.kind == Kind::kIndex) {
        const IndexDescriptor* own = catalog::AttachedIndex(*child, object.part);
        if (own == nullptr) continue;
        const ConstraintDescriptor* key = child->ConstraintOf(own->id);
        Add({key != nullptr ? Kind::kConstraint : Kind::kIndex, child->oid,
             key != nullptr ? key->oid : own->oid},
            true);
      } else if (object.kind == Kind::kTrigger) {
        for (const TriggerDescriptor& own : child->triggers) {
          if (own.parent == object.part) Add({Kind::kTrigger, child->oid, own.oid}, true);
        }
      }
    }
  }

  void OfViews(Oid relation, ColumnId column) {
    for (const auto& [id, view] : catalog_.tables()) {
      if (ViewReads(*view, relation, column)) Add({Kind::kRelation, view->oid});
    }
  }

  void OfRelation(const TableDescriptor& table) {
    for (const catalog::SequencePtr& owned : catalog_.SequencesOwnedBy(table.id)) {
      Add({Kind::kSequence, owned->oid}, true);
    }
    OfForeignKeys(table, [](const ConstraintDescriptor&) { return true; });
    for (const TablePtr& above : catalog::PartitionAncestorsOf(catalog_, table)) {
      OfForeignKeys(*above, [](const ConstraintDescriptor&) { return true; });
    }
    OfViews(table.oid, ColumnId());
    OfReferent({Reference::Kind::kRelation, table.schema, table.name, table.oid});
    OfReferent({Reference::Kind::kType, table.schema, table.name, table.RowTypeOid(),
                table.RowArrayOid()});
  }

  void OfColumn(const TableDescriptor& table, const ColumnDescriptor& column) {
    for (const catalog::SequencePtr& owned : catalog_.SequencesOwnedBy(table.id)) {
      if (owned->owned_by_column == column.id) Add({Kind::kSequence, owned->oid}, true);
    }
    for (const ColumnDescriptor& other : table.columns) {
      if (ReadsColumn(other.generated_sql, column.name))
        Add({Kind::kColumn, table.oid, other.id.value()});
    }
    for (const ConstraintDescriptor& c : table.constraints) {
      const bool indexed = table.ConstraintOf(c.index) == &c;
      if (std::ranges::count(c.columns, column.id) > 0 || ReadsColumn(c.check_sql, column.name) ||
          (indexed && IndexUsesColumn(*table.FindIndex(c.index), column))) {
        Add({Kind::kConstraint, table.oid, c.oid}, true);
      }
    }
    for (const IndexDescriptor& index : table.secondary) {
      if (IndexUsesColumn(index, column)) Add({Kind::kIndex, table.oid, index.oid}, true);
    }
    OfForeignKeys(table, [&](const ConstraintDescriptor& key) {
      return std::ranges::count(key.ref_columns, column.id) > 0;
    });
    OfViews(table.oid, column.id);
    std::ranges::copy(PublicationDependentsOf(table, column), std::back_inserter(found_));
  }

  void OfSchema(Oid schema) {
    const auto add_all = [&](const auto& objects, Kind kind) {
      for (const auto& [id, object] : objects) {
        if (object->schema_oid == schema) Add({kind, object->oid});
      }
    };
    add_all(catalog_.tables(), Kind::kRelation);
    add_all(catalog_.sequences(), Kind::kSequence);
    add_all(catalog_.types(), Kind::kType);
    add_all(catalog_.collations(), Kind::kCollation);
  }

  void InTable(const Referent& r, const TableDescriptor& table) {
    bool whole = std::ranges::any_of(table.view.objects, [&](Oid oid) { return r.Is(oid); });
    for (const ColumnDescriptor& column : table.columns) {
      if (r.Is(column.type_oid) || r.Is(column.collation) || r.In(column.generated_sql)) {
        whole |= !table.view.sql.empty() || IsInPartitionKey(table, column);
        if (!whole) Add({Kind::kColumn, table.oid, column.id.value()});
      } else if (r.In(column.default_sql)) {
        Add({Kind::kDefault, table.oid, column.id.value()});
      }
    }
    for (const catalog::PartitionColumn& part : table.partition_key) {
      whole |= r.Is(part.collation) || r.Is(part.type_oid) || r.In(part.expression_sql);
    }
    if (whole) Add({Kind::kRelation, table.oid});
    for (const ConstraintDescriptor& c : table.constraints) {
      if (r.In(c.check_sql)) Add({Kind::kConstraint, table.oid, c.oid});
    }
    for (const IndexDescriptor& index : table.secondary) {
      const bool in_key = std::ranges::any_of(index.columns, [&](const IndexColumn& key) {
        return r.Is(key.collation) || r.In(key.expression_sql);
      });
      if (in_key || r.In(index.predicate_sql)) Add({Kind::kIndex, table.oid, index.oid});
    }
  }

  // Finds the users of its types and operator classes, which are built in and so are no members.
  void OfExtension(const catalog::ExtensionDescriptor& extension) {
    const std::string& schema = catalog_.FindSchemaByOid(extension.schema_oid)->name;
    for (const sql::TypeInfo& type : sql::AllTypes()) {
      if (type.element != 0 || sql::ExtensionOfType(type.oid) != extension.name) continue;
      OfReferent({Reference::Kind::kType, schema, std::string(type.name), type.oid, type.array});
    }
    if (extension.name != "pg_trgm") return;
    const auto is_trigram = [](const IndexColumn& key) {
      return key.opclass.ends_with("_trgm_ops");
    };
    for (const auto& [id, table] : catalog_.tables()) {
      for (const IndexDescriptor& index : table->secondary) {
        if (std::ranges::any_of(index.columns, is_trigram))
          Add({Kind::kIndex, table->oid, index.oid}, false);
      }
    }
  }

  void OfReferent(const Referent& r) {
    for (const auto& [id, table] : catalog_.tables()) InTable(r, *table);
    for (const auto& [oid, type] : catalog_.types()) {
      if (r.Is(type->base_type_oid) || r.Is(type->collation) || r.In(type->default_sql) ||
          r.Is(type->multirange)) {
        Add({Kind::kType, oid}, type->kind == catalog::TypeKind::kMultirange);
      }
      for (const catalog::DomainCheck& check : type->checks) {
        if (r.In(check.check_sql)) Add({Kind::kDomainCheck, oid, check.oid});
      }
    }
  }

  const catalog::CatalogSnapshot& catalog_;
  std::vector<Dependent> found_;
};

}  // namespace

bool ViewReads(const TableDescriptor& view, Oid relation, ColumnId column) {
  return std::ranges::any_of(view.view.relations, [&](const catalog::ViewRelation& read) {
    return read.oid == relation &&
           (!column || std::ranges::count(read.columns, column, &catalog::ViewColumn::id) > 0);
  });
}

const IndexDescriptor* IndexByOid(const TableDescriptor& table, Oid oid) {
  if (table.primary.oid == oid) return &table.primary;
  const auto found = std::ranges::find(table.secondary, oid, &IndexDescriptor::oid);
  return found == table.secondary.end() ? nullptr : &*found;
}

const ConstraintDescriptor* ConstraintByOid(const TableDescriptor& table, Oid oid) {
  const auto found = std::ranges::find(table.constraints, oid, &ConstraintDescriptor::oid);
  return found == table.constraints.end() ? nullptr : &*found;
}

std::vector<Dependent> DependentsOf(const catalog::CatalogSnapshot& catalog, const Object& object) {
  return DependentFinder(catalog).Find(object);
}

std::string Describe(const Context& c, const Object& object) {
  const catalog::CatalogSnapshot& catalog = c.catalog();
  const auto named = [&](const std::string& kind, const auto& descriptor) {
    return kind + " " + c.DisplayName(descriptor->schema, descriptor->name);
  };
  const TablePtr table = catalog.FindTableByOid(object.oid);
  std::string whole;
  if (table != nullptr) {
    const bool composite = table->kind == RelationKind::kComposite;
    whole = named(std::string(catalog::RelationKindName(table->kind)), table);
    if (composite && object.kind != Kind::kRelation) whole = "composite " + whole;
  }
  switch (object.kind) {
    case Kind::kRelation:
      return whole;
    case Kind::kSequence:
      return named("sequence", catalog.FindSequenceByOid(object.oid));
    case Kind::kType:
      return named("type", catalog.FindTypeByOid(object.oid));
    case Kind::kCollation:
      return named("collation", catalog.FindCollationByOid(object.oid));
    case Kind::kSchema:
      return "schema " + catalog.FindSchemaByOid(object.oid)->name;
    case Kind::kRoutine:
      return DescribeRoutine(c, *catalog.FindRoutineByOid(object.oid));
    case Kind::kExtension:
      return "extension " + catalog.FindExtensionByOid(object.oid)->name;
    case Kind::kPublication:
      return "publication " + catalog.FindPublicationByOid(object.oid)->name;
    case Kind::kPublicationMember:
      return "publication of " + whole + " in " +
             Describe(c, {Kind::kPublication, std::ranges::find(table->publications, object.part,
                                                                &PublicationMember::oid)
                                                  ->publication});
    case Kind::kTrigger:
      return "trigger " +
             std::ranges::find(table->triggers, object.part, &TriggerDescriptor::oid)->name +
             " on " + whole;
    case Kind::kPolicy:
      return "policy " +
             std::ranges::find(table->policies, object.part, &PolicyDescriptor::oid)->name +
             " on " + whole;
    case Kind::kColumn:
      return "column " + table->FindColumn(ColumnId(object.part))->name + " of " + whole;
    case Kind::kDefault:
      return "default value for " + Describe(c, {Kind::kColumn, object.oid, object.part});
    case Kind::kIndex:
      return "index " + c.DisplayName(table->schema, IndexByOid(*table, object.part)->name);
    case Kind::kConstraint:
      return "constraint " + ConstraintByOid(*table, object.part)->name + " on " + whole;
    case Kind::kDomainCheck:
      return "constraint " + std::ranges::find(catalog.FindTypeByOid(object.oid)->checks,
                                               object.part, &catalog::DomainCheck::oid)
                                 ->name;
  }
  return "";
}

}  // namespace borealis::ddl
