// Defines enums, domains and collations.
#pragma once

#include <string>

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

SqlStatus CreateEnum(Context& c, const parser::CreateEnumStmt& statement);
SqlStatus AlterEnum(Context& c, const parser::AlterEnumStmt& statement);
SqlStatus CreateRange(Context& c, const parser::CreateRangeStmt& statement);
SqlStatus CreateDomain(Context& c, const parser::CreateDomainStmt& statement);
SqlStatus AlterDomain(Context& c, const parser::AlterDomainStmt& statement);
SqlStatus RenameDomainConstraint(Context& c, TypeDescriptor domain, const std::string& from,
                                 const std::string& to);
SqlStatus CreateCollation(Context& c, const parser::CreateCollationStmt& statement);

// An enum, domain or range, or else the relation whose row type it is.
struct UserType {
  catalog::TypePtr type;
  TablePtr relation;
};

// Finds a type that the current role may change. With `kind` kDomain it must be a domain. The
// result is empty if there is none and `missing_ok`.
SqlResult<UserType> OpenType(Context& c, const parser::RelationName& name, ObjectKind kind,
                             bool missing_ok);
SqlResult<catalog::CollationPtr> OpenCollation(Context& c, const parser::RelationName& name,
                                               bool missing_ok);
SqlStatus CheckTypeNameIsFree(const Context& c, const std::string& schema, const std::string& name);
// Returns a new type in the schema that the name leads to.
SqlResult<TypeDescriptor> NewType(Context& c, const parser::RelationName& name,
                                  catalog::TypeKind kind);

}  // namespace borealis::ddl
