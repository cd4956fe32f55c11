// Looks up user-defined types, and runs the statements on enums.
#include "writer-node/ddl/types.h"

#include <algorithm>
#include <set>

#include "common/sql/user_types.h"
#include "writer-node/ddl/expressions.h"

namespace borealis::ddl {
namespace {

using catalog::EnumLabel;

SqlStatus CheckLabel(const std::string& label) {
  if (label.size() <= kNameBytesMax) return {};
  return SqlStatus("42602", "invalid enum label " + Quoted(label))
      .WithDetail("Labels must be 63 bytes or less.");
}

SqlStatus NoSuchLabel(const std::string& label) {
  return {"22023", Quoted(label) + " is not an existing enum label"};
}

// Inserts a label before position `at`. Its key lies between its neighbors', so no row changes.
void InsertLabel(std::vector<EnumLabel>* labels, size_t at, const std::string& name) {
  const EnumLabel* before = at > 0 ? &(*labels)[at - 1] : nullptr;
  const EnumLabel* after = at < labels->size() ? &(*labels)[at] : nullptr;
  EnumLabel label;
  label.label = name;
  label.key = sql::EnumKeyBetween(before ? before->key : Bytes(), after ? after->key : Bytes());
  bool renumber = false;
  if (before != nullptr && after != nullptr) {
    label.sort_order = (before->sort_order + after->sort_order) / 2;
    renumber = label.sort_order == before->sort_order || label.sort_order == after->sort_order;
  } else {
    label.sort_order = after ? after->sort_order - 1 : (before ? before->sort_order + 1 : 1);
  }
  labels->insert(labels->begin() + static_cast<std::ptrdiff_t>(at), std::move(label));
  for (size_t i = 0; renumber && i < labels->size(); ++i) {
    (*labels)[i].sort_order = static_cast<float>(i + 1);
  }
}

}  // namespace

SqlResult<UserType> OpenType(Context& c, const parser::RelationName& name, ObjectKind kind,
                             bool missing_ok) {
  SQL_ASSIGN_OR_RETURN(const std::vector<std::string> schemas, c.SchemasFor(name, missing_ok));
  for (const std::string& schema : schemas) {
    UserType found{c.catalog().FindType(schema, name.name),
                   c.catalog().FindTable(schema, name.name)};
    const bool builtin = schema == "pg_catalog" && sql::FindType(std::string_view(name.name));
    if (!builtin && found.type == nullptr && found.relation == nullptr) continue;
    if (kind == ObjectKind::kDomain &&
        (!found.type || found.type->kind != catalog::TypeKind::kDomain)) {
      return WrongKind(name.name, kind);
    }
    if (builtin || (found.relation != nullptr && found.relation->is_virtual)) {
      return SqlStatus("2BP01", "cannot change type " + name.name +
                                    " because it is required by the database system");
    }
    const Oid owner = found.type != nullptr ? found.type->owner : found.relation->owner;
    SQL_RETURN_IF_ERROR(c.access().RequireMayAlter(owner, "type", name.name));
    return found;
  }
  if (missing_ok) return UserType();
  return SqlStatus("42704", "type " + Quoted(NameAsWritten(name)) + " does not exist");
}

SqlStatus CheckTypeNameIsFree(const Context& c, const std::string& schema,
                              const std::string& name) {
  if (!c.catalog().FindType(schema, name) && !c.catalog().FindTable(schema, name)) return {};
  return {"42710", "type " + Quoted(name) + " already exists"};
}

SqlResult<TypeDescriptor> NewType(Context& c, const parser::RelationName& name,
                                  catalog::TypeKind kind) {
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(name));
  SQL_RETURN_IF_ERROR(CheckTypeNameIsFree(c, placement.schema, name.name));
  TypeDescriptor type;
  c.Locate(placement, name.name, &type);
  type.kind = kind;
  type.acl = catalog::InitialAcl(c.catalog(), catalog::AclKind::kType, type.schema_oid, type.owner);
  return type;
}

SqlStatus CreateEnum(Context& c, const parser::CreateEnumStmt& statement) {
  SQL_ASSIGN_OR_RETURN(TypeDescriptor type, NewType(c, statement.name, catalog::TypeKind::kEnum));
  std::set<std::string> seen;
  for (const std::string& label : statement.labels) {
    SQL_RETURN_IF_ERROR(CheckLabel(label));
    if (!seen.insert(label).second) {
      return {"23505",
              "duplicate key value violates unique constraint \"pg_enum_typid_label_index\""};
    }
    const size_t position = type.labels.size();
    type.labels.push_back(
        {0, label, static_cast<float>(position + 1), sql::InitialEnumKey(position)});
  }
  return c.Put(&type);
}

SqlStatus AlterEnum(Context& c, const parser::AlterEnumStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const UserType found, OpenType(c, statement.name, ObjectKind::kType, false));
  if (found.type == nullptr || found.type->kind != catalog::TypeKind::kEnum) {
    return {"42809", statement.name.name + " is not an enum"};
  }
  SQL_RETURN_IF_ERROR(c.Translate(c.store().LockToChange(found.type.get())));
  SQL_RETURN_IF_ERROR(CheckLabel(statement.label));
  TypeDescriptor type = *found.type;
  const auto position = [&](const std::string& label) {
    return static_cast<size_t>(std::ranges::find(type.labels, label, &EnumLabel::label) -
                               type.labels.begin());
  };
  const size_t end = type.labels.size();
  const std::optional<std::string>& old = statement.old_label;
  if (old && position(*old) == end) return NoSuchLabel(*old);
  if (position(statement.label) != end) {
    const std::string message = "enum label " + Quoted(statement.label) + " already exists";
    if (!statement.if_not_exists) return {"42710", message};
    c.Notice("42710", message + ", skipping");
    return {};
  }
  if (old) {
    type.labels[position(*old)].label = statement.label;
    SQL_RETURN_IF_ERROR(c.Put(&type));
    return RewriteAllExpressions(c, [&](Reference* r) {
      if (r->Names(Reference::Kind::kType, type.schema, type.name) && r->literal == old) {
        r->literal = statement.label;
      }
    });
  }
  size_t at = end;
  if (statement.neighbor) {
    if (position(*statement.neighbor) == end) return NoSuchLabel(*statement.neighbor);
    at = position(*statement.neighbor) + (statement.after ? 1 : 0);
  }
  InsertLabel(&type.labels, at, statement.label);
  return c.Put(&type);
}

}  // namespace borealis::ddl
