// Implements COMMENT ON.
#include <algorithm>

#include "writer-node/session/access/catalog_change.h"

namespace borealis::session {
namespace {

using sql::SqlResult;
using sql::SqlStatus;

// Returns the comment of the element with that name; null if there is none.
template <typename Part>
std::string* CommentOfPart(std::vector<Part>& parts, const std::string& name) {
  const auto found = std::ranges::find(parts, name, &Part::name);
  return found == parts.end() ? nullptr : &found->comment;
}

SqlResult<std::string*> FindComment(const parser::ObjectRef& ref, CatalogObject& object) {
  using parser::TargetKind;
  const std::string& name = ref.name.back();
  auto* table = object.As<catalog::TableDescriptor>();
  if (ref.kind == TargetKind::kIndex) {
    std::string* secondary = CommentOfPart(table->secondary, name);
    return secondary != nullptr ? secondary : &table->primary.comment;
  }
  if (ref.kind == TargetKind::kDomainConstraint) {
    if (auto* found = CommentOfPart(object.As<catalog::TypeDescriptor>()->checks, ref.member))
      return found;
    return SqlStatus(
        "42704", "constraint " + InQuotes(ref.member) + " for domain " + name + " does not exist");
  }
  if (ref.kind == TargetKind::kTrigger || ref.kind == TargetKind::kPolicy) {
    const bool trigger = ref.kind == TargetKind::kTrigger;
    std::string* found = table == nullptr ? nullptr
                         : trigger        ? CommentOfPart(table->triggers, ref.member)
                                          : CommentOfPart(table->policies, ref.member);
    if (found != nullptr) return found;
    return SqlStatus("42704", (trigger ? "trigger " : "policy ") + InQuotes(ref.member) +
                                  " for table " + InQuotes(name) + " does not exist");
  }
  if (ref.kind != TargetKind::kColumn && ref.kind != TargetKind::kConstraint)
    return &object.comment();
  if (table == nullptr || table->name != name) {
    return SqlStatus("42809", "cannot set comment on relation " + InQuotes(name));
  }
  if (ref.kind == TargetKind::kConstraint) {
    if (auto* found = CommentOfPart(table->constraints, ref.member)) return found;
    return SqlStatus("42704", "constraint " + InQuotes(ref.member) + " for table " +
                                  InQuotes(name) + " does not exist");
  }
  if (table->FindColumn(ref.member) != nullptr) return CommentOfPart(table->columns, ref.member);
  return SqlStatus("42703", "column " + InQuotes(ref.member) + " of relation " +
                                InQuotes(parser::NameText(ref.name)) + " does not exist");
}

SqlStatus SetRoleComment(CatalogChange& change, const parser::CommentStmt& stmt) {
  SQL_ASSIGN_OR_RETURN(const catalog::RolePtr found,
                       change.FindRole({parser::RoleRef::Kind::kName, stmt.object.name.back()}));
  if (found->superuser && !change.access().superuser()) return {"42501", "must be superuser"};
  if (!change.HasAttribute(&catalog::RoleDescriptor::create_role)) {
    return {"42501", "must have CREATEROLE privilege"};
  }
  catalog::RoleDescriptor role = *found;
  role.comment = stmt.text;
  return change.Stored(change.ddl().Put(&role));
}

}  // namespace

SqlStatus SetComment(CatalogChange& change, const parser::CommentStmt& stmt) {
  if (stmt.object.kind == parser::TargetKind::kRole) return SetRoleComment(change, stmt);
  // Only a warning, so that a dump can be restored into a database of another name.
  if (stmt.object.kind == parser::TargetKind::kDatabase) {
    const auto database = change.FindDatabase(stmt.object.name.back());
    if (!database.ok()) {
      change.context().functions().Notify(sql::NoticeLevel::kWarning, database.status().error());
      return {};
    }
  }
  SQL_ASSIGN_OR_RETURN(CatalogObject object, change.FindObject(stmt.object.kind, stmt.object.name,
                                                               stmt.object.signature));
  SQL_ASSIGN_OR_RETURN(std::string* const comment, FindComment(stmt.object, object));
  if (!change.access().unrestricted() || object.As<catalog::DatabaseDescriptor>() != nullptr)
    SQL_RETURN_IF_ERROR(change.RequireOwner(object));
  if (*comment == stmt.text) return change.Lock(object);
  *comment = stmt.text;
  return change.Put(object);
}

}  // namespace borealis::session
