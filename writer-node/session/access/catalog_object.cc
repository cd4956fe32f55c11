#include "writer-node/session/access/catalog_object.h"

namespace borealis::session {

catalog::Oid CatalogObject::oid() const {
  return std::visit([](const auto& d) { return d.oid; }, descriptor);
}

const std::string& CatalogObject::name() const {
  return std::visit([](const auto& d) -> const std::string& { return d.name; }, descriptor);
}

catalog::Oid CatalogObject::schema() const {
  catalog::Oid oid = 0;
  std::visit(
      [&oid](const auto& d) {
        if constexpr (requires { d.schema_oid; }) oid = d.schema_oid;
      },
      descriptor);
  return oid;
}

std::string_view CatalogObject::kind_name() const {
  if (const auto* table = std::get_if<catalog::TableDescriptor>(&descriptor)) {
    return catalog::RelationKindName(table->kind);
  }
  constexpr std::string_view kNames[] = {"",         "sequence",  "schema",
                                         "type",     "collation", "database",
                                         "function", "extension", "publication"};
  const auto* routine = std::get_if<catalog::RoutineDescriptor>(&descriptor);
  if (routine != nullptr && routine->kind == catalog::RoutineKind::kProcedure) return "procedure";
  return kNames[descriptor.index()];
}

catalog::AclKind CatalogObject::acl_kind() const {
  using catalog::AclKind;
  const auto* table = std::get_if<catalog::TableDescriptor>(&descriptor);
  if (table != nullptr && table->kind == catalog::RelationKind::kComposite) return AclKind::kType;
  constexpr AclKind kKinds[] = {AclKind::kRelation, AclKind::kSequence, AclKind::kSchema,
                                AclKind::kType,     AclKind::kType,     AclKind::kDatabase,
                                AclKind::kFunction, AclKind::kType,     AclKind::kType};
  return kKinds[descriptor.index()];
}

catalog::Oid& CatalogObject::owner() {
  return std::visit([](auto& d) -> catalog::Oid& { return d.owner; }, descriptor);
}

std::string& CatalogObject::comment() {
  return std::visit([](auto& d) -> std::string& { return d.comment; }, descriptor);
}

std::vector<catalog::Acl*> CatalogObject::acls() {
  std::vector<catalog::Acl*> all;
  std::visit(
      [&all](auto& d) {
        if constexpr (requires { d.acl; }) all.push_back(&d.acl);
      },
      descriptor);
  if (auto* table = As<catalog::TableDescriptor>()) {
    for (catalog::ColumnDescriptor& column : table->columns) all.push_back(&column.acl);
  }
  return all;
}

sql::SqlStatus ForEachCatalogObject(const catalog::CatalogSnapshot& snapshot,
                                    const std::function<sql::SqlStatus(CatalogObject&)>& visit) {
  const auto copy = [&visit](const auto& descriptor) {
    CatalogObject object{descriptor};
    return visit(object);
  };
  for (const auto& [oid, schema] : snapshot.schemas()) SQL_RETURN_IF_ERROR(copy(schema));
  for (const auto& [oid, type] : snapshot.types()) SQL_RETURN_IF_ERROR(copy(*type));
  for (const auto& [oid, collation] : snapshot.collations()) SQL_RETURN_IF_ERROR(copy(*collation));
  for (const auto& [oid, routine] : snapshot.routines()) SQL_RETURN_IF_ERROR(copy(*routine));
  for (const auto& [oid, extension] : snapshot.extensions()) SQL_RETURN_IF_ERROR(copy(*extension));
  for (const auto& [oid, publication] : snapshot.publications())
    SQL_RETURN_IF_ERROR(copy(*publication));
  for (const auto& [id, sequence] : snapshot.sequences()) SQL_RETURN_IF_ERROR(copy(*sequence));
  for (const auto& [id, table] : snapshot.tables()) SQL_RETURN_IF_ERROR(copy(*table));
  return {};
}

}  // namespace borealis::session
