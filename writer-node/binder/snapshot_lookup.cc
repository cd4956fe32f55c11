#include "writer-node/binder/snapshot_lookup.h"

#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::binder {
namespace {

using sql::ObjectClass;
using sql::ObjectName;

std::optional<ObjectName> StoredName(const catalog::CatalogSnapshot& catalog, ObjectClass kind,
                                     uint32_t oid) {
  if (kind == ObjectClass::kRelation) {
    if (const auto table = catalog.FindTableByOid(oid)) {
      return ObjectName{table->schema, table->name};
    }
    if (const auto sequence = catalog.FindSequenceByOid(oid)) {
      return ObjectName{sequence->schema, sequence->name};
    }
    if (const auto index = catalog.FindIndexByOid(oid)) {
      return ObjectName{index->table->schema, index->table->FindIndex(index->index)->name};
    }
  } else if (kind == ObjectClass::kRole) {
    if (const auto role = catalog.FindRoleByOid(oid)) return ObjectName{"", role->name};
  } else if (kind == ObjectClass::kSchema) {
    if (const auto schema = catalog.FindSchemaByOid(oid)) return ObjectName{"", schema->name};
  } else if (kind == ObjectClass::kDatabase) {
    if (catalog.database().oid == oid) return ObjectName{"", catalog.database().name};
  } else if (kind == ObjectClass::kType) {
    if (const sql::TypeInfo* type = sql::FindType(oid)) {
      return ObjectName{"pg_catalog", std::string(type->name)};
    }
  }
  return std::nullopt;
}

std::optional<uint32_t> FindInSchema(const catalog::CatalogSnapshot& catalog, ObjectClass kind,
                                     const std::string& schema, const std::string& name) {
  if (kind == ObjectClass::kRelation) {
    if (const auto table = catalog.FindTable(schema, name)) return table->oid;
    if (const auto sequence = catalog.FindSequence(schema, name)) return sequence->oid;
    if (const auto index = catalog.FindIndex(schema, name)) {
      return index->table->FindIndex(index->index)->oid;
    }
  } else if (kind == ObjectClass::kType && schema == "pg_catalog") {
    if (const sql::TypeInfo* type = sql::FindType(name)) return type->oid;
  }
  return std::nullopt;
}

}  // namespace

std::optional<ObjectName> SnapshotLookup::NameOf(ObjectClass kind, uint32_t oid) {
  std::optional<ObjectName> found = StoredName(*snapshot_(), kind, oid);
  if (found && !found->schema.empty()) found->visible = Find(kind, {found->name}) == oid;
  return found;
}

std::optional<uint32_t> SnapshotLookup::Find(ObjectClass kind,
                                             const std::vector<std::string>& name) {
  const catalog::SnapshotPtr catalog = snapshot_();
  if (name.size() == 3 && name[0] == catalog->database().name) {
    return FindInSchema(*catalog, kind, name[1], name[2]);
  }
  if (name.size() == 2) return FindInSchema(*catalog, kind, name[0], name[1]);
  if (name.size() != 1) return std::nullopt;
  if (kind == ObjectClass::kRole) {
    if (const auto role = catalog->FindRole(name[0])) return role->oid;
  } else if (kind == ObjectClass::kSchema) {
    if (const auto schema = catalog->FindSchema(name[0])) return schema->oid;
  } else if (kind == ObjectClass::kDatabase) {
    if (catalog->database().name == name[0]) return catalog->database().oid;
  }
  for (const std::string& schema : session_->SearchPath(true)) {
    if (const auto oid = FindInSchema(*catalog, kind, schema, name[0])) return oid;
  }
  return std::nullopt;
}

sql::SqlResult<std::optional<std::string>> SnapshotLookup::Definition(sql::DefinitionKind kind,
                                                                      uint32_t oid, int column,
                                                                      bool pretty) {
  const catalog::SnapshotPtr catalog = snapshot_();
  std::optional<std::string> text;
  if (kind == sql::DefinitionKind::kIndex) {
    if (const auto index = catalog->FindIndexByOid(oid)) {
      text =
          catalog::IndexDefinition(*index->table, *index->table->FindIndex(index->index), column);
    }
  } else if (kind == sql::DefinitionKind::kConstraint) {
    for (const auto& [id, table] : catalog->tables()) {
      for (const catalog::ConstraintDescriptor& constraint : table->constraints) {
        if (constraint.oid != oid) continue;
        text = catalog::ConstraintDefinition(*catalog, *table, constraint, pretty);
      }
    }
  }
  return text;
}

sql::SqlResult<std::optional<std::string>> SnapshotLookup::Expression(std::string_view tree,
                                                                      uint32_t relation,
                                                                      bool pretty) {
  return std::optional<std::string>(tree);
}

std::optional<bool> SnapshotLookup::HasPrivilege(uint32_t role, ObjectClass kind, uint32_t oid,
                                                 int column, char privilege, bool grant_option) {
  if (!NameOf(kind, oid)) return std::nullopt;
  return true;
}

sql::SqlResult<std::vector<sql::CatalogLookup::TextRow>> SnapshotLookup::Select(
    std::string_view table_name, std::string_view key_column, uint32_t key,
    const std::vector<std::string_view>& columns) {
  const catalog::SnapshotPtr catalog = snapshot_();
  const catalog::TablePtr table = catalog::FindVirtualTable("pg_catalog", table_name);
  const auto position = [&table](std::string_view column) {
    return static_cast<size_t>(table->ColumnPosition(table->FindColumn(column)->id));
  };
  catalog::VirtualContext context;
  context.catalog = catalog.get();
  context.session = session_;
  catalog::VirtualTableReader reader(*table, std::move(context));
  SQL_ASSIGN_OR_RETURN(const auto* rows, reader.Lookup(position(key_column), sql::Datum::Int(key)));
  std::vector<TextRow> out;
  for (const sql::Row& row : *rows) {
    TextRow& texts = out.emplace_back();
    for (const std::string_view column : columns) {
      const size_t at = position(column);
      texts.emplace_back();
      if (row[at].is_null()) continue;
      texts.back() = sql::ToText({table->columns[at].type_oid, -1}, row[at]);
    }
  }
  return out;
}

}  // namespace borealis::binder
