// Runs CREATE TYPE ... AS RANGE, which makes a range type, a multirange type and their
// constructors.
#include <string>
#include <utility>
#include <vector>

#include "common/sql/collation.h"
#include "common/sql/io.h"
#include "common/sql/key.h"
#include "writer-node/binder/routines.h"
#include "writer-node/ddl/code.h"
#include "writer-node/ddl/columns.h"
#include "writer-node/ddl/types.h"

namespace borealis::ddl {
namespace {

SqlResult<sql::Type> ResolveSubtype(Context& c, const parser::CreateRangeStmt& statement,
                                    const TypeDescriptor& range) {
  const SqlResult<sql::Type> found = ResolveColumnType(c, statement.subtype);
  if (found.sqlstate() == "42804" && !statement.subtype.collation.empty()) {
    return SqlStatus("42809", "range collation specified but subtype does not support collation");
  }
  SQL_RETURN_IF_ERROR(found.status());
  TableDescriptor holder;
  holder.schema = range.schema;
  const SqlStatus usable = CheckColumnType(holder, range.name, *found);
  if (usable.sqlstate() == "42P16")
    return SqlStatus("42804", "range subtype cannot be " + sql::TypeName(*found));
  SQL_RETURN_IF_ERROR(usable);
  if (sql::IsKeyType(*found)) return *found;
  return SqlStatus("42704", "data type " + sql::TypeName(*found) +
                                " has no default operator class for access method \"btree\"");
}

SqlResult<Oid> FindSubtypeDiff(const Context& c, const parser::QualifiedName& name,
                               const sql::Type& subtype) {
  SQL_ASSIGN_OR_RETURN(const binder::ResolvedSupportFunction found,
                       binder::FindSupportFunction(name, {subtype, subtype}, c.options()));
  const std::string subject = "range subtype diff function " + parser::NameText(name);
  if (found.result.oid != sql::oid::kFloat8)
    return SqlStatus("42P17", subject + " must return type double precision");
  const catalog::RoutinePtr routine = c.catalog().FindRoutineByOid(found.oid);
  if (routine != nullptr && routine->volatility != 'i')
    return SqlStatus("42P17", subject + " must be immutable");
  return found.oid;
}

parser::RelationName DefaultMultirangeName(const TypeDescriptor& range) {
  constexpr std::string_view kSuffix = "_multirange";
  parser::RelationName name;
  name.schema = range.schema;
  const size_t at = range.name.find("range");
  if (at == std::string::npos) {
    name.name = sql::ClipUtf8(range.name, kNameBytesMax - kSuffix.size());
    name.name += kSuffix;
  } else {
    name.name = sql::ClipUtf8(std::string(range.name).insert(at, "multi"), kNameBytesMax);
  }
  return name;
}

// As in PostgreSQL, constructors are functions of LANGUAGE internal that the superuser owns.
SqlStatus AddConstructor(Context& c, const TypeDescriptor& type, const std::string& source,
                         const std::vector<Oid>& parameters) {
  RoutineDescriptor routine;
  routine.database = type.database;
  routine.schema_oid = type.schema_oid;
  routine.schema = type.schema;
  routine.name = type.name;
  routine.language = catalog::kInternalLanguageOid;
  routine.source = source;
  routine.result = type.oid;
  routine.volatility = 'i';
  routine.parallel = 's';
  routine.cost = 1;
  routine.strict = type.kind == catalog::TypeKind::kMultirange;
  for (const Oid parameter : parameters) routine.parameters.push_back({.type = parameter});
  if (source == "multirange_constructor2")
    routine.parameters[0].mode = catalog::ParameterMode::kVariadic;
  if (FindNamesake(c, routine) == nullptr) return c.Put(&routine);
  return {"42723", "function " + Quoted(type.name) + " already exists with same argument types"};
}

}  // namespace

SqlStatus CreateRange(Context& c, const parser::CreateRangeStmt& statement) {
  SQL_ASSIGN_OR_RETURN(TypeDescriptor range, NewType(c, statement.name, catalog::TypeKind::kRange));
  SQL_ASSIGN_OR_RETURN(const sql::Type subtype, ResolveSubtype(c, statement, range));
  range.base_type_oid = subtype.oid;
  if (subtype.collation != nullptr) range.collation = subtype.collation->oid;
  if (!statement.subtype_diff.empty()) {
    SQL_ASSIGN_OR_RETURN(range.subtype_diff, FindSubtypeDiff(c, statement.subtype_diff, subtype));
  }
  SQL_RETURN_IF_ERROR(c.Put(&range));
  SQL_ASSIGN_OR_RETURN(TypeDescriptor multirange,
                       NewType(c, statement.multirange.value_or(DefaultMultirangeName(range)),
                               catalog::TypeKind::kMultirange));
  multirange.base_type_oid = range.oid;
  SQL_RETURN_IF_ERROR(c.Put(&multirange));
  range.multirange = multirange.oid;
  SQL_RETURN_IF_ERROR(c.Put(&range));

  const Oid bound = subtype.oid;
  SQL_RETURN_IF_ERROR(AddConstructor(c, range, "range_constructor2", {bound, bound}));
  SQL_RETURN_IF_ERROR(
      AddConstructor(c, range, "range_constructor3", {bound, bound, sql::oid::kText}));
  SQL_RETURN_IF_ERROR(AddConstructor(c, multirange, "multirange_constructor0", {}));
  SQL_RETURN_IF_ERROR(AddConstructor(c, multirange, "multirange_constructor1", {range.oid}));
  return AddConstructor(c, multirange, "multirange_constructor2", {range.array_oid});
}

}  // namespace borealis::ddl
