// Declares the conversion of the statements in ast_access.h. Private to this module.
#pragma once

#include "writer-node/parser/ast_access.h"
// Last: it includes PostgreSQL's headers.
#include "writer-node/parser/convert.h"

namespace borealis::parser {

// Returns null for a statement of another family.
StatementPtr ConvertAccessStatement(const ::Node* node);
void ConvertSetInto(const ::VariableSetStmt* node, SetStmt* out);
// `command` names the statement in an error.
ObjectRef ConvertObjectRef(::ObjectType type, const ::Node* node, std::string_view command);
std::vector<RoleRef> ConvertRoleRefs(const ::List* list);

}  // namespace borealis::parser
