// Declares what the converters of DDL statements share. Private to this module.
#pragma once

#include <string>

#include "writer-node/parser/convert.h"

namespace borealis::parser {

// Converts a statement on schemas, views, types or collations; returns null for any other.
StatementPtr ConvertSchemaStatement(Converter& converter, const ::Node* node);
StatementPtr ConvertSetSchema(const ::AlterObjectSchemaStmt* node);

// Converts {"a"}, {"s", "a"} or {"c", "s", "a"}.
RelationName ConvertObjectName(const ::List* list);
OnCommitAction ConvertOnCommit(::OnCommitAction action);
// Returns the role's name, or "" for the current role.
std::string ConvertOwner(const ::RoleSpec* role);
// Accepts no tablespace (null) and pg_default, the only one.
void CheckTablespace(const char* name);
// Returns the key words that name a kind of object in statements: "FOREIGN TABLE".
const char* ObjectTypeName(::ObjectType type);

}  // namespace borealis::parser
