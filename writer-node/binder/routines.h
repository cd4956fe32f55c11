// Finds user-defined routines, and describes them to the rest of the writer.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/sql/functions.h"
#include "writer-node/binder/binder.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/parser/ast_access.h"

namespace borealis::binder {

// What Expr::routine points to. `args` has the types of the passed parameters, with the element
// type for a variadic one, as overload resolution wants it. A bound call has one argument for each
// passed parameter: defaults are filled in, and variadic arguments are one array.
struct UserFunction : sql::Function {
  catalog::RoutinePtr descriptor;
  // Where the call stands: in text that others may have written, and in a policy.
  bool foreign_call = false;
  bool in_policy = false;
};

// Returns the built-in function that a function of LANGUAGE internal stands for: the one that its
// source names and that has its types. Returns null if there is none.
const sql::Function* InternalFunctionOf(const catalog::RoutineDescriptor& routine);

// Returns "f(integer, text)", with the schema if the path does not have it.
std::string RoutineSignature(const catalog::CatalogSnapshot& catalog,
                             const catalog::RoutineDescriptor& routine,
                             const std::vector<std::string>& search_path);

// Finds the routine that DROP, ALTER, GRANT or COMMENT names. Fails with 42883 if there is none,
// 42725 if there are several, and 42809 if it is of another kind.
sql::SqlResult<catalog::RoutinePtr> FindRoutine(const parser::ObjectRef& ref,
                                                const BindOptions& options);

// Finds the built-in function or aggregate that GRANT names. Returns none if there is no such one,
// and fails with 42725 if there are several.
sql::SqlResult<std::optional<catalog::SystemObject>> FindSystemFunction(
    const parser::ObjectRef& ref, const BindOptions& options);

struct ResolvedSupportFunction {
  catalog::Oid oid = 0;
  sql::Type result = {};
  bool strict = false;
};
// Finds the function, built in or not, that takes these types without a conversion. The types may
// be polymorphic. For the functions of triggers and aggregates.
sql::SqlResult<ResolvedSupportFunction> FindSupportFunction(const parser::QualifiedName& name,
                                                            const std::vector<sql::Type>& args,
                                                            const BindOptions& options);

// Returns the type with that OID, ready for conversions to it.
sql::SqlResult<sql::Type> BindTypeByOid(sql::TypeOid type, const BindOptions& options);

// Returns the user-defined functions that a stored expression calls, by the offset of the call in
// `text`. `table` may be null. `value_type` is that of VALUE in a domain's constraint, or 0.
std::map<int, catalog::Oid> RoutinesCalledBy(const catalog::SnapshotPtr& catalog,
                                             const std::string& text,
                                             const catalog::TableDescriptor* table,
                                             sql::TypeOid value_type = 0);

struct StandardBody {
  std::string source;  // with the schema before each name of a relation, type or routine
  std::vector<catalog::Oid> references;
};
// Binds the body "RETURN ..." or "BEGIN ATOMIC ... END" with the variables of `options`.
sql::SqlResult<StandardBody> BindStandardBody(const std::string& source, BindOptions options);

}  // namespace borealis::binder
