#include "writer-node/session/access/catalog_object.h"

namespace borealis::session {

catalog::Oid CatalogObject::oid() const {
  return std::visit([](const auto& d) { return d.oid; }, descriptor);
}

const std::string& CatalogObject::name() const {
  return std::visit([](const auto& d) -> const std::string& { return d.name; }, descriptor);
}

catalog::Oid CatalogObject::schema() const {
  return std::visit([](const auto& d) { return catalog::SchemaOidOf(d); }, descriptor);
}

std::string_view CatalogObject::kind_name() const {
  if (const auto* table = std::get_if<catalog::TableDescriptor>(&descriptor)) {
    return catalog::RelationKindName(table->kind);
  }
  const auto* routine = std::get_if<catalog::RoutineDescriptor>(&descriptor);
  if (routine != nullptr && routine->kind == catalog::RoutineKind::kProcedure) return "procedure";
  return std::visit([]<typename T>(const T&) { return catalog::KindOf<T>::kNoun; }, descriptor);
}

catalog::AclKind CatalogObject::acl_kind() const {
  using catalog::AclKind;
  const auto* table = std::get_if<catalog::TableDescriptor>(&descriptor);
  if (table != nullptr && table->kind == catalog::RelationKind::kComposite) return AclKind::kType;
  return std::visit([]<typename T>(const T&) { return catalog::KindOf<T>::kAcl; }, descriptor);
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
  return catalog::KindsInDatabase::ForEachObject<sql::SqlStatus>(snapshot, copy);
}

}  // namespace borealis::session
