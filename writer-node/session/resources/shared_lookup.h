// Lets work on a side thread read the catalog, by running each look-up on the session's fiber.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/work_context.h"
#include "common/sql/catalog_lookup.h"

namespace borealis::session {

// Forwards each call to the look-up that it borrows, by RunShared().
class SharedLookup final : public sql::CatalogLookup {
 public:
  explicit SharedLookup(sql::CatalogLookup* lookup) : lookup_(*lookup) {}

 private:
  template <typename Method, typename... Args>
  auto Forward(Method method, const Args&... args) {
    std::optional<decltype((lookup_.*method)(args...))> result;
    RunShared([&] { result.emplace((lookup_.*method)(args...)); });
    return *std::move(result);
  }

  using Name = std::vector<std::string>;
  using OptionalText = std::optional<std::string>;

  std::string QualifierOfExtension(std::string_view extension) override {
    return Forward(&CatalogLookup::QualifierOfExtension, extension);
  }
  std::vector<uint32_t> FindRoutines(const Name& name, const std::vector<uint32_t>* args) override {
    return Forward(&CatalogLookup::FindRoutines, name, args);
  }
  OptionalText RoutineText(uint32_t oid, bool with_types) override {
    return Forward(&CatalogLookup::RoutineText, oid, with_types);
  }
  bool IsSubjectToPolicies(uint32_t role, uint32_t table) override {
    return Forward(&CatalogLookup::IsSubjectToPolicies, role, table);
  }
  std::optional<sql::ObjectName> NameOf(sql::ObjectClass kind, uint32_t oid) override {
    return Forward(&CatalogLookup::NameOf, kind, oid);
  }
  std::optional<uint32_t> Find(sql::ObjectClass kind, const Name& name) override {
    return Forward(&CatalogLookup::Find, kind, name);
  }
  sql::SqlResult<OptionalText> Definition(sql::DefinitionKind kind, uint32_t oid, int column,
                                          bool pretty) override {
    return Forward(&CatalogLookup::Definition, kind, oid, column, pretty);
  }
  sql::SqlResult<OptionalText> Expression(std::string_view tree, uint32_t relation,
                                          bool pretty) override {
    return Forward(&CatalogLookup::Expression, tree, relation, pretty);
  }
  sql::SqlResult<std::vector<sql::ObjectAddress>> References(std::string_view tree,
                                                             uint32_t relation) override {
    return Forward(&CatalogLookup::References, tree, relation);
  }
  std::optional<bool> HasPrivilege(uint32_t role, sql::ObjectClass kind, uint32_t oid, int column,
                                   char privilege, bool grant_option) override {
    return Forward(&CatalogLookup::HasPrivilege, role, kind, oid, column, privilege, grant_option);
  }
  std::optional<std::vector<int>> WritableColumns(uint32_t relation) override {
    return Forward(&CatalogLookup::WritableColumns, relation);
  }
  std::optional<int64_t> DatabaseBytes(uint32_t oid) override {
    return Forward(&CatalogLookup::DatabaseBytes, oid);
  }
  sql::SqlResult<std::vector<TextRow>> Select(
      std::string_view table, std::string_view key_column, uint32_t key,
      const std::vector<std::string_view>& columns) override {
    return Forward(&CatalogLookup::Select, table, key_column, key, columns);
  }

  sql::CatalogLookup& lookup_;
};

}  // namespace borealis::session
